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
  /// A standby logs in, keeps its slot with an equal list of maps and serves nobody.
  package var isActive: Bool { backend.shards.isActive }
  /// The char-server has accepted the link.
  package var isLinked: Bool { backend.upstream.isReady }
  package var presence: Presence { sessions.presence }
  /// The players whose sessions have ended, and whose logout events are still to run.
  package var lateLogouts: [PlayerKey] { sessions.late.players }
  package var diary: PlayerDiary { sessions.diary }
  private var backend: Backend { scene.backend }
  private var sessions: Sessions { scene.sessions }
  private var shards: ShardTable { backend.shards }
  private var characters: SeenCharacters { sessions.characters }

  /// Whom the register names, as far as this bridge has been told.
  package func owner(of shard: ShardID) -> Reign? { shards[shard].owner }

  /// Whether the shard's map-server has ended, and none has been admitted since.
  func isMapServerGone(_ shard: ShardID) -> Bool { shards[shard].isGone }

  package func owner(of map: LinkMapName) -> Reign? { shards.owner(of: map) }

  /// The map-server that plays for a shard.
  package func server(of shard: ShardID) -> StreamID? { shards[shard].serving }

  /// Hosts with a loaded map-server that waits for this shard, the longest-waiting first.
  package func standbys(of shard: ShardID) -> [HostID] {
    let owner = shards[shard].owner
    return waitingHosts(of: shard).filter { $0 != owner?.host }
  }

  func hasLoadedMapServer(_ owner: Reign) -> Bool {
    server(of: owner.shard) != nil || waitingHosts(of: owner.shard).contains(owner.host)
  }

  private func waitingHosts(of shard: ShardID) -> [HostID] {
    backend.servers.all.filter { $0.phase == .listed && $0.reign.shard == shard }.map(\.reign.host)
  }

  /// Whether the account has GM powers, which only a class 0 door may see.
  package func needsTrustedDoor(account: UInt32) -> Bool { guards.policy.isGM(account) }

  /// The char-server knows maps, of this bridge or of the other one.
  package var areMapsAnnounced: Bool {
    isLinked && (backend.upstream.link.mapCounts.announced > 0 || !backend.upstream.link.neighbours.isEmpty)
  }

  /// What the bridge knows of a player, for debugging.
  package func situation(of account: UInt32) -> String {
    let (row, login) = (presence.row(account: account), sessions.logins[account])
    let holder = (row?.player.character ?? login?.player.key.character).flatMap(sessions.custody.holder)
    return """
      bridge: row \(row.map { "\($0.state) at \($0.reign)" } ?? "none"), holder \(holder.map { "\($0)" } ?? "none"), \
      login \(login != nil), auth \(backend.upstream.requests.isEntering(account)), vouched \(sessions.logins.vouched[account] != nil), \
      door \(sessions.door(of: account).flatMap { sessions.doors[$0] }.map { "\($0)" } ?? "none")
      """
  }

  /// By shard, then host. Each shard with an owner has at least one.
  package var mapServers: [MapServerSight] {
    var linked: Set<Reign> = []
    var sights: [MapServerSight] = []
    for stream in backend.servers.all where !stream.isReplaced {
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
      if !backend.servers.replay.isComplete || (stream.phase == .greeted && !isLinked) { return .charServer }
      return shards[stream.reign.shard].isCaughtUp ? nil : .leftSaves
    case .opened, .loggedIn, .serving, .fenced: return nil
    }
  }

  /// Maps of the world, those that the char-server has been told, and those for which its list has no room.
  package var mapCounts: (world: Int, announced: Int, leftOut: Int) {
    (shards.mapCount, backend.upstream.link.mapCounts.announced, backend.upstream.link.mapCounts.leftOut)
  }

  /// What waits for the char-server; `since` is wall time.
  package var waitingFrames: (count: Int, bytes: Int, since: UInt64?, byReign: [Reign: Int]) {
    backend.upstream.backlog
  }

  /// Nanoseconds that the char-server needs to save one character, while that is slow.
  package func slowSaveTime(at time: UInt64) -> UInt64? { backend.upstream.slowSaveTime(at: time) }

  /// When the char-server has said something last, monotonic.
  package var charServerHeard: UInt64? { backend.upstream.link.lastHeard }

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

  /// By the host of their map-server. Shops without a client do not count.
  package var connectedPlayers: [HostID: Int] {
    var counts: [HostID: Int] = [:]
    for row in presence.all where row.state == .playing && sessions.door(of: row.player.account) != nil {
      counts[row.reign.host, default: 0] += 1
    }
    return counts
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

  /// Also of a character that only an earlier bridge has seen.
  package func name(of character: UInt32) -> String? {
    let recorded: [UInt8] = guards.policy.accounts.record(of: PlayerIDs(character: character))?.name ?? []
    return characters[character]?.name ?? (recorded.isEmpty ? nil : String(decoding: recorded, as: UTF8.self))
  }

  private func sight(of player: PlayerKey, _ row: PresenceRow?) -> PlayerSight {
    PlayerSight(
      player: player, row: row, door: sessions.door(of: player.account)?.host, character: characters[player.character])
  }
}
