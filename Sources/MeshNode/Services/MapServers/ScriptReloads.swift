import Hashing
import RathenaProtocol
import Wire

/// The scripts whose reload takes a map-server from one set of rules to the next.
struct ReloadPlan {
  let from: Digest
  let to: Digest
  let scripts: [String]
}

/// Keeps track of the editions that running map-servers reach by reloading scripts instead of being replaced.
struct ScriptReloads {
  /// A map-server with the extension of version 0.1.0 never answers.
  static let answerTime: UInt64 = Nanoseconds.seconds(10)

  /// By shard, the editions that do not count for it.
  private var skipped: [ShardID: UInt32] = [:]
  private var pending: [ShardID: (number: UInt64, deadline: UInt64)] = [:]

  func edition(_ edition: UInt32, of shard: ShardID) -> UInt32 { edition &- (skipped[shard] ?? 0) }

  func isPending(_ shard: ShardID) -> Bool { pending[shard] != nil }

  mutating func begin(_ scripts: [String], of shard: ShardID, now: Now) -> ReloadRequest {
    precondition(!isPending(shard))
    skipped[shard, default: 0] &+= 1
    pending[shard] = (now.wall, now.monotonic &+ ScriptReloads.answerTime)
    return ReloadRequest(number: now.wall, scripts: scripts)
  }

  /// Returns false for an answer that nobody waits for.
  mutating func take(_ answer: ReloadAnswer, of shard: ShardID) -> Bool {
    guard pending[shard]?.number == answer.number else { return false }
    if answer.isDone { pending[shard] = nil } else { giveUp(shard) }
    return true
  }

  /// Returns the shards whose map-servers have not answered in time.
  mutating func expire(now: Now) -> [ShardID] {
    let late = pending.filter { $0.value.deadline <= now.monotonic }.map(\.key)
    for shard in late { giveUp(shard) }
    return late
  }

  /// The next process loads the new scripts anyway.
  mutating func processEnded(of shard: ShardID) { pending[shard] = nil }

  private mutating func giveUp(_ shard: ShardID) {
    pending[shard] = nil
    skipped[shard, default: 0] &-= 1
  }
}
