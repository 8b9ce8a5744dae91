package import Wire

/// The public addresses from which peers have received this host's greetings. Unlike the endpoint, they are also kept
/// when the configuration names one.
struct SourceAddresses {
  /// Two of three decide, so that one peer cannot give this host a wrong address.
  static let votes: Int = 3

  /// One for each peer, newest last.
  private var seen: [(by: HostID, address: Endpoint)] = []

  mutating func note(_ endpoint: Endpoint, by host: HostID) {
    guard endpoint.reach == .global, endpoint.isIPv4 else { return }
    seen = (seen.filter { $0.by != host } + [(host, endpoint.withPort(0))]).suffix(SourceAddresses.votes)
  }

  /// One peer is enough only where there is no second one to ask.
  func agreed(witnesses: Int) -> Endpoint? {
    seen.reversed().map(\.address).first { address in seen.count { $0.address == address } >= min(2, witnesses) }
  }
}

extension Membership {
  /// The public IPv4 address from which peers receive this host's datagrams, without a port.
  package var sourceAddress: Endpoint? { own.sources.agreed(witnesses: outsidePeers.count) }

  /// Living peers on other lines.
  private var outsidePeers: [Peer] {
    table.live.map { Peer(host: table[Int($0)].host, endpoint: table[Int($0)].record.endpoint) }.filter {
      $0.endpoint.reach == .global && $0.endpoint.isIPv4 && $0.endpoint.ipv4 != own.endpoint.ipv4
    }
  }

  /// A greeting is answered with its source address.
  mutating func askForSourceAddress(into effects: inout MembershipEffects) {
    guard phase == .running else { return }
    var peers = outsidePeers
    for _ in 0..<min(peers.count, SourceAddresses.votes - 1) {
      greet(peers.remove(at: chance.below(peers.count)), into: &effects)
    }
  }
}
