package import Wire

/// Attributes the bytes of open links to hosts by IP address, since an accepted link comes from an arbitrary port.
package struct LinkTraffic {
  private var bytesByAddress: [Endpoint: UInt64] = [:]
  private var hostsByAddress: [Endpoint: Int] = [:]

  package init(links: [(peer: Endpoint, bytes: UInt64)], hosts: [Endpoint]) {
    for link in links { bytesByAddress[link.peer.withPort(0), default: 0] &+= link.bytes }
    for host in hosts { hostsByAddress[host.withPort(0), default: 0] += 1 }
  }

  /// Nil if several hosts share the address.
  package func bytes(with host: Endpoint) -> UInt64? {
    hostsByAddress[host.withPort(0)] == 1 ? bytesByAddress[host.withPort(0), default: 0] : nil
  }
}
