import WorldData

/// The commands of scripts that name a map, an NPC or a shared variable, with evaluated operands.
struct ScriptEffects: ScriptView {
  enum Mode: Hashable {
    /// The whole body, with the trigger of the call; `nil` for an NPC's own body.
    case play(ScriptBody.Trigger?)
    /// What a run from a label can reach before it has slept.
    case beforeSleep
  }

  enum Command: Hashable {
    case use(String, ScriptCommands.Role, Expression, ScriptBody.Trigger, ShardNeed)
    /// Has an effect only if the function's name is computed.
    case call(Expression)
  }

  /// A plain access to a variable appears as `getd` or `setd`.
  struct Effect {
    let command: String
    let role: ScriptCommands.Role
    let values: [String]
    let trigger: ScriptBody.Trigger
    /// The body that contains the command. NPC variables belong to it.
    let body: Int
    let need: ShardNeed

    func subject(_ value: String) -> String {
      role == .server || value.isEmpty ? command : "\(command) \(NamePattern.shown(value))"
    }
  }

  let scripts: LoadedScripts
  let shared: [String: [Expression]]

  func statements(of index: Int, _ mode: Mode) -> [Statement<Command, Mode>] {
    let body: ScriptBody = scripts.bodies[index]
    let inherited: ScriptBody.Trigger? = if case .play(let trigger) = mode { trigger } else { nil }
    var all: [Statement<Command, Mode>] = body.uses.map { use in
      let command: Command = .use(use.command, use.role, use.operand, inherited ?? use.trigger, use.need)
      return Statement(form: .command(command), position: use.position, line: use.line)
    }
    for call in body.calls {
      let next: Mode = mode == .beforeSleep ? mode : .play(inherited ?? call.trigger)
      all.append(Statement(form: .call(call.function, call.arguments, next), position: call.position))
      if case .text = call.function { continue }
      all.append(Statement(form: .command(.call(call.function)), position: call.position, line: call.line))
    }
    if mode == .beforeSleep {
      for step in body.flow.steps {
        if case .jump(let label, _) = step.action { all.append(Statement(form: .jump(label), position: step.position)) }
      }
    } else {
      for (access, line) in body.accesses {
        let command: Command = .use(
          access.isWrite ? "setd" : "getd", .variable, .text(access.variable), inherited ?? access.trigger, .never)
        all.append(Statement(form: .command(command), line: line))
      }
    }
    return all.sorted { $0.position < $1.position }
  }

  func spans(from label: String, in body: Int, _ mode: Mode) -> [Range<Int>] {
    mode == .beforeSleep ? scripts.bodies[body].spansBeforeSleep(from: label) : [0..<Int.max]
  }

  func functions(named name: String, _: Mode) -> [Int] {
    NamePattern.isExact(name) ? scripts.functions[name.lowercased()].map { [$0] } ?? [] : []
  }

  func evaluator(of body: Int) -> Evaluator { Evaluator(scripts.bodies[body], shared: shared) }

  func acts(of command: Command, in body: Int, _ evaluator: inout Evaluator) -> [Effect] {
    switch command {
    case .use(let name, let role, let operand, let trigger, let need):
      let values: [String] = evaluator.values(of: operand)
      return [Effect(command: name, role: role, values: values, trigger: trigger, body: body, need: need)]
    case .call(let function):
      if evaluator.values(of: function).allSatisfy(NamePattern.isExact) { return [] }
      // Like an `@` command, it can do anything.
      let values: [String] = [NamePattern.anything]
      return [Effect(command: "callfunc", role: .atCommand, values: values, trigger: .other, body: body, need: .never)]
    }
  }
}
