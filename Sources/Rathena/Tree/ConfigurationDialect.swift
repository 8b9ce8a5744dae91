/// How one of rAthena's readers splits a file into `key: value` pairs. The readers differ in what ends a value.
package enum ConfigurationDialect: CaseIterable, Sendable {
  /// `map_athena.conf` and script lists: `//` and a tab end a value, and trailing spaces are dropped.
  case map
  /// Inter, login, web, packet, log, script and message files: the value is the rest of the line.
  case plain
  /// `char_athena.conf`: the rest of the line, with `_` for each control character.
  case char
  /// Battle settings: the value is one word.
  case battle

  package struct Pair: Sendable {
    /// In lower case.
    package let key: String
    package let value: [UInt8]
    /// Counted from 1.
    package let line: Int

    package var text: String { String(decoding: value, as: UTF8.self) }
  }

  /// rAthena reads the remainder of a longer line as a new line.
  package static let lineLimit: Int = 1_023

  /// - Parameter isWanted: ends the reading at the first pair for which it is false.
  package func pairs(in content: [UInt8], while isWanted: (Pair) -> Bool = { _ in true }) -> [Pair] {
    var pairs: [Pair] = []
    var start = 0
    var number = 1
    while start < content.count {
      let limit = min(start + ConfigurationDialect.lineLimit, content.count)
      var end = start + 1
      while end < limit, content[end - 1] != 0x0a { end += 1 }
      if let pair = pair(content[start..<end], number: number) {
        guard isWanted(pair) else { break }
        pairs.append(pair)
      }
      if content[end - 1] == 0x0a { number += 1 }
      start = end
    }
    return pairs
  }

  private func pair(_ bytes: ArraySlice<UInt8>, number: Int) -> Pair? {
    let slash = UInt8(ascii: "/")
    guard !bytes.starts(with: [slash, slash]) else { return nil }
    var line = Array(bytes.prefix { $0 != 0 })
    // Only the first slash is overwritten, so a comment directly after the colon becomes the value.
    if self == .map, let comment = line.indices.dropLast().first(where: { line[$0] == slash && line[$0 + 1] == slash })
    {
      line[comment] = 0x0a
    }
    guard let colon = line.firstIndex(of: UInt8(ascii: ":")), colon > 0 else { return nil }
    var value = Array(line[(colon + 1)...].drop(while: ConfigurationDialect.isSpace).prefix { !endsValue($0) })
    while self == .map, value.last == 0x20 { value.removeLast() }
    if self == .char { value = value.map { $0 < 0x20 || $0 == 0x7f ? UInt8(ascii: "_") : $0 } }
    guard !value.isEmpty else { return nil }
    return Pair(key: String(decoding: line[..<colon], as: UTF8.self).lowercased(), value: value, line: number)
  }

  private func endsValue(_ byte: UInt8) -> Bool {
    switch self {
    case .map: byte == 0x0a || byte == 0x0d || byte == 0x09
    case .plain, .char: byte == 0x0a || byte == 0x0d
    case .battle: ConfigurationDialect.isSpace(byte)
    }
  }

  static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || (byte >= 0x09 && byte <= 0x0d) }
}
