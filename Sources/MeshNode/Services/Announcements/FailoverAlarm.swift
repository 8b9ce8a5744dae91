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
