package import RathenaProtocol
package import ScriptPermits
package import Wire

package enum MapHostInput {
  /// This host runs map-servers.
  case begin
  case limits(HostQueueLimits)
  /// No other host can use the database of this host's map-servers.
  case privateDatabase
  /// Until nil comes, each shard starts from this game and this host's database instead of its own earlier state.
  case freshStart(SavedGame?)
  /// Asks the serving map-servers for a sign of life.
  case probe
  case dialect(LinkDialect)
  /// The lengths of the packets for and from clients, if they are known.
  case clientPackets(FrameTable?, fromClients: FrameTable? = nil)
  /// Maps that are copied into instances.
  case templates(Set<LinkMapName>)
  case permits(PermitTable?)
  case joins([ShardJoin])
  /// The heir of this shard asks for its records, so its map-server must stop.
  case handOver(ShardID)
  /// The records for one of `MapServerLinks.awaitedJoins`.
  case inherit(ShardJoin, [MapRecordChange])
  /// A map-server that the shell has started has opened its char-link.
  case mapServer(PlainConnectionID, ShardID, ProcessNumber)
  case playLink(PlainConnectionID, ShardID, ProcessNumber)
  /// The shard's map-server has ended, and this host is not starting another one.
  case mapServerGone(ShardID, hasCrashed: Bool = false)
  /// The shard's map-server is to be stopped and replaced.
  case replace(ShardID)
  case reload(ShardID, ReloadRequest)
  /// This node is about to stop all its map-servers.
  case ending
  /// Repeated each second. True while the operator has stopped the game, and no map-server starts.
  case gameStopped(Bool)

  /// This host owns the shard and may act.
  case acting(ShardID, Epoch)
  case held(ShardID)
  case lost(ShardID)
  /// The shard's replicas have all writes up to this barrier.
  case logged(ShardID, barrier: UInt64)
  /// The shard's log has refused a write.
  case writeFailed(ShardID)
  /// The shard is held, and its log has dropped unacknowledged writes.
  case writesDropped(ShardID)
  /// The steward wants a shard on another host, or on this one after all.
  case move(ShardMove)
  /// The owner of the shard is about to give it to this host.
  case prepare(ShardID, from: HostID)
  /// The host may have failed.
  case suspected(HostID)

  case bridgeOpened(HostID)
  /// `isLost` is false when the same bridge only asks for a fresh start.
  case bridgeClosed(isLost: Bool)
  case bridge(CharLinkMessage.FromBridge)
  /// A door's message about a player stream.
  case stream(PlayerMessage, from: HostID)
  case linkUp(HostID)
  case linkDown(HostID)
  case deadline(Timer)
}

package enum MapHostEvent: Sendable {
  case mapServer(ShardID, HostLinkEvent)
  case mapState(ShardID, MapStateEvent)
  case reloaded(ShardID, ReloadAnswer)
  /// `MapServerLinks.awaitedJoins` has changed.
  case awaitsJoins
  /// The shard's records at its marker, or at its end in a join. The shell keeps them for the bridge.
  case marked(ShardID, cut: UInt64, records: MapRecords)
  /// `seats` now includes shards of a host that may have failed.
  case mayInherit
  /// The outbox has no room for a save.
  case outboxFull
  /// A host without the door role has tried to open a player stream.
  case notADoor(HostID)
  /// A player re-enters, because too much output waited for the link to this door.
  case outputOverrun(HostID)
  /// A player's stream has ended, because it has brought too much input from this door.
  case inputOverrun(HostID)
  /// The map-server's players re-enter, because it has sent a malformed frame on the play link.
  case malformedPlay(ShardID)
}

