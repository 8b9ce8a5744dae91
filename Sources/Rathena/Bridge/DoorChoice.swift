package import RathenaProtocol
package import Wire

/// Chooses the map door that keeps a player's socket.
package struct DoorChoice {
  package struct Door {
    package let host: HostID
    package let address: LinkAddress
    /// The host has class 0.
    let isTrusted: Bool
  }

  /// Hosts whose door port cannot be reached from here.
  private var closed: Set<HostID> = []

  /// Living hosts with the door role. A door listens on the port after the mesh port.
  package static func doors(_ mesh: any MeshView) -> [Door] {
    mesh.hosts(withRole: .door).compactMap { host in
      guard mesh.isAlive(host.id), let address = mesh.endpoint(of: host.id).flatMap(LinkAddress.init) else {
        return nil
      }
      return Door(
        host: host.id, address: LinkAddress(ipv4: address.ipv4, port: address.port &+ 1),
        isTrusted: host.trustClass == 0)
    }
  }

  /// Returns whether the state of the port has changed.
  mutating func note(_ host: HostID, isOpen: Bool) -> Bool {
    isOpen ? closed.remove(host) != nil : closed.insert(host).inserted
  }

  func hasUntrusted(_ mesh: any MeshView) -> Bool { mesh.hosts(withRole: .door).contains { $0.trustClass != 0 } }

  /// With `needsTrust`, the choice is a class 0 door, else this host's door, else any.
  func choose(
    for account: UInt32, avoiding owner: HostID?, needsTrust: Bool, barring barred: Set<HostID>, _ mesh: any MeshView
  ) -> Door? {
    var doors = DoorChoice.doors(mesh).filter { !barred.contains($0.host) }
    @discardableResult func prefer(_ isPreferred: (Door) -> Bool) -> Bool {
      let preferred = doors.filter(isPreferred)
      if !preferred.isEmpty { doors = preferred }
      return !preferred.isEmpty
    }
    prefer { !closed.contains($0.host) }
    if needsTrust, !prefer(\.isTrusted) { prefer { $0.host == mesh.ownHost } }
    // A door on another host survives the failure of the map's owner.
    prefer { $0.host != owner }
    func rank(_ door: Door) -> (UInt64, HostID) { (mix64(door.host.rawValue ^ UInt64(account) << 16), door.host) }
    return doors.max { rank($0) < rank($1) }
  }
}
