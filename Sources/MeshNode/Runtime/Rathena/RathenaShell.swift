import Configuration
import Control
import EventLoop
import Hashing
import Logging
import MapShard
import NodeCore
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Wire
import WorldData

/// How the shell serves the rAthena beside it.
extension Shell {
  func beginRathena() {
    guard let rathena else { return }
    rathena.sockets.client = self
    rathena.supervisor?.client = self
    gameLogs = LogForwarding(
      loop, settings, own: identity.host, runsMapServers: rathena.supervisor != nil,
      isBridge: rathena.duties.bridge != nil, node: self)
    gameFiles = GameFileHost(
      loop, settings, network: identity.network, runsMapServers: rathena.supervisor != nil, node: self)
    if rathena.supervisor != nil {
      rathena.variables = VariableSync(
        loop, settings, own: identity.host, isOperators: rathena.hasOperatorDatabase, node: self)
    }
    rathena.doorPorts = DoorPorts(loop) { [unowned self] endpoint, isOpen in
      if let address = LinkAddress(endpoint) { gather(.rathena(.probed(address, isOpen: isOpen))) }
    }
    rathena.refusedSaves?.failed = { [unowned self] fault in
      tell(
        Announcement(
          name: .bridgeLimit, level: .error, health: .degraded, subject: identity.host,
          text: "refused saves are not journaled: \(fault.sentence)", code: .stateNotWritten))
    }
    rathena.home = HomeSettingsHost(
      loop, settings, own: identity.host, isBridge: rathena.duties.bridge != nil, isHome: rathena.hasOperatorDatabase,
      changed: { [unowned self] in adopt(home: $0) }, tell: { [unowned self] in tell($0) })
    gather(.rathena(.begin(rathena.duties)))
    adopt(home: rathena.home?.current)
    rathena.firewall?.begin(self, settings.firewall)
  }

  private func adopt(home: HomeSettings?) {
    applyClientRules()
    guard let zone = home?.timeZone else { return }
    database?.use(zone)
    rathena?.supervisor?.use(zone)
  }

  func perform(_ action: RathenaEffects.Action, _ buffer: MessageBuffer) {
    guard let rathena else { return }
    switch action {
    case .open(let connection, .charServer(let alias)): rathena.openCharServer(connection, from: alias)
    case .open(let connection, .mapServer(let shard, let alias)): rathena.openMapServer(connection, shard, from: alias)
    case .write(let connection, let message):
      rathena.sockets.write(UnsafeRawBufferPointer(buffer.bytes(of: message)), to: connection)
    case .greeted(let connection): rathena.sockets.greeted(connection)
    case .read(let connection, let isWanted): rathena.sockets.read(connection, isWanted)
    case .close(let connection): rathena.sockets.close(connection)
    case .reset(let connection): rathena.sockets.reset(connection)
    case .outdated(let connection):
      if let server = rathena.servers[connection] { rathena.supervisor?.note(.outdated, of: server) }
      rathena.sockets.close(connection)
    case .kill(let shard):
      tell(
        Announcement(
          name: .drill, level: .notice, subject: identity.host,
          text: "the map-server of \(name(of: shard)) is killed on purpose: the bridge holds a drill"))
      rathena.supervisor?.kill(shard)
    case .stop(let shard): rathena.supervisor?.stop(shard)
    case .fetch(let connection, let object): fetch(object, for: connection)
    }
  }

  private func fetch(_ object: ClientObject, for connection: PlainConnectionID) {
    guard object.type == ClientObject.map else {
      let catalogues = object.type == ClientObject.catalogue ? node.worlds.store.worlds.compactMap(\.clientCatalogue) : []
      return gather(.rathena(.fetched(connection, object, catalogues.first { $0.root == object.hash }?.bytes)))
    }
    worldDisk.readObject(object.hash) { [weak self] in self?.gather(.rathena(.fetched(connection, object, $0))) }
  }

  /// Which map-servers this host should have now; asked for when shards change hands, and once a second.
  func wishMapServers() {
    guard let supervisor = rathena?.supervisor, let (world, _) = activeWorld(), !ending.hasBegun,
      gameFiles?.isTreeReady != false, database?.isStarting != true
    else { return }
    let standbys = StandbyRoom.allowed(
      wanted: settings.supervisor.warmStandbys, standing: supervisor.standbyCount, loading: supervisor.loadingCount,
      memoryRatio: host.memoryRatio, limit: host.memoryLimit)
    let seats = node.mapServerSeats(standbys: standbys, now: loop.now)
    let wishes = world.shards.compactMap { shard in
      seats[shard.id].map { seat in
        var wish = MapServerWish(shard, of: world, isOwner: seat.isOwner, isHeld: seat.isHeld)
        wish.players = seat.players
        return wish
      }
    }
    supervisor.wish(wishes, of: world.tree, next: node.worlds.store.newestWhole?.world.tree, maps: world.maps)
  }

  /// By it placement knows what a shard costs its owner.
  var mapServerWork: [ShardID: MapServerWork] {
    guard let supervisor = rathena?.supervisor else { return [:] }
    var work = supervisor.processorTimes.mapValues { MapServerWork(processorTime: $0, players: 0) }
    for link in node.rathena.links where link.isOwner {
      work[link.reign.shard]?.players = UInt16(clamping: link.users)
    }
    return work
  }

