import RathenaProtocol
import Wire

/// Keeps links to all hosts that may serve this door's players, so that no player waits for a handshake.
struct PlayerLinks {
  private var wanted: Set<HostID> = []

  mutating func want(_ host: HostID, _ effects: inout RathenaEffects) {
    if wanted.insert(host).inserted { effects.commands.append(.wantLink(host, true, forPlayers: true)) }
  }

  /// - Parameter owners: the hosts of the open streams.
  mutating func update(owners: [HostID], _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    var hosts = Set(mesh.placements.filter { $0.shard != .bridge }.flatMap(\.members) + owners)
    // A standby bridge also sends players to doors, so it needs their offers.
    hosts.formUnion(mesh.hosts(withRole: .bridge).map(\.id).filter(mesh.isAlive))
    hosts.remove(mesh.ownHost)
    for host in wanted.subtracting(hosts).sorted() + hosts.subtracting(wanted).sorted() {
      effects.commands.append(.wantLink(host, hosts.contains(host), forPlayers: true))
    }
    wanted = hosts
  }
}
