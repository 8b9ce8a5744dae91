package import Hashing
import RathenaProtocol
import Wire

/// The scripts and databases whose reload takes a map-server from one set of rules to the next.
package struct ReloadPlan: Sendable {
  let from: Digest
  let to: Digest
  let scripts: [String]
  /// The names that the extension's `DatabaseReload` knows.
  let databases: [String]

  package init(from: Digest, to: Digest, scripts: [String], databases: [String]) {
    (self.from, self.to, self.scripts, self.databases) = (from, to, scripts, databases)
  }

  /// Nothing can be reloaded, so map-servers are replaced.
  var isEmpty: Bool { scripts.isEmpty && databases.isEmpty }
}

/// Keeps track of the editions that running map-servers reach by reloading files instead of being replaced.
struct ScriptReloads {
  /// A request or its answer can be lost with the link.
  static let answerTime: UInt64 = Nanoseconds.seconds(10)
  /// Added once the extension has begun with databases. A map-server that hangs is killed much earlier, so this only
  /// ends the wait for an answer that was lost with its link.
  static let loadingTime: UInt64 = Nanoseconds.seconds(300)

  /// By shard, the editions that do not count for it.
  private var skipped: [ShardID: UInt32] = [:]
  private var pending: [ShardID: (number: UInt64, deadline: UInt64)] = [:]

  func edition(_ edition: UInt32, of shard: ShardID) -> UInt32 { edition &- (skipped[shard] ?? 0) }

  func isPending(_ shard: ShardID) -> Bool { pending[shard] != nil }

  mutating func begin(_ plan: ReloadPlan, of shard: ShardID, now: Now) -> ReloadRequest {
    precondition(!isPending(shard))
    skipped[shard, default: 0] &+= 1
    pending[shard] = (now.wall, now.monotonic &+ ScriptReloads.answerTime)
    return ReloadRequest(number: now.wall, scripts: plan.scripts, databases: plan.databases)
  }

  /// Returns whether the answer ends a reload.
  mutating func take(_ answer: ReloadAnswer, of shard: ShardID) -> Bool {
    guard let request = pending[shard], request.number == answer.number else { return false }
    guard answer.state != .begun else {
      pending[shard] = (request.number, request.deadline &+ ScriptReloads.loadingTime)
      return false
    }
    if answer.isDone { pending[shard] = nil } else { giveUp(shard) }
    return true
  }

  /// Returns the shards whose map-servers have not answered in time.
  mutating func expire(now: Now) -> [ShardID] {
    let late = pending.filter { $0.value.deadline <= now.monotonic }.map(\.key)
    for shard in late { giveUp(shard) }
    return late
  }

  /// The next process loads the new files anyway.
  mutating func processEnded(of shard: ShardID) { pending[shard] = nil }

  private mutating func giveUp(_ shard: ShardID) {
    pending[shard] = nil
    skipped[shard, default: 0] &-= 1
  }
}
