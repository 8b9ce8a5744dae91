import GameFiles
package import Hashing
import RathenaProtocol
import Wire

/// The scripts and databases whose reload takes a template from one set of rules to the next.
package struct ReloadPlan: Sendable {
  let from: Digest
  let to: Digest
  let scripts: [String]
  /// The names that the extension's `TemplateDatabases` knows.
  let databases: [String]

  package init(from: Digest, to: Digest, scripts: [String], databases: [String]) {
    (self.from, self.to, self.scripts, self.databases) = (from, to, scripts, databases)
  }

  /// Nothing can be reloaded.
  var isEmpty: Bool { scripts.isEmpty && databases.isEmpty }
  /// Map-servers with players reload too. Otherwise they are replaced.
  var isQuick: Bool { !isEmpty && databases.allSatisfy { ReloadableDatabase(rawValue: $0)?.isText == true } }
}

/// Keeps track of the editions that running map-servers reach by reloading files instead of being replaced.
/// They reload one after the other, because each one's players would wait longer if they shared the processors.
struct ScriptReloads {
  /// A request or its answer can be lost with the link.
  static let answerTime: UInt64 = Nanoseconds.seconds(10)

  /// By shard, the editions that do not count for it.
  private var skipped: [ShardID: UInt32] = [:]
  private var pending: [(shard: ShardID, request: ReloadRequest)] = []
  /// For the first one's answer, once it has been asked.
  private var deadline: UInt64?

  func edition(_ edition: UInt32, of shard: ShardID) -> UInt32 { edition &- (skipped[shard] ?? 0) }

  func isPending(_ shard: ShardID) -> Bool { pending.contains { $0.shard == shard } }

  mutating func begin(_ plan: ReloadPlan, of shard: ShardID, now: Now) {
    precondition(!isPending(shard))
    skipped[shard, default: 0] &+= 1
    pending.append((shard, ReloadRequest(number: now.wall, scripts: plan.scripts, databases: plan.databases)))
  }

  /// The request to send now.
  mutating func takeRequest(now: Now) -> (shard: ShardID, request: ReloadRequest)? {
    guard deadline == nil, let first = pending.first else { return nil }
    deadline = now.monotonic &+ ScriptReloads.answerTime
    return first
  }

  /// Returns whether the answer ends a reload.
  mutating func take(_ answer: ReloadAnswer, of shard: ShardID) -> Bool {
    guard let first = pending.first, first.shard == shard, first.request.number == answer.number else { return false }
    if answer.isDone { remove(shard) } else { giveUp(shard) }
    return true
  }

  /// Returns the shard whose map-server has not answered in time.
  mutating func expire(now: Now) -> ShardID? {
    guard let deadline, deadline <= now.monotonic, let shard = pending.first?.shard else { return nil }
    giveUp(shard)
    return shard
  }

  /// Also when the process has ended, because the next one loads the new files anyway.
  mutating func remove(_ shard: ShardID) {
    if pending.first?.shard == shard { deadline = nil }
    pending.removeAll { $0.shard == shard }
  }

  private mutating func giveUp(_ shard: ShardID) {
    remove(shard)
    skipped[shard, default: 0] &-= 1
  }
}
