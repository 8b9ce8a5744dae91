import WorldData

/// The parts of one script or function that matter to sharding. Duplicates of an NPC share its body.
struct ScriptBody {
  /// What starts a piece of code, judged by the labels above it.
  enum Trigger: Int, Hashable {
    /// Only `OnInit`.
    case startup
    /// An event of any player on the map-server, such as `OnPCLoginEvent`.
    case anyPlayer
    case other
  }

  struct Use {
    let command: String
    let role: ScriptCommands.Role
    let operand: Expression
    var line: Int
    let trigger: Trigger
    /// The index of the command's token.
    let position: Int
    let need: ShardNeed
  }

  struct Call {
    let function: Expression
    let arguments: [Expression]
    let line: Int
    let trigger: Trigger
    let position: Int
  }

  struct Access: Hashable {
    let variable: String
    let isWrite: Bool
    let trigger: Trigger
  }

  let file: String
  var uses: [Use] = []
  var calls: [Call] = []
  var flow: ScriptFlow = ScriptFlow()
  var callSites: [CallSite] = []
  /// The first line of each kind of access to a global (`$`) or NPC (`.`) variable.
  var accesses: [Access: Int] = [:]
  /// Every value assigned to each string variable, regardless of order and array index.
  var assignments: [String: [Expression]] = [:]
  /// The argument lists with which each label or local function is called.
  var subroutineArguments: [String: [[Expression]]] = [:]
  var playerEvents: [(label: String, line: Int)] = []
  var eventLabels: [String] = []
  var hasTimer: Bool = false
  /// It has a label that the map-server runs by itself, at its start or by the clock.
  var startsItself: Bool = false
  /// From each `sleep` that cannot be avoided to the end of its block.
  var afterSleeps: [Range<Int>] = []

  var hasClockEvent: Bool {
    eventLabels.contains { label in
      label.last?.isNumber == true && BodyParser.clockLabels.contains(where: label.hasPrefix)
    }
  }

  /// What a run from the label can reach before it has slept, apart from jumps.
  func spansBeforeSleep(from label: String) -> [Range<Int>] {
    guard let span = flow.spans[label] else { return [] }
    var (start, spans) = (span.lowerBound, [Range<Int>]())
    var next: Int = afterSleeps.partitionPoint { $0.lowerBound >= start }
    while next < afterSleeps.count, afterSleeps[next].lowerBound < span.upperBound {
      spans.append(start..<afterSleeps[next].lowerBound)
      start = afterSleeps[next].upperBound
      next = max(next + 1, afterSleeps.partitionPoint { $0.lowerBound >= start })
    }
    return start < span.upperBound ? spans + [start..<span.upperBound] : spans
  }
}

/// Collects a `ScriptBody` in one pass over the tokens.
struct BodyParser {
  static let assigning: Set<String> = ["=", "+=", "-=", "*=", "/=", "%=", "|=", "&=", "^=", "++", "--"]
  static let clockLabels: [String] = [
    "onclock", "onminute", "onhour", "onday", "onsun", "onmon", "ontue", "onwed", "onthu", "onfri", "onsat",
  ]
  private static let automaticLabels: [String] = ["oninit", "oninterif", "onagit"] + clockLabels
  /// The extension copies an NPC with such a label to every shard. Forks have many that begin with `OnPC`.
  private static let playerLabels: [String] = ["onpc", "onnpckill", "onwhisperglobal"]

  private(set) var body: ScriptBody
  private let tokens: [Token]
  private var parser: ExpressionParser
  private var trigger: ScriptBody.Trigger = .other
  private var localFunctions: Set<String> = []
  private var outputs: Set<Int> = []
  /// The end of the `afterSleeps` so far.
  private var sleepEnd: Int = 0
  private var queries: [(index: Int, trigger: ScriptBody.Trigger)] = []

  /// - Parameter functions: the global functions defined so far, which can be called without `callfunc`.
  init(_ tokens: [Token], in bytes: [UInt8], file: String, functions: Set<String>) {
    self.tokens = tokens
    parser = ExpressionParser(tokens: tokens)
    body = ScriptBody(file: file)
    body.flow = FlowReader(tokens, functions: functions).flow
    var index = 1
    while index < tokens.count {
      if case .word = tokens[index].kind { word(at: index, functions) }
      index += 1
    }
    if !queries.isEmpty {
      var reader = QueryReader(tokens, in: bytes)
      body.callSites = queries.compactMap { reader.site(at: $0.index, in: file, hasPlayer: $0.trigger == .anyPlayer) }
    }
  }

  private mutating func word(at index: Int, _ functions: Set<String>) {
    let name = tokens[index].text
    if name == "mes" || name == "next" || name == "close" { return }
    if name.hasPrefix("$") || name.hasPrefix(".") || name.hasSuffix("$") { return variable(name, at: index) }
    if case .colon = tokens[index + 1].kind, name != "default", parser.startsStatement(index) {
      return label(name, at: index)
    }
    let isKnown: Bool = tokens[index].isKnown
    if isKnown, let positions = ScriptCommands.outputs[name] { assignment(name, positions, at: index) }
    if isKnown, ShardNeed.commands.contains(name) { need(of: name, at: index) }
    if isKnown, name == "sleep", tokens[index - 1].separatesStatements {
      let end: Int = max(index, parser.after(max(0, tokens[index].parent)))
      body.afterSleeps.append(index..<end)
      sleepEnd = max(sleepEnd, end)
    }
    if isKnown, let operands = ScriptCommands.operands[name] {
      command(name, operands, at: index)
    } else if tokens[index - 1].isSymbol("function") {
      localFunctions.insert(name)
      if tokens[index + 1].isSymbol("{") { label(name, at: index) }
    } else if name == "callsub" || localFunctions.contains(name) {
      var ranges = parser.arguments(at: index)[...]
      let target = name == "callsub" ? ranges.popFirst().map { tokens[$0.lowerBound].text } ?? name : name
      let arguments = ranges.map { parser.expression($0) }
      body.subroutineArguments[target, default: []].append(arguments)
    } else if name == "callfunc" || functions.contains(name) {
      var arguments = parser.arguments(at: index).map { parser.expression($0) }[...]
      let function = name == "callfunc" ? arguments.popFirst() ?? .unknown : .text(name)
      body.calls.append(
        ScriptBody.Call(
          function: function, arguments: Array(arguments), line: tokens[index].line, trigger: trigger, position: index))
    }
  }

