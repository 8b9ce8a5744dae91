package import RathenaProtocol
package import Wire

/// Planned moves of this host's shards with players: the next owner loads a map-server, the present one stops, and
/// then the shard goes.
package struct PlannedHandovers: Sendable {
  /// Until one is begun anew. A stock map-server is ready after two to ten seconds, and a small host loads several of them one
  /// after the other.
  static let limit: UInt64 = Nanoseconds.seconds(300)
  /// Well below the 5 s after which the players who have left come back.
  private static let retryPause: UInt64 = Nanoseconds.milliseconds(250)
  /// A connection that the bridge never learns of must not keep a shard here for ever.
  private static let retryLimit: UInt64 = Nanoseconds.seconds(30)

  enum Postponement {
    /// The bridge is to be asked again.
    case retry(token: UInt32, at: UInt64)
    /// The handover has ended, and the map-server must be stopped.
    case overdue
  }

  private struct Entry {
    let wish: ShardMove
    let epoch: Epoch
    let token: UInt32
    /// The bridge that serves now knows of it.
    var isTold: Bool = true
    var postponedSince: UInt64?
  }

  private var entries: [ShardID: Entry] = [:]
  /// Never used twice: no timer of an earlier move ends a later one.
  private var lastToken: UInt32 = 0

  package init() {}

  /// Returns the token of its timer; `nil`: it is under way.
  package mutating func begin(_ wish: ShardMove, _ epoch: Epoch) -> UInt32? {
    if let entry = entries[wish.shard], entry.epoch == epoch, entry.wish.to == wish.to, entry.isTold { return nil }
    lastToken &+= 1
    entries[wish.shard] = Entry(wish: wish, epoch: epoch, token: lastToken)
    return lastToken
  }

  /// The next bridge is told when the steward asks again. It may be the same one, which goes on by itself.
  package mutating func bridgeIsLost() {
    for shard in entries.keys { entries[shard]?.isTold = false }
  }

  /// Nobody plays there any more: what is to be done now.
  package mutating func finish(_ shard: ShardID, _ epoch: Epoch) -> ShardMove? {
    guard let entry = entries[shard], entry.epoch == epoch else { return nil }
    entries[shard] = nil
    return entry.wish
  }

  /// The map-server is not empty after all. Nil when no handover is under way.
  mutating func postpone(_ shard: ShardID, _ epoch: Epoch, now: Now) -> Postponement? {
    guard let entry = entries[shard], entry.epoch == epoch else { return nil }
    let since = entry.postponedSince ?? now.monotonic
    guard now.monotonic &- since < PlannedHandovers.retryLimit else {
      entries[shard] = nil
      return .overdue
    }
    entries[shard]?.postponedSince = since
    return .retry(token: entry.token, at: now.monotonic &+ PlannedHandovers.retryPause)
  }

  /// Nil when that handover has ended.
  func plan(of shard: ShardID, token: UInt32) -> (epoch: Epoch, next: HostID)? {
    entries[shard].flatMap { $0.token == token ? ($0.epoch, $0.wish.to) : nil }
  }

  /// The next owner has no map-server ready, or somebody does not leave. Players stay where they are: what they win after the
  /// shard has gone could not be saved. The steward asks again.
  package mutating func giveUp(_ shard: ShardID, token: UInt32) {
    if entries[shard]?.token == token { entries[shard] = nil }
  }

  /// Returns the reign that was to end; `nil`: nothing was under way.
  @discardableResult
  mutating func forget(_ shard: ShardID) -> Epoch? { entries.removeValue(forKey: shard)?.epoch }
}

/// A wait that lasts while saves get on: for logs to take the saves before their shards are given away.
package struct FinalSaves: Sendable {
  static let patience: UInt64 = Nanoseconds.milliseconds(500)
  /// For a log that is slow or paused, and will go on.
  static let longPatience: UInt64 = Nanoseconds.seconds(10)
  /// How often the progress is checked.
  package static let look: UInt64 = Nanoseconds.milliseconds(10)

  private var missing: Int = Int.max
  private var progressedAt: UInt64 = 0

  package init() {}

  /// Whether the wait is over. To be asked again until then.
  package mutating func haveCome(missing count: Int, areExpected: Bool = false, now: Now) -> Bool {
    if count < missing {
      missing = count
      progressedAt = now.monotonic
    }
    return count == 0 || now.monotonic >= progressedAt &+ (areExpected ? FinalSaves.longPatience : FinalSaves.patience)
  }
}
