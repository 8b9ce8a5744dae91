import Control

/// Who will have to wait when this node stops.
struct LeaveForecast {
  private let bridge: BridgeReply
  private let members: MembersReply

  init(_ client: ControlClient) throws(Fault) {
    bridge = try client.ask(BridgeStatusRequest())
    members = try client.ask(MembersRequest())
  }

  /// Empty unless this host is the serving bridge, which alone knows all map-servers.
  var notes: [String] {
    guard bridge.view.role == .active else { return [] }
    let others = members.members.filter { !$0.isSelf && $0.state == .alive }
    guard !others.isEmpty else { return ["this is the only host, so the game stops until its node is back"] }
    let played = bridge.servers.filter { $0.host.id == bridge.view.host.id && $0.players > 0 }.map(\.shard)
    guard others.contains(where: { $0.roles.contains("bridge") }) else {
      return ["this host is the only bridge, so nobody can log in or change shards until its node is back"]
        + waiting(on: played, until: "then")
    }
    let covered = Set(bridge.servers.filter { $0.state == .standby }.map(\.shard))
    return waiting(on: played.filter { !covered.contains($0) }, until: "another host has loaded a map-server")
  }

  private func waiting(on shards: [String], until end: String) -> [String] {
    guard !shards.isEmpty else { return [] }
    let names = Plural.named(shards) { $0.printable(limit: 31) }
    return ["players on \(names) wait until \(end); `mesh-ctl drain` before `leave` avoids that"]
  }
}
