/// Follows a part of a script through its labels and functions, and lists what it can do.
struct ScriptTracer {
  /// Values are `NamePattern`s.
  enum Act: Hashable {
    case command(String, [[String]])
    /// A `.` variable belongs to one of `npcs`, or else to the body.
    case write(names: [String], npcs: [String]?, body: Int)
  }

  private struct Invocation: Hashable {
    let body: Int
    let arguments: [[String]]?
  }

  /// Beyond this many in one trace, the arguments of calls count as unknown.
  private static let invocationLimit: Int = 2_048

  private let bodies: [ScriptBody]
  private let functions: [String: Int]
  let shared: [String: [Expression]]
  /// The bodies that can pause, or assign to an argument, also through a function.
  private var pausing: [Pause: Set<Int>] = [:]
  private var writing: Set<Int> = []

  init(_ bodies: [ScriptBody], functions: [String: Int]) {
    (self.bodies, self.functions) = (bodies, functions)
    shared = Evaluator.sharedAssignments(bodies, isComplete: true)
    var callers: [Int: Set<Int>] = [:]
    for (index, body) in bodies.enumerated() {
      var evaluator = evaluator(Invocation(body: index, arguments: nil), nil)
      if body.flow.writesArguments { writing.insert(index) }
      for step in body.flow.steps where !step.rest.isEmpty {
        for call in calls(step, &evaluator) { callers[call.body, default: []].insert(index) }
        for pause in Pause.allCases where Self.is(step, pause) { pausing[pause, default: []].insert(index) }
      }
    }
    func withCallers(_ seeds: Set<Int>) -> Set<Int> {
      var (found, pending) = (seeds, Array(seeds))
      while let body = pending.popLast() { pending += (callers[body] ?? []).filter { found.insert($0).inserted } }
      return found
    }
    (pausing, writing) = (pausing.mapValues(withCallers), withCallers(writing))
  }

  func acts(from labels: [String], in body: Int, of npc: NPC?) -> Set<Act> {
    acts([(Invocation(body: body, arguments: nil), labels.compactMap { bodies[body].flow.spans[$0] })], npc)
  }

  /// Nil if the body never pauses in this way.
  func acts(after pause: Pause, in body: Int, of npc: NPC?) -> Set<Act>? {
    guard let pausing = pausing[pause], pausing.contains(body) else { return nil }
    var (pending, seen) = ([Invocation(body: body, arguments: nil)], Set<Invocation>())
    var starts: [(Invocation, [Range<Int>])] = []
    while let invocation = pending.popLast() {
      let flow = bodies[invocation.body].flow
      var (evaluator, positions) = (evaluator(invocation, npc), Set<Int>())
      for step in flow.steps {
        let inner = calls(step, &evaluator, after: seen.count).filter { pausing.contains($0.body) }
        pending += inner.filter { seen.insert($0).inserted }
        if !inner.isEmpty || Self.is(step, pause) { positions.insert(step.position) }
      }
      let labels = flow.spans.filter { flow.steps(from: [$0.value]).contains { positions.contains($0.position) } }
      let steps = flow.steps.filter {
        if case .jump(let label, _) = $0.action { labels[label] != nil } else { positions.contains($0.position) }
      }
      starts.append((invocation, steps.map(\.rest)))
    }
    return acts(starts, npc)
  }

  private func acts(_ starts: [(Invocation, [Range<Int>])], _ npc: NPC?) -> Set<Act> {
    var (pending, seen, acts) = (starts, Set<Invocation>(), Set<Act>())
    while let (invocation, spans) = pending.popLast() {
      var evaluator = evaluator(invocation, npc)
      for step in bodies[invocation.body].flow.steps(from: spans) {
        var targets: [ScriptFlow.Target] = []
        switch step.action {
        case .command(let name, let arguments): acts.insert(.command(name, Self.values(name, arguments, &evaluator)))
        case .write(let target): targets = [target]
        case .jump(_, let references): if writing.contains(invocation.body) { targets = references }
        case .call(_, _, let references):
          for call in calls(step, &evaluator, after: seen.count) {
            if writing.contains(call.body) { targets = references }
            if seen.insert(call).inserted, let span = bodies[call.body].flow.spans[""] {
              pending.append((call, [span]))
            }
          }
        }
        for target in targets {
          let npcs = target.npc.map { evaluator.values(of: $0) }
          acts.insert(.write(names: evaluator.values(of: target.name), npcs: npcs, body: invocation.body))
        }
      }
    }
    return acts
  }

  private func evaluator(_ invocation: Invocation, _ npc: NPC?) -> Evaluator {
    Evaluator(bodies[invocation.body], npc: npc, arguments: invocation.arguments, shared: shared, isComplete: true)
  }

  private func calls(_ step: ScriptFlow.Step, _ evaluator: inout Evaluator, after count: Int = .max) -> [Invocation] {
    guard case .call(let function, let arguments, _) = step.action else { return [] }
    let callees = evaluator.values(of: function).flatMap { name -> [Int] in
      if NamePattern.isExact(name) { return functions[name.lowercased()].map { [$0] } ?? [] }
      let pattern = Array(name.lowercased().utf8)
      return functions.filter { NamePattern.matches(pattern, Array($0.key.utf8)) }.values.sorted()
    }.filter { bodies[$0].flow.hasEffects }
    let values = !callees.isEmpty && count < Self.invocationLimit ? arguments.map { evaluator.values(of: $0) } : nil
    return callees.map { Invocation(body: $0, arguments: values) }
  }

  private static func `is`(_ step: ScriptFlow.Step, _ pause: Pause) -> Bool {
    if case .command(let name, _) = step.action { pause.commands.contains(name) } else { false }
  }

  /// Names are followed through variables. Any other argument is fixed only by a decimal number or a single word.
  private static func values(_ command: String, _ arguments: [Expression], _ evaluator: inout Evaluator) -> [[String]] {
    arguments.enumerated().map { index, argument in
      if PermitCommands.isName(index, of: command) {
        let values = evaluator.values(of: argument)
        // An unassigned variable before a label is not meant to call every NPC.
        guard case .joined(let parts) = argument, case .text(let label)? = parts.dropFirst().first,
          label.hasPrefix("::")
        else { return values }
        return values.filter { !$0.hasPrefix("::") }
      }
      guard case .text(let text) = argument, text == "0" || !text.hasPrefix("0"),
        text.utf8.allSatisfy({ $0 &- 0x30 < 10 || ($0 | 0x20) &- 0x61 < 26 || $0 == 0x5f })
      else { return [NamePattern.anything] }
      return [text]
    }
  }
}
