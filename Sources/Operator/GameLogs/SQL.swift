import Database

/// Literals for multi-row statements. Values are written in hexadecimal, so no content, character set or SQL mode can end
/// a literal early. Bound parameters would need one prepared statement for every number of rows.
enum SQL {
  static func text(_ value: String) -> String { "CONVERT(\(bytes(value.utf8)) USING utf8mb4)" }

  static func bytes(_ value: some Sequence<UInt8>) -> String { "x'\(hexadecimal(value))'" }

  static func hexadecimal(_ value: some Sequence<UInt8>) -> String {
    String(decoding: value.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 0xf)]] }, as: UTF8.self)
  }

  /// The text in a result of `HEX()`.
  static func text(hexadecimal: String) -> String {
    let nibbles = hexadecimal.utf8.map { $0 > UInt8(ascii: "9") ? ($0 & 0xf) &+ 9 : $0 & 0xf }
    let bytes = stride(from: 1, to: nibbles.count, by: 2).map { nibbles[$0 - 1] << 4 | nibbles[$0] }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// `(a, b), (c, d)`
  static func tuples(_ rows: [[String]]) -> String {
    rows.map { "(\($0.joined(separator: ", ")))" }.joined(separator: ", ")
  }

  private static let digits: [UInt8] = Array("0123456789ABCDEF".utf8)
}

extension DatabaseConnection {
  /// The first row of a query whose columns are unsigned integers. NULL counts as 0.
  func integers(_ query: String, count: Int) throws(DatabaseFailure) -> [UInt64] {
    let values = try rows(query).first?.compactMap { UInt64($0 ?? "0") } ?? []
    guard values.count == count else { throw DatabaseFailure("unexpected result of \(query)") }
    return values
  }

  func integer(_ query: String) throws(DatabaseFailure) -> UInt64 { try integers(query, count: 1)[0] }
}
