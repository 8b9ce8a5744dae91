/// Decides whether a script does anything after a `warp`. A warp to another map-server ends the script at once.
struct WarpContinuation {
  /// Statements followed from one warp. Beyond the limit, the script is taken to continue.
  private static let stepLimit: Int = 512
  private static let endings: Set<String> = ["end", "close", "close2", "close3", "next"]
  /// Statements that a player who has left the map does not notice.
  private static let harmless: Set<String> = ["mes", "cutin", "emotion", "warp", ";"]

  private let parser: ExpressionParser
  private let tokens: [Token]

  init(_ parser: ExpressionParser) {
    self.parser = parser
    tokens = parser.tokens
  }

  enum Outcome: Int { case ends, returns, continues }

  /// What follows the statement at `start`.
  func outcome(after start: Int) -> Outcome {
    var pending = [end(ofStatement: start)]
    var seen: Set<Int> = []
    var outcome = Outcome.ends
    while let index = pending.popLast() {
      guard index < tokens.count - 1, seen.insert(index).inserted else { continue }
      guard seen.count <= Self.stepLimit else { return .continues }
      switch tokens[index].text {
      case let word where Self.endings.contains(word): break
      case let word where Self.harmless.contains(word): pending.append(end(ofStatement: index))
      case "return": outcome = .returns
      case "{": pending.append(index + 1)
      case "}":
        if ["for", "while", "do"].contains(keyword(ofBlock: tokens[index].partner)) { return .continues }
        pending.append(index + 1)
      case "else": pending.append(end(ofStatement: index + 1))
      case "if":
        let body = parser.after(index + 1)
        let next = end(ofStatement: body)
        pending += [body, next < tokens.count && tokens[next].isSymbol("else") ? next + 1 : next]
      case "break":
        var block = tokens[index].parent
        while block > 0, !["switch", "for", "while", "do"].contains(keyword(ofBlock: block)) {
          block = tokens[block].parent
        }
        pending.append(parser.after(block))
      case "case": pending.append(index + 3)
      case _ where tokens[index + 1].kind == .colon: pending.append(index + 2)
      default: return .continues
      }
    }
    return outcome
  }

  private func keyword(ofBlock open: Int) -> String {
    guard open > 0 else { return "" }
    let before = tokens[open - 1]
    return before.isSymbol(")") ? tokens[before.partner - 1].text : before.text
  }

  /// The index after a statement, not counting its `else`.
  private func end(ofStatement start: Int) -> Int {
    var index = start
    while index < tokens.count - 1 {
      if tokens[index].kind == .semicolon || tokens[index].isSymbol("{") { return parser.after(index) }
      index = parser.after(index)
    }
    return index
  }
}
