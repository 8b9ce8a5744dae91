import Configuration
import Control
import EventLoop
import Logging
package import Wire

/// The alarm of `map_settings.failover_timeout`: shards that nobody has acted for since longer. Times in nanoseconds.
package struct FailoverAlarm {
  private var since: [ShardID: UInt64] = [:]
  private var told: Set<ShardID> = []

  package init() {}

  /// - Returns: `late`: whose time is over now, each once; `served`: those of them that are served again, and the longest time
  ///   that one was not.
  package mutating func follow(
    _ unserved: some Collection<ShardID>, at now: UInt64, limit: UInt64
  ) -> (late: [ShardID], served: [ShardID], after: UInt64) {
    let unserved = Set(unserved)
    let served = told.subtracting(unserved).sorted()
    let after = served.map { now &- (since[$0] ?? now) }.max() ?? 0
    told.formIntersection(unserved)
    since = since.filter { unserved.contains($0.key) }
    for shard in unserved where since[shard] == nil { since[shard] = now }
    let late = since.filter { now &- $0.value >= limit && !told.contains($0.key) }.keys.sorted()
    told.formUnion(late)
    return (late, served, after)
  }
}

extension Shell {
  func keepFailoverAlarm() {
    let unserved = unserved
    let limit = settings.maps.failoverTimeout.nanoseconds
    let news = failoverAlarm.follow(unserved.keys, at: loop.now.monotonic, limit: limit)
    func named(_ shards: [ShardID]) -> String { Plural.named(shards) { self.name(of: $0) } }
    if let first = news.late.first {
      tell(
        Announcement(
          name: .shardUnserved, level: .error, health: .unhealthy, subject: nil,
          text:
            "nobody has served \(named(news.late)) for \(Figures.short(nanoseconds: limit)): \(unserved[first] ?? "")",
          code: .mapsUnowned))
    }
    if !news.served.isEmpty {
      tell(
        Announcement(
          name: .shardServed, level: .notice, subject: nil,
          text: "\(named(news.served)): served again after \(Figures.short(nanoseconds: news.after))"))
    }
  }
}
