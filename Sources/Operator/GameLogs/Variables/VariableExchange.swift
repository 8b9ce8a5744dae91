package import Wire

/// The node's bookkeeping between shards and `mesh-logs`. Buckets stay opaque bytes here.
///
/// A shard's bucket is overwritten only after it has been merged into the local database, so no version is lost.
package struct VariableExchange: Sendable {
  package struct Place: Hashable, Sendable {
    package let shard: ShardID
    package let bucket: Int

    package init(shard: ShardID, bucket: Int) { (self.shard, self.bucket) = (shard, bucket) }

    /// In the shard's state.
    package var key: [UInt8] { Array("@variables/\(bucket)".utf8) }
  }

  private var local: [Int: [UInt8]] = [:]
  private var merged: [Place: [UInt8]] = [:]

  package init() {}

  /// The distinct buckets that the database may lack.
  ///
  /// - Parameter stored: the buckets of all shards that this host holds.
  package mutating func unmerged(of stored: [Place: [UInt8]]) -> [[UInt8]] {
    merged = merged.filter { stored[$0.key] == $0.value }
    for (place, bytes) in stored where bytes == local[place.bucket] { merged[place] = bytes }
    return Array(Set(stored.filter { merged[$0.key] == nil && !$0.value.isEmpty }.values))
  }

  package mutating func noteMerged(_ stored: [Place: [UInt8]]) { merged = stored }

  package mutating func note(_ answer: VariableAnswer) { local.merge(answer.buckets) { $1 } }

  /// What to write to the shards that this host owns.
  package func writes(to owned: [ShardID], stored: [Place: [UInt8]]) -> [Place: [UInt8]] {
    var writes: [Place: [UInt8]] = [:]
    for shard in owned {
      for (bucket, bytes) in local {
        let place = Place(shard: shard, bucket: bucket)
        if stored[place] ?? [] != bytes, stored[place] == merged[place] { writes[place] = bytes }
      }
    }
    return writes
  }
}
