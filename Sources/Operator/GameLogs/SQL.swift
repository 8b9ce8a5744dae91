import Database
import RathenaTree
import Wire

/// Literals for multi-row statements. Values are written in hexadecimal, so no content, character set or SQL mode can end
/// a literal early. Bound parameters would need one prepared statement for every number of rows.
enum SQL {
  static func text(_ value: String) -> String { "CONVERT(\(bytes(value.utf8)) USING utf8mb4)" }

  static func bytes(_ value: some Sequence<UInt8>) -> String { Quoting.sqlBytes(value) }

  /// What a map-server's own literal would store. MySQL converts invalid text to NULL.
  static func text(_ value: [UInt8], in codePage: CodePage) -> String {
    value.allSatisfy { $0 &- UInt8(ascii: "0") < 10 }
      ? "'\(String(decoding: value, as: UTF8.self))'"
      : "IFNULL(CONVERT(\(bytes(value)) USING \(codePage.rawValue)), '?')"
  }

  /// Selects the bytes that a map-server would read, in hexadecimal.
  static func gameBytes(of column: String, in codePage: CodePage) -> String {
    "HEX(CONVERT(LEFT(\(Quoting.sqlName(column)), \(Cell.sizeLimit / 4)) USING \(codePage.rawValue)))"
  }

  /// The text in a result of `HEX()`.
  static func text(hexadecimal: String) -> String { String(decoding: bytes(hexadecimal: hexadecimal), as: UTF8.self) }

  /// The bytes in a result of `HEX()`, which is always well-formed.
  static func bytes(hexadecimal: String) -> [UInt8] { [UInt8](hexadecimal: hexadecimal) ?? [] }

  static func names(_ names: [String]) -> String { names.map(Quoting.sqlName).joined(separator: ", ") }

  /// `(a, b), (c, d)`
  static func tuples(_ rows: [[String]]) -> String {
    rows.map { "(\($0.joined(separator: ", ")))" }.joined(separator: ", ")
  }
}

extension DatabaseConnection {
  /// Those that can be written, with their names in lower case.
  func columns(of table: String) throws(DatabaseFailure) -> [(name: String, type: String)] {
    try rows("SHOW COLUMNS FROM \(Quoting.sqlName(table))").map { $0.map { $0?.lowercased() ?? "" } }
      .filter { $0.count > 5 && !$0[5].contains(" generated") }.map { ($0[0], $0[1]) }
  }

  func hasTable(_ name: String) throws(DatabaseFailure) -> Bool { try rows("SHOW TABLES").contains([name]) }

  /// The first row of a query whose columns are unsigned integers. NULL counts as 0.
  func integers(_ query: String, count: Int) throws(DatabaseFailure) -> [UInt64] {
    let values = try rows(query).first?.compactMap { UInt64($0 ?? "0") } ?? []
    guard values.count == count else { throw DatabaseFailure("unexpected result of \(query)") }
    return values
  }

  func integer(_ query: String) throws(DatabaseFailure) -> UInt64 { try integers(query, count: 1)[0] }
}
