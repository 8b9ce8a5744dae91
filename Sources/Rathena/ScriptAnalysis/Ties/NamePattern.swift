/// Names with parts that are known only at run time. Control characters, which names never contain, mark those parts.
enum NamePattern {
  static let number: String = "\u{1}"
  static let anything: String = "\u{2}"
  /// See `Expression.local`.
  static let local: String = "\u{3}"

  static func isExact(_ name: String) -> Bool { !name.utf8.contains { $0 <= 3 } }

  static func shown(_ name: String) -> String { String(decoding: name.utf8.map { $0 <= 3 ? 0x2a : $0 }, as: UTF8.self) }

  /// Whether two names can be the same. Of two patterns, one must cover the other.
  static func mayEqual(_ one: String, _ other: String) -> Bool {
    one == other || matches(Array(one.utf8), Array(other.utf8)) || matches(Array(other.utf8), Array(one.utf8))
  }

  static func matches(_ pattern: [UInt8], _ name: [UInt8]) -> Bool {
    // The lengths of the prefixes of `name` that the pattern matches so far, ascending.
    var ends = [0]
    for byte in pattern where !ends.isEmpty {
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

  private let names: [String]
  private var cache: [String: [String]] = [:]

  init(_ names: some Sequence<String>) { self.names = names.sorted() }

  /// Returns `nil` when the pattern could be nearly any name.
  mutating func names(like pattern: String) -> [String]? {
    if let known = cache[pattern] { return known }
    let bytes = Array(pattern.utf8)
    let prefix = String(decoding: bytes.prefix { $0 > 3 }, as: UTF8.self)
    let suffix = String(decoding: bytes.reversed().prefix { $0 > 3 }.reversed(), as: UTF8.self)
    guard prefix.utf8.count >= Self.prefixLength || suffix.utf8.count >= Self.suffixLength else { return nil }
    var (low, high) = (0, names.count)
    while low < high {
      let middle = (low + high) / 2
      if names[middle] < prefix { low = middle + 1 } else { high = middle }
    }
    let found = names[low...].prefix { $0.hasPrefix(prefix) }.filter {
      $0.hasSuffix(suffix) && NamePattern.matches(bytes, Array($0.utf8))
    }
    cache[pattern] = found
    return found
  }
}
