import WorldData

/// A part of the text that a script gives to `query_sql`.
enum QueryTerm {
  case fixed([UInt8])
  /// The hole is `nil` where only the running script knows the type.
  case value(SQLTemplate.Hole?, name: String)
  /// A string variable with the terms that were assigned to it.
  case variable([QueryTerm])

  var hole: SQLTemplate.Hole? { if case .value(let hole, _) = self { hole } else { .text } }
}

/// Splits the statements of one body's queries into fixed text and values.
struct QueryReader {
  private static let depthLimit: Int = 48
  /// Tokens and bytes for one query, including those of its variables.
  private static let workLimit: Int = SQLTemplate.sizeLimit
  private static let players: [String: SQLTemplate.Hole] = [
    "getcharid(0)": .characterID, "getcharid(3)": .accountID, "playerattached()": .accountID, "strcharinfo(0)": .name,
  ]
  private static let numberFunctions: Set<String> = [
    "atoi", "countitem", "getarraysize", "getcharid", "getequipid", "getgmlevel", "getgroupid", "gettime",
    "gettimetick", "getusers", "max", "min", "rand", "readparam",
  ]
  private static let textFunctions: Set<String> = [
    "charat", "delchar", "getcharip", "getguildname", "getitemname", "getpartyname", "gettimestr", "implode",
    "insertchar", "md5", "replacestr", "rid2name", "setchar", "sprintf", "strcharinfo", "strnpcinfo", "strtolower",
    "strtoupper", "substr",
  ]
  private static let escapes: [UInt8: UInt8] = Dictionary(uniqueKeysWithValues: zip("abtnvfr".utf8, 7...13))

  private let tokens: [Token]
  private let bytes: [UInt8]
  private let parser: ExpressionParser
  private let assignments: Assignments
  private var work: Int = 0

  init(_ tokens: [Token], in bytes: [UInt8]) {
    (self.tokens, self.bytes, parser) = (tokens, bytes, ExpressionParser(tokens: tokens))
    assignments = Assignments(parser)
  }

  /// `nil` for a query that needs no particular database.
  mutating func site(at index: Int, in file: String, hasPlayer: Bool) -> CallSite? {
    let place = Place(file: file, line: tokens[index].line)
    work = 0
    let terms = terms(parser.arguments(at: index)[0], depth: 0)
    guard work <= Self.workLimit else { return CallSite(at: place, .unapprovable(reason: "it is too long")) }
    do {
      let builder = try TemplateBuilder(terms)
      guard builder.needsOperatorDatabase else { return nil }
      let template = SQLTemplate(builder.pieces, isLog: tokens[index].text.hasPrefix("query_log"))
      var site = CallSite(at: place, .template(template))
      site.runsOnStandby = !hasPlayer && builder.changesNoRows
      return site
    } catch {
      return CallSite(at: place, .unapprovable(reason: error.reason))
    }
  }

  private mutating func terms(_ range: Range<Int>, depth: Int) -> [QueryTerm] {
    work += range.count
    guard !range.isEmpty, depth < Self.depthLimit, work <= Self.workLimit else { return [.value(.text, name: "…")] }
    let top = sequence(first: range.lowerBound) { [parser] in
      parser.after($0) < range.upperBound ? parser.after($0) : nil
    }
    let operators = top.filter { tokens[$0].kind == .other }
    if let question = operators.first(where: { tokens[$0].text == "?" }) {
      let isText = tokens[question..<range.upperBound].contains { $0.kind == .string || $0.text.hasSuffix("$") }
      return [.value(isText ? .text : nil, name: "?:")]
    }
    if operators.isEmpty { return operand(range, depth: depth + 1) }
    let (sums, number) = (operators.filter { tokens[$0].text == "+" }, QueryTerm.value(.integer, name: name(range)))
    // Besides `+`, only an assignment can yield text.
    if operators.contains(where: { ["=", "+="].contains(tokens[$0].text) }) { return [.value(nil, name: name(range))] }
    if sums.isEmpty { return [number] }
    let parts = zip([range.lowerBound - 1] + sums, sums + [range.upperBound]).flatMap {
      terms($0 + 1..<$1, depth: depth + 1)
    }
    if parts.contains(where: { $0.hole?.isNumber == false }) { return parts }
    return parts.contains { $0.hole == nil } ? [.value(nil, name: name(range))] : [number]
  }

  private func name(_ range: Range<Int>) -> String { String(tokens[range.lowerBound].text.prefix(40)) }

