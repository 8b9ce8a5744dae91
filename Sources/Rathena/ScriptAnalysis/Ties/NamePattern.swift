/// Names with parts that are known only at run time. Control characters, which names never contain, mark those parts.
enum NamePattern {
  static let number: String = "\u{1}"
  static let anything: String = "\u{2}"
  /// See `Expression.local`.
  static let local: String = "\u{3}"

  static func isExact(_ name: String) -> Bool { !name.utf8.contains { $0 <= 3 } }

  static func shown(_ name: String) -> String { String(decoding: name.utf8.map { $0 <= 3 ? 0x2a : $0 }, as: UTF8.self) }

  static func matches(_ pattern: [UInt8], _ name: [UInt8]) -> Bool {
    let known: ArraySlice<UInt8> = pattern.prefix { $0 > 3 }
    guard name.starts(with: known) else { return false }
    // The lengths of the prefixes of `name` that the pattern matches so far, ascending.
    var ends = [known.count]
    for byte in pattern[known.count...] where !ends.isEmpty {
      var next: [Int] = []
      for var end in ends {
        if byte > 3 {
          if end < name.count, name[end] == byte { next.append(end + 1) }
        } else if end > next.last ?? -1 {
          next.append(end)
          while end < name.count, byte != 1 || name[end] >= 0x30 && name[end] <= 0x39 {
            end += 1
            next.append(end)
          }
        }
      }
      ends = next
    }
    return ends.last == name.count
  }
}

/// Finds the names that fit a pattern.
struct NameIndex {
  /// A pattern that both begins and ends with fewer known bytes says too little.
  private static let prefixLength: Int = 2
  private static let suffixLength: Int = 4

  /// Up to this many names with the right beginning are simply tried.
  private static let scanLimit: Int = 64

  private let names: [String]
  /// The names by their reversed bytes. Made when it is first needed.
  private var endings: [(key: String, name: String)] = []
  private var cache: [String: [String]] = [:]

  init(_ names: some Sequence<String>) { self.names = names.sorted() }

  /// For each name, the others that can be the same. Of two patterns, one must cover the other.
  static func partners(of names: Set<String>, among others: Set<String>) -> [String: Set<String>] {
    var (own, foreign, partners) = (NameIndex(names), NameIndex(others), [String: Set<String>]())
    for name in names { partners[name] = Set(foreign.allNames(like: name)) }
    for other in others {
      for name in own.allNames(like: other) { partners[name, default: []].insert(other) }
    }
    return partners
  }

  /// Returns `nil` when the pattern could be nearly any name.
  mutating func names(like pattern: String) -> [String]? {
    let isNarrow: Bool =
      pattern.utf8.prefix { $0 > 3 }.count >= Self.prefixLength
      || pattern.utf8.reversed().prefix { $0 > 3 }.count >= Self.suffixLength
    return isNarrow ? allNames(like: pattern) : nil
  }

  /// Sorted.
  mutating func allNames(like pattern: String) -> [String] {
    if NamePattern.isExact(pattern) {
      return names[names.partitionPoint { $0 >= pattern }...].first == pattern ? [pattern] : []
    }
    if let known = cache[pattern] { return known }
    let bytes = Array(pattern.utf8)
    let prefix = String(decoding: bytes.prefix { $0 > 3 }, as: UTF8.self)
    let ending: String = Self.key(bytes.reversed().prefix { $0 > 3 })
    var candidates: ArraySlice<String> = names[Self.range(of: prefix, in: names) { $0 }]
    if candidates.count > Self.scanLimit, !ending.isEmpty {
      if endings.isEmpty { endings = names.map { (Self.key($0.utf8.reversed()), $0) }.sorted { $0.key < $1.key } }
      let range: Range<Int> = Self.range(of: ending, in: endings) { $0.key }
      if range.count < candidates.count { candidates = endings[range].map { $0.name }.sorted()[...] }
    }
    let found: [String] = candidates.filter { NamePattern.matches(bytes, Array($0.utf8)) }
    cache[pattern] = found
    return found
  }

  /// Each byte becomes a character.
  private static func key(_ bytes: some Sequence<UInt8>) -> String {
    String(bytes.map { Character(Unicode.Scalar($0)) })
  }

  private static func range<Row>(of prefix: String, in rows: [Row], by key: (Row) -> String) -> Range<Int> {
    let start: Int = rows.partitionPoint { key($0) >= prefix }
    return start..<max(start, rows.partitionPoint { key($0) >= prefix && !key($0).utf8.starts(with: prefix.utf8) })
  }
}
