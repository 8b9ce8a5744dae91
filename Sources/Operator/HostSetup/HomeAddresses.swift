package import Configuration
package import Control
import RathenaTree
package import Wire

/// Where players and hosts reach home, and where its char door listens.
package struct HomeAddresses {
  /// An IPv4 address or a DNS name.
  package let name: String
  /// The public mesh port.
  package let mesh: Endpoint
  package let charDoor: HostAndPort
  /// Where only the bridge reaches the char-server.
  package let charServer: HostAndPort
  /// For `char_ip`: `name`, unless players come through a proxy.
  package let charAddress: String
  /// See `bridge.map_door`.
  package let mapDoor: HostAndPort?
  package let proxy: HostAndPort?
  /// The wanted name, if it means loopback on this machine. The char-server would send players there.
  package let loopbackName: String?

  /// Takes the first of `--address`, the mesh's settings, rAthena's `char_ip` unless that is a proxy's, and this machine's
  /// own address.
  package init(given: String?, root: String, settings: Settings) throws(Fault) {
    func blocked(_ reason: String) -> Fault { Fault(.setupBlocked, ["reason": reason, "command": "setup"]) }
    let (charServer, advertised) = (try CharServerSettings(of: root), settings.network.advertised)
    let (outgoing, route) = (ThisMachine.outgoingAddress(), try PlayerRoute(of: root))
    let local = outgoing?.addressText
    let names = [given, advertised?.host].compactMap(\.self)
    let wanted = names.first { !Reachability.isLoopbackName($0) }
    loopbackName = wanted == names.first ? nil : names.first
    let known = wanted ?? (outgoing?.reach == .global ? local : nil)
    let proxy = settings.bridge.proxy ?? route.proxy(home: known)
    let charProxy = charServer.publicAddress.flatMap {
      $0 == proxy?.host || route.isProxy($0, home: known) ? $0 : nil
    }
    let direct = charProxy == nil ? charServer.publicAddress : known ?? charProxy
    if let loopbackName, known ?? direct == nil { throw blocked(HomeAddresses.refusal(of: loopbackName)) }
    guard let name = wanted ?? direct ?? local else {
      throw blocked("this machine's public address is unknown; give --address")
    }
    guard let number = IPv4Range.number(name) ?? Reachability.address(of: name) else {
      throw blocked("`\(name.printable(limit: 60))` has no IPv4 address; give --address")
    }
    (self.name, self.proxy, charAddress) = (name, proxy, charProxy ?? name)
    let isDoorPort = route.listener.port == settings.network.ports.first &+ 1
    mapDoor = settings.bridge.mapDoor ?? (isDoorPort ? nil : route.listener)
    mesh = Endpoint(ipv4: number, port: advertised?.port ?? settings.network.ports.first)
    guard mesh.reach != .unusable, mesh.addressText != "127.0.0.1" else {
      throw blocked("players cannot be sent to \(mesh.addressText); give another --address")
    }
    // The door takes the char-server's place: its one address, or else all of them.
    let bound = charServer.boundAddress.map { Endpoint(ipv4: $0, port: 0) }.flatMap { $0.reach == .loopback ? nil : $0 }
    let only = (mesh.reach == .loopback ? mesh : bound).map { HostAndPort(host: $0.addressText, port: charServer.port) }
    let configured = settings.bridge.charDoor.flatMap { $0.isEverywhere || Reachability.isHere($0.host) ? $0 : nil }
    charDoor = configured ?? only ?? .everywhere(port: charServer.port)
    let hasLoopback = charDoor.port == charServer.port && (charDoor.isEverywhere || charDoor.host == "127.0.0.1")
    self.charServer = HostAndPort(host: hasLoopback ? "127.0.0.2" : "127.0.0.1", port: charServer.port)
  }

  /// For a name that means loopback, if the machine's public address is not known in another way.
  package static func refusal(of name: String) -> String {
    let address = Endpoint(ipv4: Reachability.address(of: name) ?? 0, port: 0)
    let meaning = address.reach == .loopback ? address.addressText : "loopback"
    return "`\(name.printable(limit: 60))` means \(meaning) on this machine; "
      + "remove it from that line of /etc/hosts, or give the public IPv4 address"
  }
}
