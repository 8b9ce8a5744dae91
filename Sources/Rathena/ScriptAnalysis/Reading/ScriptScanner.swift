/// One token of a script's body.
struct Token {
  enum Kind { case word, number, string, open, close, comma, semicolon, colon, other }

  let kind: Kind
  /// Words are in lower case, because the language ignores their case. Strings are without quotes and escapes.
  let text: String
  let line: Int
  /// The index of the matching bracket, or -1.
  var partner: Int = -1
  /// The index of the innermost bracket that is open here, or -1.
  var parent: Int = -1
  /// Of a string: where its content is in the file.
  var source: Range<Int> = 0..<0
  /// It is one of `ScriptCommands.known`. Other words need not be looked up in each table.
  var isKnown: Bool = false

  /// A statement that follows it is not the branch of an `if` without braces.
  var separatesStatements: Bool {
    kind == .semicolon || kind == .colon || kind == .open && text == "{" || kind == .close && text == "}"
  }

  /// The prefixes of variables are no letters.
  var hasVariablePrefix: Bool { kind == .word && text.utf8.first ?? 0 < UInt8(ascii: "A") }

  func isSymbol(_ symbol: String) -> Bool {
    if case .string = kind { false } else { text == symbol }
  }
}

/// Cuts a script file into header lines and bodies. Works on bytes, so every ASCII-based encoding is read.
struct ScriptScanner {
  /// Ends with two NUL bytes, at which every loop stops. rAthena, too, reads a file up to its first NUL.
  private let bytes: [UInt8]
  private var position: Int = 0
  private(set) var line: Int = 1

  init(_ content: [UInt8]) { bytes = content + [0, 0] }

  /// The tab-separated fields of the next definition, without consuming them; `nil` at the end of the file.
  mutating func header() -> [String]? {
    skipSpace()
    guard bytes[position] != 0 else { return nil }
    var fields: [String] = []
    var start = position
    while true {
      // A body can follow on the same line; the fourth field stops before it.
      let end = find(fields.count < 3 ? 0x09 : 0x7b, or: 0x0d, from: start)
      fields.append(String(scriptBytes: bytes[start..<end]))
      guard bytes[end] == 0x09 else { return fields }
      start = end + 1
    }
  }

  mutating func skipLine() { position = find(0, or: 0, from: position) }

  /// The tokens from the header's `{` to the matching `}`; `nil` when a brace or a string is not closed.
  mutating func body() -> [Token]? {
    for _ in 0..<3 {
      position = find(0x09, or: 0, from: position)
      if bytes[position] == 0x09 { position += 1 }
    }
    position = find(0x7b, or: 0, from: position)
    guard bytes[position] == 0x7b else { return nil }
    var tokens: [Token] = []
    var open = -1
    while var token = next() {
      token.parent = open
      switch token.kind {
      case .open: open = tokens.count
      case .close:
        // Only braces delimit a body: an unbalanced parenthesis must not hide the scripts that follow.
        while token.text == "}", tokens[open].text != "{" { open = tokens[open].parent }
        guard (token.text == "}") == (tokens[open].text == "{") else { continue }
        token.partner = open
        tokens[open].partner = tokens.count
        open = tokens[open].parent
      default: break
      }
      tokens.append(token)
      if open < 0 { return tokens }
    }
    return nil
  }

  private mutating func next() -> Token? {
    skipSpace()
    let first = bytes[position]
    if first == 0 { return nil }
    if first == 0x22 { return string() }
    // The prefixes of variables: # $ ' . @
    if Self.isWordByte(first) || first == 0x23 || first == 0x24 || first == 0x27 || first == 0x2e || first == 0x40 {
      return word(first)
    }
    position += 1
    var text = String(Unicode.Scalar(first))
    var kind = Token.Kind.other
    if first == 0x3b {
      kind = .semicolon
    } else if first == 0x2c {
      kind = .comma
    } else if first == 0x28 || first == 0x5b || first == 0x7b {
      kind = .open
    } else if first == 0x29 || first == 0x5d || first == 0x7d {
      kind = .close
    } else if first == 0x3a {
      kind = .colon
    } else if bytes[position] == 0x3d || bytes[position] == first {
      text.unicodeScalars.append(Unicode.Scalar(bytes[position]))
      position += 1
    }
    return Token(kind: kind, text: text, line: line)
  }

  private mutating func word(_ first: UInt8) -> Token? {
    let start = position
    position += 1
    if !Self.isWordByte(first), bytes[position] == 0x40 || bytes[position] == 0x23 { position += 1 }
    while Self.isWordByte(bytes[position]) { position += 1 }
    if bytes[position] == 0x24 { position += 1 }
    let text = String(scriptBytes: bytes[start..<position])
    if first >= 0x30 && first <= 0x39 { return Token(kind: .number, text: text, line: line) }
    // Half of all script text is plain dialogue, which names nothing and is not worth decoding.
    if text == "mes", bytes[position] == 0x20, bytes[position + 1] == 0x22 {
      let end = find(0x22, or: 0x5c, from: position + 2)
      if bytes[end] == 0x22, bytes[end + 1] == 0x3b { position = end + 1 }
    }
    let name: String = text.lowercased()
    return Token(
      kind: .word, text: name, line: line, isKnown: Self.isWordByte(first) && ScriptCommands.known.contains(name))
  }

  private mutating func string() -> Token? {
    var content: ArraySlice<UInt8> = []
    position += 1
    let start = position
    while true {
      let end = find(0x22, or: 0x5c, from: position)
      if position == start { content = bytes[position..<end] } else { content += bytes[position..<end] }
      guard bytes[end] == 0x22 || bytes[end] == 0x5c && bytes[end + 1] != 0 else { return nil }
      position = end + 1
      if bytes[end] == 0x22 {
        return Token(kind: .string, text: String(scriptBytes: content), line: line, source: start..<end)
      }
      // After a non-ASCII byte, a backslash is the second half of a character.
      if bytes[end - 1] <= 0x7e { position += 1 }
      content.append(bytes[position - 1])
    }
  }

  private mutating func skipSpace() {
    var isInComment = false
    while true {
      let byte = bytes[position]
      if byte == 0 { return }
      if byte == 0x0a { line += 1 }
      if byte == 0x20 || byte >= 0x09 && byte <= 0x0d {
        position += 1
      } else if isInComment {
        isInComment = !(byte == 0x2a && bytes[position + 1] == 0x2f)
        position += isInComment ? 1 : 2
      } else if byte == 0x2f, bytes[position + 1] == 0x2f {
        skipLine()
      } else if byte == 0x2f, bytes[position + 1] == 0x2a {
        isInComment = true
        position += 2
      } else {
        return
      }
    }
  }

  /// The index of the next of two bytes, or else of the end of the line.
  private func find(_ one: UInt8, or other: UInt8, from start: Int) -> Int {
    var index = start
    while true {
      let byte = bytes[index]
      if byte == one || byte == other || byte == 0x0a || byte == 0 { return index }
      index += 1
    }
  }

  private static func isWordByte(_ byte: UInt8) -> Bool {
    byte | 0x20 >= 0x61 && byte | 0x20 <= 0x7a || byte >= 0x30 && byte <= 0x39 || byte == 0x5f
  }
}
