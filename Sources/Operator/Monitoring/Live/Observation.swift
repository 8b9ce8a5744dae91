package import Control

/// The latest replies of one node. A part is nil if the node has none, such as `maps` without a world.
package struct Observation: Sendable {
  package var status: StatusReply
  package var members: MembersReply
  package var bridge: BridgeReply?
  package var maps: MapsReply?

  package init(status: StatusReply, members: MembersReply, bridge: BridgeReply? = nil, maps: MapsReply? = nil) {
    self.status = status
    self.members = members
    self.bridge = bridge
    self.maps = maps
  }

  package var verdict: Verdict { status.verdict }
  package var warnings: [Warning] { status.warnings }
}

/// Replies that can take the node a while, and that change slowly.
package struct Details: Sendable {
  package var ring: RingReply?
  package var firewall: FirewallReply?
  package var clients: ClientsReply?
  /// Newest first.
  package var incidents: [Incident] = []

  package init() {}
}

extension MemberReport {
  var isLive: Bool { state == .alive || state == .suspect }
}