  private mutating func operand(_ range: Range<Int>, depth: Int) -> [QueryTerm] {
    let (start, first) = (range.lowerBound, tokens[range.lowerBound])
    switch first.kind {
    case .string:
      let text = tokens[range].flatMap { unescaped($0.source) }
      work += text.count
      return [.fixed(text)]
    case .open where first.partner > start: return terms(start + 1..<first.partner, depth: depth)
    case .word where range.count > 1 && tokens[start + 1].isSymbol("("): return call(range, depth: depth)
    case .word where range.count == 1: return [variable(at: start, depth: depth)]
    default: return [.value(first.text.hasSuffix("$") ? .text : .integer, name: name(range))]
    }
  }

  private mutating func variable(at index: Int, depth: Int) -> QueryTerm {
    let (name, isText) = (name(index..<index + 1), tokens[index].text.hasSuffix("$"))
    let unknown = QueryTerm.value(isText ? .text : .integer, name: name)
    guard depth < Self.depthLimit, let write = assignments.write(seenAt: index), let value = write.value else {
      return unknown
    }
    let parts = (write.appends ? [variable(at: write.index, depth: depth + 1)] : []) + terms(value, depth: depth)
    if parts.count == 1, case .value(let hole, _) = parts[0] {
      // An NPC's variable outlives the visit of the player from whom it was taken.
      return name.hasPrefix(".@") && hole != nil && (isText || hole?.isNumber == true)
        ? .value(hole, name: name) : unknown
    }
    return isText ? .variable(parts) : unknown
  }

  private mutating func call(_ range: Range<Int>, depth: Int) -> [QueryTerm] {
    let name = name(range)
    if let hole = Self.players[tokens[range].map(\.text).joined()] { return [.value(hole, name: name)] }
    let arguments = parser.list(from: range.lowerBound + 2)
    switch (name, arguments.first) {
    case ("escape_sql", let first?):
      let parts = terms(first, depth: depth)
      return [.value(parts.count == 1 ? parts[0].hole : .text, name: self.name(first))]
    case ("getvariableofnpc", let first?), ("getvar", let first?), ("getinstancevar", let first?):
      let variable = self.name(first)
      return [.value(variable == "getd" ? nil : variable.hasSuffix("$") ? .text : .integer, name: variable)]
    case ("sprintf", let first?):
      if let parts = formatted(first, arguments.dropFirst(), depth: depth) { return parts }
    default: break
    }
    return [
      .value(
        Self.numberFunctions.contains(name) ? .integer : Self.textFunctions.contains(name) ? .text : nil, name: name)
    ]
  }

  /// `nil` unless the format is a string with only `%d`, `%s` and `%%`.
  private mutating func formatted(_ format: Range<Int>, _ arguments: ArraySlice<Range<Int>>, depth: Int) -> [QueryTerm]?
  {
    guard format.count == 1, case .fixed(let text)? = terms(format, depth: depth).first else { return nil }
    var (rest, arguments, parts) = (text[...], arguments, [QueryTerm]())
    while let percent = rest.firstIndex(of: 0x25) {
      let letter = rest[(percent + 1)...].first
      parts.append(.fixed(Array(rest[..<percent]) + (letter == 0x25 ? [0x25] : [])))
      rest = rest[percent...].dropFirst(2)
      if letter == 0x25 { continue }
      guard letter == 0x64 || letter == 0x73, let argument = arguments.popFirst() else { return nil }
      parts += terms(argument, depth: depth)
    }
    return parts + [.fixed(Array(rest))]
  }

  /// The bytes of a string as rAthena reads them, with C's escapes.
  private func unescaped(_ source: Range<Int>) -> [UInt8] {
    var (rest, text) = (bytes[source], [UInt8]())
    func number(radix: UInt8, digits: Int, after first: UInt8) -> UInt8 {
      var value = first
      for _ in 0..<digits {
        guard let digit = rest.first.flatMap({ UInt8(String(Unicode.Scalar($0)), radix: Int(radix)) }) else { break }
        value = value &* radix &+ digit
        rest.removeFirst()
      }
      return value
    }
    while let byte = rest.popFirst() {
      // After a non-ASCII byte, a backslash is the second half of a character.
      switch byte == 0x5c && bytes[rest.startIndex - 2] <= 0x7e ? rest.popFirst() : nil {
      case nil: text.append(byte)
      case 0x78?: text.append(number(radix: 16, digits: .max, after: 0))
      case let digit? where (0x30...0x33).contains(digit): text.append(number(radix: 8, digits: 2, after: digit - 0x30))
      case let letter?: text.append(Self.escapes[letter] ?? letter)
      }
    }
    return text
  }
}
