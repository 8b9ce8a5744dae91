package import RathenaBridge
package import RathenaDoor
import RathenaFirewall
package import RathenaMapHost
package import RathenaProtocol
package import Wire
import WorldData

/// The three rAthena roles of one node. It tracks which host is the serving bridge and routes each input to its role.
package struct RathenaRoles {
  static let bridgeShard: ShardID = .bridge
  private static let returnTimer: UInt8 = 255

  /// The serving bridge, as far as this host knows.
  package private(set) var bridge: HostID?
  package private(set) var duties: RathenaDuties = RathenaDuties()
  /// Placement keeps these on class 0, but any replica may take a shard over. A volunteer then only keeps its state.
  private var restricted: Set<ShardID> = []

  private var door: Door = Door()
  private var offers: DoorOffers = DoorOffers()
  private var site: DoorSite = DoorSite()
  private var clientRules: ClientRules = ClientRules()
  private var isClientTableMeasured: Bool = false
  private var hasOpenDoor: Bool = true
  private var isStopping: Bool = false
  /// The accounts of `RathenaInput.dismissPlayers`.
  private var dismissed: Set<UInt32> = []
  private var closure: GameClosure = GameClosure()
  private var mapHost: MapHost
  private var standbyPause: StandbyPause = StandbyPause()
  private var ownBridge: Bridge?
  /// The latest bridge that has introduced itself.
  private var introduced: Reign?
  private var aliasSecret: [UInt8] = []
  private var events: [RathenaEvent] = []
  private var lostEntries: UInt64 = 0
  private var roleRefusals: UInt64 = 0

  package init(host: HostID) { mapHost = MapHost(host: host) }

  // MARK: Status

  package var isActive: Bool { ownBridge?.isActive ?? false }
  /// The monotonic time since when the serving bridge has waited for a lease.
  package var bridgePausedSince: UInt64? { ownBridge?.pausedSince }
  package var multiplexer: Multiplexer? { ownBridge?.multiplexer }
  /// Changes of doors and returns of guild-bound items, which the next bridge could not finish.
  package var pendingTransfers: Int {
    guard let ownBridge else { return 0 }
    return ownBridge.playersChangingDoors + ownBridge.multiplexer.pendingItemReturns
  }
  package var bridgeCounters: MultiplexerCounters? { ownBridge?.multiplexer.counters }
  /// Nil unless this host is the serving bridge.
  /// By the host of their map-server, while this host is the serving bridge.
  package var connectedPlayers: [HostID: Int] { isActive ? multiplexer?.connectedPlayers ?? [:] : [:] }
  var quarantined: [HostID]? { isActive ? ownBridge?.multiplexer.firewall.quarantined.keys.sorted() : nil }
  var recalled: [HostID] { ownBridge?.multiplexer.firewall.recalled ?? [] }
  /// Whether a map-server serves players. Only the serving bridge knows; other hosts assume it while there is one.
  package var isGameServed: Bool {
    isActive ? multiplexer?.mapServers.contains { $0.state == .serving } == true : bridge != nil
  }
  package var missedArrivals: [MissedArrivals] { ownBridge?.missedArrivals ?? [] }
  package var links: [LinkSight] { mapHost.links.sights }
  package var awaitedJoins: [ShardJoin] { mapHost.links.awaitedJoins }
  /// What the latest login of a map-server has said.
  package var extensionState: ExtensionState? { mapHost.links.extensionState }
  /// This host's saves that the database lacks. While there are any, the bridge's backlog before them counts too.
  package var savesToWrite: Int {
    let own = mapHost.links.outbox.byReign.reduce(0) { $0 + $1.count }
    return own == 0 ? 0 : own + (multiplexer?.waitingFrames.count ?? 0)
  }
  package func outputWaits(now: Now) -> [HostID: UInt64] { mapHost.outputWaits(now: now) }
  package var guests: [DoorGuest] { door.guests }
  var playerHeardAt: UInt64 { door.playerHeardAt }
  var unsortedGuests: [DoorGuest] { door.unsortedGuests }

  package var sight: RathenaSight {
    var sight = RathenaSight()
    (sight.bridge, sight.isActive, sight.multiplexer) = (bridge, isActive, multiplexer)
    (sight.runsMapServers, sight.isBridgeReached) = (duties.runsMapServers, mapHost.links.isBridgeThere)
    (sight.links, sight.unserved) = (links, mapHost.links.unserved)
    sight.frameCounts = mapHost.links.frameCounts
    (sight.saves, sight.savesCounted) = (mapHost.links.outbox.byReign, mapHost.links.outbox.counters)
    sight.roleRefusals = roleRefusals
    return sight
  }

  /// The bridge's own part. Nil unless it serves.
  var healthEvidence: HealthEvidence? {
    guard let ownBridge, isActive else { return nil }
    var evidence = HealthEvidence()
    let leftOut = ownBridge.multiplexer.mapCounts.leftOut
    if let outage = ownBridge.outage { evidence.troubles.append(.home(outage)) }
    if !hasOpenDoor { evidence.troubles.append(.noDoor) }
    if leftOut > 0 { evidence.troubles.append(.mapsLeftOut(UInt16(clamping: leftOut))) }
    for server in ownBridge.multiplexer.mapServers where server.state == .serving {
      evidence.servers[server.reign.shard] = server.reign.host
    }
    return evidence
  }

  /// Nil unless this host owns the shard.
  package func mapState(of shard: ShardID, now: Now) -> MapStateSight? { mapHost.links.mapState(of: shard, now: now) }

  /// Nil unless this host is the serving bridge.
  package var relay: RelaySight? { isActive ? ownBridge?.multiplexer.relay : nil }

  /// Nil unless this host is the serving bridge.
  package var clients: ClientLedger? { isActive ? ownBridge?.clients : nil }

  /// Empty unless this host is the serving bridge.
  package func changedVariables(_ sweep: inout VariableSweep) -> [SharedVariable]? {
    isActive ? ownBridge?.multiplexer.changedVariables(&sweep) : nil
  }

  /// For diagnostics.
  package func situation(of account: UInt32) -> [String] {
    door.situation(of: account) + (isActive ? [multiplexer?.situation(of: account) ?? ""] : [])
  }

  package func drillTarget(_ shard: ShardID?) throws(Drill.Refusal) -> Reign {
    guard let ownBridge else { throw .notBridge }
    return try ownBridge.drillTarget(shard)
  }

  func alias(of peer: Endpoint) -> AddressAlias { AddressAlias(of: peer, key: aliasSecret) }

  func playerOrigins(_ mesh: any MeshView) -> [PlayerOrigin] { ownBridge?.playerOrigins(in: mesh) ?? [] }

  // MARK: The shell

  package mutating func handle(_ input: RathenaInput, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    switch input {
    case .begin(let duties): begin(duties, mesh, &effects)
    case .accepted(let id, let guest, let peer):
      guard admits(id, guest, from: peer, mesh, &effects) else { return }
      let alias = peer.map(alias(of:))
      switch guest {
      case .mapServer(let shard, let process): tell(.mapServer(id, shard, process), mesh, &effects)
      case .playLink(let shard, let process): tell(.playLink(id, shard, process), mesh, &effects)
      case .player:
        let address = peer.flatMap(LinkAddress.init)?.ipv4
        door.handle(.player(id, from: alias, address: address, side: site.side(of: peer)), in: mesh, into: &effects)
      case .charClient:
        // A char-server that knows no map-server would move the character to a town for good.
        let waits = ownBridge?.acceptsLogins == false
        guard !waits || startsCharServer, !isStandby(mesh) else { return effects.actions.append(.close(id)) }
        door.handle(.charClient(id, from: alias, side: site.side(of: peer), waits: waits), in: mesh, into: &effects)
      }
    case .opened(let id): handle(.opened, on: id, mesh, &effects)
    case .received(let id, let bytes): handle(.received(bytes), on: id, mesh, &effects)
    case .closed(let id): handle(.closed, on: id, mesh, &effects)
    case .mapServerGone(let shard, let hasCrashed): tell(.mapServerGone(shard, hasCrashed: hasCrashed), mesh, &effects)
    case .ending: tell(.ending, mesh, &effects)
    case .empty(let shard): tell(.replace(shard), mesh, &effects)
    case .reload(let shard, let request): tell(.reload(shard, request), mesh, &effects)
    case .handOver(let shard): tell(.handOver(shard), mesh, &effects)
    case .inherit(let join, let records): tell(.inherit(join, records), mesh, &effects)
    case .drill(let reign): tellBridge(.drill(reign), mesh, &effects)
    case .firewall(let input): tellBridge(.firewall(input), mesh, &effects)
    case .clientRules(let rules):
      clientRules = rules
      applyClientRules(mesh, &effects)
    case .aliasSecret(let secret): aliasSecret = secret
    case .block(let order): tellBridge(.block(order), mesh, &effects)
    case .site(let site):
      self.site = site
      publishOffer(mesh, &effects)
      tellBridge(.site(site), mesh, &effects)
      changeClosure(&effects) { $0.tick(mesh) }
      if duties.freshStart != nil, ownBridge?.isStartingFresh == false {
        duties.freshStart = nil
        tell(.freshStart(nil), mesh, &effects)
      }
      door.handle(.tick(canReport: canSendRequest(mesh)), in: mesh, into: &effects)
    case .closeGame: tellBridge(.close, mesh, &effects)
    case .maintenance(let phase, let start):
      tellBridge(.maintenance(phase, start: start), mesh, &effects)
      tell(.gameStopped(phase == .endingServers), mesh, &effects)
    case .announce(let text): tellBridge(.announce(Array(text.utf8)), mesh, &effects)
    case .closeDoor:
      isStopping = true
      tellBridge(.ending, mesh, &effects)
      publishOffer(mesh, &effects)
    case .dismissPlayers:
      dismissed.formUnion(door.stranded(on: mesh.ownHost))
      door.handle(.dismissStranded, in: mesh, into: &effects)
    case .probed(let address, let isOpen):
      offers.note(address, isOpen: isOpen)
      tellBridge(.probed(address, isOpen: isOpen), mesh, &effects)
    case .checkHealth:
      tell(.probe, mesh, &effects)
      tellBridge(.probeServers, mesh, &effects)
      hasOpenDoor = ownBridge?.hasOpenDoor(in: mesh) ?? true
    case .tableMark(let mark): tellBridge(.tableMark(mark), mesh, &effects)
    case .beginCut(let id): tellBridge(.beginCut(id), mesh, &effects)
    case .endCut(let id): tellBridge(.endCut(id), mesh, &effects)
    case .keptSaves(let order): tellBridge(.keptSaves(order), mesh, &effects)
    case .checkDatabase: tellBridge(.checkDatabase, mesh, &effects)
    case .homeMoves(let span): tellBridge(.homeMoves(within: span), mesh, &effects)
    case .database(let state): tellBridge(.database(state), mesh, &effects)
    case .storedMail(let stamps): tellBridge(.storedMail(stamps), mesh, &effects)
    case .toHome(let host, let body):
      precondition(body.count <= CharLinkMessage.requestLimit)
      if !mesh.isLinked(to: host) { effects.commands.append(.wantLink(host, true, forPlayers: false)) }
      body.withUnsafeBytes { effects.send(.home($0), toPeer: host) }
    case .fetched(let id, let object, let bytes): door.handle(.fetched(id, object, bytes), in: mesh, into: &effects)
    case .request(let topic, let body):
      precondition(body.count <= CharLinkMessage.requestLimit)
      if canSendRequest(mesh) { body.withUnsafeBytes { effects.sendToBridge(.request(topic: topic, $0)) } }
    case .toBridge(let host, let topic, let body):
      precondition(body.count <= CharLinkMessage.requestLimit)
      if !mesh.reaches(host) {
        effects.commands.append(.wantLink(host, true, forPlayers: false))
      } else if !mesh.isCongested(host) {
        body.withUnsafeBytes { effects.send(.request(topic: topic, $0), toPeer: host) }
      }
    case .reply(let topic, let host, let body):
      precondition(body.count <= CharLinkMessage.requestLimit)
      body.withUnsafeBytes { effects.send(.reply(topic: topic, $0), to: host) }
    }
  }

  /// With failover of home, the serving bridge's host runs the char-server itself, so an outage is short.
  private var startsCharServer: Bool {
    isActive && duties.bridge?.isDatabaseReplicated == true && ownBridge?.isClosed == false
  }

  /// Only the serving bridge knows the saves, so only its char door may let a player in or change a character.
  private func isStandby(_ mesh: any MeshView) -> Bool { !isActive && !mesh.otherBridges.isEmpty }

  private mutating func changeClosure(_ effects: inout RathenaEffects, _ change: (inout GameClosure) -> Void) {
    let wasClosed = closure.isClosed
    change(&closure)
    if closure.isClosed != wasClosed { effects.commands.append(.abstain(closure.isClosed)) }
  }

  private mutating func admits(
    _ id: PlainConnectionID, _ guest: RathenaGuest, from peer: Endpoint?, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) -> Bool {
    guard guest == .player || guest == .charClient else { return true }
    let isRelay = peer.flatMap(LinkAddress.init).map { site.gateways.contains($0.ipv4) } ?? false
    return door.admits(id, to: guest == .player ? .map : .char, from: peer, isRelay: isRelay, in: mesh, into: &effects)
  }

  private mutating func applyClientRules(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    door.handle(.clientRules(clientRules, isTableMeasured: isClientTableMeasured), in: mesh, into: &effects)
  }

  private mutating func publishOffer(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard duties.isDoor else { return }
    let state: DoorOffer.State =
      isStopping ? .stopping : site.drained.contains(mesh.ownHost) ? .draining : door.isFull ? .full : .open
    offers.publish(site, state: state, bytesSent: door.bytesSent, in: mesh, into: &effects)
  }

  func clearance(ofDoor host: HostID, _ mesh: any MeshView) -> DoorClearance? {
    guard host == mesh.ownHost else { return ownBridge?.clearance(of: host, in: mesh) }
    guard let bridge, mesh.isAlive(bridge) else { return DoorClearance(staying: guests.count) }
    // A broken link to a living bridge is back in a moment.
    return (mesh.reaches(bridge) ? offers.clearance : nil) ?? DoorClearance(moving: guests.count)
  }

  func playersToMove(_ mesh: any MeshView) -> Int {
    guard ownBridge?.isClosed != true else { return 0 }
    // A bridge that has only stalled, or its successor, can move them in a few seconds.
    guard bridge.map(mesh.isAlive) == true || isActive else { return guests.count }
    return max(clearance(ofDoor: mesh.ownHost, mesh)?.moving ?? 0, pendingTransfers)
  }

  /// Those whom `RathenaInput.dismissPlayers` concerns, and who are still on a map-server of this host.
  func playersToLogOut(_ mesh: any MeshView) -> Int {
    dismissed.union(door.stranded(on: mesh.ownHost)).count(where: mapHost.links.hasUser)
  }

  func doorsToProbe(_ mesh: any MeshView) -> [LinkAddress] {
    offers.addressesToProbe + (ownBridge?.addressesToProbe(in: mesh) ?? [])
  }

  /// Requests never queue behind saves.
  func canSendRequest(_ mesh: any MeshView) -> Bool {
    bridge.map { mesh.reaches($0) && !mesh.isCongested($0) } ?? false
  }

  mutating func seats(standbys: Int, _ reports: PlayReports, _ mesh: any MeshView) -> [ShardID: MapServerSeat] {
    guard !closure.isClosed else { return [:] }
    var owners: [ShardID: HostID] = [:]
    for case let owner? in mesh.placements.map(\.owner) where mesh.isAlive(owner.host) {
      owners[owner.shard] = owner.host
    }
    let isPaused = standbyPause.isActive(owners: owners, now: mesh.now.monotonic) {
      reports.lastKnownPlayers(of: $0, now: mesh.now)
    }
    var seats = mapHost.seats(standbys: standbys, mayLoad: !isPaused, in: mesh) { shard, host in
      mesh.isAlive(host) ? reports.current(of: host, now: mesh.now).map { $0.shards[shard]?.server == .standby } : nil
    }
    // A map-server with players stays until its shard has moved.
    seats = seats.filter { shard, seat in
      mayRun(shard, on: mesh.host(mesh.ownHost))
        || seat.isOwner && links.contains { $0.reign.shard == shard && $0.state == .serving }
    }
    for shard in seats.keys { seats[shard]?.players = reports.lastKnownPlayers(of: shard, now: mesh.now) }
    return seats
  }

  private mutating func begin(_ duties: RathenaDuties, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    self.duties = duties
    (door.settings.isOpen, door.settings.playerLimit, door.settings.sessions) = (
      duties.isDoor, duties.doorLimit, duties.doors
    )
    door.settings.addressTrustClass = duties.addressTrustClass
    door.settings.secret = duties.doorSecret
    applyClientRules(mesh, &effects)
    tell(.limits(duties.queueLimits), mesh, &effects)
    if duties.hasPrivateDatabase { tell(.privateDatabase, mesh, &effects) }
    if let game = duties.freshStart { tell(.freshStart(game), mesh, &effects) }
    if duties.runsMapServers { tell(.begin, mesh, &effects) }
    guard let settings = duties.bridge, ownBridge == nil else { return }
    door.settings.announcedAddress = settings.address
    ownBridge = Bridge(settings: settings, freshStart: duties.freshStart)
    tellBridge(.begin, mesh, &effects)
  }

  private mutating func handle(
    _ input: SocketInput, on id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    if !door.handle(input, on: id, in: mesh, into: &effects), !mapHost.handle(input, on: id, in: mesh, into: &effects) {
      ownBridge?.handle(input, on: id, in: mesh, into: &effects)
    }
    for account in door.takeEditQuestions() { tellBridge(.editWanted(account: account), mesh, &effects) }
    while let selection = door.takeSelection() {
      let address = ownBridge?.chooseDoor(
        for: selection.question.player, on: selection.question.map, from: selection.side, source: selection.source,
        in: mesh, into: &effects)
      door.handle(.chosen(selection.client, address), in: mesh, into: &effects)
    }
  }

  mutating func fire(_ timer: Timer, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    switch RathenaRole(rawValue: timer.room) {
    case .door: door.handle(.deadline(timer), in: mesh, into: &effects)
    case .mapHost: tell(.deadline(timer), mesh, &effects)
    case .bridge where timer.kind == RathenaRoles.returnTimer: if ownBridge == nil { returnBridgeShard(mesh, &effects) }
    case .bridge: tellBridge(.deadline(timer), mesh, &effects)
    case nil: break
    }
  }

  // MARK: The mesh

  mutating func tell(_ input: MapHostInput, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    mapHost.handle(input, in: mesh, into: &effects)
  }

  /// A home that has closed the game keeps its shards. The other hosts take none, but cannot refuse a planned move.
  package mutating func move(_ move: ShardMove, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    if ownBridge?.isClosed != true { tell(.move(move), mesh, &effects) }
  }

  mutating func tellBridge(_ input: BridgeInput, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    ownBridge?.handle(input, in: mesh, into: &effects)
  }

  mutating func commitBridgeState(through barrier: UInt64, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    ownBridge?.commit(through: barrier, in: mesh, into: &effects)
  }

  /// A host that cannot activate any world yet still serves as a door, by the newest world that it has.
  mutating func adopt(_ world: World?, isActive: Bool, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let protocols = GameProtocols(profile: world?.tree?.profile, clientDate: duties.clientDate)
    door.settings.packets = protocols.client
    isClientTableMeasured = protocols.isClientMeasured
    applyClientRules(mesh, &effects)
    tell(.clientPackets(protocols.client?.sent, fromClients: protocols.client?.received), mesh, &effects)
    tell(.dialect(protocols.link), mesh, &effects)
    tellBridge(.dialect(protocols.link), mesh, &effects)
    let templates = Set((world?.tree?.instanceMaps ?? []).compactMap { LinkMapName($0.text) })
    tell(.templates(templates), mesh, &effects)
    tell(.permits(world?.permits?.table), mesh, &effects)
    let joins: [ShardJoin] = (world?.joins ?? []).compactMap { join in
      LinkMapName(join.maps[0].text).map {
        ShardJoin(shard: join.id, heir: join.heirID, version: join.version, map: $0)
      }
    }
    tell(.joins(joins), mesh, &effects)
    if let world { restricted = Set(world.shards.filter(world.isRestricted).map(\.id)) }
    guard isActive, ownBridge != nil, let world else { return }
    var served = world.shards.map { shard in
      let maps = shard.maps.compactMap { LinkMapName(world.maps[$0].name.text) }
      return ServedShard(shard: shard.id, maps: maps, templates: maps.filter(templates.contains))
    }
    served += world.joins.map {
      ServedShard(shard: $0.id, maps: $0.maps.compactMap { LinkMapName($0.text) }, heir: $0.heirID)
    }
    let facts = world.tree?.facts ?? GameFacts()
    var rules = WorldRules(
      ownersTrustClass: world.settings.ownersTrustClass,
      castles: facts.castles.compactMapValues { LinkMapName($0.text) },
      bonusScripts: facts.bonusScripts)
    rules.trustedShards = Set(world.shards.map(\.id).filter(world.isTrusted))
    rules.permits = world.permits?.table
    tellBridge(.world(served, rules), mesh, &effects)
  }

  mutating func offerCatalogue(of world: SignedWorld, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard let root = world.clientCatalogue?.root else { return }
    door.handle(.catalogue(version: world.mark.version, root: root), in: mesh, into: &effects)
  }

  package mutating func placementChanged(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    if ownBridge != nil { for entry in mesh.placements { tellBridge(.ownerChanged(entry.shard), mesh, &effects) } }
    findBridge(mesh, &effects)
    door.handle(.placementChanged, in: mesh, into: &effects)
  }

  /// This host has gained or lost the right to act for the shard `@bridge`.
  mutating func serve(_ serves: Bool, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard ownBridge != nil else { return serves ? returnBridgeShard(mesh, &effects) : () }
    tellBridge(.serve(serves), mesh, &effects)
    findBridge(mesh, &effects)
  }

  mutating func linkUp(_ host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    hostChanged(host, mesh, &effects)
    if host == bridge { bridgeReached(host, mesh, &effects) }
    tellBridge(.linkUp(host), mesh, &effects)
    door.handle(.linkUp(host), in: mesh, into: &effects)
    tell(.linkUp(host), mesh, &effects)
  }

  mutating func linkDown(_ host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    tell(.suspected(host), mesh, &effects)
    door.handle(.linkDown(host), in: mesh, into: &effects)
    offers.linkDown(host)
    tell(.linkDown(host), mesh, &effects)
    if host == bridge { bridgeLost(mesh, &effects) }
    tellBridge(.linkDown(host), mesh, &effects)
  }

  /// Called when no message between local roles is left.
  mutating func settle(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    mapHost.settle(in: mesh, into: &effects)
    ownBridge?.settle(in: mesh, into: &effects)
    if door.awaitsCharServer, ownBridge?.acceptsLogins == true {
      door.handle(.charServerReady, in: mesh, into: &effects)
    }
    let accounts: [UInt32] = door.accountsWithHeldEdits
    if !accounts.isEmpty { allowEdits(of: accounts, mesh, &effects) }
  }

  /// Inlined, it would copy the bridge before each look at the list.
  @inline(never)
  private mutating func allowEdits(of accounts: [UInt32], _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for account in accounts where multiplexer?.mayEdit(account: account) ?? true && !isStandby(mesh) {
      door.handle(.editAllowed(account: account), in: mesh, into: &effects)
    }
  }

  mutating func countLostEntry() {
    lostEntries &+= 1
    if lostEntries.nonzeroBitCount == 1 { events.append(.notKept(lostEntries)) }
  }

  mutating func takeEvents(into taken: inout [NodeEvent]) {
    for event in door.events { events.append(.door(event)) }
    for event in mapHost.events {
      if case .notADoor(let host) = event { countRefusal(host, .door) } else { events.append(.mapHost(event)) }
    }
    for event in ownBridge?.events ?? [] {
      if case .missingRole(let host, let role) = event {
        countRefusal(host, role)
      } else {
        events.append(.bridge(event))
      }
    }
    for event in events { taken.append(.rathena(event)) }
    door.events.clear()
    mapHost.events.clear()
    ownBridge?.events.clear()
    events.clear()
  }

  private mutating func countRefusal(_ host: HostID, _ role: Roles) {
    roleRefusals &+= 1
    if roleRefusals.nonzeroBitCount == 1 { events.append(.missingRole(host, role, count: roleRefusals)) }
  }

  // MARK: Messages of other hosts and this one

  mutating func receivePlayerMessage(
    _ bytes: UnsafeRawBufferPointer, from host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    if bytes.first == OutputBundle.kind { return door.handle(.bundle(bytes, from: host), in: mesh, into: &effects) }
    switch try? PlayerMessage(bytes) {
    case nil: effects.commands.append(.report(host))
    case let message? where message.isFromDoor: tell(.stream(message, from: host), mesh, &effects)
    case let message?: door.handle(.stream(message, from: host), in: mesh, into: &effects)
    }
  }

  package mutating func receiveCharLinkMessage(
    _ bytes: UnsafeRawBufferPointer, from host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    do throws(WireError) {
      if CharLinkMessage.isOfBridge(bytes) { return receive(try .init(bytes), from: host, mesh, &effects) }
      switch try CharLinkMessage.FromHost(bytes) {
      case .hello: break
      case .prepare(let shard): tell(.prepare(shard, from: host), mesh, &effects)
      case .home(let body):
        // After a restart, a link can come before the host's certificate. That is no reason for a warning.
        guard mesh.isAdmitted(host) else { return }
        // Hosts replicate before they get the roles. The receiver checks the roles, or the charter.
        guard mesh.host(host).trustClass == 0, mesh.host(mesh.ownHost).trustClass == 0 else {
          return countRefusal(host, .home)
        }
        events.append(.fromHome(host, [UInt8](body)))
      case .open(let stream, let shard, let epoch, _) where !admitsServer(shard, host, epoch, mesh):
        effects.send(.close(stream: stream, isOutdated: false), to: host)
      default: tellBridge(.message(bytes, from: host), mesh, &effects)
      }
    } catch {
      effects.commands.append(.report(host))
    }
  }

  private func mayRun(_ shard: ShardID, on host: MeshHost) -> Bool {
    host.trustClass == 0 || !restricted.contains(shard)
  }

  /// A map-server that has players from before this bridge or this world stays until its shard moves, so that they are saved.
  private func admitsServer(_ shard: ShardID, _ host: HostID, _ epoch: Epoch, _ mesh: any MeshView) -> Bool {
    !isActive || !mesh.isAdmitted(host) || mayRun(shard, on: mesh.host(host))
      || epoch != .none
        && multiplexer?.presence.sorted.contains { $0.reign.shard == shard && $0.reign.host == host } == true
  }

  private mutating func receive(
    _ message: CharLinkMessage.FromBridge, from host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    if case .reign(let reign) = message, reign.shard == .bridge {
      guard reign.host == host, mesh.host(host).roles.contains(.bridge), reign.epoch > introduced?.epoch ?? .none else {
        return
      }
      introduced = reign
      return findBridge(mesh, &effects)
    }
    if case .reply(.standbyLogRows, let body) = message, mesh.host(host).roles.contains(.bridge) {
      return events.append(.reply(topic: .standbyLogRows, [UInt8](body)))
    }
    guard host == bridge else { return }
    switch message {
    case .verdict(let number, let verdict): door.handle(.verdict(door: number, verdict), in: mesh, into: &effects)
    case .reign(let reign): door.handle(.reignBegan(reign), in: mesh, into: &effects)
    case .order(.check(let addresses)): offers.check(addresses, for: host, in: mesh)
    case .order(.clearance(let clearance)): offers.note(clearance)
    case .order(.spares(let spares)): door.handle(.spares(spares), in: mesh, into: &effects)
    case .blocks(let list): door.handle(.blocks(list), in: mesh, into: &effects)
    case .serving:
      tell(.bridgeClosed(isLost: false), mesh, &effects)
      bridgeReached(host, mesh, &effects)
    case .reply(.gameClosure, _):
      if !closure.isClosed { events.append(.gameClosed(by: host)) }
      changeClosure(&effects) { $0.note(from: host, now: mesh.now) }
    case .reply(.alias, let body):
      guard let order = try? AliasOrder(body) else { return effects.commands.append(.report(host)) }
      door.handle(.alias(order), in: mesh, into: &effects)
    case .reply(let topic, let body): if let topic { events.append(.reply(topic: topic, [UInt8](body))) }
    default: tell(.bridge(message), mesh, &effects)
    }
  }

  // MARK: The serving bridge

  /// The certificate of a host may have changed.
  mutating func hostChanged(_ host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    tellBridge(.hostChanged(host), mesh, &effects)
  }

  private func namedBridge(_ mesh: any MeshView) -> Reign? {
    let placed = mesh.placement(of: .bridge)?.owner
    return introduced?.epoch ?? .none > placed?.epoch ?? .none ? introduced : placed
  }

  /// A paused bridge may hear of its successor before its own copy of the shard does.
  func mustEndPause(_ mesh: any MeshView) -> Bool {
    guard bridgePausedSince != nil else { return false }
    let own = mesh.record(of: .bridge)?.reign.epoch ?? .none
    return ownBridge?.isPauseFull == true || namedBridge(mesh)?.epoch ?? .none > own
  }

  private mutating func findBridge(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let named = namedBridge(mesh)
    // This host may be named before it can act. Until then no bridge serves.
    let found = isActive ? mesh.ownHost : named?.host == mesh.ownHost ? nil : named?.host
    guard found != bridge else { return }
    if let old = bridge {
      bridgeLost(mesh, &effects)
      if old != mesh.ownHost { effects.commands.append(.wantLink(old, false, forPlayers: false)) }
    }
    bridge = found
    guard let found, duties.runsMapServers || duties.isDoor else { return }
    if found != mesh.ownHost { effects.commands.append(.wantLink(found, true, forPlayers: false)) }
    if found == mesh.ownHost || mesh.isLinked(to: found) { bridgeReached(found, mesh, &effects) }
  }

  private mutating func bridgeReached(_ host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    tell(.bridgeOpened(host), mesh, &effects)
    door.handle(.bridgeOpened, in: mesh, into: &effects)
  }

  private mutating func bridgeLost(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    tell(.bridgeClosed(isLost: true), mesh, &effects)
    door.handle(.bridgeClosed, in: mesh, into: &effects)
  }

  /// This host has taken over the bridge's state but is not a bridge. It gives the shard to the first bridge with a complete
  /// copy, without the steward, which may have just restarted on the same host.
  private func returnBridgeShard(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard let record = mesh.record(of: .bridge), record.reign.host == mesh.ownHost else { return }
    effects.schedule(RathenaRoles.returnTimer, for: .bridge, at: mesh.now.monotonic &+ Nanoseconds.milliseconds(200))
    let bridges = mesh.otherBridges
    guard let next = record.members.first(where: { bridges.contains($0) && mesh.isAlive($0) }) else { return }
    effects.commands.append(.move(ShardMove(.bridge, to: next, cause: .bridgeReturned)))
  }
}
