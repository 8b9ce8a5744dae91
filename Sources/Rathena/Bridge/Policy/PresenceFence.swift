import RathenaProtocol
import Wire

/// Who hands a frame to the bridge.
struct Sender {
  /// The reign in which the frame was made.
  let reign: Reign
  /// The host that answers for the frame. For a recovered save, that is the shard's present owner.
  let host: HostID
  /// Nil for a save that was recovered from the shard's log.
  let stream: StreamID?

  init(_ link: Downstream) { (reign, host, stream) = (link.reign, link.reign.host, link.id) }

  init(recovering reign: Reign, _ shards: ShardTable) {
    (self.reign, host, stream) = (reign, shards[reign.shard].owner?.host ?? reign.host, nil)
  }
}

/// Rejects frames about players whom the sender does not serve. This holds for every class: an honest host can be out of
/// date, and its saves would overwrite newer ones.
struct PresenceFence {
  let scene: Scene
  let sender: Sender

  private var presence: Presence { scene.sessions.presence }

  func admits(_ frame: Frame, _ rule: RequestRule) throws(WireError) -> Bool {
    guard rule.subject.place != .anywhere else { return true }
    let ids = try rule.subject.ids(in: frame)
    guard let stream = sender.stream else { return admitsRecovered(ids) }
    let row = presence.row(of: ids)
    if rule.isSave, let row, awaitsHolder(of: row, ids), holder(of: row.player.character) == sender.reign {
      return true
    }
    if rule.subject.place == .notElsewhere {
      // Scripts and the server itself use these accounts.
      if ids.account == 0 || ids.account == .max { return true }
      if let row, row.reign != sender.reign {
        // No map-server has the inventory of a character who is between two of them, or whose account plays another one.
        if frame.command == Command.returnBoundItems { return row.state == .crossing || !ids.names(row.player) }
        // Pet, quests and achievements follow the save by which the player has been sent on.
        return rule.isSave && row.state == .crossing && holder(of: row.player.character) == sender.reign
      }
    } else if !presence.isHere(ids, at: sender.reign) {
      guard frame.command == Command.characterOffline, let account = ids.account else { return false }
      // The client left before its entry was answered, or its entry still waits for the char-server.
      return scene.backend.upstream.requests.isEntering(account, at: stream)
        || (row == nil && scene.backend.upstream.hasBacklog)
    }
    // A save of a player who has not arrived yet is from an earlier stay if others have had the player since.
    guard rule.isSave, row == nil || row?.state == .crossing, let character = row?.player.character ?? ids.character
    else { return true }
    return (holder(of: character) ?? sender.reign) == sender.reign
  }

  private func holder(of character: UInt32) -> Reign? {
    scene.sessions.custody.holder(of: character).map(scene.backend.shards.reignToday)
  }

  private func awaitsHolder(of row: PresenceRow, _ ids: PlayerIDs) -> Bool {
    ids.names(row.player) && scene.sessions.awaitsHolder(of: row, scene.backend)
  }

  private func admitsRecovered(_ ids: PlayerIDs) -> Bool {
    let (row, reign) = (presence.row(of: ids), sender.reign)
    // Pets are saved by account.
    let character = ids.character ?? row?.player.character
    let isThere =
      row.map { $0.reign.shard == reign.shard && $0.reign.host == reign.host && $0.player.character == character }
      == true
    if let holder = character.flatMap(scene.sessions.custody.holder) {
      // A player for whom the bridge has vouched keeps the previous holder until the first save.
      guard holder.shard == reign.shard else { return isThere && row?.state != .crossing }
      guard holder.epoch <= reign.epoch else { return false }
    }
    // A player who is entering has been given the data from before this save.
    guard let row else { return !(ids.account.map { scene.backend.upstream.requests.isEntering($0) } ?? false) }
    return isThere || awaitsHolder(of: row, ids)
  }
}
