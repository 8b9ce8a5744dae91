/// How long a member hesitates before it takes a shard over. Safety does not depend on it.
package struct TakeoverDelay: Hashable, Sendable {
  /// Nanoseconds after the lease, while the link to the owner is open. Nil: for as long as it is open.
  package var whileLinked: UInt64?
  /// How many times `ShardSettings.unreadyWait` the member lets better candidates go first.
  package var turns: UInt64

  package init(whileLinked: UInt64?, turns: UInt64) { (self.whileLinked, self.turns) = (whileLinked, turns) }
}