  /// Once a second.
  func keepPlainSockets(at monotonic: UInt64) {
    guard let rathena else { return }
    rathena.sockets.tick(at: monotonic)
    if !ending.hasBegun {
      let linked = node.rathena.isActive ? node.linkedHosts(now: loop.now) : []
      rathena.home?.tick(at: monotonic, linked: linked) { host, bytes in
        gather(.rathena(.reply(topic: HomeSettingsHost.topic, to: host, bytes)))
      }
      if let failure = rathena.stockPort?.keep(isServed: node.rathena.isGameServed, at: monotonic, rathena.sockets) {
        tell(Announcement(name: .doorPort, level: .warning, subject: identity.host, text: failure, code: .portInUse))
      }
    }
    if ending.phase != .closing {
      var site = rathena.survey.site(settings.network, at: monotonic)
      (site.stockPort, site.home) = (rathena.stockPort?.publicPort, rathena.home?.current)
      if node.stewardship.stewardHost(seenBy: identity.host) == identity.host { site.drained = orders.drained }
      if orders.drainsHere { site.drained.insert(identity.host) }
      gather(.rathena(.site(site)))
      rathena.doorPorts?.tick(at: monotonic, node.doorsToProbe(now: loop.now).map(\.endpoint))
    }
    do throws(Fault) {
      if !node.rathena.duties.startsFresh { try rathena.endFreshStart() }
    } catch {
      tell(
        Announcement(
          name: .bridgeLimit, level: .error, health: .degraded, subject: identity.host,
          text: "remove this file before the node restarts: \(error.sentence)", code: .stateNotWritten))
    }
    let turnedAway = rathena.sockets.turnedAway
    // A flood of connections must not become one of events.
    guard turnedAway != rathena.told?.turnedAway ?? PlainSockets.TurnedAway(),
      rathena.told.map({ monotonic &- $0.at >= 60_000_000_000 }) ?? true
    else { return }
    rathena.told = (turnedAway, monotonic)
    tell(Announcement(turnedAway, own: identity.host))
  }

  func followRathena(_ event: RathenaEvent) {
    guard let rathena else { return }
    if case .bridge(.firewall(let effect)) = event { return rathena.firewall?.follow(effect) ?? () }
    rathena.notes.follow(event, at: SystemClock.wall)
    followGameLogs(event)
    followGameFiles(event)
    if case .reply(HomeSettingsHost.topic, let bytes) = event { rathena.home?.received(bytes) }
    if case .mapHost(.mayInherit) = event { wishMapServers() }
    if case .bridge(.drilled(let drill)) = event { noteDrill(drill) }
    if case .bridge(.refusedSave(let save)) = event {
      rathena.refusedSaves?.keep(save, shard: name(of: save.reign.shard), host: hostName(save.reign.host))
    }
    if case .mapHost(.mapServer(let shard, .serving)) = event {
      // Its supervisor hears first that the shard is this host's: it stops who plays for another one's.
      wishMapServers()
      for server in rathena.servers.values where server.shard == shard {
        rathena.supervisor?.note(.serving, of: server)
      }
    }
  }
}

extension Shell: PlainSocketsClient {
  func guest(_ connection: PlainConnectionID, saying login: UnsafeRawBufferPointer) -> RathenaGuest? {
    guard let rathena, let server = rathena.supervisor?.identify(login) else { return nil }
    rathena.servers[connection] = server
    rathena.sources.noteLinked(server.shard)
    rathena.supervisor?.note(.linked, of: server)
    return .mapServer(server.shard, server.process)
  }

  func accepted(_ connection: PlainConnectionID, _ guest: RathenaGuest) {
    gather(.rathena(.accepted(connection, guest, from: rathena?.sockets.peer(of: connection))))
  }
  func opened(_ connection: PlainConnectionID) { gather(.rathena(.opened(connection))) }

  func received(_ connection: PlainConnectionID, _ bytes: UnsafeRawBufferPointer) {
    if let server = rathena?.servers[connection] { rathena?.supervisor?.note(.heard, of: server) }
    gather(.rathena(.received(connection, bytes)))
  }

  func closed(_ connection: PlainConnectionID) {
    let server = rathena?.servers.removeValue(forKey: connection)
    give(.plainClosed(connection))
    if let server { rathena?.supervisor?.note(.unlinked, of: server) }
  }
}

extension Shell: SupervisorClient {
  func mapServerStarted(_ server: MapServer) {}

  func mapServerExited(_ server: MapServer, restarts: Bool, hasCrashed: Bool) {
    gather(.rathena(.mapServerGone(server.shard, hasCrashed: hasCrashed)))
  }

  func mapServerIsOutdated(_ server: MapServer) { gather(.rathena(.empty(server.shard))) }

  func supervisorDid(_ event: SupervisorEvent) {
    tell(Announcement(event, own: identity.host))
    if case .reloaded(_, true) = event { keepGameFiles() }
  }

  func rathenaTreeRead(_ tree: WorldTree) { tellWorldsOfTree() }
}