/// The map host role: the char-links and player connections of this host's map-servers, their saves, and the handover of
/// their shards.
package struct MapHost {
  enum TimerKind: UInt8 {
    case moreSaves, handover, ping, entrance, parked, cut, handoverRetry, batch, closed, slices
  }

  /// At least `ShardSettings.moveLimit`. By then a move has been cancelled, or the shard is held until its outcome is known.
  private static let moveLimit: UInt64 = Nanoseconds.seconds(2)

  package private(set) var links: MapServerLinks
  private var isRunning: Bool = false
  private var bridge: HostID?
  private var players: PlayerStreams = PlayerStreams()
  private var handovers: PlannedHandovers = PlannedHandovers()
  /// Shards that admit nobody before this time, because they may move at any moment.
  private var closedUntil: [ShardID: UInt64] = [:]
  private var standbys: Standbys = Standbys()
  /// Reigns for which another host was asked to load a map-server, because this host's is being replaced.
  private var successors: [ShardID: Epoch] = [:]

  package init(host: HostID) { links = MapServerLinks(host: host) }

  /// The owner of this role empties the list.
  package var events: [MapHostEvent] {
    get { links.events }
    _modify { yield &links.events }
  }

  /// For each door with a full link, how long its players' output has waited lately, in nanoseconds.
  package func outputWaits(now: Now) -> [HostID: UInt64] { players.waits(at: now.monotonic) }

  /// The shards that need a map-server here: all that this host owns or is about to get, and up to `count` others.
  ///
  /// Without `mayLoad` no standby is added. `hasStandby` tells whether another host has one, or nil if it is silent.
  package mutating func seats(
    standbys count: Int, mayLoad: Bool = true, in mesh: any MeshView,
    hasStandby: (ShardID, HostID) -> Bool? = { _, _ in nil }
  ) -> [ShardID: MapServerSeat] {
    standbys.seats(
      beside: links.seats.mapValues { MapServerSeat(isOwner: true, isHeld: !$0.mayAct) }, count: count,
      except: Set(links.joining.joins.map(\.shard) + [.bridge]), mayLoad: mayLoad, hasStandby: hasStandby, mesh)
  }

  package mutating func handle(_ input: MapHostInput, in mesh: any MeshView, into effects: inout RathenaEffects) {
    defer { advancePlayers(mesh, &effects) }
    switch input {
    case .begin:
      isRunning = true
      ping(mesh, &effects)
    case .probe: links.ping(mesh, &effects, as: .probe)
    case .limits(let limits): links.limits = limits
    case .privateDatabase: links.hasPrivateDatabase = true
    case .freshStart(let game): links.startFresh(from: game)
    case .dialect(let dialect): links.use(dialect)
    case .clientPackets(let table, let fromClients): players.use(table, fromClients: fromClients)
    case .permits(let permits): links.permits = permits
    case .joins(let joins): links.use(joins, &effects)
    case .handOver(let shard):
      guard links.joining.joins.contains(where: { $0.shard == shard }), links.seats[shard] != nil else { return }
      links.handOver(shard)
      if links.serves(shard) { effects.actions.append(.stop(shard)) }
    case .inherit(let join, let records): links.inherit(records, by: join, mesh, &effects)
    case .templates(let templates): links.use(templates: templates)
    case .mapServer(let id, let shard, let process): links.open(id, shard, process, mesh, &effects)
    case .playLink(let id, let shard, let process): players.addPlayLink(id, shard, process, &effects)
    case .mapServerGone(let shard, let hasCrashed): links.mapServerEnded(shard, hasCrashed: hasCrashed, mesh, &effects)
    case .gameStopped(let isStopped): links.noteGame(isStopped: isStopped, mesh, &effects)
    case .replace(let shard): replace(shard, mesh, &effects)
    case .reload(let shard, let request): links.send(request, to: shard, &effects)
    case .ending:
      links.end(mesh, &effects)
      for (shard, seat) in links.seats.sorted(by: { $0.key < $1.key }) where links.serves(shard) {
        effects.sendToBridge(.leaving(shard, seat.reign.epoch))
      }
    case .acting(let shard, let epoch) where isRunning:
      let reign = Reign(shard: shard, host: mesh.ownHost, epoch: epoch)
      if links.seats[shard]?.reign == reign { return links.resume(shard, mesh, &effects) }
      links.begin(reign, mesh, &effects)
    case .held(let shard): links.hold(shard)
    case .lost(let shard):
      closedUntil[shard] = nil
      links.lose(shard, mesh, &effects)
    case .logged(let shard, let barrier): links.logged(shard, through: barrier, mesh, &effects)
    case .writeFailed(let shard): links.logged(shard, through: nil, mesh, &effects)
    case .writesDropped(let shard): links.rewrite(shard, mesh, &effects)
    case .move(let move): begin(move, mesh, &effects)
    case .prepare(let shard, let host) where isRunning: standbys.prepare(shard, for: host, mesh)
    case .suspected(let host) where isRunning:
      if standbys.prepareToInherit(from: host, mesh) { events.append(.mayInherit) }
    case .bridgeOpened(let host) where isRunning:
      bridge = host
      links.bridgeOpened(host, mesh, &effects)
    case .acting, .prepare, .suspected, .bridgeOpened: break
    case .bridgeClosed(let isLost):
      if isLost { handovers.bridgeIsLost() }
      links.bridgeClosed(mesh, &effects)
    case .bridge(let message): receive(message, mesh, &effects)
    case .stream(let message, let host): receive(message, from: host, mesh, &effects)
    case .linkUp(let host): players.linkUp(host, &effects)
    case .linkDown(let host): players.linkDown(host, now: mesh.now, &effects)
    case .deadline(let timer): fire(timer, mesh, &effects)
    }
  }

  /// False when the connection belongs to another role.
  package mutating func handle(
    _ input: SocketInput, on id: PlainConnectionID, in mesh: any MeshView, into effects: inout RathenaEffects
  ) -> Bool {
    defer { advancePlayers(mesh, &effects) }
    if players.handle(input, on: id, links, mesh, &effects) { return true }
    guard links.handle(input, on: id, mesh, &effects) else { return false }
    players.endClosedSockets(links, mesh, &effects)
    return true
  }

  /// Called when no message between local roles is left.
  package mutating func settle(in mesh: any MeshView, into effects: inout RathenaEffects) {
    links.advanceJoins(mesh, &effects)
    if links.takeWishToSendMore() {
      effects.schedule(TimerKind.moreSaves.rawValue, for: .mapHost, at: mesh.now.monotonic)
    }
    if links.takeWishForSlices() { effects.schedule(TimerKind.slices.rawValue, for: .mapHost, at: mesh.now.monotonic) }
  }

  private mutating func fire(_ timer: Timer, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let shard = ShardID(rawValue: timer.subject)
    switch TimerKind(rawValue: timer.kind) {
    case .moreSaves:
      // Saves that overran the link's queue would break the link.
      guard let bridge, mesh.isCongested(bridge) || links.isWaitingForLog else { return links.sendMore(mesh, &effects) }
      effects.schedule(timer.kind, for: .mapHost, at: mesh.now.monotonic &+ Nanoseconds.milliseconds(10))
    case .handover: handovers.giveUp(shard, token: timer.token)
    case .handoverRetry:
      guard links.isBridgeThere, let (epoch, next) = handovers.plan(of: shard, token: timer.token) else { return }
      effects.sendToBridge(.moving(shard, epoch, to: next))
    case .ping: ping(mesh, &effects)
    case .slices: links.advanceSlices(mesh, &effects)
    case .closed: if players.closedSockets.needPing(links) { links.ping(mesh, &effects, as: .probe) }
    case .entrance: players.lookAtEntrance(of: shard)
    case .batch: players.endBatch(mesh, &effects)
    case .parked: players.closeExpired(now: mesh.now, &effects)
    case .cut: links.endCut(timer.subject, mesh, &effects)
    case nil: assertionFailure("unknown timer \(timer.kind)")
    }
  }

  private mutating func ping(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    links.ping(mesh, &effects)
    players.endClosedSockets(links, mesh, &effects)
    effects.commands.append(.ready(links.loaded))
    effects.schedule(TimerKind.ping.rawValue, for: .mapHost, at: mesh.now.monotonic &+ MapServerKeeper.pingPeriod)
  }

  private mutating func receive(
    _ message: CharLinkMessage.FromBridge, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    switch message {
    case .empty(let shard, let epoch): finishHandover(of: shard, epoch, mesh, &effects)
    case .kill(let shard, let epoch):
      if links.seats[shard]?.reign.epoch == epoch { effects.actions.append(.kill(shard)) }
    case .stop(let shard, let epoch):
      if links.seats[shard]?.reign.epoch == epoch { effects.actions.append(.stop(shard)) }
    case .successor(let shard, let epoch, let next):
      // The other host's standby is ready sooner than a new process here.
      guard links.seats[shard]?.reign.epoch == epoch, !links.serves(shard) else { return }
      handovers.forget(shard)
      moveIfEmpty(ShardMove(shard, to: next, cause: .mapServerEnded), mesh, &effects)
    case .mark(let stream, let cut):
      guard links.mark(stream, cut: cut, &effects) else { return }
      effects.schedule(TimerKind.cut.rawValue, for: .mapHost, subject: cut, at: mesh.now.monotonic &+ CutLimits.host)
    default: links.receive(message, mesh, &effects)
    }
  }

  // MARK: Players

  private mutating func receive(
    _ message: PlayerMessage, from host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    let stream = PlayerStream(door: host, number: message.stream)
    switch message {
    case .open(let number, let shard, _):
      let isDoor = mesh.host(host).roles.contains(.door)
      if !isDoor { events.append(.notADoor(host)) }
      let isOpen = links.serves(shard) && mesh.now.monotonic >= closedUntil[shard] ?? 0
      if !(isDoor && isOpen && players.open(stream, to: shard, now: mesh.now)) {
        effects.send(.ended(number), to: host)
      }
    case .toServer(_, let bytes):
      if !players.deliver(bytes, of: stream, mesh, &effects) { events.append(.inputOverrun(host)) }
    case .keep(_, let token): players.keep(stream, token: token, now: mesh.now)
    case .mark(_, let offset): players.announce(offset, on: stream)
    case .takeOver(_, let old, let token, let offset):
      players.handOver(old, to: stream, token: token, offset: offset, mesh, &effects)
    case .address(let number, let address):
      guard let shard = players.shard(of: stream), let alias = AddressAlias(stream: number) else { return }
      links.tell(address: address, of: alias, to: shard, &effects)
    case .leave: players.close(stream, &effects)
    case .opened, .toClient, .ended, .forcedOut, .takenOver, .passedOn:
      assertionFailure("a map host's message was routed to a map host")
    }
  }

  private mutating func advancePlayers(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    while let (account, shard) = links.abandoned.popLast() { players.abandon(account, on: shard, &effects) }
    for event in players.advance(links, mesh, &effects) { events.append(event) }
  }

  // MARK: Handovers

  /// Where this returns without acting, the steward asks again.
  private mutating func begin(_ move: ShardMove, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let shard = move.shard
    guard move.to != mesh.ownHost else {
      if let epoch = handovers.forget(shard) { effects.sendToBridge(.moving(shard, epoch, to: mesh.ownHost)) }
      return
    }
    // The bridge would ask for the shard back, also from a host that placement prefers.
    guard links.erased == nil else { return }
    guard links.serves(shard), let epoch = links.seats[shard]?.reign.epoch else {
      // Players wait for a standby that serves as soon as a bridge lets it in, and the next owner may have none.
      if !links.loaded.contains(shard) { moveIfEmpty(move, mesh, &effects) }
      return
    }
    // Without a bridge the players cannot be handed over, and their unsaved progress would be lost.
    guard links.isBridgeThere else { return }
    // Each time, because the next owner ignores this until it has the placement and a replica.
    effects.send(.prepare(shard), toPeer: move.to)
    guard let token = handovers.begin(move, epoch) else { return }
    effects.sendToBridge(.moving(shard, epoch, to: move.to))
    effects.schedule(
      TimerKind.handover.rawValue, for: .mapHost, subject: shard.rawValue, token: token,
      at: mesh.now.monotonic &+ PlannedHandovers.limit)
  }

  /// The bridge has seen the map-server empty, but a player may have been on the way, or have entered since.
  private mutating func finishHandover(
    of shard: ShardID, _ epoch: Epoch, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard isOccupied(shard) else {
      if let move = handovers.finish(shard, epoch) { moveIfEmpty(move, mesh, &effects) }
      return
    }
    guard links.seats[shard]?.reign.epoch == epoch else { return }
    switch handovers.postpone(shard, epoch, now: mesh.now) {
    case .retry(let token, let time):
      effects.schedule(TimerKind.handoverRetry.rawValue, for: .mapHost, subject: shard.rawValue, token: token, at: time)
    case .overdue: evacuate(shard, epoch, &effects)
    case nil: break
    }
  }

  /// Every move starts here. A player who is in the map-server when its shard goes could not be saved.
  private mutating func moveIfEmpty(_ move: ShardMove, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard !isOccupied(move.shard) else { return }
    if links.seats[move.shard] != nil { closedUntil[move.shard] = mesh.now.monotonic &+ MapHost.moveLimit }
    effects.commands.append(.move(move))
  }

  /// Whether a player is entering the shard's map-server, is in it, or has left without a final save yet.
  private func isOccupied(_ shard: ShardID) -> Bool {
    guard links.seats[shard]?.isGone == false else { return false }
    return players.hasStream(to: shard) || links.hasUnlinkedPlayers(shard)
  }

  /// The first request makes another host load a map-server. The keeper asks again, and then the players leave: for that
  /// host, or to wait at their doors for this host's next map-server.
  private mutating func replace(_ shard: ShardID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard links.isBridgeThere, links.serves(shard), let epoch = links.seats[shard]?.reign.epoch else { return }
    if successors[shard] != epoch,
      let next = mesh.placement(of: shard)?.heirs(of: mesh.ownHost).first(where: mesh.isAlive)
    {
      successors[shard] = epoch
      return effects.send(.prepare(shard), toPeer: next)
    }
    successors[shard] = nil
    // The bridge is not told, because it would let nobody in while the map-server plays on for open dialogues.
    effects.actions.append(.stop(shard))
  }

  /// Stops the map-server, which saves its players.
  private func evacuate(_ shard: ShardID, _ epoch: Epoch, _ effects: inout RathenaEffects) {
    effects.sendToBridge(.leaving(shard, epoch))
    effects.actions.append(.stop(shard))
  }
}
