package import RathenaProtocol
package import Wire

/// A map-server that is killed on purpose while people play, to see that they go on: what the bridge sees of it.
package struct Drill: Sendable {
  /// With a standby players are back within milliseconds. Who is not back after a minute has a reason to be told.
  package static let limit: UInt64 = Nanoseconds.seconds(60)

  package enum Refusal: Error, Hashable, Sendable {
    /// This host does not serve the char-server.
    case notBridge
    case underWay
    /// No map-server of the shard plays now.
    case notServed
    /// Its players would wait until a new process has loaded everything.
    case noStandby
    /// No shard has a map-server that stands by.
    case noStandbyAnywhere
  }

  package let reign: Reign
  package let start: Now
  /// In the game when it began.
  package let players: Int
  /// How old the newest save of a player was at most, in nanoseconds: what he may have lost.
  package let oldestSave: UInt64
  /// How long each player had no map-server, in nanoseconds, in the order of their return.
  package private(set) var times: [UInt64] = []
  /// Who left the game, or was dropped.
  package private(set) var lost: Int = 0
  /// Whose map-server plays now; nil: nobody's.
  package private(set) var next: HostID?
  private let server: StreamID?
  private var waiting: Set<UInt32>
  /// Of those who wait: has he been seen without his map-server?
  private var isOut: Set<UInt32> = []

  init(_ reign: Reign, in multiplexer: Multiplexer, now: Now) {
    // An autotrader has no door, and its shop reopens by a new login.
    let players = multiplexer.players(of: reign.shard).filter { $0.row?.state == .playing && $0.door != nil }
    self.reign = reign
    server = multiplexer.server(of: reign.shard)
    start = now
    waiting = Set(players.map(\.player.account))
    self.players = waiting.count
    oldestSave = players.compactMap { $0.character?.at }.map { now.wall &- min($0, now.wall) }.max() ?? 0
  }

  package var isWhole: Bool { waiting.isEmpty && next != nil }

  /// Returns whether the drill is complete.
  mutating func follow(_ changes: [StateEntry], in multiplexer: Multiplexer, now: Now) -> Bool {
    for change in changes { follow(change, now: now) }
    let stream = multiplexer.server(of: reign.shard)
    next = stream != nil && stream != server ? multiplexer.owner(of: reign.shard)?.host : nil
    return isWhole
  }

  private mutating func follow(_ change: StateEntry, now: Now) {
    switch change {
    case .player(let account, let row?):
      guard waiting.contains(account) else { return }
      if row.state != .playing {
        isOut.insert(account)
      } else if isOut.contains(account) {
        waiting.remove(account)
        times.append(now.monotonic &- start.monotonic)
      }
    case .player(let account, nil): if waiting.remove(account) != nil { lost += 1 }
    default: break
    }
  }

  static func target(_ shard: ShardID?, in multiplexer: Multiplexer) throws(Refusal) -> Reign {
    let serving = multiplexer.mapServers.filter { $0.state == .serving && (shard == nil || $0.reign.shard == shard) }
    guard shard == nil || !serving.isEmpty else { throw .notServed }
    let ready = serving.filter { !multiplexer.standbys(of: $0.reign.shard).isEmpty }
    let quietest = ready.min {
      ($0.users == 0 ? Int.max : $0.users, $0.reign.shard) < ($1.users == 0 ? Int.max : $1.users, $1.reign.shard)
    }
    guard let reign = quietest?.reign else { throw shard == nil ? .noStandbyAnywhere : .noStandby }
    return reign
  }
}
