package import RathenaProtocol
package import Wire

/// The operator's settings for client checks.
package struct ClientRules: Sendable {
  /// Players from one address at one port. The other connection limits derive from it.
  package var playersPerAddress: Int = 50
  /// Packets a second from one client. The byte limit derives from it.
  package var packetRate: Int = 60
  /// The hardest response to too many packets, bytes or connections.
  package var onFlood: ClientResponse = .block
  package var onKindRate: ClientResponse = .log
  package var onClock: ClientResponse = .log
  package var onRegularity: ClientResponse = .log
  package var blockSeconds: UInt32 = 600
  /// Addresses without connection limits and address blocks.
  package var allowed: [AllowedRange] = []

  /// Those of rAthena at home.
  package var addressRules: AddressRules = AddressRules()

  package init() {}

  package func allows(_ peer: Endpoint) -> Bool { allowed.contains { $0.contains(peer) } }

  /// Whether connection limits do not apply.
  package func exempts(_ peer: Endpoint) -> Bool { allows(peer) || addressRules.verdict(for: peer) == .exempt }
}

/// An address, or a network as in `192.0.2.0/24`.
package struct AllowedRange: Sendable {
  private let base: Endpoint
  /// Counted in the IPv6 form of the address.
  private let prefixLength: Int

  package init?(_ text: String) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    guard let base = Endpoint(address: String(parts[0]), port: 0) else { return nil }
    let width = parts[0].contains(":") ? 128 : 32
    guard let length = parts.count == 2 ? Int(parts[1]) : width, (0...width).contains(length) else { return nil }
    self.base = base
    prefixLength = 128 - width + length
  }

  fileprivate func contains(_ peer: Endpoint) -> Bool {
    let (high, low) = (peer.high ^ base.high, peer.low ^ base.low)
    return (high == 0 ? 64 + low.leadingZeroBitCount : high.leadingZeroBitCount) >= prefixLength
  }
}

/// What the checks of one session need to know.
package struct PacketRules: Sendable {
  let packets: Rate
  /// Dropped packets beyond this end the session.
  let excess: Rate
  let onFlood: ClientResponse
  let onKindRate: ClientResponse
  let onClock: ClientResponse
  let onRegularity: ClientResponse
  /// The packet table was measured from the map-server's own sources.
  var isTableMeasured: Bool = false
  /// The IPv4 addresses to which a map host may send a client.
  var doorAddresses: Set<UInt32> = []

  package init(_ rules: ClientRules) {
    packets = Rate(rules.packetRate)
    excess = Rate(4 * rules.packetRate, burst: 20 * rules.packetRate)
    onFlood = rules.onFlood
    onKindRate = rules.onKindRate
    onClock = rules.onClock
    onRegularity = rules.onRegularity
  }
}
