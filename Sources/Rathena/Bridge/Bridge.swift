import RathenaFirewall
package import RathenaProtocol
package import Wire

/// The bridge role: it admits the messages of hosts to the multiplexer, and connects that to the char-server, the doors and
/// the state of the shard `@bridge`.
package struct Bridge {
  package private(set) var multiplexer: Multiplexer
  package private(set) var isActive: Bool = false
  package private(set) var clients: ClientLedger = ClientLedger()
  /// The owner of this role empties the list.
  package var events: [BridgeEvent] = []

  private let commitLimit: Int
  private var output: MultiplexerEffects = MultiplexerEffects(buffer: MessageBuffer(capacity: 4 << 10))
  private var charServer: CharServerLink = CharServerLink()
  private var streams: HostStreams = HostStreams()
  private var admission: HostAdmission = HostAdmission()
  private var outgoing: BridgeOutput = BridgeOutput()
  private var doors: BridgeDoors = BridgeDoors()
  private var isEnding: Bool = false
  /// The monotonic time until which another bridge may take over at any moment.
  private var movesUntil: UInt64 = 0
  private var operations: Operations = Operations()
  private var freshStart: FreshStart?
  private var pause: BridgePause?
  private var tableMark: TableMark?
  /// The operator returns to plain rAthena.
  private var isClosedForGood: Bool = false
  private var startNumber: UInt64 = 0

  /// - Parameter freshStart: the state with which a `FreshStart` begins; nil to continue the mesh's own.
  package init(settings: MultiplexerSettings, freshStart: SavedGame? = nil) {
    multiplexer = Multiplexer(settings: settings)
    commitLimit = settings.commitLimit
    self.freshStart = freshStart.map(FreshStart.init)
  }

  package var isStartingFresh: Bool { freshStart != nil }
  /// The monotonic time since when this bridge has waited for a lease.
  package var pausedSince: UInt64? { pause?.start }
  /// Too much waits for the lease, so the bridge must stop serving.
  package var isPauseFull: Bool { pause?.isFull == true }
  package var isClosed: Bool { multiplexer.scene.backend.upstream.isGameClosed }
  package var acceptsLogins: Bool { !isClosed && multiplexer.areMapsAnnounced }
  package var outage: HomeServerOutage? { charServer.isDatabaseDown ? .database : multiplexer.outage }
  package var missedArrivals: [MissedArrivals] { doors.arrivals.missed }
  package func hasOpenDoor(in mesh: any MeshView) -> Bool { doors.directory.hasOpenDoor(mesh) }

  package mutating func handle(_ input: BridgeInput, in mesh: any MeshView, into effects: inout RathenaEffects) {
    let first = effects.toHosts.count
    pauseWithoutLease(mesh, &effects)
    dispatch(input, mesh, &effects)
    gateMessages(from: first, mesh, &effects)
  }

  /// Sends the messages that have waited for the writes up to this barrier. `.max`: the log has refused a write.
  package mutating func commit(through barrier: UInt64, in mesh: any MeshView, into effects: inout RathenaEffects) {
    guard let ticket = outgoing.commitGate.release(through: barrier, &effects) else { return }
    let first = effects.toHosts.count
    pauseWithoutLease(mesh, &effects)
    run(.committed(ticket: ticket, isRefused: barrier == .max), mesh, &effects)
    gateMessages(from: first, mesh, &effects)
  }

  private mutating func gateMessages(from first: Int, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for host in outgoing.commitGate.intercept(from: first, limit: commitLimit, &effects) {
      outgoing.commitGate.abandon(host, &effects)
      outgoing.commitGate.renewHold(of: host, multiplexer)
      let next = effects.toHosts.count
      startOver(host, mesh, &effects)
      // Closing streams makes messages for other hosts, which must not overtake those that wait.
      gateMessages(from: next, mesh, &effects)
    }
  }

  /// Makes the host open its streams again and resend its saves.
  private mutating func startOver(_ host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    admission.removeDeferred(of: host)
    closeStreams(of: host, mesh, &effects)
    effects.send(.serving, to: host)
    tellOwners(to: host, &effects)
  }

  private mutating func dispatch(_ input: BridgeInput, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    switch input {
    case .begin: charServer.open(&effects)
    case .serve(true): if !isActive { beginServing(mesh, &effects) }
    case .serve(false): if isActive { endServing(mesh, &effects) }
    case .stall(let span): if pause == nil { run(.stall(span), mesh, &effects) }
    case .dialect(let dialect): run(.dialect(dialect), mesh, &effects)
    case .world(let shards, let rules):
      freshStart?.shards = shards.filter { $0.heir == nil }.map(\.shard)
      run(.worldRules(rules), mesh, &effects)
      run(.world(shards), mesh, &effects)
      for served in shards { learnOwner(of: served.shard, mesh, &effects) }
    case .ownerChanged(let shard): learnOwner(of: shard, mesh, &effects)
    case .message(let bytes, let host): receive(bytes, from: host, mesh, &effects)
    case .linkUp(let host):
      outgoing.commitGate.renewHold(of: host, multiplexer)
      introduce(to: host, mesh, &effects)
      doors.spares.linkUp(mesh.host(host), &effects)
    case .hostChanged(let host):
      updateTrust(of: mesh.host(host), mesh, &effects)
      if mesh.host(host).roles.contains(.bridge) { BridgeState.shareLogins(of: multiplexer, mesh, &effects) }
      if isActive { run(.onlyBridge(mesh.otherBridges.isEmpty), mesh, &effects) }
      replayDeferredMessages(of: [host], mesh, &effects)
    case .linkDown(let host):
      admission.linkDown(host)
      outgoing.commitGate.linkDown(host)
      let hadPlayers = doors.linkDown(host)
      clients.linkDown(host)
      closeStreams(of: host, mesh, &effects)
      if hadPlayers { run(.doorsGone(host), mesh, &effects) }
    case .site(let site):
      let hosts = mesh.hosts(withRole: .door)
      for change in doors.directory.refresh(site, hosts: hosts, isServing: isActive, mesh, &effects) {
        events.append(.doorPort(change.host, isOpen: change.isOpen))
      }
      for player in doors.arrivals.tick(multiplexer, hasOutage: outage != nil || pause != nil || isClosed, mesh) {
        run(.notArrived(player), mesh, &effects)
      }
      publishSpares(to: hosts, mesh, &effects)
      for host in hosts { vacate(host, mesh, &effects) }
      if isActive { clients.distribute(mesh, &effects) }
      // A read of the register can go to a voter that is cut off.
      replayDeferredMessages(mesh, &effects)
      updateStart(mesh, &effects)
      updateCutOff(mesh, &effects)
      if isActive, pause == nil { operations.takeovers.advance(multiplexer, at: mesh.now.monotonic, &effects) }
      if isClosedForGood { closeForGood(mesh, &effects) }
      if isActive, freshStart?.advance(multiplexer, mesh, &effects) == true {
        for host in freshStart.take()?.ignored.sorted() ?? [] { effects.send(.serving, to: host) }
      }
    case .close: closeForGood(mesh, &effects)
    case .maintenance(let wanted, let start):
      startNumber = start
      // A return to plain rAthena must not wait for a shard that is down.
      let phase: StopPhase? = isClosedForGood && wanted == .loggingOut ? nil : wanted
      if wanted != nil { close(mesh, &effects) }
      if phase != nil || multiplexer.stopPhase != nil { run(.stopPhase(phase), mesh, &effects) }
      guard wanted == nil, isClosed, !isClosedForGood, !isEnding else { return }
      updateStart(mesh, &effects)
      run(.openGame, mesh, &effects)
    case .announce(let text): if isActive { run(.announce(text), mesh, &effects) }
    case .block(let order):
      guard isActive, clients.obey(order, at: mesh.now.monotonic) else { return }
      clients.distribute(mesh, &effects)
    case .ending:
      isEnding = true
      run(.stopMerging, mesh, &effects)
    case .homeMoves(let span): movesUntil = mesh.now.monotonic &+ span
    case .probed(let address, let isOpen): doors.directory.note(address, isOpen: isOpen)
    case .drill(let reign): if isActive { operations.beginDrill(reign, multiplexer, now: mesh.now, &effects) }
    case .firewall(let input): run(.firewall(input), mesh, &effects)
    case .keptSaves(let order): run(.keptSaves(order), mesh, &effects)
    case .editWanted(let account): run(.editWanted(account: account), mesh, &effects)
    case .tableMark(let mark):
      tableMark = mark
      updateStart(mesh, &effects)
    case .probeServers: run(.probeServers, mesh, &effects)
    case .storedMail(let stamps): run(.storedMail(stamps), mesh, &effects)
    case .checkDatabase: if charServer.beginCheck(evenIfIdle: true) { events.append(.databaseCheck) }
    case .database(let state): deliver(charServer.endCheck(with: state, &effects), mesh, &effects)
    case .beginCut(let id):
      guard !operations.isCutting else { return events.append(.cut(id, .ended(.failure(.underWay)))) }
      run(operations.beginCut(id, multiplexer, mesh, &effects), mesh, &effects)
    case .endCut(let id): operations.endCut(id, isPaused: pause != nil, multiplexer, mesh, &effects, &events)
    case .deadline(let timer): fire(timer, mesh, &effects)
    }
  }

  /// Ignores connections of other roles.
  package mutating func handle(
    _ input: SocketInput, on id: PlainConnectionID, in mesh: any MeshView, into effects: inout RathenaEffects
  ) {
    guard id == charServer.connection else { return }
    let first = effects.toHosts.count
    defer { gateMessages(from: first, mesh, &effects) }
    pauseWithoutLease(mesh, &effects)
    switch input {
    case .opened:
      run(.upstreamOpened, mesh, &effects)
      if charServer.isGated { run(.databaseMayHaveRestarted, mesh, &effects) }
    case .received(let bytes) where charServer.isGated: deliver(charServer.hold(bytes), mesh, &effects)
    case .received(let bytes): run(.upstream(bytes), mesh, &effects)
    case .closed:
      let (delay, rest) = charServer.closed()
      deliver(rest, mesh, &effects)
      run(.upstreamClosed, mesh, &effects)
      effects.schedule(BridgeTimer.charServer.rawValue, for: .bridge, at: mesh.now.monotonic &+ delay)
    }
  }

  private mutating func deliver(_ bytes: CharServerLink.Bytes, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    switch bytes {
    case .checked(let pieces): for piece in pieces { piece.withUnsafeBytes { run(.upstream($0), mesh, &effects) } }
    case .unchecked(let rest): rest.withUnsafeBytes { run(.upstreamAbandoned($0), mesh, &effects) }
    }
    if charServer.beginCheck(evenIfIdle: false) { events.append(.databaseCheck) }
  }

  /// Called when no message between local roles is left.
  package mutating func settle(in mesh: any MeshView, into effects: inout RathenaEffects) {
    let first = effects.toHosts.count
    if pause != nil, mayServe(mesh) { resume(mesh, &effects) } else { pauseWithoutLease(mesh, &effects) }
    if effects.toHosts.count > first { gateMessages(from: first, mesh, &effects) }
    charServer.flush(isLinked: multiplexer.isLinked, &effects)
  }

  /// The map door for a client of this host's char door. The serving bridge is told which map the client will ask for.
  package mutating func chooseDoor(
    for player: PlayerKey, on map: LinkMapName?, from side: PlayerSide, source: AddressAlias? = nil,
    in mesh: any MeshView, into effects: inout RathenaEffects
  ) -> LinkAddress? {
    let door = doors.choose(for: player, on: map, from: side, source: source, multiplexer, mesh, &events)
    if let map { effects.sendToBridge(.chosen(player, map, isExposed: door?.isTrusted == false)) }
    return door?.address
  }

  package func playerOrigins(in mesh: any MeshView) -> [PlayerOrigin] { doors.choice(multiplexer, mesh).origins }

  package func addressesToProbe(in mesh: any MeshView) -> [LinkAddress] { doors.directory.addressesToProbe(mesh) }

  /// The players at a door that is draining or stopping. Nil unless this bridge serves.
  package func clearance(of host: HostID, in mesh: any MeshView) -> DoorClearance? {
    isActive ? census(of: host, mesh).clearance : nil
  }

  /// Players between two doors, whom only this bridge knows.
  package var playersChangingDoors: Int { isActive ? multiplexer.scene.sessions.changes.count : 0 }

  /// Without a shard: the one with the fewest players among those that have a standby, preferring any with players.
  package func drillTarget(_ shard: ShardID?) throws(Drill.Refusal) -> Reign {
    guard isActive else { throw .notBridge }
    guard !operations.isDrilling else { throw .underWay }
    return try Drill.target(shard, in: multiplexer)
  }

  private mutating func fire(_ timer: Timer, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    switch BridgeTimer(rawValue: timer.kind) {
    case .keepTaken: outgoing.keepTaken(isActive: isActive, &effects)
    case .charServer: charServer.open(&effects)
    case .drill: operations.endDrill(begunAt: timer.subject, &events)
    case .cut: advanceCut(mesh, &effects)
    case nil:
      let input = MultiplexerInput.deadline(Timer(kind: timer.kind, subject: timer.subject, token: timer.token))
      switch MultiplexerTimer(rawValue: timer.kind) {
      case .lastRead: step(input, mesh, &effects)
      // An answer that waits proves no save, but it does prove that TCP holds no leftovers.
      case .leftovers
      where multiplexer.areKeepalivesAnswered(by: (pause?.charServerBytes ?? []) + charServer.heldPieces):
        break
      case .leftovers where pause != nil:
        if multiplexer.isFenceOverdue(on: timer.token, at: mesh.now.monotonic) { charServer.reset() }
      default: run(input, mesh, &effects)
      }
    }
  }

  // MARK: Serving

  private mutating func close(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    operations.moves = PlannedMoves()
    run(.stopMerging, mesh, &effects)
    run(.closeGame, mesh, &effects)
  }

  private mutating func closeForGood(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    isClosedForGood = true
    close(mesh, &effects)
    for host in mesh.linkedHosts {
      effects.send(.reply(topic: .gameClosure, UnsafeRawBufferPointer(start: nil, count: 0)), to: host)
    }
  }

  private mutating func beginServing(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    isActive = true
    clients = ClientLedger()
    // Restored players and saves may belong to hosts that never speak to this bridge.
    for host in mesh.hosts(withRole: []) { updateTrust(of: host, mesh, &effects) }
    let beginning = freshStart?.takeBeginning()
    // Another bridge may have written since.
    if beginning != nil || !mesh.otherBridges.isEmpty { outgoing.forgetRecentWrites() }
    let inputs = BridgeState.restore(
      from: mesh, recent: outgoing.recentWrites, backup: beginning, multiplexer.settings, &effects)
    for input in inputs + [.onlyBridge(mesh.otherBridges.isEmpty), .active(true)] { run(input, mesh, &effects) }
    BridgeState.shareLogins(of: multiplexer, mesh, &effects)
    events.append(.active(true))
    for host in mesh.linkedHosts {
      introduce(to: host, mesh, &effects)
      effects.send(.serving, to: host)
    }
    // A door without the key issues no tickets.
    publishSpares(to: mesh.hosts(withRole: .door), mesh, &effects)
  }

  private mutating func updateStart(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard isActive, pause == nil, let secret = multiplexer.settings.startSecret else { return }
    let start = GameStart(mesh, secret: secret, mark: tableMark, number: startNumber)
    if start != multiplexer.scene.relay.start { run(.start(start), mesh, &effects) }
  }

  private mutating func updateCutOff(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard isActive, pause == nil else { return }
    let isCutOff: Bool = multiplexer.scene.backend.shards.playingHosts.contains {
      !mesh.reaches($0) && mesh.host($0).trustClass == 0
    }
    if isCutOff != multiplexer.scene.relay.isOwnerCutOff { run(.ownerCutOff(isCutOff), mesh, &effects) }
  }

  private mutating func publishSpares(to hosts: [MeshHost], _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard isActive, let key = multiplexer.settings.ticketKey else { return }
    doors.spares.publish(key: key, to: hosts, doors.directory, mesh, &effects)
  }

  /// The steward names the bridge too, but it often ran on the host that has just failed.
  private func introduce(to host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard isActive, let reign = mesh.record(of: .bridge)?.reign, reign.host == mesh.ownHost else { return }
    effects.send(.reign(reign), to: host)
  }

  private mutating func endServing(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let waiting: BridgePause? = pause.take()
    isActive = false
    admission.stopServing()
    outgoing.commitGate.abandon(nil, &effects)
    doors.stopServing()
    operations.endDrill(&events)
    run(.active(false), mesh, &effects)
    waiting?.forEachInput { run($0, mesh, &effects) }
    for timer in waiting?.timers ?? [] { run(.deadline(timer), mesh, &effects) }
    if waiting != nil { learnOwners(mesh, &effects) }
    closeStreams(of: nil, mesh, &effects)
    if !mesh.otherBridges.isEmpty { outgoing.forgetRecentWrites() }
    events.append(.active(false))
  }

  /// No other host can take the place of the only bridge, so that one needs no lease.
  private func mayServe(_ mesh: any MeshView) -> Bool { mesh.mayAct(for: .bridge) || mesh.otherBridges.isEmpty }

  /// After a stall, any input can arrive before the news that another bridge has taken over.
  private mutating func pauseWithoutLease(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard isActive, pause == nil, !mayServe(mesh) else { return }
    run(.fence, mesh, &effects)
    pause = BridgePause(at: mesh.now.monotonic)
  }

  /// Timers come last, because what they wait for may be among the other inputs.
  private mutating func resume(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard let waiting = pause.take() else { return }
    run(.stall(mesh.now.monotonic &- waiting.start), mesh, &effects)
    waiting.forEachInput { run($0, mesh, &effects) }
    learnOwners(mesh, &effects)
    replayDeferredMessages(mesh, &effects)
    for timer in waiting.timers { run(.deadline(timer), mesh, &effects) }
  }

  private mutating func learnOwners(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for shard in multiplexer.scene.backend.shards.entries.keys.sorted() { learnOwner(of: shard, mesh, &effects) }
  }

  /// Takes the newer of the steward's word and the register's.
  private mutating func learnOwner(of shard: ShardID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard shard != .bridge, pause == nil else { return }
    var owner = mesh.placement(of: shard)?.owner
    if let recorded = mesh.record(of: shard)?.reign, recorded.epoch >= owner?.epoch ?? .none { owner = recorded }
    guard let owner, multiplexer.owner(of: shard) != owner else { return }
    run(.owner(shard, owner), mesh, &effects)
    outgoing.commitGate.renewHold(of: owner.host, multiplexer)
    replayDeferredMessages(mesh, &effects)
    // Doors need not wait until the previous owner is declared dead.
    if isActive { doors.tell(.reign(owner), &effects) }
  }

  /// The door may have missed a takeover, such as from the last bridge's host. Its link to a silent host stays open for 30 s.
  private func tellOwners(to host: HostID, _ effects: inout RathenaEffects) {
    for shard in multiplexer.scene.backend.shards.entries.keys.sorted() {
      if let owner = multiplexer.owner(of: shard) { effects.send(.reign(owner), to: host) }
    }
  }

  // MARK: Messages of hosts

  private mutating func receive(
    _ bytes: UnsafeRawBufferPointer, from id: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let message = try? CharLinkMessage.FromHost(bytes) else { return effects.commands.append(.report(id)) }
    // A bridge that has just started may get a link before it has the host's certificate.
    guard mesh.isAdmitted(id) else { return admission.postpone(bytes, from: id, &effects) }
    if case .offer(let offer) = message {
      guard isAllowed(message, from: mesh.host(id), mesh, &effects) else { return }
      doors.directory.note(offer, of: id)
      return vacate(mesh.host(id), mesh, &effects)
    }
    if case .request(let topic, let body) = message, isActive || topic == .standbyLogRows {
      guard isAllowed(message, from: mesh.host(id), mesh, &effects), let topic else { return }
      return events.append(.request(topic: topic, from: id, [UInt8](body)))
    }
    // A standby could not act on the message. Hosts repeat everything for a bridge that begins to serve.
    guard isActive else { return }
    let host = mesh.host(id)
    guard isAllowed(message, from: host, mesh, &effects) else { return }
    if case .clients(let report) = message { return clients.note(report, of: host, now: mesh.now) }
    // The door that asks for this map may be on a host whose waiting messages are applied first.
    if case .chosen = message { return apply(message, from: host, mesh, &effects) }
    if case .begin = message { admission.removeDeferred(of: id) }
    // A save waits as it came, because its whole frame is a hundred times as large.
    guard pause == nil, !admission.hasDeferred(id) else { return admission.postpone(bytes, from: id, &effects) }
    if case .update(let stream, let epoch, let sequence, let update) = message {
      guard let frame = admission.decode(update, from: id) else {
        // The host starts over. A later acknowledgement on the stream would cover the lost save.
        guard streams[id, stream] != nil else { return }
        return startOver(id, mesh, &effects)
      }
      updateTrust(of: host, mesh, &effects)
      return frame.withUnsafeBytes {
        apply(.frame(stream: stream, epoch, sequence: sequence, $0), from: host, mesh, &effects)
      }
    }
    guard knowsReign(of: message, from: id, mesh, &effects) else {
      return admission.postpone(bytes, from: id, &effects)
    }
    updateTrust(of: host, mesh, &effects)
    apply(message, from: host, mesh, &effects)
  }

  private mutating func updateTrust(of host: MeshHost, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    if admission.noteClass(of: host) { run(.host(host.id, trustClass: host.trustClass), mesh, &effects) }
  }

  /// Refuses the message if its sender lacks the role. There is no penalty, because roles change while hosts run.
  private mutating func isAllowed(
    _ message: CharLinkMessage.FromHost, from host: MeshHost, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> Bool {
    guard let role = HostAdmission.missingRole(for: message, from: host, mesh) else { return true }
    switch message {
    case .door(let number, _): effects.send(.verdict(door: number, .refused), to: host.id)
    case .open(let number, _, _, _), .frame(let number, _, _, _), .update(let number, _, _, _):
      // The stream ends, because a later acknowledgement on it would cover the refused frame.
      if let id = streams.close(host.id, number) { run(.streamClosed(id), mesh, &effects) }
      effects.send(.close(stream: number, isOutdated: false), to: host.id)
    default: break
    }
    events.append(.missingRole(host.id, role))
    return false
  }

  /// With several voters, an owner may learn of its reign before this bridge does. The register is read in that case.
  private mutating func knowsReign(
    of message: CharLinkMessage.FromHost, from host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> Bool {
    guard let reign = HostAdmission.unknownReign(in: message, from: host, multiplexer) else { return true }
    learnOwner(of: reign.shard, mesh, &effects)
    if HostAdmission.unknownReign(in: message, from: host, multiplexer) == nil { return true }
    effects.commands.append(.refresh(reign.shard))
    return false
  }

  /// Nil: of all hosts.
  private mutating func replayDeferredMessages(
    of hosts: [HostID]? = nil, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard pause == nil else { return }
    for host in hosts ?? admission.deferredHosts {
      guard var waiting = admission.removeDeferred(of: host) else { continue }
      while let message = waiting.first {
        waiting.removeFirst()
        message.withUnsafeBytes { receive($0, from: host, mesh, &effects) }
      }
    }
  }

  private mutating func apply(
    _ message: CharLinkMessage.FromHost, from sender: MeshHost, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    let host = sender.id
    if host != mesh.ownHost, freshStart?.ignores(message, from: host, &effects) == true { return }
    func reign(_ shard: ShardID, _ epoch: Epoch) -> Reign { Reign(shard: shard, host: host, epoch: epoch) }
    switch message {
    case .begin:
      closeStreams(of: host, mesh, &effects)
      run(.hostBegins(host), mesh, &effects)
    case .open(let number, let shard, let epoch, let process):
      guard let id = streams.open(host, number) else {
        return effects.send(.close(stream: number, isOutdated: false), to: host)
      }
      updateStart(mesh, &effects)
      run(.streamOpened(id, reign(shard, epoch), process: process, door: HostStreams.address(of: id)), mesh, &effects)
    case .frame(let number, let epoch, let sequence, let bytes):
      if let id = streams[host, number] { run(.frame(bytes, id, epoch, sequence: sequence), mesh, &effects) }
    case .extended(let number, let isLogged):
      if let id = streams[host, number] { run(.streamExtended(id, isLogged: isLogged), mesh, &effects) }
    case .relay(let number, let message): if let id = streams[host, number] { run(.relay(message, id), mesh, &effects) }
    case .marker(let number, let id, let hasRecords):
      guard let stream = streams[host, number],
        operations.noteMarker(of: id, on: stream, from: sender, hasRecords: hasRecords, multiplexer)
      else { return }
      advanceCut(mesh, &effects)
    case .left(let earlier, let epoch, let sequence, let bytes):
      guard multiplexer.owner(of: earlier.shard) == reign(earlier.shard, epoch) else { return }
      let packed = try? PackedFrame(stored: bytes, table: .toCharServer)
      let whole = packed.map { save in written(save.frameSize) { save.write(into: &$0) } } ?? [UInt8](bytes)
      whole.withUnsafeBytes { run(.leftSave($0, earlier, sequence: sequence), mesh, &effects) }
    case .caughtUp(let shard, let epoch): run(.caughtUp(reign(shard, epoch)), mesh, &effects)
    case .close(let number): if let id = streams.close(host, number) { run(.streamClosed(id), mesh, &effects) }
    case .gone(let shard, let epoch):
      let (ended, planned) = (reign(shard, epoch), operations.moves.target(of: shard))
      run(.gone(ended), mesh, &effects)
      // The standbys are ending too.
      guard multiplexer.stopPhase != .endingServers else { return }
      let input = operations.askForTakeover(of: ended, planned: planned, multiplexer, mesh, &effects)
      if let input { run(input, mesh, &effects) }
    case .moving(let shard, let epoch, let next):
      guard multiplexer.owner(of: shard) == reign(shard, epoch), !isClosed else { return }
      operations.moves.plan(reign(shard, epoch), to: next)
      advanceMoves(mesh, &effects)
    case .leaving(let shard, let epoch):
      guard multiplexer.owner(of: shard) == reign(shard, epoch) else { return }
      run(.ending(reign(shard, epoch)), mesh, &effects)
    case .door(let number, let report):
      if isClosed, report != .closed { return effects.send(.verdict(door: number, .refused), to: host) }
      if doors.notePlayer(at: host) { tellOwners(to: host, &effects) }
      if case .claim(_, let former) = report, !mesh.isAlive(former.host) { run(.doorLost(former), mesh, &effects) }
      let door = DoorID(host: host, number: number)
      doors.arrivals.note(report, of: door, multiplexer.scene.sessions.doors, mesh)
      run(.door(door, report), mesh, &effects)
    case .chosen(let player, let map, let isExposed): run(.chosen(player, map, isExposed: isExposed), mesh, &effects)
    case .prepare, .hello, .home, .offer, .clients, .request, .update: break  // handled earlier
    }
  }

  /// Nil: of all hosts.
  private mutating func closeStreams(of host: HostID?, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for origin in streams.origins(of: host) {
      if let id = streams.close(origin.host, origin.number) { run(.streamClosed(id), mesh, &effects) }
    }
  }

  // MARK: The multiplexer

  private mutating func run(_ input: MultiplexerInput, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    if pause == nil { step(input, mesh, &effects) } else { pause?.keep(input) }
  }

  private mutating func step(_ input: MultiplexerInput, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    switch input {
    // After a pause, what the multiplexer has just written can be for a connection that has ended.
    case .upstreamOpened, .upstreamClosed: charServer.discardOutput()
    default: break
    }
    multiplexer.handle(input, now: mesh.now, into: &output)
    for message in output.upstream { charServer.write(output.bytes(message)) }
    if output.closesUpstream { charServer.reset() }
    let exposed = outgoing.sendFrames(of: output, multiplexer, streams, doors, mesh, &effects)
    doors.tellAliases(before: output.doors, multiplexer, mesh, &effects)
    outgoing.record(output, isActive: isActive, multiplexer, streams, mesh, &effects)
    for save in output.journal { events.append(.refusedSave(save)) }
    for request in output.succeeded { events.append(.requestSucceeded(request)) }
    if operations.isDrilling { operations.followDrill(output, multiplexer, now: mesh.now, &events) }
    for effect in output.firewall { events.append(.firewall(effect)) }
    for event in output.events { events.append(.multiplexer(event)) }
    if !output.doors.isEmpty { doors.note(output.doors, multiplexer, at: mesh.now.monotonic) }
    let nextDoors = output.doorQuestions.map {
      MultiplexerInput.nextDoor($0.door, doors.choice(multiplexer, mesh).atReEntry($0, isEnding: endsSoon(mesh)))
    }
    output.removeAll()
    for input in exposed + nextDoors { run(input, mesh, &effects) }
    if !operations.moves.isEmpty { advanceMoves(mesh, &effects) }
    if operations.isCutting { advanceCut(mesh, &effects) }
    outgoing.scheduleKeeping(mesh, &effects)
  }

  private mutating func advanceMoves(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for input in operations.moves.advance(multiplexer, &effects) { run(input, mesh, &effects) }
  }

  private mutating func advanceCut(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    if let input = operations.advanceCut(multiplexer, streams, mesh, &effects, &events) { run(input, mesh, &effects) }
  }

  // MARK: Doors

  private func census(of host: HostID, _ mesh: any MeshView) -> DoorCensus {
    DoorCensus(of: host, doors.choice(multiplexer, mesh), movingShards: operations.moves.shards)
  }

  private func endsSoon(_ mesh: any MeshView) -> Bool { isEnding || mesh.now.monotonic < movesUntil }

  /// Moves the players of a door that is draining or stopping.
  private mutating func vacate(_ host: MeshHost, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let state = doors.directory.state(of: host.id)
    guard isActive, state.isClosing, mesh.reaches(host.id) else { return }
    let census = census(of: host.id, mesh)
    if doors.directory.mustLeave(host.id, isEnding: endsSoon(mesh)) {
      for door in census.leaving { run(.vacate(door, atOnce: state == .stopping), mesh, &effects) }
    }
    effects.send(.order(.clearance(census.clearance)), to: host.id)
  }
}

/// Lower kinds belong to the multiplexer.
enum BridgeTimer: UInt8 { case keepTaken = 100, charServer, drill, cut }

extension MeshView {
  package var otherBridges: [HostID] { hosts(withRole: .bridge).map(\.id).filter { $0 != ownHost } }
}
