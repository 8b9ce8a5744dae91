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

  /// The saves whose data this answer loads.
  static func target(of answer: Frame, for player: PlayerKey) -> SaveTarget? {
    switch answer.command {
    case Command.storage: SaveTarget(Command.saveStorage, of: player.character)
    case Command.registry: SaveTarget(Command.saveRegistry, of: player.character)
    default: nil
    }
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
