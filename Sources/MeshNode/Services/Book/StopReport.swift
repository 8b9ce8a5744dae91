import Control
import RathenaBridge
import RathenaProtocol
import Wire

/// Tells the operator whom and what `mesh-ctl stop` is waiting for.
struct StopReport {
  typealias Missing = MaintenanceReply.Missing

  let bridge: Multiplexer
  let hostName: (HostID) -> String
  let shardName: (ShardID) -> String

  func missing(heldByFirewall held: [PlayerKey], lacksVariables: Bool) -> [Missing] {
    let decisions: [Missing] = Set(held.map(\.character)).sorted().map {
      Missing("\(name(of: $0)) has a save that the firewall holds", command: "mesh-ctl firewall list")
    }
    let variables: [Missing] = lacksVariables ? [Missing("the table mapreg lacks the latest `$` variables")] : []
    var seen: Set<Missing> = []
    let all: [Missing] = (decisions + bridge.stopObstacles.map(describe) + variables).filter {
      seen.insert($0).inserted
    }
    guard all.count > MaintenanceReply.missingLimit else { return all }
    let rest: ArraySlice<Missing> = all.dropFirst(MaintenanceReply.missingLimit - 1)
    return all.dropLast(rest.count) + [Missing("and \(rest.count) more", command: rest.last?.command)]
  }

  private func describe(_ obstacle: StopObstacle) -> Missing {
    switch obstacle {
    case .session(let row): return Missing("\(name(of: row.player.character)) has not logged out of \(place(of: row))")
    case .unsaved(let row):
      return Missing("\(name(of: row.player.character)) is not saved yet from \(place(of: row))")
    case .keptSaves(let saves):
      let character: String? = saves.character.map { $0 == 0 ? "account \(saves.owner)" : name(of: $0) }
      let state: String = saves.failure == nil ? "need your decision" : "the database rejects"
      return Missing(
        "\(character ?? "guild \(saves.owner)") has saves that \(state)", command: "mesh-ctl bridge saves")
    case .shard(let shard, let owner?):
      return Missing("\(hostName(owner)) has not ended \(shardName(shard)), and may have saves of it")
    case .shard(let shard, nil): return Missing("\(shardName(shard)) has no owner, and its replicas may have saves")
    case .unconfirmed: return Missing("the char-server has not confirmed the last saves")
    case .unsettled: return Missing("the bridge's replicas have not stored that the last saves are written")
    }
  }

  private func name(of character: UInt32) -> String {
    bridge.name(of: character).map { "\($0.printable()) (character \(character))" } ?? "character \(character)"
  }

  private func place(of row: PresenceRow) -> String {
    "\(shardName(row.reign.shard)) on \(hostName((bridge.owner(of: row.reign.shard) ?? row.reign).host))"
  }
}
