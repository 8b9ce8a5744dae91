package import RathenaProtocol

/// The char-link of one map-server, for status reports.
package struct LinkSight: Hashable, Sendable {
  package var reign: Reign
  package var state: HostLink.State
  /// This host owns the shard. Otherwise the map-server stands by.
  package var isOwner: Bool
  package var users: Int
  package var counters: HostLinkCounters
  package var answeredPings: UInt64

  package init(
    reign: Reign, state: HostLink.State, isOwner: Bool, users: Int, counters: HostLinkCounters,
    answeredPings: UInt64 = 0
  ) {
    self.reign = reign
    self.state = state
    self.isOwner = isOwner
    self.users = users
    self.counters = counters
    self.answeredPings = answeredPings
  }
}
