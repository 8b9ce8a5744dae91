/// Limits of a map host's queues, in bytes. Reaching them only delays messages. The simulator makes them small.
package struct HostQueueLimits: Sendable {
  /// With this much waiting for a shard's log, its map-server is not read.
  package var waitingForLog: Int = 8 << 20
  /// How much of the outbox is resent in one turn.
  package var resentAtOnce: Int = SaveOutbox.slice

  package init() {}
}
