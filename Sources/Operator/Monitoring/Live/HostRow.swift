package import Control

/// A host as the page lists it.
package struct HostRow: Encodable, Hashable, Sendable {
  package let id: String
  package let name: String
  package let state: MemberState
  package let isSelf: Bool
  package let address: String?
  package let roles: [String]
  package let cores: Int?
  package let memoryBytes: UInt64?
  package let uplinkBitsPerSecond: UInt64?
  package let maps: Int
  /// Of all maps, by weight.
  package let fairShare: Double?
  package let load: HostLoad
  package let lossRatio: Double?
  package let rating: Int?
  /// Why the rating is below 100.
  package let ratingReasons: String?
  package let isVolunteer: Bool
  package let contributor: UInt32?
  package let hours: HostHours?
  package let note: String?

  static func rows(of observation: Observation, ring: RingReply?, recent: RecentLoad) -> [HostRow] {
    let placed = Dictionary((ring?.hosts ?? []).map { ($0.host.id, $0) }) { first, _ in first }
    return observation.members.members.map { member in
      let isDraining = member.draining || placed[member.id]?.draining == true
      return HostRow(
        id: member.id, name: member.host.shown, state: member.state, isSelf: member.isSelf, address: member.address,
        roles: member.roles, cores: member.cores, memoryBytes: member.memoryBytes,
        uplinkBitsPerSecond: member.uplinkBitsPerSecond, maps: member.maps ?? 0, fairShare: placed[member.id]?.share,
        load: HostLoad(member, traffic: recent.traffic(of: member.id)), lossRatio: member.lossRatio,
        rating: member.rating?.score, ratingReasons: member.rating?.summary,
        isVolunteer: member.trustClass ?? 0 > 0, contributor: member.contributor, hours: member.hours,
        note: member.why ?? (isDraining ? "draining" : member.impaired ? "impaired" : nil))
    }
  }
}

/// One measurement of a host. A host that is down has none, although the node remembers its last figures.
package struct HostLoad: Encodable, Hashable, Sendable {
  package var cpu: Float?
  package var memory: Float?
  /// In seconds, from the observed node.
  package var rtt: Float?
  /// Bytes per second: all mesh traffic of the observed host, or another host's traffic with that one.
  package var traffic: Float?

  init(_ member: MemberReport, traffic: Float?) {
    guard member.isLive else { return }
    cpu = member.cpuRatio.map(Float.init)
    memory = member.memoryRatio.map(Float.init)
    rtt = member.rttSeconds.map(Float.init)
    self.traffic = traffic
  }
}
