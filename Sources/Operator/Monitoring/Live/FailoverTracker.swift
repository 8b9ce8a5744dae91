package import Control

/// A change of a shard's owner, or a time without service, as one node saw it.
package struct Failover: Encodable, Hashable, Sendable {
  package enum Kind: String, Encodable, CaseIterable, Sendable {
    /// A new epoch after a failure.
    case failover
    /// A planned change of owner.
    case move
    /// The shard was not served, and no new epoch explains it.
    case outage
  }

  /// In place of a shard's name, for a takeover of home.
  static let homeName: String = "@home"

  package let shard: String
  package let from: HostName?
  package let players: Int?
  package let startedAt: Timestamp
  package var kind: Kind = .outage
  package var to: HostName?
  /// Nil while the shard is not served.
  package var endedAt: Timestamp?
  /// Nil if no interruption was seen, or its end was not.
  package var outageSeconds: Double?
  package var reason: String?

  var sentence: String {
    let subject = shard == Failover.homeName ? "the role of home" : shard
    let (old, new) = (from?.inSentence ?? "?", to?.inSentence ?? "?")
    let hosts = from == to ? " on \(new)" : " from \(old) to \(new)"
    let verb = kind == .move ? "moved" : kind == .failover ? "failed over" : "is served again"
    return "\(subject) \(verb)\(hosts)" + (outageSeconds.map { " after \(Figures.short($0)) without service" } ?? "")
      + (players.map { ", with \(Plural.of($0, "player"))" } ?? "") + (reason.map { " (\($0))" } ?? "")
  }
}

/// Finds failovers by comparing successive views of the shards.
package struct FailoverTracker: Sendable {
  package static let limit: Int = 200
  /// The reason for a new epoch comes with the steward's directory, at most one report period later.
  private static let reasonPatience: Double = 6

  private struct Pending: Sendable {
    var failover: Failover
    let epochBefore: UInt64
  }

  /// Each shard when it was last served.
  private var served: [String: ShardRow] = [:]
  private var pending: [String: Pending] = [:]
  private var settled: [Failover] = []

  package init() {}

  /// Newest first, including those in progress.
  package var all: [Failover] {
    let sorted = (settled + pending.values.map(\.failover)).sorted {
      ($1.startedAt, $0.shard) < ($0.startedAt, $1.shard)
    }
    return Array(sorted.prefix(Self.limit))
  }

  /// Returns the failovers that are now complete, each once.
  package mutating func observe(_ rows: [ShardRow], at now: Timestamp) -> [Failover] {
    let names = Set(rows.map(\.name))
    forget(at: now) { !names.contains($0) }
    var complete: [Failover] = []
    for row in rows {
      let before = served[row.name]
      let hasChanged = before.map { !row.isServed || row.epoch > $0.epoch } ?? false
      if hasChanged, let ended = pending[row.name]?.failover, ended.endedAt != nil {
        complete.append(ended)
        pending[row.name] = nil
      }
      if hasChanged, let before, pending[row.name] == nil {
        let failover = Failover(shard: row.name, from: before.owner, players: before.players, startedAt: now)
        pending[row.name] = Pending(failover: failover, epochBefore: before.epoch)
      }
      if let failover = advance(row, at: now) { complete.append(failover) }
      if row.isServed { served[row.name] = row }
    }
    keep(complete)
    return complete
  }

  /// The node no longer answers, so nothing can be timed.
  package mutating func interrupt(at now: Timestamp) { forget(at: now) { _ in true } }

  private mutating func advance(_ row: ShardRow, at now: Timestamp) -> Failover? {
    guard var entry = pending[row.name] else { return nil }
    let isNewEpoch = row.epoch > entry.epochBefore
    if isNewEpoch {
      entry.failover.kind = row.failedOver == false ? .move : .failover
      entry.failover.reason = row.epochReason
    } else if !row.isServed {
      entry.failover.reason = row.why
    }
    if row.isServed, entry.failover.endedAt == nil {
      entry.failover.to = row.owner
      entry.failover.endedAt = now
      if now > entry.failover.startedAt { entry.failover.outageSeconds = now.seconds(since: entry.failover.startedAt) }
    }
    pending[row.name] = entry
    guard let end = entry.failover.endedAt,
      !isNewEpoch || row.failedOver != nil || abs(now.seconds(since: end)) >= Self.reasonPatience
    else { return nil }
    pending[row.name] = nil
    return entry.failover
  }

  private mutating func forget(at now: Timestamp, where isGone: (String) -> Bool) {
    served = served.filter { !isGone($0.key) }
    for (shard, entry) in pending where isGone(shard) {
      var failover = entry.failover
      failover.endedAt = failover.endedAt ?? now
      keep([failover])
      pending[shard] = nil
    }
  }

  private mutating func keep(_ failovers: [Failover]) {
    settled += failovers
    settled.removeFirst(max(0, settled.count - Self.limit))
  }
}

/// The body of `/api/v1/failovers`.
package struct FailoverList: Encodable, Sendable {
  let schema: String = "mesh.failovers/1"
  let failovers: [Failover]

  package init(_ tracker: FailoverTracker) { failovers = tracker.all }
}
