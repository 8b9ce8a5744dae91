import RathenaProtocol
import Wire

/// The sessions that have neither a client nor a map-server, and have not logged out. A map-server loads each of these
/// characters once more, runs its logout events and saves it.
struct LateLogouts {
  private struct Owed {
    let player: DoorPlayer
    /// The shard that has the session.
    var shard: ShardID
    var requests: Int = 0
    var nextRequest: UInt64 = 0
  }

  private static let period: UInt64 = Nanoseconds.milliseconds(250)
  private static let requestPause: UInt64 = Nanoseconds.seconds(1)
  /// A volunteer must not keep a player out.
  private static let requestLimit: Int = 10
  /// Each entry loads 140 kB, and players with a client should not wait behind hundreds of them.
  static let requestsPerPeriod: Int = 16

  /// By account.
  private var owed: [UInt32: Owed] = [:]
  private var nextLook: UInt64?

  var players: [PlayerKey] { owed.values.map(\.player.key).sorted { $0.account < $1.account } }

  func shard(of account: UInt32) -> ShardID? { owed[account]?.shard }

  func hasRequested(_ player: DoorPlayer) -> Bool {
    owed[player.key.account].map { $0.player == player && $0.requests > 0 } ?? false
  }

  func isExhausted(_ account: UInt32, at time: UInt64) -> Bool {
    owed[account].map { $0.requests >= LateLogouts.requestLimit && time >= $0.nextRequest } ?? false
  }

  /// Changes nothing if this login's logout is owed already.
  mutating func owe(_ player: DoorPlayer, on shard: ShardID, _ step: inout Step) {
    if owed[player.key.account]?.player != player { owed[player.key.account] = Owed(player: player, shard: shard) }
    lookLater(&step)
  }

  mutating func move(_ account: UInt32, to shard: ShardID) {
    owed[account]?.shard = shard
    owed[account]?.nextRequest = 0
  }

  mutating func end(_ account: UInt32) { owed[account] = nil }

  /// False if the last request may still be answered.
  mutating func countRequest(for account: UInt32, at time: UInt64) -> Bool {
    guard let next = owed[account]?.nextRequest, time >= next else { return false }
    owed[account]?.requests += 1
    owed[account]?.nextRequest = time &+ LateLogouts.requestPause
    return true
  }

  /// For the timer `lateLogouts`.
  mutating func look(_ step: inout Step) -> [UInt32] {
    guard nextLook.map({ step.time >= $0 }) == true else { return [] }
    nextLook = nil
    if !owed.isEmpty { lookLater(&step) }
    return owed.keys.sorted()
  }

  private mutating func lookLater(_ step: inout Step) {
    guard nextLook == nil else { return }
    nextLook = step.time &+ LateLogouts.period
    step.schedule(.lateLogouts, after: LateLogouts.period)
  }
}
