/// An argument of a command, as far as its text can be known without running the script.
indirect enum Expression: Hashable {
  case text(String)
  case number
  case unknown
  /// A map or NPC that is on the running map-server by construction, such as the player's map.
  case local
  /// The map of a named player or NPC, which the extension also finds on another shard.
  case mapOfOther
  case variable(String)
  /// `strnpcinfo`.
  case npcInfo(Int)
  /// `getarg` below a label.
  case argument(Int, label: String)
  /// The result of `callsub`, or of a command or local function with this name.
  case result(of: String)
  case joined([Expression])
  case oneOf([Expression])
  /// A string function that the evaluator computes.
  case function(String, [Expression])
}

/// Finds arguments and expressions in the tokens of one body.
struct ExpressionParser {
  private static let depthLimit: Int = 16

  let tokens: [Token]
  /// The last label or local function before the parsed place.
  var label: String = ""

  /// The index after a token, or after the whole bracket that the token opens.
  func after(_ index: Int) -> Int { max(index, tokens[index].partner) + 1 }

  /// The arguments of the command at `index`, written with or without parentheses.
  func arguments(at index: Int) -> [Range<Int>] {
    guard tokens[index + 1].isSymbol("(") else { return list(from: index + 1) }
    // In `warp (a ? b : c),1,1;` the parentheses belong to the first argument.
    let following = tokens[after(index + 1)].kind
    let isStatement = tokens[tokens[index].parent].text == "{" && startsStatement(index)
    return list(from: isStatement && following != .semicolon ? index + 1 : index + 2)
  }

  func startsStatement(_ index: Int) -> Bool {
    switch tokens[index - 1].kind {
    case .semicolon, .close, .colon: true
    default: tokens[index - 1].isSymbol("{") || tokens[index - 1].isSymbol("else")
    }
  }

  /// Comma-separated expressions up to the end of the statement or bracket.
  func list(from first: Int) -> [Range<Int>] {
    var ranges: [Range<Int>] = []
    var (start, index) = (first, first)
    while true {
      switch tokens[index].kind {
      case .semicolon, .close: return start < index ? ranges + [start..<index] : ranges
      case .comma:
        ranges.append(start..<index)
        start = index + 1
      case .word where index > first && tokens[index - 1].kind == .word: return ranges
      default: break
      }
      index = after(index)
    }
  }

  func expression(_ range: Range<Int>, depth: Int = 0) -> Expression {
    guard !range.isEmpty, depth < Self.depthLimit else { return .unknown }
    if range.count == 1 { return term(range, depth: depth) }
    var terms: [Range<Int>] = []
    var (start, index) = (range.lowerBound, range.lowerBound)
    var isArithmetic = false
    while index < range.upperBound {
      if tokens[index].isSymbol("?") { return branches(index + 1..<range.upperBound, depth: depth + 1) }
      if tokens[index].isSymbol("+") {
        terms.append(start..<index)
        start = index + 1
      } else if tokens[index].kind == .other, terms.isEmpty {
        isArithmetic = true
      }
      index = after(index)
    }
    if terms.isEmpty { return isArithmetic ? .number : term(range, depth: depth + 1) }
    terms.append(start..<range.upperBound)
    if terms.allSatisfy({ tokens[$0.lowerBound].kind == .number }) { return .number }
    return .joined(terms.map { expression($0, depth: depth + 1) })
  }

  private func branches(_ range: Range<Int>, depth: Int) -> Expression {
    var (index, open) = (range.lowerBound, 1)
    while index < range.upperBound {
      if tokens[index].isSymbol("?") { open += 1 }
      if tokens[index].kind == .colon { open -= 1 }
      if open == 0 {
        return .oneOf([range.lowerBound..<index, index + 1..<range.upperBound].map { expression($0, depth: depth) })
      }
      index = after(index)
    }
    return .unknown
  }

  private func term(_ range: Range<Int>, depth: Int) -> Expression {
    let start = range.lowerBound
    let first = tokens[start]
    switch first.kind {
    case .string: return .text(tokens[range].map(\.text).joined())
    case .number: return .text(first.text)
    case .open where first.partner > start: return expression(start + 1..<first.partner, depth: depth)
    case .word where range.count > 1 && tokens[start + 1].isSymbol("("):
      return call(first.text, list(from: start + 2).map { expression($0, depth: depth) })
    case .word: return first.text.hasSuffix("$") ? .variable(first.text) : .number
    default: return .unknown
    }
  }

  private func call(_ name: String, _ arguments: [Expression]) -> Expression {
    let number: Int? = if case .text(let text) = arguments.first { Int(text) } else { nil }
    switch (name, number) {
    case ("strcharinfo", 3) where arguments.count > 1: return .mapOfOther
    case ("instance_mapname", _), ("instance_npcname", _), ("strcharinfo", 3): return .local
    case ("strnpcinfo", let part?) where arguments.count == 1: return .npcInfo(part)
    case ("getarg", let index?): return .oneOf([.argument(index, label: label)] + arguments.dropFirst())
    case ("rand", _), ("atoi", _), ("getcharid", _), ("getarraysize", _), ("select", _), ("instance_id", _):
      return .number
    case ("replacestr", _), ("substr", _), ("charat", _), ("strtolower", _), ("strtoupper", _):
      return .function(name, arguments)
    case ("duplicate", _): return .function(name, Array(arguments.prefix(1)))
    default: return .result(of: name)
    }
  }
}
