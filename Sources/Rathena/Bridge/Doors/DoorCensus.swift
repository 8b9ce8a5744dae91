import RathenaProtocol
import Wire

/// The players at a door that is draining or stopping, sorted by what can be done for them.
struct DoorCensus {
  private(set) var clearance: DoorClearance = DoorClearance()
  /// The sessions that should leave their map-server now.
  private(set) var leaving: [DoorID] = []

  /// - Parameter movingShards: their players are about to re-enter anyway, and change doors then.
  init(of host: HostID, _ choice: DoorChoice, movingShards: Set<ShardID>) {
    let sessions = choice.multiplexer.scene.sessions
    let isStopping = choice.directory.state(of: host) == .stopping
    var openDoors: [PlayerSide: [DoorAddress]] = [:]
    clearance.moving = sessions.changes.count(fromOrTo: host)
    for door in sessions.doors.doors(of: host) {
      guard let session = sessions.doors[door], !sessions.changes.isUnderWay(session.player) else { continue }
      let account = session.player.key.account
      if let side = session.change.side, openDoors[side] == nil { openDoors[side] = choice.openDoors(for: side) }
      guard let side = session.change.side, openDoors[side]?.contains(where: { choice.suits($0, account) }) == true
      else {
        clearance.staying += 1
        continue
      }
      clearance.moving += 1
      guard let row = sessions.presence.row(account: account), row.state == .playing else { continue }
      let willMove = movingShards.contains(row.reign.shard) || choice.directory.state(of: row.reign.host) == .draining
      if isStopping || !willMove { leaving.append(door) }
    }
  }
}
