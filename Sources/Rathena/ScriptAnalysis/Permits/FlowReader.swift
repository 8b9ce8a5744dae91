/// Collects the `ScriptFlow` of one body.
struct FlowReader {
  static let exitWords: Set<String> = ["end", "close", "close3", "return", "goto"]
  private static let depthLimit: Int = 8
  private static let questions: Set<String> = ["next", "menu", "select", "prompt", "input"]
  /// In milliseconds. Scenes and animations have shorter sleeps.
  private static let longSleep: Int = 10_001
  private static let longSleepInLoop: Int = 1_000

  private(set) var flow: ScriptFlow = ScriptFlow()
  private let tokens: [Token]
  private var parser: ExpressionParser
  /// The positions of `break` and `continue`.
  private var breaks: [Int] = []
  /// The other `exitWords` that have no condition in their block, each with the index of the next one in an outer block.
  private var exits: [(position: Int, outer: Int)] = []
  /// For a token, the first loop among the heads of its statement; `Int.max` if there is none.
  private var loops: [Int?]
  private var isLabelledForClassZero: Bool = false
  private var outputs: Set<Int> = []
  /// One wait after each label is enough to know that its code waits.
  private var hasWaited: Bool = false
  private var lastQuestion: Int = 0
  /// The positions of sleeps that only a loop would make long.
  private var shortSleeps: [Int] = []

  init(_ tokens: [Token], functions: Set<String>) {
    self.tokens = tokens
    (parser, loops) = (ExpressionParser(tokens: tokens), [Int?](repeating: nil, count: tokens.count))
    var (words, open, labels): ([Int], [Int], Set<Int>) = ([], [], [])
    for index in 1..<tokens.count {
      guard case .word = tokens[index].kind, tokens[index].text != "mes" else { continue }
      if tokens[index].text == "break" || tokens[index].text == "continue" { breaks.append(index) }
      if tokens[index].isKnown, tokens[index - 1].separatesStatements, Self.exitWords.contains(tokens[index].text) {
        while let last = open.last, tokens[exits[last].position].parent > tokens[index].parent {
          exits[open.removeLast()].outer = exits.count
        }
        open.append(exits.count)
        exits.append((index, .max))
      }
      words.append(index)
      if isLabel(index) { labels.insert(index) }
    }
    flow.spans[""] = span(from: 1)
    var start: Int = 0
    for index in labels.sorted() {
      start = max(start, index + 2)
      while labels.contains(start) { start += 2 }
      flow.spans[tokens[index].text] = span(from: min(start, tokens.count - 1))
    }
    isLabelledForClassZero = flow.spans[TrustRule.classZeroLabel] != nil
    for index in words { word(at: index, functions) }
    let short: Set<Int> = Set(shortSleeps)
    if !short.isEmpty { flow.steps.removeAll { $0.rule == .sleepsLong && short.contains($0.position) } }
  }

  private func isLabel(_ index: Int) -> Bool {
    if case .colon = tokens[index + 1].kind {
      return tokens[index].text != "default" && tokens[index - 1].separatesStatements
    }
    return tokens[index + 1].isSymbol("{") && tokens[index - 1].isSymbol("function")
  }

  /// From the outermost loop around `start` to the first exit that cannot be avoided.
  private mutating func span(from start: Int) -> Range<Int> {
    var (first, inner) = (start, start)
    while inner > 0 {
      first = min(first, loop(around: inner))
      inner = tokens[inner].parent
    }
    let nextBreak: Int = breaks[breaks.partitionPoint { $0 >= start }...].first ?? .max
    var index: Int = exits.partitionPoint { $0.position >= start }
    while index < exits.count {
      let exit: Int = exits[index].position
      if tokens[exit].parent < (nextBreak < exit ? 1 : first) {
        return first..<(tokens[exit...].firstIndex { $0.kind == .semicolon } ?? tokens.count)
      }
      index = exits[index].outer
    }
    return first..<tokens.count
  }

  /// The branches of a long `else if` chain share the way back to its start.
  private mutating func loop(around index: Int) -> Int {
    var (head, way) = (index, [Int]())
    while loops[head] == nil, head > 1, !tokens[head - 1].separatesStatements || tokens[head].isSymbol("else") {
      way.append(head)
      head = tokens[head - 1].kind == .close ? tokens[head - 1].partner : head - 1
    }
    var first: Int = loops[head] ?? .max
    for token in way.reversed() {
      if tokens[head].kind == .word, ["for", "while", "do"].contains(tokens[head].text) { first = min(first, head) }
      loops[token] = first
      head = token
    }
    return first
  }

