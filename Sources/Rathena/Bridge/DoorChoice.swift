import RathenaProtocol
import Wire

/// Chooses the map door that keeps a player's socket.
struct DoorChoice {
  let account: UInt32
  /// Of the player's map.
  let owner: HostID?
  /// The choice is a class 0 door, else this host's door, else any.
  let needsTrust: Bool

  func choose(among candidates: [DoorAddress], _ mesh: any MeshView) -> DoorAddress? {
    var doors = candidates
    @discardableResult func prefer(_ isPreferred: (DoorAddress) -> Bool) -> Bool {
      let preferred = doors.filter(isPreferred)
      if !preferred.isEmpty { doors = preferred }
      return !preferred.isEmpty
    }
    if needsTrust, !prefer(\.isTrusted) { prefer { $0.host == mesh.ownHost } }
    // A door on another host survives the failure of the map's owner.
    prefer { $0.host != owner }
    func rank(_ door: DoorAddress) -> (UInt64, HostID) {
      (mix64(door.host.rawValue ^ UInt64(account) << 16), door.host)
    }
    return doors.max { rank($0) < rank($1) }
  }
}