  private mutating func label(_ name: String, at index: Int) {
    parser.label = name
    let isEntered = index > 1 && !["end", "close", "return", ";", "}"].contains(tokens[index - 2].text)
    if name.hasPrefix("on") { body.eventLabels.append(name) }
    if name.hasPrefix("ontimer") { body.hasTimer = true }
    if Self.automaticLabels.contains(where: name.hasPrefix) { body.startsItself = true }
    if Self.playerLabels.contains(where: name.hasPrefix) {
      body.playerEvents.append((name, tokens[index].line))
      trigger = .anyPlayer
    } else if name == "oninit", !isEntered {
      trigger = .startup
    } else if trigger != .anyPlayer || name.hasPrefix("on") && !isEntered {
      trigger = .other
    }
  }

  private mutating func variable(_ name: String, at index: Int) {
    let isShared = name.hasPrefix("$") || name.hasPrefix(".") && !name.hasPrefix(".@")
    guard isShared || name.hasSuffix("$") else { return }
    let next = tokens[index + 1].isSymbol("[") ? parser.after(index + 1) : index + 1
    let isAssigned = tokens[next].kind == .other && Self.assigning.contains(tokens[next].text)
    if isAssigned, name.hasSuffix("$"), let range = parser.list(from: next + 1).first {
      let value = parser.expression(range)
      body.assignments[name, default: []].append(tokens[next].text == "=" ? value : .joined([.variable(name), value]))
    }
    guard isShared else { return }
    let isWrite =
      isAssigned || outputs.contains(index) || tokens[index - 1].isSymbol("++") || tokens[index - 1].isSymbol("--")
    let access = ScriptBody.Access(variable: name, isWrite: isWrite, trigger: trigger)
    if body.accesses[access] == nil { body.accesses[access] = tokens[index].line }
    // An operator such as `+=` also reads.
    guard isWrite, !outputs.contains(index), tokens[next].text != "=" else { return }
    let read = ScriptBody.Access(variable: name, isWrite: false, trigger: trigger)
    if body.accesses[read] == nil { body.accesses[read] = tokens[index].line }
  }

  private mutating func assignment(_ command: String, _ positions: ClosedRange<Int>, at index: Int) {
    let arguments = parser.arguments(at: index)
    for (position, range) in arguments.prefix(positions.upperBound + 1).enumerated()
    where positions.contains(position) {
      outputs.insert(range.lowerBound)
      let name = tokens[range.lowerBound].text
      guard name.hasSuffix("$") else { continue }
      let values: [Expression] =
        switch command {
        case "setarray": arguments.dropFirst().map { parser.expression($0) }
        case "set", "cleararray", "copyarray": arguments.dropFirst().prefix(1).map { parser.expression($0) }
        case "getmapxy": [arguments.count > 4 ? .mapOfOther : .local]
        case "deletearray": []
        default: [.unknown]
        }
      body.assignments[name, default: []] += values
    }
  }

  private mutating func command(_ name: String, _ operands: [ScriptCommands.Operand], at index: Int) {
    let arguments = parser.arguments(at: index)
    for operand in operands where operand.index < arguments.count || operand.role == .server {
      if operand.role == .query { queries.append((index, trigger)) }
      let need = ShardNeed(of: name, operand: operand) { text(ofArgument: $0, among: arguments) }
      // Only one shard goes on with a floating NPC's start-up after a `sleep`.
      let hasSlept: Bool = need.lastsInPlay && trigger == .startup && index < sleepEnd
      body.uses.append(
        ScriptBody.Use(
          command: name == "getd" && outputs.contains(index) ? "setd" : name, role: operand.role,
          operand: operand.role == .server ? .text(name) : parser.expression(arguments[operand.index]),
          line: tokens[index].line, trigger: hasSlept ? .other : trigger, position: index, need: need))
    }
  }

  private mutating func need(of name: String, at index: Int) {
    let arguments = parser.arguments(at: index)
    let need = ShardNeed(of: name) { text(ofArgument: $0, among: arguments) }
    guard need != .never else { return }
    var operand: Expression = need == .monstersWithEvent ? parser.expression(arguments[1]) : .text("")
    if need == .createdName, let source = arguments.first {
      let given: [Expression] = arguments.dropFirst(4).prefix(1).map { parser.expression($0) }
      operand = .oneOf(given + [.function(name, [parser.expression(source)])])
    }
    body.uses.append(
      ScriptBody.Use(
        command: name, role: .need, operand: operand, line: tokens[index].line, trigger: trigger, position: index,
        need: need))
  }

  private func text(ofArgument index: Int, among arguments: [Range<Int>]) -> String? {
    index < arguments.count ? tokens[arguments[index]].map(\.text).joined() : nil
  }
}
