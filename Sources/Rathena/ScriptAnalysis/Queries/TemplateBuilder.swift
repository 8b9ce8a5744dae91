import WorldData

/// Reads a query's terms as SQL, and accepts a value only where it cannot become a name or a clause.
struct TemplateBuilder {
  struct Obstacle: Error {
    let reason: String
  }

  /// A string literal whose end has not come yet.
  private struct Literal {
    let quote: UInt8
    /// As written, for a literal that turns out to have no hole.
    var source: [UInt8]
    var prefix: [UInt8] = []
    var hole: SQLTemplate.Hole?
    var suffix: [UInt8] = []
  }

  /// With these, a string becomes a statement or the name of a file.
  private static let unsafeWords: Set<String> = ["prepare", "execute", "outfile", "dumpfile", "infile", "load_file"]
  private static let wordsBeforeNumber: Set<String> = ["limit", "offset", "interval", "between", "then", "else"]
  /// What the extension lets a standby run.
  private static let harmlessStarts: [[String]] = [
    ["select"], ["show"], ["describe"], ["explain"], ["create", "table", "if", "not", "exists"],
  ]

  private(set) var pieces: [SQLTemplate.Piece] = []
  /// The statement so far, with empty strings and quoted names, and 0 for numbers.
  private var outline: [UInt8] = []
  private var sql: [UInt8] = []
  private var unread: [UInt8] = []
  private var literal: Literal?
  private var isInName: Bool = false
  private var hasComment: Bool = false

  init(_ terms: [QueryTerm]) throws(Obstacle) {
    try add(terms)
    try read()
    guard literal == nil, !isInName else { throw Obstacle(reason: "a quote is not closed") }
    guard pieces.isEmpty || !hasComment else { throw Obstacle(reason: "it has both values and an SQL comment") }
    if let word = words.first(where: Self.unsafeWords.contains) {
      throw Obstacle(reason: "\(word.uppercased()) turns text into a statement or a file name")
    }
    // A volunteer's statements without a table stay on its host, so home's session would not have their effect.
    if words.first == "set" && needsOperatorDatabase || words.contains(where: { $0.hasPrefix("@") || $0 == "get_lock" })
    {
      throw Obstacle(reason: "it uses variables, settings or named locks of the SQL session")
    }
    let hasText = pieces.contains { if case .literal = $0 { true } else { false } }
    if !sql.isEmpty { pieces.append(.sql(sql)) }
    // The volunteer chooses the character set. In GBK or Shift JIS such a pair is one character, which moves the quotes.
    for case .sql(let bytes) in pieces where hasText {
      guard zip(bytes, bytes.dropFirst()).contains(where: { $0 >= 0x80 && ($1 == 0x5c || $1 == 0x60) }) else {
        continue
      }
      throw Obstacle(
        reason: "a backslash or backtick follows a non-ASCII byte, so its quoting depends on the character set")
    }
  }

  var needsOperatorDatabase: Bool { SQLText.needsOperatorDatabase(String(decoding: outline, as: UTF8.self)) }
  var changesNoRows: Bool { Self.harmlessStarts.contains(where: words.starts(with:)) }

  private var words: [String] { Self.words(of: outline[...]) }

  private static func words(of bytes: ArraySlice<UInt8>) -> [String] {
    bytes.split { !isWordByte($0) }.map { String(decoding: $0, as: UTF8.self).lowercased() }
  }

  private static func isWordByte(_ byte: UInt8) -> Bool {
    (0x61...0x7a).contains(byte | 0x20) || (0x30...0x39).contains(byte) || byte >= 0x80 || "_$@.".utf8.contains(byte)
  }

  private mutating func add(_ terms: [QueryTerm]) throws(Obstacle) {
    for term in terms {
      switch term {
      case .fixed(let bytes): unread += bytes
      case .value(let hole, let name):
        try read()
        try add(hole, name: name)
      case .variable(let parts):
        try read()
        // Within quotes any text is safe, so nothing depends on knowing the variable.
        try literal == nil ? add(parts) : add(.text, name: "")
      }
    }
  }

  private mutating func add(_ hole: SQLTemplate.Hole?, name: String) throws(Obstacle) {
    if let open = literal {
      // Several values in one string cannot be told apart, so they count as one text.
      literal?.hole = open.hole == nil ? hole ?? .text : .text
      literal?.suffix = []
      return
    }
    if isInName { throw Obstacle(reason: "\(name) is spliced into a table or column name") }
    if outline.isEmpty { throw Obstacle(reason: "the statement is built at run time, in \(name)") }
    guard hole?.isNumber ?? expectsNumber else {
      throw Obstacle(
        reason: "\(name) \(hole == nil ? "may be" : "is") text outside quotes, where it can add a name or a clause")
    }
    if outline.last.map(Self.isWordByte) == true { throw Obstacle(reason: "\(name) is part of a name or a number") }
    append(.number(hole ?? .integer))
    outline.append(0x30)
  }

  /// Whether a value of unknown type stands where scripts put numbers.
  private var expectsNumber: Bool {
    guard let last = outline.last(where: { $0 > 0x20 }) else { return false }
    if "(,".utf8.contains(last) { return words.contains { $0 == "values" || $0 == "limit" } }
    return "=<>+-".utf8.contains(last)
      || Self.isWordByte(last) && Self.wordsBeforeNumber.contains(Self.words(of: outline.suffix(32)).last ?? "")
  }

  private mutating func append(_ piece: SQLTemplate.Piece) {
    pieces += sql.isEmpty ? [piece] : [.sql(sql), piece]
    sql = []
  }

  private mutating func read() throws(Obstacle) {
    var rest = unread[...]
    unread = []
    while let byte = rest.first {
      if let literal {
        try read(&rest, in: literal)
        continue
      }
      rest.removeFirst()
      if !isInName, SQLLiteral.isQuote(byte) {
        literal = Literal(quote: byte, source: [byte])
        continue
      }
      if sql.isEmpty, case .number? = pieces.last, Self.isWordByte(byte) {
        throw Obstacle(reason: "a value is part of a name or a number")
      }
      sql.append(byte)
      if byte == 0x60 { isInName.toggle() }
      guard !isInName else { continue }
      outline.append(byte)
      if ["#", "--", "/*"].contains(where: { outline.suffix($0.count).elementsEqual($0.utf8) }) { hasComment = true }
    }
  }

  private mutating func read(_ rest: inout ArraySlice<UInt8>, in open: Literal) throws(Obstacle) {
    var open = open
    let before = rest
    let (content, end) = SQLLiteral.read(&rest, upTo: open.quote)
    if end == .afterBackslash { throw Obstacle(reason: "a backslash escapes the start of a value") }
    open.source += before[..<rest.startIndex]
    if open.hole == nil { open.prefix += content } else { open.suffix += content }
    literal = end == .open ? open : nil
    guard end == .closed else { return }
    if let hole = open.hole {
      let word = outline.last.map(Self.isWordByte) == true ? Self.words(of: outline.suffix(32)).last ?? "" : ""
      if ["x", "b", "n"].contains(word) || word.hasPrefix("_") || word.hasSuffix("@") {
        throw Obstacle(reason: "a value is in a string with the prefix \(word)")
      }
      append(.literal(prefix: open.prefix, hole, suffix: open.suffix))
    } else {
      sql += open.source
    }
    outline += [0x27, 0x27]
  }
}
