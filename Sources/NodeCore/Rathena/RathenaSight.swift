package import RathenaBridge
import RathenaDoor
package import RathenaMapHost
package import RathenaProtocol
package import Wire

/// What this host knows of the rAthena beside it, for people.
package struct RathenaSight {
  /// Who serves as the bridge, as far as is known here.
  package var bridge: HostID?
  /// It is this host.
  package var isActive = false
  /// A host that is a bridge has one.
  package var multiplexer: Multiplexer?
  package var runsMapServers = false
  /// This host's map-servers can speak to the bridge.
  package var isBridgeReached = false
  package var links: [LinkSight] = []
  /// Reigns of this host for which no map-server is linked, though it runs some.
  package var unserved: [Reign] = []
  /// Saves that this host keeps, by shard and epoch.
  package var saves: [(reign: Reign, count: Int, bytes: Int)] = []
  package var savesCounted = SaveOutboxCounters()

  package init() {}
}

/// The char-link of one map-server of this host.
package struct LinkSight: Hashable, Sendable {
  package var reign: Reign
  package var state: HostLink.State
  /// This host owns the shard; else the map-server stands by.
  package var isOwner: Bool
  package var users: Int
  package var counters: HostLinkCounters

  package init(reign: Reign, state: HostLink.State, isOwner: Bool, users: Int, counters: HostLinkCounters) {
    self.reign = reign
    self.state = state
    self.isOwner = isOwner
    self.users = users
    self.counters = counters
  }
}

/// A player whose socket is at this host's door.
package struct DoorGuest: Hashable, Sendable {
  package var player: PlayerKey
  /// Whose map-server serves him, or did so last.
  package var reign: Reign?
  package var place: DoorPlace?
  package var isServed: Bool

  package init(player: PlayerKey, reign: Reign?, place: DoorPlace?, isServed: Bool) {
    self.player = player
    self.reign = reign
    self.place = place
    self.isServed = isServed
  }
}

extension RathenaJoint {
  package var sight: RathenaSight {
    var sight = RathenaSight()
    sight.bridge = bridge
    sight.isActive = isActive
    sight.multiplexer = multiplexer
    sight.runsMapServers = duties.runsMapServers
    sight.isBridgeReached = links.isBridgeThere
    sight.links = links.sights
    if duties.runsMapServers {
      let served = Set(sight.links.filter { $0.state != .gone }.map(\.reign.shard))
      sight.unserved = links.seats.filter { !served.contains($0.key) }.map(\.value.reign)
        .sorted { $0.shard < $1.shard }
    }
    sight.saves = links.outbox.byReign
    sight.savesCounted = links.savesCounted
    return sight
  }

  /// Players at the door of this host, by account.
  package var guests: [DoorGuest] {
    mapDoors.entries.values.compactMap { entry in
      entry.door.player.map {
        DoorGuest(player: $0.key, reign: entry.door.reign, place: entry.door.place, isServed: entry.door.isServed)
      }
    }.sorted { ($0.player.account, $0.player.character) < ($1.player.account, $1.player.character) }
  }

  /// What this node knows of a player, for whoever looks for a mistake.
  package func situation(of account: UInt32) -> [String] {
    mapDoors.entries.values.filter { $0.door.player?.key.account == account }.map(\.door.situation)
      + (isActive ? [bridges[0].multiplexer.situation(of: account)] : [])
  }

  package var bridgeCounters: MultiplexerCounters? { bridges.first?.multiplexer.counters }
}

extension MapServerLinks {
  package var sights: [LinkSight] {
    entries.sorted { ($0.value.link.reign.shard, $0.key) < ($1.value.link.reign.shard, $1.key) }.map { _, entry in
      let reign = entry.link.reign
      return LinkSight(
        reign: reign, state: entry.link.state, isOwner: seats[reign.shard] != nil, users: entry.link.userCount,
        counters: entry.link.counters)
    }
  }
}
