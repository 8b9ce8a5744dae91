import Wire

/// A NAT with no forwarded port. It drops connections silently, and forgets a UDP flow after 30 s without outgoing traffic.
final class LabRouter {
  private let address: Endpoint
  /// Each peer sees another port.
  private let isSymmetric: Bool
  private var flows: [Endpoint: (port: UInt16, usedAt: UInt64)] = [:]
  private var lastPort: UInt16 = 40_000

  init(_ address: Endpoint, isSymmetric: Bool) {
    self.address = address
    self.isSymmetric = isSymmetric
  }

  func owns(_ endpoint: Endpoint) -> Bool { endpoint.withPort(0) == address.withPort(0) }

  func source(for peer: Endpoint, at time: UInt64) -> Endpoint {
    if port(for: peer, at: time) == nil { lastPort += 1 }
    let port = port(for: peer, at: time) ?? (isSymmetric ? lastPort : address.port)
    flows[peer] = (port, time)
    return address.withPort(port)
  }

  func admits(_ datagram: Lab.Datagram, at time: UInt64) -> Bool {
    owns(datagram.to) && port(for: datagram.from, at: time) == datagram.to.port
  }

  private func port(for peer: Endpoint, at time: UInt64) -> UInt16? {
    flows[peer].flatMap { time - $0.usedAt < 30_000_000_000 ? $0.port : nil }
  }
}