  private mutating func word(at index: Int, _ functions: Set<String>) {
    let name = tokens[index].text
    if isLabel(index) {
      (parser.label, hasWaited) = (name, false)
      return
    }
    if isLabelledForClassZero, tokens[index - 1].separatesStatements {
      add(.trust(.labelled, "", .unknown), at: index)
    }
    if tokens[index - 1].isSymbol("function") { return }
    if tokens[index].hasVariablePrefix { return isAssigned(index) ? assign(at: index) : () }
    let isKnown: Bool = tokens[index].isKnown
    if isKnown, !hasWaited, TrustRule.waitingCommands.contains(name) {
      add(.trust(.waits, "", .unknown), at: index)
      hasWaited = true
    }
    if isKnown, Self.questions.contains(name) { lastQuestion = index }
    if name == "next" { return }
    if name == "return" { flow.results += parser.list(from: index + 1).map { parser.expression($0) } }
    if isAssigned(index) { assign(at: index) }
    if isKnown, let positions = ScriptCommands.outputs[name] {
      for (position, range) in parser.arguments(at: index).enumerated() where positions.contains(position) {
        outputs.insert(range.lowerBound)
      }
    }
    if isKnown, PermitCommands.namingCommands.contains(name),
      PermitCommands.computesName(name, parser.arguments(at: index).map { tokens[$0] })
    {
      addTrust(of: name + PermitCommands.computed, [], at: index)
      add(.command(name + PermitCommands.computed, []), at: index)
    }
    if let span = flow.spans[name] {
      if tokens[index - 1].isSymbol("goto"), span.contains(index) { noteLoop(from: span.lowerBound) }
      let caller = [index - 1, index - 2].first { $0 > 0 && tokens[$0].isSymbol("callsub") } ?? index
      let references = parser.arguments(at: caller).compactMap { target(at: $0.lowerBound) }
      add(.jump(name, references: references), at: index, returns: !tokens[index - 1].isSymbol("goto"))
    } else if name == "callfunc" || functions.contains(name) {
      let ranges = parser.arguments(at: index)
      var arguments = ranges.map { parser.expression($0) }[...]
      let function = name == "callfunc" ? arguments.popFirst() ?? .unknown : .text(name)
      let references = ranges.compactMap { target(at: $0.lowerBound) }
      add(.call(function, Array(arguments), references: references), at: index, returns: true)
    } else if isKnown, PermitCommands.all.contains(name) || TrustRule.warps[name] != nil {
      let ranges = parser.arguments(at: index)
      addTrust(of: name, ranges, at: index)
      guard PermitCommands.all.contains(name), PermitCommands.matters(name, argumentCount: ranges.count) else { return }
      let arguments = ranges.map { parser.expression($0) }
      if name == "setd", let variable = arguments.first { add(.write(ScriptFlow.Target(name: variable)), at: index) }
      add(.command(name, arguments), at: index, returns: Pause(command: name) != nil)
      if Pause(command: name) == .sleepWithPlayer { addSleep(arguments.first, at: index) }
    }
  }

  private mutating func addTrust(of command: String, _ arguments: [Range<Int>], at index: Int) {
    let rules = TrustRule.rules(of: command, argumentCount: arguments.count) {
      tokens[arguments[$0]].map(\.text).joined()
    }
    for (rule, operand) in rules {
      let range: Range<Int>? = operand.flatMap { arguments.dropFirst($0).first }
      var value: Expression = range.map { parser.expression($0) } ?? .unknown
      // A player's variable may hold a map of any earlier shard.
      if rule == .moves, case .variable(let name) = value, !".$'".contains(name.prefix(1)) { value = .unknown }
      add(.trust(rule, command, value), at: index, returns: rule == .moves)
    }
  }

  /// A short sleep is part of a scene, and its player is taken to stay for it.
  private mutating func addSleep(_ time: Expression?, at index: Int) {
    let duration: Int = if case .text(let text)? = time { Int(text) ?? .max } else { .max }
    guard duration >= Self.longSleepInLoop else { return }
    add(.trust(.sleepsLong, "", .unknown), at: index, returns: true)
    guard duration < Self.longSleep else { return }
    shortSleeps.append(index)
    let start: Int = span(from: index).lowerBound
    if start < index { noteLoop(from: start) }
  }

  /// The sleeps of a loop add up, unless it asks its player something.
  private mutating func noteLoop(from start: Int) {
    while lastQuestion < start, let last = shortSleeps.last, last >= start { shortSleeps.removeLast() }
  }

  private mutating func add(_ action: ScriptFlow.Action, at index: Int, returns: Bool = false) {
    var step = ScriptFlow.Step(position: index, line: tokens[index].line, action: action)
    if returns {
      // A call inside an expression returns into its statement.
      var start = index
      while start > 1, !tokens[start - 1].separatesStatements, !tokens[start - 1].isSymbol(")") { start -= 1 }
      let rest = span(from: index)
      step.isInLoop = rest.lowerBound < index
      step.rest =
        (rest.lowerBound == index && start == index ? index + 1 : min(start, rest.lowerBound))..<rest.upperBound
    }
    flow.steps.append(step)
  }

  private func isAssigned(_ index: Int) -> Bool {
    if outputs.contains(index) || tokens[index - 1].isSymbol("++") || tokens[index - 1].isSymbol("--") { return true }
    let next = tokens[index + 1].kind == .open ? parser.after(index + 1) : index + 1
    guard next + 1 < tokens.count, tokens[next].kind == .other else { return false }
    // `<<=` and `>>=` are two tokens.
    return BodyParser.assigning.contains(tokens[next].text) || tokens[next + 1].isSymbol("=")
  }

  private mutating func assign(at index: Int) {
    let name = tokens[index].text
    if let target = target(at: index) {
      add(.write(target), at: index)
    } else if name == "getarg" || name == "getelementofarray" {
      flow.writesArguments = true
    } else if PermitCommands.valuableVariables.contains(name) {
      add(.command(name, []), at: index)
    }
  }

  private func target(at index: Int, depth: Int = 0) -> ScriptFlow.Target? {
    guard case .word = tokens[index].kind, depth < Self.depthLimit else { return nil }
    let name = tokens[index].text
    if name.hasPrefix("$") || name.hasPrefix(".") && !name.hasPrefix(".@") {
      return ScriptFlow.Target(name: .text(name))
    }
    guard ["getd", "getelementofarray", "getvariableofnpc"].contains(name) else { return nil }
    let arguments = parser.arguments(at: index)
    guard let first = arguments.first else { return nil }
    if name == "getd" { return ScriptFlow.Target(name: parser.expression(first)) }
    var inner = target(at: first.lowerBound, depth: depth + 1)
    if name == "getvariableofnpc", arguments.count > 1 { inner?.npc = parser.expression(arguments[1]) }
    return inner
  }
}
