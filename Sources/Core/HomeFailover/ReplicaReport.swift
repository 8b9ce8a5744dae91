package import Wire

/// A host's word that it confirms no write of an earlier term. It is on disk before any other host hears of it.
package struct Promise: Hashable, Sendable {
  /// Of the shard `@bridge`.
  package let epoch: UInt64
  /// Rises with each election. One epoch has several if its owner's database restarts.
  package let term: UInt32
  package let owner: HostID

  package init(epoch: UInt64, term: UInt32, owner: HostID) {
    (self.epoch, self.term, self.owner) = (epoch, term, owner)
  }
}

/// The content of a database that takes no writes.
package struct SealedLog: Hashable, Sendable {
  package let position: LogPosition
  /// False after a primary's crash. Such a database has at least this position, and its binary log cannot be trusted.
  package let isExact: Bool

  package init(_ position: LogPosition, isExact: Bool) { (self.position, self.isExact) = (position, isExact) }
}

/// All that one home host tells the others. Each report replaces the last one, so a lost one does no harm.
package struct ReplicaReport: Hashable, Sendable {
  package enum State: Hashable, Sendable {
    /// The database is down, or between two other states.
    case unavailable
    /// The host has no database, and may have forgotten a promise.
    case empty
    case cloning
    /// A vote for the promise's owner.
    case sealed(SealedLog)
    /// The writes of the promise's term are applied and on disk up to this sequence.
    case following(UInt64)
    /// `base`: the position at which the term began.
    case primary(base: LogPosition, sequence: UInt64)
  }

  package var promise: Promise?
  package var state: State
  /// The host can run rAthena's servers.
  package var canServe: Bool

  package init(promise: Promise?, state: State, canServe: Bool) {
    (self.promise, self.state, self.canServe) = (promise, state, canServe)
  }
}
