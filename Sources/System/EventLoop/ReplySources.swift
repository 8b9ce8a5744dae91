package import Wire

/// Chooses the source address of datagrams on a socket that listens on all addresses.
///
/// The kernel would take an interface's first address. A router or firewall drops that datagram if the peer has called
/// another one, and a peer that receives it takes that address for this host's. Times are monotonic nanoseconds.
package struct ReplySources {
  /// Twice the hosts of a roster. A full table starts afresh, and each peer's next datagram restores its entry.
  package static let limit: Int = 8_192
  /// A host behind NAT calls every 15 s. After a longer silence the line of that address may have failed.
  package static let life: UInt64 = Nanoseconds.seconds(20)

  private var calls: [Endpoint: (address: Endpoint, at: UInt64)] = [:]

  package init() {}

  package mutating func note(_ peer: Endpoint, called address: Endpoint, at time: UInt64) {
    if calls.count >= ReplySources.limit, calls[peer] == nil { calls.removeAll(keepingCapacity: true) }
    calls[peer] = (address, time)
  }

  /// Nil leaves the choice to the kernel.
  package func source(for peer: Endpoint, advertised: Endpoint?, at time: UInt64) -> Endpoint? {
    if let call = calls[peer], time &- call.at < ReplySources.life { return call.address }
    guard let advertised, advertised.isIPv4 == peer.isIPv4 else { return nil }
    // A peer in another private network, such as a VPN, may have no route to the advertised address.
    return advertised.reach == .global && peer.reach == .global || advertised.prefix == peer.prefix ? advertised : nil
  }
}
