/// The statements of scripts that need a permit, with evaluated operands.
final class ScriptActs: ScriptView {
  enum Mode: Hashable {
    case whole
    /// Only the code that can run after such a pause.
    case after(Pause)
    /// Only the pauses, and the warps and calls that can precede them.
    case before(Pause)

    var pause: Pause? {
      switch self {
      case .whole: nil
      case .after(let pause), .before(let pause): pause
      }
    }
  }

  enum Command: Hashable {
    case command(String, [Expression])
    case write(ScriptFlow.Target)
    /// Variables that are given to a function.
    case references(function: Expression, [ScriptFlow.Target])
    /// A command that may start the timer of its own NPC. The timer has a player if `flag` is 1.
    case ownTimer(flag: Expression)
    case trust(TrustRule, String, Expression)
  }

  /// Values are `NamePattern`s.
  enum Act: Hashable {
    /// `npc` is the caller, if the command may act on it.
    case command(String, [[String]], npc: Int?)
    /// A `.` variable belongs to one of `npcs`, or else to the body.
    case write(names: [String], npcs: [String]?, body: Int)
    case timer(npc: Int, isAttached: Bool)
    case trust(TrustRule, String, [String])
  }

  let bodies: [ScriptBody]
  let shared: [String: [Expression]]
  private let functions: [String: Int]
  private var functionIndex: NameIndex
  /// The bodies, followed by the names that they call.
  private var calls: Digraph = Digraph()
  private var nameNodes: [String: Int] = [:]
  /// The nodes that can pause, or assign to an argument, also through a function.
  private var pausing: [Pause: Set<Int>] = [:]
  private var writing: Set<Int> = []

  init(_ bodies: [ScriptBody], functions: [String: Int]) {
    (self.bodies, self.functions) = (bodies, functions)
    shared = Evaluator.sharedAssignments(bodies, isComplete: true)
    functionIndex = NameIndex(functions.filter { bodies[$0.value].flow.hasEffects }.keys)
    for _ in bodies { _ = calls.addNode() }
    var pauses: [Pause: [Int]] = [:]
    for (index, body) in bodies.enumerated() {
      var evaluator = evaluator(of: index)
      for step in body.flow.steps where !step.rest.isEmpty {
        for name in Self.callees(step, &evaluator).map(node(ofName:)) { calls.link(index, to: name) }
        if let pause = Pause(step) { pauses[pause, default: []].append(index) }
      }
    }
    pausing = pauses.mapValues(calls.reaching)
    writing = calls.reaching(bodies.indices.filter { bodies[$0].flow.writesArguments })
  }

  func can(_ pause: Pause, in body: Int) -> Bool { pausing[pause]?.contains(body) ?? false }

  /// The bodies that have such a step, also through a function.
  func bodies(with isWanted: (ScriptFlow.Step) -> Bool) -> Set<Int> {
    calls.reaching(bodies.indices.filter { bodies[$0].flow.steps.contains(where: isWanted) })
  }

  func statements(of body: Int, _ mode: Mode) -> [Statement<Command, Mode>] {
    var (all, paused): ([Statement<Command, Mode>], [Statement<Command, Mode>]) = ([], [])
    for step in bodies[body].flow.steps {
      var forms: [Statement<Command, Mode>.Form] = []
      switch step.action {
      case .command(let name, let written):
        let arguments: [Expression] = Self.significant(written, of: name)
        forms = [.command(.command(name, arguments))]
        if let flag = Self.timerFlag(name, arguments) { forms.append(.command(.ownTimer(flag: flag))) }
      case .trust(let rule, let name, let operand): forms = [.command(.trust(rule, name, operand))]
      case .write(let target): forms = [.command(.write(target))]
      case .jump(let label, let references):
        forms = [.jump(label)] + (writing.contains(body) ? references.map { .command(.write($0)) } : [])
      case .call(let function, let arguments, let references):
        forms = [.call(function, arguments, .whole)]
        if !references.isEmpty { forms.append(.command(.references(function: function, references))) }
        if mode != .whole {
          paused.append(Statement(form: .call(function, arguments, mode), position: Self.paused.lowerBound))
        }
      }
      all += forms.map { Statement(form: $0, position: step.position, line: step.line) }
    }
    return all + paused
  }

  /// Behind a body stand its calls again, for the code around the pauses within the functions.
  private static let paused: Range<Int> = Int.max - 1..<Int.max

