/// Finds the assignment that gives a scope (`.@`) or NPC (`.`) variable its value at some place in a body.
struct Assignments {
  struct Write {
    /// The variable's token, and the first token of the statement.
    let index: Int
    let start: Int
    /// `nil` if a command computes the value.
    var value: Range<Int>?
    var appends: Bool = false
  }

  private static let loops: Set<String> = ["for", "while", "do"]

  private let tokens: [Token]
  private var writes: [String: [Write]] = [:]
  /// For each token, the last label or loop before it. Control can arrive there from elsewhere.
  private var lastEntries: [Int] = []
  /// Variables that are only ever given one expression.
  private var uniform: Set<String> = []
  /// The first write of such a variable that every run of the body passes.
  private var initial: [String: Write] = [:]

  init(_ parser: ExpressionParser) {
    tokens = parser.tokens
    for (index, token) in tokens.enumerated() {
      let isEntry = token.kind == .colon || token.kind == .word && Self.loops.contains(token.text)
      lastEntries.append(isEntry ? index : lastEntries.last ?? 0)
      guard token.kind == .word else { continue }
      if token.text.hasPrefix(".") { noteOperator(at: index, parser) }
      guard let positions = ScriptCommands.outputs[token.text] else { continue }
      let arguments = parser.arguments(at: index)
      for (position, range) in arguments.enumerated() where positions.contains(position) {
        let isPlain = token.text == "set" && range.count == 1 && arguments.count == 2
        writes[tokens[range.lowerBound].text, default: []].append(
          Write(index: range.lowerBound, start: index, value: isPlain ? arguments[1] : nil))
      }
    }
    for (name, all) in writes {
      let values = Set(all.map { $0.appends ? nil : $0.value.map { parser.tokens[$0].map(\.text) } })
      guard values.count == 1, !values.contains(nil) else { continue }
      uniform.insert(name)
      initial[name] = all.first { isUnconditional($0) && tokens[$0.start].parent == 0 }
    }
  }

  /// `nil` if the value depends on the path that the script has taken.
  func write(seenAt index: Int) -> Write? {
    let name = tokens[index].text
    guard name.hasPrefix("."), let all = writes[name] else { return nil }
    guard name.hasPrefix(".@") else { return initial[name] }
    let earlier = all[..<all.partitionPoint { $0.start >= index }]
    guard let last = earlier.last(where: { $0.value?.upperBound ?? $0.index < index }), isUnconditional(last),
      tokens[tokens[last.start].parent].partner > index, uniform.contains(name) || lastEntries[index] < last.index
    else { return nil }
    return last
  }

  private func isUnconditional(_ write: Write) -> Bool {
    tokens[tokens[write.start].parent].isSymbol("{")
      && tokens[write.start - 1].separatesStatements
  }

  private mutating func noteOperator(at index: Int, _ parser: ExpressionParser) {
    let next = tokens[index + 1].isSymbol("[") ? parser.after(index + 1) : index + 1
    let isAssigned = tokens[next].kind == .other && BodyParser.assigning.contains(tokens[next].text)
    guard isAssigned || ["++", "--"].contains(where: tokens[index - 1].isSymbol) else { return }
    var write = Write(index: index, start: index, appends: tokens[next].isSymbol("+="))
    if next == index + 1, write.appends || tokens[next].isSymbol("=") {
      write.value = parser.list(from: next + 1).first
    }
    writes[tokens[index].text, default: []].append(write)
  }
}
