package import Wire

/// What an owner needs to store a shard's values in another form, while its clients go on writing.
extension ShardHost {
  /// Nil unless this host owns the shard.
  package func ownedEpoch(of shard: ShardID) -> Epoch? {
    index(of: shard).flatMap { isOwner($0) ? replicas[$0].epoch : nil }
  }

  /// The end of the shard's log, committed or not.
  package func lastSequence(of shard: ShardID) -> UInt64? { index(of: shard).map { replicas[$0].log.last.sequence } }

  /// The key's value at the end of the log. Only an owner that acts knows it.
  package func latestValue(for key: [UInt8], in shard: ShardID) -> [UInt8]? {
    guard let index = index(of: shard) else { return nil }
    guard let last = replicas[index].uncommitted[key] else { return replicas[index].state.value(for: key) }
    return last.deletes ? nil : replicas[index].log[last.sequence]?.value
  }

  /// Appends the writes to the log in their order, up to the first that would be refused, queued or forwarded.
  ///
  /// - Returns: whether all are appended.
  package mutating func append(_ writes: [WriteRequest], to shard: ShardID, now: Now, into effects: inout ShardEffects)
    -> Bool
  {
    guard let index = index(of: shard), isOwner(index) else { return false }
    latest = now
    defer { sendStaged(now: now, into: &effects) }
    for write in writes {
      guard !mustQueue(index), refusal(of: write, to: shard) == nil else { return false }
      stage(write, to: shard, request: 0, now: now, into: &effects)
    }
    return true
  }

  /// Drops the entries in memory up to the one that has put this key. A replica that lacks them gets a snapshot instead.
  ///
  /// - Returns: whether the committed state has the key.
  package mutating func forgetEntries(of shard: ShardID, through key: [UInt8]) -> Bool {
    guard let index = index(of: shard), let item = replicas[index].state.item(key) else { return false }
    replicas[index].log.trim(upTo: item.sequence, to: 0)
    return true
  }
}
