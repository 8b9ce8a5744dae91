import Configuration
import Control

/// From where a game client can reach an address.
enum AddressScope: Equatable {
  case internet
  case localNetwork
  case loopback
  case unresolved
  case unusable(reason: String)

  init(_ host: String) {
    guard Quoting.isPlain(host, or: ".-_") else {
      let isIPv6 = host.count { $0 == ":" } >= 2
      self = .unusable(reason: isIPv6 ? "game clients do not support IPv6" : "it is not an IPv4 address or a host name")
      return
    }
    guard let address = IPv4Range.number(host) ?? Reachability.address(of: host) else {
      self = .unresolved
      return
    }
    func isIn(_ ranges: String...) -> Bool { ranges.contains { IPv4Range($0)?.contains(address) ?? false } }
    if isIn("0.0.0.0/8", "224.0.0.0/3") {
      self = .unusable(reason: "it is not the address of one machine")
    } else if isIn("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16") {
      self = .localNetwork
    } else {
      self = IPv4Range.loopback.contains(address) ? .loopback : .internet
    }
  }

  /// `nil` if every player can use the address.
  var restriction: String? {
    switch self {
    case .internet: nil
    case .localNetwork: "only players in the same private network can connect"
    case .loopback: "only players on this machine can connect"
    case .unresolved: "the name has no IPv4 address here"
    case .unusable(let reason): "no player can connect, because \(reason)"
    }
  }
}

/// Checks the addresses to which players are sent: `char_ip` for the char door, and the node's for its map door.
enum PlayerAddressCheck {
  private struct Address {
    let setting: String
    let host: String
    let fix: String
  }

  private static let advertiseHelp: String = "mesh-ctl config explain network.advertise"

  static func finding(_ check: TreeCheck) throws(Fault) -> Finding {
    var addresses: [Address] = []
    if check.machine == .home, let line = try check.charServer["char_ip"] {
      addresses.append(Address(setting: "char_ip", host: line.value, fix: check.write("--char-ip ADDRESS")))
    }
    let mapDoor = mapDoor(check.settings.network)
    if let mapDoor { addresses.append(mapDoor) }
    let scopes = addresses.map { AddressScope($0.host) }
    let problems = zip(addresses, scopes).compactMap { (address, scope) -> Finding? in
      guard let restriction = scope.restriction else { return nil }
      // Private addresses throughout are a LAN server. Next to a public address they strand players during login.
      var fails = scope != .unresolved && scopes.contains(.internet)
      if case .unusable = scope { fails = true }
      return Finding(
        .public, fails ? .fail : .warn, "\(address.setting) is \(address.host): \(restriction)",
        evidence: ["Use the IPv4 address at which players reach this machine or its router."], fix: address.fix,
        check: check)
    }
    if let worst = problems.first(where: { $0.status == .fail }) ?? problems.first { return worst }
    if check.machine == .home, let door = check.settings.bridge.charDoor, AddressScope(door.host) == .loopback {
      return Finding(
        .public, .warn, "bridge.char_door is \(door.host): players cannot reach it without a proxy",
        fix: "mesh-ctl config explain bridge.char_door", check: check)
    }
    guard mapDoor != nil else {
      let state = check.settings.network.advertised == nil ? "is not set" : "means loopback here and is not used"
      return Finding(
        .public, .warn, "network.advertise \(state): players may be sent to a private address of this host",
        evidence: ["The node uses the address at which other hosts see it. `mesh-ctl status` shows that address."],
        fix: advertiseHelp, check: check)
    }
    let list = addresses.map { "\($0.setting) \($0.host)" }.joined(separator: ", ")
    return Finding(.public, .ok, "players are sent to public addresses (\(list))", check: check)
  }

  private static func mapDoor(_ network: Settings.Network) -> Address? {
    if let advertised = network.advertised, !Reachability.isLoopbackName(advertised.host) {
      return Address(setting: "network.advertise", host: advertised.host, fix: advertiseHelp)
    }
    guard !["0.0.0.0", "::"].contains(network.listenAddress) else { return nil }
    return Address(setting: "the node's listen address", host: network.listenAddress, fix: advertiseHelp)
  }
}
