/// Splits shell code into simple commands, and runs nothing. Any bytes are accepted, and syntax errors are read over.
struct ShellText {
  struct Piece {
    enum Kind {
      case byte(UInt8)
      /// What follows `$`, without its braces.
      case variable(String)
      /// The home folder of this user, or the own one if empty.
      case home(String)
      /// The code of `$(...)`.
      case output([UInt8])
    }

    let kind: Kind
    let isQuoted: Bool
  }

  struct Word {
    /// Each with its offset in the text.
    var pieces: [(piece: Piece, offset: Int)] = []
    let offset: Int
  }

  enum Item {
    /// Without its redirections.
    case command([Word])
    /// The parentheses of a subshell.
    case open, close
  }

  private(set) var items: [Item] = []
  private let text: [UInt8]
  private var index: Int = 0
  private var words: [Word] = []
  /// The words that end the here-documents of this line.
  private var delimiters: [[UInt8]] = []

  init(_ text: [UInt8]) {
    self.text = text
    while let next = peek() {
      switch next {
      case " ", "\t", "\r": index += 1
      case "\\" where peek(1) == "\n": index += 2
      case "#": _ = take { $0 != "\n" }
      case "<", ">": skipRedirection()
      case "&" where peek(1) == ">": skipRedirection()
      case ";", "&", "|", "\n", "(", ")": endCommand(at: next)
      default:
        let word: Word = readWord()
        let isDescriptor: Bool = text[word.offset..<index].allSatisfy { (0x30...0x39).contains($0) }
        if !isDescriptor || peek() != ">" && peek() != "<" { words.append(word) }
      }
    }
    endCommand(at: ";")
  }

  static func isNamePart(_ scalar: Unicode.Scalar) -> Bool {
    scalar == "_" || ("a"..."z").contains(scalar) || ("A"..."Z").contains(scalar) || ("0"..."9").contains(scalar)
  }

  private func peek(_ ahead: Int = 0) -> Unicode.Scalar? {
    index + ahead < text.count ? Unicode.Scalar(text[index + ahead]) : nil
  }

  private mutating func advance(_ count: Int = 1) { index = min(index + count, text.count) }

  private mutating func take(while isWanted: (Unicode.Scalar) -> Bool) -> [UInt8] {
    let start: Int = index
    while let next = peek(), isWanted(next) { index += 1 }
    return Array(text[start..<index])
  }

  private mutating func endCommand(at separator: Unicode.Scalar) {
    advance()
    if !words.isEmpty { items.append(.command(words)) }
    words = []
    if separator == "(" { items.append(.open) }
    if separator == ")" { items.append(.close) }
    guard separator == "\n" else { return }
    for delimiter in delimiters {
      var line: [UInt8]?
      while peek() != nil, line != delimiter {
        line = Array(take { $0 != "\n" }.drop { $0 == 0x09 })
        advance()
      }
    }
    delimiters = []
  }

  private mutating func skipRedirection() {
    let sign: [UInt8] = take { "<>&|-".unicodeScalars.contains($0) }
    guard !sign.suffix(2).elementsEqual("&-".utf8) else { return }
    _ = take { $0 == " " || $0 == "\t" }
    let target: [UInt8] = readWord().pieces.compactMap { if case .byte(let byte) = $0.piece.kind { byte } else { nil } }
    if sign.elementsEqual("<<".utf8) || sign.elementsEqual("<<-".utf8) { delimiters.append(target) }
  }

  private mutating func readWord() -> Word {
    var word = Word(offset: index)
    var quote: Unicode.Scalar?
    while let next = peek(), quote != nil || !" \t\r\n;&|()<>".unicodeScalars.contains(next) {
      let start: Int = index
      index += 1
      if next == quote || quote == nil && (next == "'" || next == "\"") {
        quote = quote == nil ? next : nil
      } else if let kind = quote == "'" ? .byte(text[start]) : readPiece(at: start, of: word, isQuoted: quote != nil) {
        word.pieces.append((Piece(kind: kind, isQuoted: quote != nil), start))
      }
    }
    return word
  }

  /// After its first byte. Nil for a continued line.
  private mutating func readPiece(at start: Int, of word: Word, isQuoted: Bool) -> Piece.Kind? {
    switch (Unicode.Scalar(text[start]), peek()) {
    case ("\\", let next?) where !isQuoted || "$`\"\\\n".unicodeScalars.contains(next):
      index += 1
      return next == "\n" ? nil : .byte(text[start + 1])
    case ("`", _):
      defer { advance() }
      return .output(take { $0 != "`" })
    case ("$", "("?): return .output(takeBracket("(", ")"))
    case ("$", "{"?): return .variable(String(decoding: takeBracket("{", "}"), as: UTF8.self))
    case ("$", let next?) where "0123456789@*?#$!".unicodeScalars.contains(next):
      index += 1
      return .variable(String(next))
    case ("$", let next?) where ShellText.isNamePart(next):
      return .variable(String(decoding: take(while: ShellText.isNamePart), as: UTF8.self))
    case ("~", _) where !isQuoted && (start == word.offset || "=:".utf8.contains(text[start - 1])):
      return .home(String(decoding: take { ShellText.isNamePart($0) || $0 == "-" || $0 == "." }, as: UTF8.self))
    default: return .byte(text[start])
    }
  }

  /// What is between the next bracket and its partner.
  private mutating func takeBracket(_ open: Unicode.Scalar, _ close: Unicode.Scalar) -> [UInt8] {
    var depth: Int = 0
    let content: [UInt8] = take {
      depth += $0 == open ? 1 : $0 == close ? -1 : 0
      return depth > 0
    }
    advance()
    return Array(content.dropFirst())
  }
}
