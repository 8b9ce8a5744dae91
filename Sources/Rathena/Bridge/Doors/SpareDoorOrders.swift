import RathenaProtocol
import Wire

/// Keeps every door informed of the ticket key, and of the doors at which its clients can resume.
struct SpareDoorOrders {
  private var sent: [HostID: SpareDoors] = [:]
  private var latest: SpareDoors?

  /// A restarted door needs the key before its first client. The next `publish` repeats the order.
  mutating func linkUp(_ host: MeshHost, _ effects: inout RathenaEffects) {
    sent[host.id] = nil
    guard let latest, host.roles.contains(.door), host.revision >= .tunnels else { return }
    effects.send(.order(.spares(latest)), to: host.id)
  }

  mutating func linkDown(_ host: HostID) { sent[host] = nil }

  /// Only a serving bridge is obeyed, so the next term starts afresh.
  mutating func reset() { (sent, latest) = ([:], nil) }

  mutating func publish(
    key: [UInt8], to hosts: [MeshHost], _ directory: DoorDirectory, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) {
    let doors = hosts.filter { $0.revision >= .tunnels }
    guard !doors.isEmpty else { return }
    let open = directory.provenDoors(mesh).filter {
      mesh.host($0.host).revision >= .tunnels && directory.state(of: $0.host) == .open
    }
    let entries = (open.filter(\.isTrusted) + open.filter { !$0.isTrusted }).prefix(SpareDoors.entryLimit)
    let spares = SpareDoors(key: key, entries: entries.map { SpareDoors.Entry(host: $0.host, address: $0.address) })
    latest = spares
    // A door ignores orders until it knows which bridge serves, so they are repeated.
    let isReminderDue = mesh.now.wallSeconds % 10 == 0
    for door in doors where sent[door.id] != spares || isReminderDue {
      sent[door.id] = spares
      effects.send(.order(.spares(spares)), to: door.id)
    }
  }
}
