import RathenaProtocol
import Wire

/// Requests for storages and variables whose answers were older than a rejected save. The player waits for them.
struct PostponedLoads {
  struct Load: Equatable {
    let request: [UInt8]
    let stream: StreamID
  }

  /// Per target. An entry asks for three storages, or for three kinds of variables.
  private static let limit: Int = 16

  private var loads: [SaveTarget: [Load]] = [:]

  /// True if the answer loads something that is older than a rejected save.
  mutating func takes(_ answer: Frame, _ route: AnswerRoute, _ scene: Scene, _ step: inout Step) -> Bool {
    guard scene.backend.upstream.checks.hasRejections, case .account(let offset) = route,
      let account = try? answer.u32(at: offset), let row = scene.presence.row(account: account),
      answer.command == Command.storage || answer.command == Command.registry
    else { return false }
    let save: UInt16 = answer.command == Command.storage ? Command.saveStorage : Command.saveRegistry
    let target = SaveTarget(save, of: row.player.character)
    guard scene.backend.upstream.checks.isRejected(target) else { return false }
    // A host asks again on each new stream.
    if let request = scene.backend.upstream.requests.question(repeating: answer),
      let stream = scene.backend.shards.servingStream(of: row.reign)
    {
      postpone(Load(request: request, stream: stream), for: target, &step)
    }
    return true
  }

  mutating func postpone(_ load: Load, for target: SaveTarget, _ step: inout Step) {
    let others = loads[target, default: []].filter { $0.stream == load.stream && $0 != load }
    guard others.count < PostponedLoads.limit else { return step.hitLimit(.waitingFrames) }
    loads[target] = others + [load]
  }

  mutating func takeDue(_ checks: SaveChecks) -> [(target: SaveTarget, load: Load)] {
    loads.keys.filter { !checks.isRejected($0) }.sorted().flatMap { target in
      (loads.removeValue(forKey: target) ?? []).map { (target: target, load: $0) }
    }
  }
}
