package import Wire

/// One reign over a shard, with the host that has it: what a char-link stream speaks for.
package struct Reign: Hashable, Sendable {
  package let shard: ShardID
  package let host: HostID
  package let epoch: Epoch

  package init(shard: ShardID, host: HostID, epoch: Epoch) {
    self.shard = shard
    self.host = host
    self.epoch = epoch
  }
}

/// Age of a map-server process at its host: rises with every start of a map-server there, also over restarts of the
/// host's node, and stays the same when a process makes its char-link anew.
package struct ProcessNumber: Hashable, Comparable, Sendable {
  package let rawValue: UInt64

  package init(_ rawValue: UInt64) { self.rawValue = rawValue }

  package static func < (left: ProcessNumber, right: ProcessNumber) -> Bool { left.rawValue < right.rawValue }
}
