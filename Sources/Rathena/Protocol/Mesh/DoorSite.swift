package import Wire

/// What the shell knows about doors: where this host stands in its network, and the operator's orders.
package struct DoorSite: Hashable, Sendable {
  /// The door's port on the advertised address. Nil: the port after the advertised mesh port.
  package var publicPort: UInt16?
  /// The host's own IPv4 addresses with the door's port, without loopback.
  package var local: [LinkAddress]
  package var gateways: [UInt32]
  /// The hosts that are drained by an order given here, possibly including this one.
  package var drained: Set<HostID> = []
  /// rAthena's own map port, while it is a second port of this host's door.
  package var stockPort: UInt16?
  /// In bits per second, once it has been measured.
  package var uplink: UInt64?
  package var home: HomeSettings?
  /// Of the operator's tree, if it is on this host.
  package var subnets: [SubnetLine] = []

  package init(publicPort: UInt16? = nil, local: [LinkAddress] = [], gateways: [UInt32] = []) {
    self.publicPort = publicPort
    self.local = local
    self.gateways = gateways
  }

  /// As in rAthena, the first line that matches counts.
  package func subnet(of client: UInt32) -> SubnetLine? { subnets.first { $0.contains(client) } }

  package func side(of client: Endpoint?) -> PlayerSide {
    // A proxy may reach home through a private tunnel.
    if let client, client.isIPv4, let home, home.proxy != nil, home.rules.names(ipv4: client.ipv4) { return .internet }
    if let client, client.isIPv4, let line = subnet(of: client.ipv4), line.mask != 0 { return .lan(client.ipv4) }
    return switch client?.reach {
    case .global: .internet
    case .privateRange, .linkLocal:
      client.flatMap(LinkAddress.init).flatMap { gateways.contains($0.ipv4) ? nil : .lan($0.ipv4) } ?? .unknown
    case .loopback, .unusable, nil: .unknown
    }
  }
}

/// From where a client has connected, which decides the addresses that it can be sent to.
package enum PlayerSide: Hashable, Sendable {
  case internet
  /// From this address of a private network, or of a `subnet:` line.
  case lan(UInt32)
  /// From this machine or its router. Either may be relaying a client from the internet.
  case unknown
}

extension LinkAddress {
  package var endpoint: Endpoint { Endpoint(ipv4: ipv4, port: port) }
  package var isPublic: Bool { endpoint.reach == .global }
}
