/// The cells in which a server sends the rows of a table for a copy, and the checksum of those rows.
///
/// The server joins neighbouring narrow values into SQL, because each cell costs this process time.
struct RowFormat {
  enum Cell {
    /// The literals of one or more columns, with commas between them.
    case literals
    /// The value of a wide column.
    case bytes
    case json
    /// Stands for the cell before it in the row's checksum.
    case digest
  }

  /// For an `INSERT`, in parentheses.
  let columnList: String
  /// Gives the CRC-32 of a copied row. It does not depend on the engine or the server's version, as `CHECKSUM TABLE` does.
  let checksumExpression: String
  private(set) var cells: [Cell] = []
  private var expressions: [String] = []

  /// - Parameter qualifier: goes before each column's name.
  init(_ columns: [TableColumn], qualifier: String = "") {
    columnList = "(\(columns.map(\.sql).joined(separator: ", ")))"
    var parts: [String] = []
    var rest: ArraySlice<TableColumn> = columns[...]
    repeat {
      if let column = rest.first, column.isWide {
        let value: String = qualifier + column.sql
        // MySQL does not always print a document as the text from which it was read.
        let copied: String = column.isJSON ? RowFormat.reread(json: value) : value
        cells += [column.isJSON ? .json : .bytes, .digest]
        expressions += [value, RowFormat.digest(of: copied)]
        parts.append(RowFormat.digest(of: value))
        rest.removeFirst()
      } else {
        let literals: [String] = rest.prefix { !$0.isWide }.map { $0.literalExpression(qualifier) }
        let joined: String = literals.isEmpty ? "''" : "CONCAT_WS(_binary',', \(literals.joined(separator: ", ")))"
        cells.append(.literals)
        expressions.append(joined)
        parts.append(joined)
        rest.removeFirst(literals.count)
      }
    } while !rest.isEmpty
    checksumExpression = "CRC32(\(parts.count == 1 ? parts[0] : "CONCAT(\(parts.joined(separator: ", ")))"))"
  }

  /// - Parameter isBuffered: the server unlocks the table before the client has taken the rows.
  func query(from rows: String, isBuffered: Bool) -> String {
    guard isBuffered else { return "SELECT \(expressions.joined(separator: ", ")) FROM \(rows)" }
    // The buffer cuts a text to its estimated length, which is too short for some numbers. The empty SPACE makes the
    // estimate unlimited.
    let unlimited: [String] = zip(cells, expressions).map { cell, expression in
      cell == .literals ? "CONCAT(\(expression), SPACE(FLOOR(RAND())))" : expression
    }
    return "SELECT SQL_BUFFER_RESULT \(unlimited.joined(separator: ", ")) FROM \(rows)"
  }

  /// What a copy of a MySQL document will hold.
  static func reread(json value: String) -> String { "CAST(CAST(\(value) AS CHAR) AS JSON)" }

  private static func digest(of value: String) -> String { "IFNULL(CRC32(\(value)), 'NULL')" }
}

/// The number of some rows, and the sum of their CRC-32s. Their order does not matter.
struct RowChecksum: Codable, Hashable {
  var rows: UInt64 = 0
  var sum: UInt64 = 0

  /// The server's answer to `columns`.
  var cells: [String] { ["\(rows)", "\(sum)"] }

  /// - Parameter expression: a `RowFormat`'s.
  static func columns(_ expression: String) -> String { "COUNT(*), IFNULL(SUM(\(expression)), 0)" }
}
