package import MapShard
package import RathenaProtocol
package import Wire

/// Whether a host's map-servers have the extension, and which of its shards have a game in progress. Sent with each
/// `HostReport` to the voters and to the hosts that share a shard with the sender.
///
/// Layout: {kind 135, extension 1 (0 absent, 1 active, 2 mismatch), its version 1, count 2, shards 8 each}.
package struct GameReport: Hashable, Sendable {
  package let extensionState: ExtensionState
  package let shardsInPlay: Set<ShardID>

  package init(extensionState: ExtensionState, shardsInPlay: Set<ShardID>) {
    self.extensionState = extensionState
    self.shardsInPlay = shardsInPlay
  }

  var size: Int { 5 + 8 * shardsInPlay.count }

  func write(into writer: inout Writer) {
    let (state, version): (UInt8, UInt8) =
      switch extensionState {
      case .absent: (0, 0)
      case .active: (1, ExtensionState.version)
      case .mismatch(let version): (2, version)
      }
    let shards = shardsInPlay.sorted().prefix(PlacementView.shardsLimit)
    writer.u8(StewardMessage.Kind.games.rawValue)
    writer.u8(state)
    writer.u8(version)
    writer.u16(UInt16(shards.count))
    for shard in shards { writer.shardID(shard) }
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    switch try (reader.u8(), reader.u8()) {
    case (0, _): extensionState = .absent
    case (1, _): extensionState = .active
    case (2, let version): extensionState = .mismatch(version: version)
    default: throw .invalid
    }
    let count = Int(try reader.u16())
    guard count <= PlacementView.shardsLimit else { throw .tooLarge }
    shardsInPlay = Set(try (0..<count).map { _ throws(WireError) in try reader.shardID() })
  }
}

/// The latest game report of each host, including this one.
package struct GameReports: Sendable {
  private var received: [HostID: (report: GameReport, at: UInt64)] = [:]

  package init() {}

  package mutating func note(_ report: GameReport, from host: HostID, now: Now) {
    received[host] = (report, now.monotonic)
  }

  mutating func forget(_ host: HostID) { received[host] = nil }

  /// Of the hosts that have reported recently.
  package func extensionStates(now: Now) -> [HostID: ExtensionState] {
    received.filter { recent(of: $0.key, now) != nil }.mapValues(\.report.extensionState)
  }

  /// Whether moving the shard to one of its members could reset a game. For an owner that sends no game reports, only
  /// current players are known.
  package func wouldReset(_ shard: PlacementShard, now: Now) -> Bool {
    guard let standing = shard.standing, let owner = standing.owner else { return false }
    let isInPlay = shard.players > 0 || recent(of: owner, now)?.shardsInPlay.contains(shard.id) == true
    return isInPlay && !standing.members.allSatisfy { recent(of: $0, now)?.extensionState == .active }
  }

  private func recent(of host: HostID, _ now: Now) -> GameReport? {
    received[host].flatMap { now.monotonic &- $0.at < Stewardship.reportLife ? $0.report : nil }
  }
}

/// When players were last on each shard that this host serves.
package struct PlayHistory: Sendable {
  /// Covers instances and nearly all stock boss timers.
  package static let memory: UInt64 = Nanoseconds.seconds(12 * 3_600)

  private var lastPlayed: [ShardID: UInt64] = [:]

  package init() {}

  package var shardsInPlay: Set<ShardID> { Set(lastPlayed.keys) }

  /// - Parameter players: for each shard that this host owns. A shard that is not listed has left, with its game.
  package mutating func note(players: [ShardID: Int], monotonic: UInt64) {
    lastPlayed = lastPlayed.filter { players[$0.key] != nil && monotonic &- $0.value < PlayHistory.memory }
    for (shard, count) in players where count > 0 { lastPlayed[shard] = monotonic }
  }
}
