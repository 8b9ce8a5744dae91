import Wire

/// Which segments go as soon as no recovery needs them, instead of after `LogSettings.logWindow`.
struct Erasure {
  /// The last batch that must go.
  var batch: UInt64 = 0
  /// The segment that has this batch; nil until the batch is durable.
  var segment: UInt64? = 0
}

/// Removes a shard's past from the disk. A file goes only when a newer snapshot has replaced it, so nothing is lost.
extension LogWriter {
  mutating func erasePast(of shard: ShardID) {
    shards[shard]?.oldestKept = nextSnapshot
    erasure = Erasure(batch: lastAssigned, segment: nil)
  }

  func isErased(_ segment: UInt64) -> Bool { segment <= erasure.segment ?? 0 }

  /// At each tick.
  mutating func goOnErasing() {
    if erasure.segment == nil, durableSequence >= erasure.batch {
      erasure.segment = current?.number ?? closed.last?.number ?? 0
    }
    // All shards share the segments, so each needs a snapshot that covers its records in them.
    let lastBatch: UInt64? = closed.last { isErased($0.number) }?.lastSequence
    for (shard, log) in shards.sorted(by: { $0.key < $1.key }) where !log.isWanted && log.installing.isEmpty {
      let holdsSegment: Bool = lastBatch.map { log.spans.first?.batch ?? .max <= $0 } ?? false
      guard log.isErasing || holdsSegment, maker?.snapshot.shard != shard else { continue }
      shards[shard]?.isWanted = true
      wanted.append(shard)
    }
    guard let segment = current, isErased(segment.number), let next = prepared, batchJob == nil, refusedParcel == nil,
      !checkpoint.isUnderWay
    else { return }
    closed.append(segment.closed)
    begin(next)
  }
}
