import Wire

/// A peer's address through a relay. It is stored as an `Endpoint` in IPv6's discard prefix (RFC 6666), so that
/// handshakes and sessions treat it like any other path. It never reaches a socket or another core.
struct RelayedAddress {
  fileprivate static let prefix: UInt64 = 0x0100_0000_0000_0000

  let host: HostID
  /// The relay's slot in the peer table.
  let relay: Int

  init(host: HostID, relay: Int) {
    self.host = host
    self.relay = relay
  }

  init?(_ endpoint: Endpoint) {
    guard endpoint.isRelayed else { return nil }
    self.init(host: HostID(rawValue: endpoint.low), relay: Int(endpoint.port) - 1)
  }

  var endpoint: Endpoint { Endpoint(high: RelayedAddress.prefix, low: host.rawValue, port: UInt16(relay + 1)) }
}

extension Endpoint {
  var isRelayed: Bool { high == RelayedAddress.prefix }

  /// For other cores: a relay hides the peer's real address.
  var real: Endpoint { isRelayed ? Endpoint(high: 0, low: 0, port: 0) : self }
}
