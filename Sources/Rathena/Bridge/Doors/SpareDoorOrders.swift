import RathenaProtocol
import Wire

/// Keeps every door informed of the ticket key, and of the doors at which its clients can resume.
struct SpareDoorOrders {
  private var latest: SpareDoors?
  /// The doors to which `publish` has sent `latest`.
  private var informed: Set<HostID> = []

  /// A restarted door needs the key before its first client. The next `publish` repeats the order.
  mutating func linkUp(_ host: MeshHost, _ effects: inout RathenaEffects) {
    informed.remove(host.id)
    guard let latest, host.roles.contains(.door) else { return }
    effects.send(.order(.spares(latest)), to: host.id)
  }

  mutating func linkDown(_ host: HostID) { informed.remove(host) }

  /// Only a serving bridge is obeyed, so the next term starts afresh.
  mutating func reset() { (latest, informed) = (nil, []) }

  mutating func publish(
    key: [UInt8], to hosts: [MeshHost], _ directory: DoorDirectory, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) {
    let doors = hosts.filter { mesh.reaches($0.id) }
    guard !doors.isEmpty else { return }
    let open = directory.provenDoors(mesh).filter {
      mesh.reaches($0.host) && directory.state(of: $0.host) == .open
    }
    let entries = (open.filter(\.isTrusted) + open.filter { !$0.isTrusted }).prefix(SpareDoors.entryLimit)
    let spares = SpareDoors(key: key, entries: entries.map { SpareDoors.Entry(host: $0.host, address: $0.address) })
    if spares != latest { (latest, informed) = (spares, []) }
    // A door ignores orders until it knows which bridge serves, so they are repeated.
    let isReminderDue = mesh.now.wallSeconds % 10 == 0
    for door in doors where !informed.contains(door.id) || isReminderDue {
      informed.insert(door.id)
      effects.send(.order(.spares(spares)), to: door.id)
    }
  }
}
