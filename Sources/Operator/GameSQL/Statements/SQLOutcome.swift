import Wire

/// How a statement has ended.
package enum SQLOutcome: Equatable, Sendable {
  case done(SQLResult)
  /// The database's own error.
  case error(code: UInt16, message: [UInt8])
  /// The statement has not run, but another attempt may succeed.
  case unreachable(String)
  /// No answer came, so the statement may have run.
  case lost(String)
  /// Another attempt would end the same way.
  case refused(String)

  package static let homeLost: SQLOutcome = .lost("the connection to home was lost")
  /// What the client library tells a plain map-server whose connection breaks during a statement.
  package static let broken: SQLOutcome = .error(
    code: 2_013, message: Array("Lost connection to the database during the query".utf8))
  static let late: SQLOutcome = .lost("the database has not answered in time")
  static let crowded: SQLOutcome = .unreachable("too many statements are waiting")

  /// Takes the place of a write that has had this outcome before, and leaves the same `LAST_INSERT_ID()`.
  package var echo: SQLStatement {
    let id: UInt64 = if case .done(let result) = self { result.insertID } else { 0 }
    return SQLStatement((id == 0 ? "DO 0" : "DO LAST_INSERT_ID(\(id))").utf8)
  }

  /// What `ROW_COUNT()` gives after it.
  var rowCount: Int64 {
    if case .done(let result) = self, result.columns.isEmpty { Int64(clamping: result.affectedRows) } else { -1 }
  }

  var isDone: Bool { if case .done = self { true } else { false } }
}

package struct SQLResult: Equatable, Sendable {
  package static let sizeLimit: Int = 63 << 20
  private static let null: UInt32 = .max

  package var columns: [[UInt8]] = []
  package var affectedRows: UInt64 = 0
  package var insertID: UInt64 = 0
  /// The session has an open transaction afterwards. It is not sent to other hosts.
  package var isInTransaction: Bool = false
  /// Why the database has no receipt for a write with a `Ticket`. It is not sent to other hosts.
  package var receiptProblem: String?
  /// Row by row. Each cell is a 32-bit length and its bytes, as the extension reads it.
  package private(set) var cells: [UInt8] = []
  private var cellCount: Int = 0

  package init() {}

  package var rowCount: Int { columns.isEmpty ? 0 : cellCount / columns.count }

  /// `nil` is NULL.
  package mutating func append(_ cell: UnsafeRawBufferPointer?) {
    cells.put(cell.map { UInt32($0.count) } ?? SQLResult.null)
    if let cell { cells += cell }
    cellCount += 1
  }

  package func forEachRow(_ visit: ([UnsafeRawBufferPointer?]) -> Void) {
    cells.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      for _ in 0..<rowCount { visit(columns.map { _ in try? SQLResult.cell(&reader) }) }
    }
  }

  private static func cell(_ reader: inout Reader) throws(WireError) -> UnsafeRawBufferPointer? {
    let size = try reader.u32()
    return size == null ? nil : try reader.take(Int(size))
  }

  /// Reads to the end.
  init(_ reader: inout Reader) throws(WireError) {
    (affectedRows, insertID) = try (reader.u64(), reader.u64())
    for _ in 0..<(try reader.u16()) { columns.append(try reader.sized()) }
    while !reader.isAtEnd { append(try SQLResult.cell(&reader)) }
    guard cellCount == rowCount * columns.count else { throw .invalid }
  }

  func write(to bytes: inout [UInt8]) {
    bytes.put(affectedRows, insertID)
    bytes.put(UInt16(columns.count))
    for name in columns { bytes.put(sized: name) }
    bytes += cells
  }
}
