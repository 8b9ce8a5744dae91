import Hashing
package import Wire

/// The operator's definitions of the tables that hosts have copies of, or what keeps a host from having them.
package struct TableReport: Equatable, Sendable {
  package struct Table: Equatable, Sendable {
    package let name: String
    package let isLog: Bool
    /// From `SHOW CREATE TABLE`.
    package let definition: String
    /// SQL tuples; `nil` if each host has rows of its own.
    package let rows: String?

    package init(name: String, isLog: Bool, definition: String, rows: String?) {
      (self.name, self.isLog, self.definition, self.rows) = (name, isLog, definition, rows)
    }

    var size: Int { 12 + name.utf8.count + definition.utf8.count + (rows?.utf8.count ?? 0) }
  }

  /// In bytes. The stock tables take a tenth.
  static let (tablesLimit, commandLimit): (Int, Int) = (110 << 10, 8 << 10)

  package var tables: [Table] = []
  /// A database has not answered, which has warnings of its own.
  package var isIncomplete: Bool = false
  /// Empty if there is none.
  package var problem: String = ""
  /// Solves the problem, unless it is empty.
  package var command: String = ""

  package init() {}

  package init(_ bytes: [UInt8]) throws(WireError) {
    guard bytes.count <= LogUpload.sizeLimit else { throw .tooLarge }
    self = try readAll(bytes) { reader throws(WireError) in
      var report = TableReport()
      report.isIncomplete = try reader.count(atMost: 1) == 1
      report.problem = try reader.text(atMost: 1_200)
      report.command = try reader.text(atMost: TableReport.commandLimit)
      for _ in 0..<(try reader.count(atMost: 64)) {
        let (name, flags) = try (reader.text(atMost: Cell.nameLimit), reader.count(atMost: 3))
        let definition = try reader.text(atMost: TableReport.tablesLimit)
        let rows = flags & 2 == 0 ? nil : try reader.text(atMost: TableReport.tablesLimit)
        report.tables.append(Table(name: name, isLog: flags & 1 != 0, definition: definition, rows: rows))
      }
      return report
    }
  }

  package var bytes: [UInt8] {
    written(tables.reduce(1_210 + command.utf8.count) { $0 + $1.size }) { writer in
      writer.varint(isIncomplete ? 1 : 0)
      writer.reason(problem)
      writer.text(command)
      writer.varint(UInt64(tables.count))
      for table in tables {
        writer.text(table.name)
        writer.varint((table.isLog ? 1 : 0) | (table.rows == nil ? 0 : 2))
        writer.text(table.definition)
        if let rows = table.rows { writer.text(rows) }
      }
    }
  }
}

/// From a host to the bridge, which answers with its `TableReport` if the host has another one.
package struct TableRequest: Equatable, Sendable {
  private let digest: [UInt8]
  /// Empty if there is none.
  package let problem: String

  /// - Parameter report: encoded, or empty.
  package init(having report: [UInt8], problem: String = "") {
    digest = report.withUnsafeBytes { Digest(of: $0) }.withBytes { Array($0) }
    self.problem = problem
  }

  package init(_ bytes: [UInt8]) throws(WireError) {
    (digest, problem) = try readAll(bytes) { reader throws(WireError) in
      try (reader.sizedBytes(atMost: 32), reader.text(atMost: 1_200))
    }
  }

  package func has(_ report: [UInt8]) -> Bool { digest == TableRequest(having: report).digest }

  package var bytes: [UInt8] {
    written(1_240) { writer in
      writer.sizedBytes(digest)
      writer.reason(problem)
    }
  }
}
