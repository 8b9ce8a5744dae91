package import RathenaProtocol
package import Wire

// What people may see of a bridge. Nothing here changes anything.

/// A map-server as the bridge sees it, or the lack of one.
package struct MapServerSight: Hashable, Sendable {
  package enum State: Hashable, Sendable {
    /// Its host owns the shard, and has no link to the bridge for it.
    case missing
    /// It is linked and not let in yet.
    case starting
    /// Loaded and withheld: another host owns the shard.
    case standby
    case serving
    /// Its reign is over.
    case fenced
  }

  package enum Lack: Hashable, Sendable {
    case charServer
    /// Saves of the reign before have not been handed in whole.
    case leftSaves
  }

  package let reign: Reign
  package let state: State
  package let users: Int
  /// What one that starts waits for.
  package let waitsFor: Lack?
}

/// A player as the bridge knows him.
package struct PlayerSight: Hashable, Sendable {
  package let player: PlayerKey
  /// Nil: he is not in the game.
  package let row: PresenceRow?
  /// The host that has his socket.
  package let door: HostID?
  /// Nil: none of his data have passed here.
  package let character: SeenCharacter?
}

extension Multiplexer {
  /// By shard, then host. Each shard with an owner has at least one.
  package var mapServers: [MapServerSight] {
    var linked: Set<Reign> = []
    var sights: [MapServerSight] = []
    for id in streamOrder {
      guard let stream = streams[id], !stream.isReplaced else { continue }
      let isOwner = shards[stream.reign.shard].owner == stream.reign
      if isOwner, stream.phase != .fenced { linked.insert(stream.reign) }
      sights.append(
        MapServerSight(
          reign: stream.reign, state: state(of: stream, isOwner: isOwner), users: Int(stream.users),
          waitsFor: isOwner ? lack(of: stream) : nil))
    }
    for entry in shards.entries.values where !entry.maps.isEmpty {
      guard let owner = entry.owner, !linked.contains(owner) else { continue }
      sights.append(MapServerSight(reign: owner, state: .missing, users: 0, waitsFor: nil))
    }
    return sights.sorted { ($0.reign.shard, $0.reign.host) < ($1.reign.shard, $1.reign.host) }
  }

  private func state(of stream: Downstream, isOwner: Bool) -> MapServerSight.State {
    switch stream.phase {
    case .opened, .greeted, .loggedIn: .starting
    case .listed: isOwner ? .starting : .standby
    case .serving: .serving
    case .fenced: .fenced
    }
  }

  private func lack(of stream: Downstream) -> MapServerSight.Lack? {
    switch stream.phase {
    case .greeted, .listed:
      if !replay.isComplete || (stream.phase == .greeted && !isLinked) { return .charServer }
      return shards[stream.reign.shard].isCaughtUp ? nil : .leftSaves
    case .opened, .loggedIn, .serving, .fenced: return nil
    }
  }

  /// Maps of the world, those that the char-server has been told, and those for which its list has no room.
  package var mapCounts: (world: Int, announced: Int, leftOut: Int) {
    (shards.mapCount, upstream.announced?.count ?? 0, upstream.leftOut)
  }

  /// What waits for the char-server; `since` is wall time.
  package var waitingFrames: (count: Int, bytes: Int, since: UInt64?, byReign: [Reign: Int]) {
    (waiting.count, waiting.bytes, waiting.since, waiting.counts)
  }

  /// When the char-server has said something last, monotonic.
  package var charServerHeard: UInt64? { upstream.phase == .down ? nil : upstream.lastHeard }

  // MARK: Players

  /// Those in the game whose account is above `account`, the first `limit` of them, by account; and whether there are more.
  package func players(after account: UInt32, limit: Int) -> (players: [PlayerSight], more: Bool) {
    let accounts = presence.accounts(after: account)
    return (accounts.prefix(limit).compactMap { player(account: $0) }, accounts.count > limit)
  }

  /// Those whom a shard's map-server has or had last, by account.
  package func players(of shard: ShardID) -> [PlayerSight] {
    presence.accounts(after: 0).compactMap { presence.row(account: $0) }.filter { $0.reign.shard == shard }
      .map { sight(of: $0.player, $0) }
  }

  /// How many are on which map, as far as their data have told.
  package var playersByMap: [ShardID: [LinkMapName: Int]] {
    var counts: [ShardID: [LinkMapName: Int]] = [:]
    for row in presence.all {
      guard let map = characters[row.player.character]?.map else { continue }
      counts[row.reign.shard, default: [:]][map, default: 0] += 1
    }
    return counts
  }

  package func player(account: UInt32) -> PlayerSight? {
    presence.row(account: account).map { sight(of: $0.player, $0) }
  }

  /// Also one who has left.
  package func player(character: UInt32) -> PlayerSight? {
    if let row = presence.row(character: character) { return sight(of: row.player, row) }
    return characters[character].map { sight(of: $0.player, nil) }
  }

  /// The same by name; capitals need not be right.
  package func player(named name: String) -> PlayerSight? {
    characters.named(name).flatMap { player(character: $0.player.character) }
  }

  private func sight(of player: PlayerKey, _ row: PresenceRow?) -> PlayerSight {
    PlayerSight(
      player: player, row: row, door: door(of: player.account)?.host, character: characters[player.character])
  }
}
