import Database
import Wire

/// The limits, in bytes, of a value that travels with its column's name.
enum Cell {
  static let nameLimit: Int = 192
  static let sizeLimit: Int = 1_024
}

extension Reader {
  mutating func sizedBytes(atMost limit: Int) throws(WireError) -> [UInt8] { Array(try take(count(atMost: limit))) }

  mutating func codePage() throws(WireError) -> CodePage {
    guard let codePage = CodePage(rawValue: try text(atMost: 8)) else { throw .invalid }
    return codePage
  }

  mutating func columnNames(atMost limit: Int) throws(WireError) -> [String] {
    var names: [String] = []
    for _ in 0..<(try count(atMost: limit)) { names.append(try text(atMost: Cell.nameLimit)) }
    return names
  }
}

extension Writer {
  mutating func sizedBytes(_ bytes: [UInt8]) {
    varint(UInt64(bytes.count))
    append(bytes)
  }

  mutating func columnNames(_ names: [String]) {
    varint(UInt64(names.count))
    for name in names { text(name) }
  }
}
