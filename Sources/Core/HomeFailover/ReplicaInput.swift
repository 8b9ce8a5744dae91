package import Wire

/// What can happen to a `HomeReplica`.
package enum ReplicaInput: Sendable {
  /// The epoch in which this host owns `@bridge`; nil: it does not.
  case owner(epoch: UInt64?)
  case report(ReplicaReport, from: HostID)
  /// Every `HomeReplica.tickPeriod`.
  case tick
  /// Whether this host can run rAthena's servers.
  case canServe(Bool)
  /// A reply waits with this ticket.
  case reply(ticket: UInt64)

  /// The server has stopped, or a task has failed and the server restarts. No earlier task is answered, except a clone.
  case databaseDown
  /// The server runs read-only, and does not replicate.
  case databaseUp
  case databaseMissing
  /// The server does not start.
  case databaseBroken

  case sealed(SealedLog)
  /// The replica has this position on disk. The first one answers `follow`.
  case applied(LogPosition)
  /// `isDiverged`: the source's log cannot continue this database's.
  case replicationStopped(isDiverged: Bool)
  /// After a success, `databaseUp` follows.
  case cloneEnded(hasSucceeded: Bool)
  case promoted(base: LogPosition)
  case measured(UInt64)
  case flushed(UInt64)
}

/// To be carried out in order.
package enum ReplicaEffect: Hashable, Sendable {
  /// Must be on disk before the next effect.
  case keep(Promise)
  /// To both other hosts.
  case send(ReplicaReport)
  /// Make the database read-only, stop its replication and flush it. No `applied`, `measured` or `flushed` may follow.
  case seal
  /// `term`: the one whose writes are expected.
  case follow(HostID, term: UInt32)
  case clone(HostID)
  case cancelClone
  case promote(term: UInt32, SealedLog)
  /// Start rAthena's servers.
  case serve
  /// Discard all waiting replies, and stop the servers.
  case stopServing
  /// Read the log's end.
  case measure
  /// Put the log up to this sequence on disk, together with the number.
  case flush(UInt64)
  /// All replies up to this ticket may leave.
  case pass(ticket: UInt64)
  /// Move `@bridge` to that host.
  case handOver(HostID)
}
