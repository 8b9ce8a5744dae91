import Glibc

/// The tokens of preprocessed C++, with matched brackets. Enough structure to find calls and assignments; the compiler
/// evaluates the expressions.
package struct SourceTokens {
  struct Token {
    let text: String
    let offset: Int
    /// As the line marker spells it.
    let file: String
    /// The innermost open bracket around the token.
    let parent: Int?
    /// The matching bracket.
    var partner: Int?
  }

  struct Function {
    let name: String
    /// Between the braces.
    let body: Range<Int>
    /// No constant or type depends on the body.
    let isRemovable: Bool
  }

  let bytes: [UInt8]
  private(set) var tokens: [Token] = []
  private(set) var functions: [Function] = []

  /// - Parameter wanted: whether the tokens from a file are read.
  package init(_ bytes: [UInt8], wanted: (String) -> Bool = { _ in true }) {
    self.bytes = bytes
    (bytes + [0x0a]).withUnsafeBufferPointer { buffer in
      guard let base = buffer.baseAddress else { return }
      var open: [Int] = []
      var (file, isWanted, start) = ("", true, 0)
      while let newline = memchr(base + start, 0x0a, buffer.count - start) {
        let end = UnsafeRawPointer(newline) - UnsafeRawPointer(base)
        if base[start] != 0x23 {
          if isWanted { readLine(base, start, end, file: file, open: &open) }
        } else if base[start + 1] == 0x20, let first = buffer[start..<end].firstIndex(of: 0x22),
          let last = buffer[(first + 1)..<end].lastIndex(of: 0x22)
        {
          let name = String(decoding: UnsafeBufferPointer(rebasing: buffer[(first + 1)..<last]), as: UTF8.self)
          if name != file { (file, isWanted) = (name, wanted(name)) }
        }
        start = end + 1
      }
    }
    findFunctions()
  }

  private mutating func readLine(_ base: UnsafePointer<UInt8>, _ from: Int, _ end: Int, file: String, open: inout [Int])
  {
    func isWord(_ byte: UInt8) -> Bool {
      (byte | 0x20 >= 0x61 && byte | 0x20 <= 0x7a) || (byte >= 0x30 && byte <= 0x39) || byte == 0x5f
    }
    var next = from
    while next < end {
      let (start, first) = (next, base[next])
      next += 1
      if first <= 0x20 { continue }
      if isWord(first) {
        // A number may have digit separators.
        while isWord(base[next]) || (first <= 0x39 && base[next] == 0x27) { next += 1 }
      } else if first == 0x22 || first == 0x27 {
        while next < end, base[next] != first { next += base[next] == 0x5c ? 2 : 1 }
        next = min(next + 1, end)
      } else if (base[next] == 0x3d && strchr("=!<>+-*/%&|^", Int32(first)) != nil)
        || (base[next] == first && strchr(":&|+-<>", Int32(first)) != nil) || (first == 0x2d && base[next] == 0x3e)
      {
        next += 1
      }
      let partner = first == 0x29 || first == 0x5d || first == 0x7d ? open.popLast() : nil
      if let partner { tokens[partner].partner = tokens.count }
      let text = String(decoding: UnsafeBufferPointer(start: base + start, count: next - start), as: UTF8.self)
      tokens.append(Token(text: text, offset: start, file: file, parent: open.last, partner: partner))
      if first == 0x28 || first == 0x5b || first == 0x7b { open.append(tokens.count - 1) }
    }
  }

  private mutating func findFunctions() {
    var index = 0
    while index < tokens.count {
      defer { index += 1 }
      guard let end = tokens[index].partner, end > index, self[index] == "{" else { continue }
      var last = index - 1
      while ["const", "override", "noexcept", "final"].contains(self[last]) { last -= 1 }
      guard self[last] == ")", let open = tokens[last].partner,
        !["__attribute__", "alignas", "decltype"].contains(self[open - 1])
      else { continue }
      let head = (0..<open).reversed().prefix { ![";", "{", "}"].contains(self[$0]) }
      let isNeeded = head.contains { ["constexpr", "consteval", "auto", "]", "requires"].contains(self[$0]) }
      functions.append(Function(name: self[open - 1], body: (index + 1)..<end, isRemovable: !isNeeded))
      index = end
    }
  }

  /// Empty outside the source.
  subscript(index: Int) -> String { index >= 0 && index < tokens.count ? tokens[index].text : "" }

  func text(_ range: Range<Int>) -> String { range.map { self[$0] }.joined(separator: " ") }

  func function(_ name: String) -> Function? { functions.first { $0.name == name } }

  /// From `start` to the first of `ends` outside brackets, or to the bracket that closes around `start`.
  func expression(from start: Int, until ends: [String] = [",", ";"]) -> Range<Int> {
    var index = start
    while index < tokens.count, !ends.contains(self[index]) {
      let last = tokens[index].partner ?? index
      if last < index { break }
      index = last + 1
    }
    return start..<index
  }

  /// The comma-separated items in the bracket that opens at `open`.
  func items(at open: Int) -> [Range<Int>] {
    guard tokens.indices.contains(open), let end = tokens[open].partner else { return [] }
    var items: [Range<Int>] = []
    var start = open + 1
    while start < end {
      let item = expression(from: start, until: [","])
      items.append(item)
      start = item.upperBound + 1
    }
    return items
  }

  /// The items of the first `name[…] = {…}`.
  func array(_ name: String) -> [Range<Int>]? {
    for index in tokens.indices where tokens[index].text == name && self[index + 1] == "[" {
      if let end = tokens[index + 1].partner, self[end + 1] == "=", self[end + 2] == "{" { return items(at: end + 2) }
    }
    return nil
  }

  /// Without enclosing parentheses and `static_cast`.
  func unwrapped(_ range: Range<Int>) -> Range<Int> {
    var range = range
    while range.count > 2, self[range.upperBound - 1] == ")", let open = tokens[range.upperBound - 1].partner,
      open == range.lowerBound
        || (self[range.lowerBound] == "static_cast" && range.first { self[$0] == ">" } == open - 1)
    {
      range = (open + 1)..<(range.upperBound - 1)
    }
    return range
  }

  /// Also without a leading cast such as `(int16)`.
  func uncast(_ range: Range<Int>) -> Range<Int> {
    let range = unwrapped(range)
    let start = range.lowerBound
    let isCast =
      range.count > 3 && self[start] == "(" && self[start + 2] == ")"
      && ["int", "uint", "short"].contains(where: self[start + 1].hasPrefix)
    return isCast ? unwrapped(range.dropFirst(3)) : range
  }

  /// The values assigned to a local variable; `nil` if it is also changed by arithmetic.
  func assignments(to name: String, in range: Range<Int>) -> [Range<Int>]? {
    var values: [Range<Int>] = []
    for index in range where self[index] == name && ![".", "->"].contains(self[index - 1]) {
      if ["+=", "-=", "*=", "++", "--"].contains(self[index + 1]) || self[index - 1] == "++" { return nil }
      if self[index + 1] == "=" { values.append(expression(from: index + 2)) }
    }
    return values
  }

  /// The offset in an expansion of `WFIFOW`, `RFIFOW` or `WBUFW`, if it is a literal.
  func wordOffset(_ range: Range<Int>) -> Int? {
    let range = unwrapped(range)
    guard self[range.lowerBound] == "*", range.prefix(5).contains(where: { self[$0].hasPrefix("uint16") }),
      let last = range.last(where: { self[$0] != ")" }),
      let sign = (range.lowerBound..<last).last(where: { self[$0] != "(" }),
      self[sign] == "+", sign < last - 1
    else { return nil }
    return Int(self[last])
  }

  /// The closing brace of the innermost block around a token.
  func blockEnd(around index: Int) -> Int? {
    var open = tokens.indices.contains(index) ? tokens[index].parent : nil
    while let current = open, self[current] != "{" { open = tokens[current].parent }
    return open.flatMap { tokens[$0].partner }
  }
}