  func spans(from label: String, in body: Int, _ mode: Mode) -> [Range<Int>] {
    let flow: ScriptFlow = bodies[body].flow
    guard let pause = mode.pause, label.isEmpty else { return flow.spans[label].map { [$0] } ?? [] }
    var evaluator = evaluator(of: body)
    let direct: [Int] = flow.steps.indices.filter { index in
      Pause(flow.steps[index]) == pause
        || Self.callees(flow.steps[index], &evaluator).contains { isAny(named: $0, in: pausing[pause] ?? []) }
    }
    let pauses: [ScriptFlow.Step] = flow.steps(leadingTo: direct)
    guard mode == .before(pause) else { return pauses.map(\.rest) + [Self.paused] }
    let earlier: [ScriptFlow.Step] = flow.steps.filter { step in
      if Pause(step) == pause { return true }
      // A menu does not come back.
      if case .jump(let label, _) = step.action, bodies[body].subroutineArguments[label] == nil { return false }
      let later = pauses[pauses.partitionPoint { $0.position >= step.rest.lowerBound }...]
      return later.first { $0.position != step.position }.map { step.rest.contains($0.position) } ?? false
    }
    return earlier.map { $0.position..<$0.position + 1 } + [Self.paused]
  }

  func functions(named name: String, _ mode: Mode) -> [Int] {
    let all: [Int] = functionIndex.allNames(like: name.lowercased()).compactMap { functions[$0] }
    return mode.pause.map { pause in all.filter { can(pause, in: $0) } } ?? all
  }

  func evaluator(of body: Int) -> Evaluator { Evaluator(bodies[body], shared: shared, isComplete: true) }

  func acts(of command: Command, in body: Int, _ evaluator: inout Evaluator) -> [Act] {
    func write(_ target: ScriptFlow.Target) -> Act {
      let npcs: [String]? = target.npc.map { evaluator.values(of: $0) }
      return .write(names: evaluator.values(of: target.name), npcs: npcs, body: body)
    }
    switch command {
    case .command(let name, let arguments):
      let values: [[String]] = Self.values(arguments, &evaluator)
      guard let operand = CallPermits.npcOperand(of: name) else { return [.command(name, values, npc: nil)] }
      let isOwn: Bool = CallPermits.mayMeanCaller(operand < values.count ? values[operand] : [])
      // Other inputs may leave out the name.
      let runner: Int? = isOwn || !evaluator.inputs.isEmpty ? evaluator.runner() : nil
      return [.command(name, values, npc: isOwn ? runner : nil)]
    case .trust(let rule, let name, let operand): return [.trust(rule, name, evaluator.values(of: operand))]
    case .write(let target): return [write(target)]
    case .references(let function, let targets):
      let isWritten: Bool = evaluator.values(of: function).contains { isAny(named: $0, in: writing) }
      return isWritten ? targets.map(write) : []
    case .ownTimer(let flag):
      let isAttached: Bool = evaluator.values(of: flag) == ["1"]
      return evaluator.runner().map { [.timer(npc: $0, isAttached: isAttached)] } ?? []
    }
  }

  private func node(ofName name: String) -> Int {
    if let known = nameNodes[name] { return known }
    let node: Int = calls.addNode()
    nameNodes[name] = node
    for body in functions(named: name, .whole) { calls.link(node, to: body) }
    return node
  }

  private func isAny(named name: String, in nodes: Set<Int>) -> Bool {
    nameNodes[name].map(nodes.contains) ?? functions(named: name, .whole).contains(where: nodes.contains)
  }

  private static func callees(_ step: ScriptFlow.Step, _ evaluator: inout Evaluator) -> [String] {
    if case .call(let function, _, _) = step.action { evaluator.values(of: function) } else { [] }
  }

  private static func timerFlag(_ command: String, _ arguments: [Expression]) -> Expression? {
    if command == "attachnpctimer" { return .text("1") }
    guard command == "initnpctimer" || command == "startnpctimer" else { return nil }
    if case .text(let text)? = arguments.last, text != "1" { return .unknown }
    return arguments.last ?? .unknown
  }

  /// Names are followed through variables. Any other argument is fixed only by a decimal number or a single word.
  private static func significant(_ arguments: [Expression], of command: String) -> [Expression] {
    arguments.enumerated().map { index, argument in
      if PermitCommands.isName(index, of: command) { return argument }
      guard case .text(let text) = argument, text == "0" || !text.hasPrefix("0"),
        text.utf8.allSatisfy({ $0 &- 0x30 < 10 || ($0 | 0x20) &- 0x61 < 26 || $0 == 0x5f })
      else { return .unknown }
      return argument
    }
  }

  private static func values(_ arguments: [Expression], _ evaluator: inout Evaluator) -> [[String]] {
    arguments.map { argument in
      let values = evaluator.values(of: argument)
      // An unassigned variable before a label is not meant to call every NPC.
      guard case .joined(let parts) = argument, case .text(let label)? = parts.dropFirst().first, label.hasPrefix("::")
      else { return values }
      return values.filter { !$0.hasPrefix("::") }
    }
  }
}
