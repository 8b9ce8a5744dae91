import WorldData

/// What one NPC does, in its own body and in the functions that it calls, with operands evaluated.
struct ScriptEffects {
  struct Effect {
    let command: String
    let role: ScriptCommands.Role
    let values: [String]
    let place: Place
    let trigger: ScriptBody.Trigger
    /// The body that contains the command. NPC variables belong to it.
    let body: Int
    var need: ShardNeed = .never

    func subject(_ value: String) -> String {
      role == .server || value.isEmpty ? command : "\(command) \(NamePattern.shown(value))"
    }
  }

  private struct Invocation: Hashable {
    let body: Int
    var arguments: [[String]]?
    /// The trigger of the call; `nil` for the NPC's own body.
    var trigger: ScriptBody.Trigger?
  }

  private static let invocationLimit: Int = 2_048

  /// A plain access to a variable appears as `getd` or `setd`.
  private(set) var effects: [Effect] = []
  private(set) var unknownCalls: [Place] = []
  private(set) var bodies: Set<Int> = []

  /// - Parameter label: only the commands count that a run from there can reach before it has slept.
  init(body: Int, npc: NPC?, in scripts: LoadedScripts, shared: [String: [Expression]], from label: String? = nil) {
    var pending = [Invocation(body: body)]
    var seen: Set<Invocation> = []
    while let invocation = pending.popLast() {
      let body = scripts.bodies[invocation.body]
      bodies.insert(invocation.body)
      var evaluator = Evaluator(body, npc: npc, arguments: invocation.arguments, shared: shared)
      let isReached = label.map { body.reachBeforeSleep(from: invocation.trigger == nil ? $0 : "") } ?? { _ in true }
      collect(body.uses.filter { isReached($0.position) }, of: body, invocation, &evaluator)
      for call in body.calls where isReached(call.position) {
        for name in evaluator.values(of: call.function) {
          guard NamePattern.isExact(name), seen.count < Self.invocationLimit else {
            unknownCalls.append(Place(file: body.file, line: call.line))
            continue
          }
          guard let index = scripts.functions[name.lowercased()] else { continue }
          let needsArguments = !scripts.bodies[index].uses.isEmpty || !scripts.bodies[index].calls.isEmpty
          let next = Invocation(
            body: index, arguments: needsArguments ? call.arguments.map { evaluator.values(of: $0) } : [],
            trigger: invocation.trigger ?? call.trigger)
          if seen.insert(next).inserted { pending.append(next) }
        }
      }
    }
  }

  private mutating func collect(
    _ uses: [ScriptBody.Use], of body: ScriptBody, _ invocation: Invocation, _ evaluator: inout Evaluator
  ) {
    for use in uses {
      effects.append(
        Effect(
          command: use.command, role: use.role,
          values: evaluator.values(of: use.operand), place: Place(file: body.file, line: use.line),
          trigger: invocation.trigger ?? use.trigger, body: invocation.body, need: use.need))
    }
    for (access, line) in body.accesses {
      effects.append(
        Effect(
          command: access.isWrite ? "setd" : "getd", role: .variable, values: [access.variable],
          place: Place(file: body.file, line: line), trigger: invocation.trigger ?? access.trigger,
          body: invocation.body))
    }
  }
}
