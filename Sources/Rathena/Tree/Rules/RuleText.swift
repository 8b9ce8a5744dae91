import Glibc

/// Byte-level operations on the files of a tree, which may use any code page.
package enum RuleText {
  /// The content with LF for CRLF and a final LF. `nil` if nothing changes, or if the content is binary.
  package static func withUnixLineEnds(_ content: [UInt8]) -> [UInt8]? {
    guard !content.isEmpty, content.last != 0x0a || offset(of: "\r\n", in: content) != nil, !isBinary(content) else {
      return nil
    }
    var result: [UInt8] = []
    result.reserveCapacity(content.count + 1)
    var start = 0
    while let end = offset(of: "\r\n", in: content, from: start) {
      result += content[start..<end]
      start = end + 1
    }
    result += content[start...]
    if result.last == 0x0d { result.removeLast() }
    if result.last != 0x0a { result.append(0x0a) }
    return result
  }

  static func isBinary(_ content: [UInt8]) -> Bool { offset(of: "\0", in: content) != nil }

  /// Each line without its LF.
  package static func lines(_ content: [UInt8]) -> [ArraySlice<UInt8>] {
    var lines: [ArraySlice<UInt8>] = []
    var start = 0
    while start < content.count {
      let end = offset(of: "\n", in: content, from: start) ?? content.count
      lines.append(content[start..<end])
      start = end + 1
    }
    return lines
  }

  static func joined(_ lines: [ArraySlice<UInt8>]) -> [UInt8] {
    lines.reduce(into: []) { content, line in
      content += line
      content.append(0x0a)
    }
  }

  /// The paths after `keyword` at the start of a line or list item: `Path:` in YAML, `@include` in libconfig.
  package static func paths(after keyword: String, in content: [UInt8]) -> [String] {
    var paths: [String] = []
    var start = 0
    while let found = offset(of: keyword, in: content, from: start) {
      start = offset(of: "\n", in: content, from: found) ?? content.count
      let before = content[..<found].last { !" \t-".utf8.contains($0) }
      guard before == nil || before == 0x0a else { continue }
      var value = content[(found + keyword.utf8.count)..<start].drop(while: ConfigurationDialect.isSpace)
      if let quote = value.first, "\"'".utf8.contains(quote) {
        value = value.dropFirst().prefix { $0 != quote }
      } else {
        value = value.prefix { $0 != UInt8(ascii: "#") }
        while let last = value.last, ConfigurationDialect.isSpace(last) { value.removeLast() }
      }
      if !value.isEmpty { paths.append(String(decoding: value, as: UTF8.self)) }
    }
    return paths
  }

  package static func offset(of text: String, in content: [UInt8], from start: Int = 0) -> Int? {
    var text = text
    return text.withUTF8 { needle in
      content.withUnsafeBytes { bytes -> Int? in
        guard let base = bytes.baseAddress, let wanted = needle.baseAddress else { return nil }
        let end = bytes.count - needle.count + 1
        var next = start
        while next < end, let found = memchr(base + next, Int32(wanted.pointee), end - next) {
          next = UnsafeRawPointer(found) - base
          if memcmp(found, wanted, needle.count) == 0 { return next }
          next += 1
        }
        return nil
      }
    }
  }
}
