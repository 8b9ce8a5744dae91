import Wire

/// The keys of one of rAthena's YAML databases, in order, each with its path and scalar value.
///
/// Reads block and flow collections. Yams does not fit here: it needs all of Foundation, and it rejects the legacy
/// encodings that rAthena accepts.
struct YAMLOutline {
  struct Entry {
    /// The enclosing keys and the key itself. The start of a sequence's item has the key `-`, and a scalar item is its value.
    let path: [String]
    let value: String
    let line: Int
  }

  private static let depthLimit: Int = 32
  /// Flow collections nest below every block indentation.
  private static let flowLevel: Int = 1 << 30

  private(set) var entries: [Entry] = []
  private var keys: [(level: Int, key: String)] = []
  private var brackets: [UInt8] = []
  private var line: Int = 0
  /// The indentation of the key whose block of text is being skipped.
  private var textIndent: Int?

  init(_ bytes: [UInt8]) {
    for text in Array(bytes.withoutByteOrderMark).split(separator: 0x0a, omittingEmptySubsequences: false) {
      line += 1
      read(Array(text) + [0x20])
    }
  }

  private mutating func add(_ key: String, _ value: String, blockLevel: Int) {
    let level = brackets.isEmpty ? blockLevel : Self.flowLevel + brackets.count
    while let last = keys.last, last.level >= level { keys.removeLast() }
    guard keys.count < Self.depthLimit else { return }
    keys.append((level, key))
    entries.append(Entry(path: keys.map(\.key), value: value, line: line))
  }

  private mutating func read(_ text: [UInt8]) {
    if let textIndent, text.firstIndex(where: { !$0.isSpace }) ?? .max > textIndent { return }
    textIndent = nil
    var index = 0
    while index < text.count, text[index] != UInt8(ascii: "#") {
      let start = index
      switch Unicode.Scalar(text[index]) {
      case "{", "[":
        if brackets.last == UInt8(ascii: "[") { add("-", "", blockLevel: 0) }
        brackets.append(text[index])
      case "}", "]": _ = brackets.popLast()
      // A sequence may have the same indentation as its key.
      case "-" where text[index + 1].isSpace: add("-", "", blockLevel: 2 * index + 1)
      case ",": break
      case _ where text[index].isSpace: break
      default:
        let key = scalar(text, &index)
        guard index < text.count, text[index] == UInt8(ascii: ":") else {
          if brackets.last == UInt8(ascii: "[") {
            add("-", key, blockLevel: 0)
          } else if keys.last?.key == "-", entries.last?.line == line, let item = entries.popLast() {
            entries.append(Entry(path: item.path, value: key, line: item.line))
          }
          break
        }
        index += 1
        while index < text.count, text[index].isSpace { index += 1 }
        let hasValue = index < text.count && !"{[#".utf8.contains(text[index])
        if hasValue, brackets.isEmpty, "|>".utf8.contains(text[index]) { textIndent = start }
        add(key, hasValue ? scalar(text, &index) : "", blockLevel: 2 * start)
      }
      index = max(index, start + 1)
    }
  }

  private func scalar(_ text: [UInt8], _ index: inout Int) -> String {
    let start = index
    if "\"'".utf8.contains(text[start]) {
      var value: ArraySlice<UInt8> = []
      index += 1
      while index < text.count - 1 {
        let isEscape =
          text[start] == UInt8(ascii: "'")
          ? text[index] == UInt8(ascii: "'") && text[index + 1] == UInt8(ascii: "'") : text[index] == UInt8(ascii: "\\")
        if isEscape { index += 1 } else if text[index] == text[start] { break }
        value.append(text[index])
        index += 1
      }
      index += 1
      return String(scriptBytes: value)
    }
    while index < text.count - 1 {
      let (this, next) = (text[index], text[index + 1])
      if this == UInt8(ascii: ":") && next.isSpace || next == UInt8(ascii: "#") && this.isSpace { break }
      if !brackets.isEmpty, ",]}".utf8.contains(this) { break }
      index += 1
    }
    return String(scriptBytes: text[start..<index]).trimmed
  }
}

extension UInt8 {
  fileprivate var isSpace: Bool { self == 0x20 || (0x09...0x0d).contains(self) }
}
