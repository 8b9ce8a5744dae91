package import Configuration
package import Control
package import RathenaProtocol
import Wire

/// How players reach the map-server of a plain rAthena, so that the mesh can keep that way open.
package struct PlayerRoute {
  static let stockPort: UInt16 = 5_121
  private static let anyAddress: String = "0.0.0.0"

  /// Where the map-server listens.
  package let listener: HostAndPort
  private let mapAddress: String?
  private let rules: AddressRules
  /// Pandas can send clients back to whatever address they have used.
  private let hidesAddresses: Bool

  package init(of root: String) throws(Fault) {
    let map = try ServerConfiguration("conf/map_athena.conf", of: root)
    let bound = (map["bind_ip"]?.value).flatMap { Reachability.isHere($0) ? Reachability.address(of: $0) : nil }
    listener = HostAndPort(
      host: bound.map { Endpoint(ipv4: $0, port: 0).addressText } ?? PlayerRoute.anyAddress,
      port: (map["map_port"]?.port).flatMap { $0 == 0 ? nil : $0 } ?? PlayerRoute.stockPort)
    mapAddress = map["map_ip"]?.value
    rules = try PlayerRoute.rules(of: root)
    let inter = try? ServerConfiguration("conf/inter_athena.conf", of: root, dialect: .plain)
    hidesAddresses = inter?.isOn("hide_server_ipaddress", byDefault: false) ?? false
  }

  /// The operator's IP rules. A tree without that file has none, as in rAthena.
  package static func rules(of root: String) throws(Fault) -> AddressRules {
    try TreePath.content(AccessRules.file, in: root) == nil ? AddressRules() : AccessRules(of: root).forDoors
  }

  /// Whether the address belongs to a proxy: it is another machine's, and rAthena has an `allow` line for it.
  ///
  /// - Parameters:
  ///   - host: an address or a name.
  ///   - home: this machine's public address. Without it a proxy cannot be told from this machine's router.
  package func isProxy(_ host: String, home: String?) -> Bool {
    guard let address = foreignAddress(host), let home, Reachability.address(of: home) != address else { return false }
    return rules.names(ipv4: address)
  }

  /// Where all players must be sent, if not straight to a door.
  package func proxy(home: String?) -> HostAndPort? {
    if hidesAddresses { return HostAndPort(host: PlayerRoute.anyAddress, port: listener.port) }
    guard let mapAddress, isProxy(mapAddress, home: home) || rules.refusesStrangers && foreignAddress(mapAddress) != nil
    else { return nil }
    return HostAndPort(host: mapAddress, port: listener.port)
  }

  private func foreignAddress(_ host: String) -> UInt32? {
    [.internet, .localNetwork].contains(AddressScope(host)) && !Reachability.isHere(host)
      ? Reachability.address(of: host) : nil
  }
}
