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
  /// For `char_ip`: `name`, unless players come through a proxy.
  package let charAddress: String
  /// See `bridge.map_door`.
  package let mapDoor: HostAndPort?
  package let proxy: HostAndPort?

  /// Takes the first of `--address`, the mesh's settings, rAthena's `char_ip` unless that is a proxy's, and this machine's
  /// own address.
  package init(given: String?, root: String, settings: Settings) throws(Fault) {
    func blocked(_ reason: String) -> Fault { Fault(.setupBlocked, ["reason": reason, "command": "setup"]) }
    let (charServer, advertised) = (try CharServerSettings(of: root), settings.network.advertised)
    let (outgoing, route) = (ThisMachine.outgoingAddress(), try PlayerRoute(of: root))
    let local = outgoing?.addressText
    let known = given ?? advertised?.host ?? (outgoing?.reach == .global ? local : nil)
    let proxy = settings.bridge.proxy ?? route.proxy(home: known)
    let charProxy = charServer.publicAddress.flatMap {
      $0 == proxy?.host || route.isProxy($0, home: known) ? $0 : nil
    }
    let direct = charProxy == nil ? charServer.publicAddress : known ?? charProxy
    guard let name = given ?? advertised?.host ?? direct ?? local else {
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
    let own = Reachability.isHere(mesh.addressText) ? mesh.addressText : local
    let configured = settings.bridge.charDoor.flatMap { Reachability.isHere($0.host) ? $0 : nil }
    guard let door = configured ?? own.map({ HostAndPort(host: $0, port: charServer.port) }) else {
      throw blocked("this machine's local address is unknown; give --set bridge.char_door=ADDRESS:\(charServer.port)")
    }
    charDoor = door
  }
}
