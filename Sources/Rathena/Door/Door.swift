package import RathenaProtocol
package import Wire

/// The door role: the client sockets of this host and their streams to map-servers and the char-server.
package struct Door {
  package struct Settings: Sendable {
    /// Whether players may connect to this host.
    package var isOpen: Bool = false
    package var playerLimit: Int = 0
    /// Hosts up to this trust class are told their players' addresses.
    package var addressTrustClass: UInt8 = 0
    package var sessions: MapDoorSettings = MapDoorSettings()
    /// The map-server address that the bridge announces to the char-server.
    package var announcedAddress: LinkAddress = .virtual
    /// 32 random bytes for the challenges and tokens of tunnels. Nil: the door accepts no tunnels.
    package var secret: [UInt8]?
    /// Nil when client connections cannot be split into packets.
    package var packets: (received: FrameTable, sent: FrameTable)?
  }

  /// A door holds spare tunnels for the players of other doors.
  package static let tunnelsPerPlayer: Int = 2
  /// Lower kinds belong to `MapDoor`.
  private static let tunnelTimer: UInt8 = 16

  private enum Connection {
    /// The client has sent nothing but this many bytes of a tunnel's preamble.
    case newcomer(session: UInt64, matched: Int)
    case player(session: UInt64)
    case tunnel
  }

  package var settings: Settings = Settings()
  /// The owner of this role empties the list.
  package var events: [DoorEvent] = []
  /// To players, since the start.
  package private(set) var bytesSent: UInt64 = 0
  /// When the map door last received something.
  package private(set) var playerHeardAt: UInt64 = 0

  private var connections: [PlainConnectionID: Connection] = [:]
  private var clients: ClientGuard = ClientGuard()
  private var charDoors: CharDoors = CharDoors()
  private var sessions: [UInt64: DoorSession] = [:]
  /// The session of each open stream, and the only host that may answer on it.
  private var streams: [UInt64: (session: UInt64, host: HostID)] = [:]
  private var decoders: [HostID: BundleDecoder] = [:]
  private var tunnels: Tunnels = Tunnels()
  private var isWatchingTunnels: Bool = false
  /// Reused, so that a packet allocates nothing.
  private var spareOutput: MapDoorEffects?
  private var links: PlayerLinks = PlayerLinks()
  private var isBridgeReached: Bool = false
  /// The node is about to stop, and would only wait for the logout of a new player.
  private var isDismissing: Bool = false
  private var lastSession: UInt64 = 0
  private var lastStream: UInt64 = 0

  package init() {}

  package var isFull: Bool { sessions.count >= settings.playerLimit }
  package var awaitsCharServer: Bool { charDoors.hasWaiting }
  package var accountsWithHeldEdits: [UInt32] { charDoors.accountsWithHeldEdits }

  /// Sorted by account.
  package var guests: [DoorGuest] {
    unsortedGuests.sorted { ($0.player.account, $0.player.character) < ($1.player.account, $1.player.character) }
  }

  package var unsortedGuests: [DoorGuest] {
    sessions.values.compactMap { session in
      guard let key = session.door.player?.key else { return nil }
      return DoorGuest(
        player: key, reign: session.door.reign, place: session.door.place,
        isServed: session.door.isServed && !session.door.awaitsWorld, awaitsBridge: session.door.awaitsBridge)
    }
  }

  /// The accounts that play on a map-server of this door's own `host`, and cannot resume at another door.
  package func stranded(on host: HostID) -> [UInt32] {
    strandedSessions(on: host).compactMap { sessions[$0]?.door.player?.key.account }
  }

  private func strandedSessions(on host: HostID) -> [UInt64] {
    sessions { $0.stream?.reign.host == host && ($0.tunnel?.hasTicket != true || !tunnels.hasSpareDoors) }
  }

  /// For diagnostics.
  package func situation(of account: UInt32) -> [String] {
    sessions(where: { $0.door.player?.key.account == account }).compactMap { sessions[$0]?.door.situation }
  }

  package mutating func takeSelection() -> CharSelection? { charDoors.questions.popLast() }

  /// The accounts whose clients have just asked to change a character.
  package mutating func takeEditQuestions() -> [UInt32] {
    defer { charDoors.editQuestions = [] }
    return charDoors.editQuestions
  }

  /// Applies the connection limits. A refused connection is reset.
  package mutating func admits(
    _ id: PlainConnectionID, to port: ClientPort, from peer: Endpoint?, isRelay: Bool, in mesh: any MeshView,
    into effects: inout RathenaEffects
  ) -> Bool {
    clients.admit(id, to: port, from: peer, isRelay: isRelay, at: mesh.now.monotonic, &effects)
  }

  package mutating func handle(_ input: DoorInput, in mesh: any MeshView, into effects: inout RathenaEffects) {
    switch input {
    case .charClient(let client, let alias, let side, let waits):
      charDoors.accept(
        client, from: alias, side: side, mapServers: settings.announcedAddress,
        waitingSince: waits ? mesh.now.monotonic : nil, &effects)
    case .charServerReady: charDoors.admitWaiting(&effects)
    case .editAllowed(let account): charDoors.releaseEdits(of: account, &effects)
    case .player(let client, let alias, let address, let side):
      guard !isFull, !isDismissing else { return effects.actions.append(.close(client)) }
      let number = openSession(client, ClientOrigin(alias: alias, address: address, side: side), mesh, &effects)
      connections[client] = settings.secret == nil ? .player(session: number) : .newcomer(session: number, matched: 0)
    case .alias(let order): sessions[order.session]?.origin.alias = order.alias
    case .chosen(let client, let address):
      charDoors.run(.door(address), client, checks: &clients, now: mesh.now, &effects)
      noteRejections()
    case .stream(let message, let host): receive(message, from: host, mesh, &effects)
    case .bundle(let bytes, let host): receive(bundle: bytes, from: host, mesh, &effects)
    case .verdict(let number, let verdict): run(.verdict(verdict), number, mesh, &effects)
    case .reignBegan(let new):
      // A host that keeps the shard in the next epoch keeps its map-server.
      loseStreams(mesh, &effects) {
        $0.reign.shard == new.shard && $0.reign.epoch < new.epoch && $0.reign.host != new.host
      }
    case .dismissStranded:
      isDismissing = true
      for number in strandedSessions(on: mesh.ownHost) { run(.verdict(.refused), number, mesh, &effects) }
    case .bridgeOpened, .bridgeClosed:
      isBridgeReached = if case .bridgeOpened = input { true } else { false }
      if isBridgeReached { clients.bridgeOpened() }
      for number in sessions.keys.sorted() {
        run(isBridgeReached ? .bridgeOpened : .bridgeClosed, number, mesh, &effects)
      }
    case .spares(let spares): tunnels.note(spares, mesh, &effects)
    case .catalogue(let version, let root): tunnels.noteCatalogue(version: version, root: root, &effects)
    case .fetched(let client, let object, let bytes):
      tunnels.deliver(bytes, as: object, on: client, now: mesh.now, &effects)
    case .clientRules(let rules, let isTableMeasured):
      clients.adopt(rules, isTableMeasured: isTableMeasured)
      settings.sessions.checks = clients.packetRules
    case .blocks(let list): clients.adopt(list, at: mesh.now.monotonic)
    case .tick(let canReport):
      charDoors.closeOverdue(now: mesh.now, &effects)
      noteRejections()
      checkClients(canReport: canReport && isBridgeReached, mesh, &effects)
    case .linkUp(let host):
      for number in sessions(where: { $0.stream?.isWaiting == true && $0.stream?.reign.host == host }) {
        sessions[number]?.stream?.isWaiting = false
        guard let stream = sessions[number]?.stream else { continue }
        effects.send(.open(stream.number, stream.reign.shard, stream.reign.epoch), to: host)
      }
    case .linkDown(let host):
      decoders[host] = nil
      loseStreams(mesh, &effects) { $0.reign.host == host && !$0.isWaiting }
    case .placementChanged:
      if settings.isOpen { links.update(owners: sessions.values.compactMap(\.stream?.reign.host), mesh, &effects) }
      abandonTakeovers(mesh, &effects)
    case .deadline(let timer) where timer.kind == Door.tunnelTimer: watchTunnels(mesh, &effects)
    case .deadline(let timer) where timer.kind == ClientGuard.resumeTimer:
      clients.resume(PlainConnectionID(timer.subject), &effects)
    case .deadline(let timer): run(.deadline(timer), timer.subject, mesh, &effects)
    }
  }

  /// False when the connection belongs to another role.
  package mutating func handle(
    _ input: SocketInput, on id: PlainConnectionID, in mesh: any MeshView, into effects: inout RathenaEffects
  ) -> Bool {
    defer { if case .closed = input { clients.release(id) } }
    let connection = connections[id]
    guard connection != nil || charDoors.contains(id) else { return false }
    if case .received(let bytes) = input, !clients.meter(bytes.count, on: id, at: mesh.now.monotonic, &effects) {
      return true
    }
    guard let connection else {
      charDoors.handle(input, on: id, checks: &clients, now: mesh.now, &effects)
      noteRejections()
      return true
    }
    if case .closed = input { connections[id] = nil } else { playerHeardAt = mesh.now.monotonic }
    switch (connection, input) {
    case (.player(let number), .received(let bytes)): run(.client(bytes), number, mesh, &effects)
    case (.player(let number), .closed), (.newcomer(let number, _), .closed): run(.clientClosed, number, mesh, &effects)
    case (.newcomer(let number, let matched), .received(let bytes)):
      classify(id, session: number, matched: matched, bytes, mesh, &effects)
    case (.tunnel, .received(let bytes)): receive(bytes, ofTunnel: id, mesh, &effects)
    case (.tunnel, .closed): loseTunnel(of: tunnels.forget(id), mesh, &effects)
    case (.player, .opened), (.newcomer, .opened), (.tunnel, .opened): break
    }
    return true
  }

  private mutating func noteRejections() {
    events += charDoors.rejections.map(DoorEvent.charDoor)
    charDoors.rejections.clear()
  }

  private mutating func checkClients(canReport: Bool, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let now = mesh.now.monotonic
    var tally = ReportTally()
    for number in sessions.keys.sorted() {
      guard let index = sessions.index(forKey: number) else { continue }
      if let report = sessions.values[index].tunnel?.report { tally.add(report) }
      let (client, player) = (sessions.values[index].client, sessions.values[index].door.player)
      clients.collect(from: &sessions.values[index].door.inspector, of: client, at: now, &effects)
      if let player, clients.isBlocked(account: player.key.account, at: now) { run(.expel, number, mesh, &effects) }
    }
    clients.tick(canReport: canReport, tally: tally, mesh, &effects)
    if settings.sessions.checks != nil { settings.sessions.checks = clients.packetRules }
    events += clients.takeEvents().map(DoorEvent.finding)
  }

  // MARK: Map door

  private mutating func openSession(
    _ client: PlainConnectionID, _ origin: ClientOrigin, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> UInt64 {
    // Starting from the clock keeps the numbers apart from those of this host's previous run.
    lastSession = (lastSession == 0 ? mesh.now.wall : lastSession) &+ 1
    let door = MapDoor(
      id: DoorID(host: mesh.ownHost, number: lastSession), packets: settings.packets?.sent,
      fromClient: settings.packets?.received, settings: settings.sessions)
    sessions[lastSession] = DoorSession(door: door, client: client, origin: origin)
    if !isBridgeReached { run(.bridgeClosed, lastSession, mesh, &effects) }
    return lastSession
  }

  private mutating func run(
    _ input: MapDoorInput, _ number: UInt64, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let index = sessions.index(forKey: number) else { return }
    var output = spareOutput.take() ?? MapDoorEffects(buffer: effects.buffer)
    output.reuse(with: effects.buffer)
    defer { spareOutput = output }
    var hasNews: Bool = false
    // In place: each read of a session from the table copies all of it.
    func handle(_ session: inout DoorSession) -> (PlainConnectionID, Bool, Bool, DoorPlayer?, DoorSession.Stream?, Bool)
    {
      let (wasKnown, wasMovable) = (session.door.player != nil, session.door.isMovable)
      session.door.handle(input, now: mesh.now, into: &output)
      hasNews = session.door.inspector?.hasNews == true
      return (session.client, wasKnown, wasMovable, session.door.player, session.stream, session.tunnel != nil)
    }
    let (client, wasKnown, wasMovable, player, stream, isTunnelled) = handle(&sessions.values[index])
    if !wasKnown, let player {
      guard clients.identify(client, as: player.key.account, at: mesh.now.monotonic) else {
        if sessions.removeValue(forKey: number)?.tunnel != nil { tunnels.close(client, .protocolError, &effects) }
        return effects.actions.append(.reset(client))
      }
      effects.actions.append(.greeted(client))
    }
    if output.closesClient != nil || hasNews {
      clients.collect(from: &sessions.values[index].door.inspector, of: client, at: mesh.now.monotonic, &effects)
    }
    for report in output.reports { effects.sendToBridge(.door(number: number, report)) }
    // The bridge keeps this with the session that the reports above have opened.
    if case .bridgeOpened = input {
      reportMovable(number, &effects)
    } else if !wasMovable {
      reportMovable(number, &effects)
    }
    for message in output.toClient { bytesSent &+= UInt64(message.count) }
    if isTunnelled {
      sessions.values[index].sendThroughTunnel(output, keys: tunnels.keys, now: mesh.now, &effects)
    } else {
      for message in output.toClient { effects.actions.append(.write(client, message)) }
    }
    if let stream { for packets in output.toServer { effects.send(packets, on: stream.number, to: stream.reign.host) } }
    if output.closesServer { closeStream(of: number, &effects) }
    if let reign = output.opensServer { openStream(of: number, to: reign, mesh, &effects) }
    effects.schedule(output.deadlines, for: .door)
    let account = player?.key.account ?? 0
    for event in output.events { events.append(.mapDoor(account, event)) }
    guard let end = output.closesClient else {
      if isTunnelled { confirmReEntry(of: number, mesh, &effects) }
      return
    }
    closeStream(of: number, &effects)
    if let tunnel = sessions.removeValue(forKey: number)?.tunnel {
      tunnels.close(client, tunnel.reason(for: end), &effects)
    } else if end != .clientClosed {
      effects.actions.append(.close(client))
    }
    clients.note(end, of: client, at: mesh.now.monotonic, &effects)
    events.append(.mapDoorEnded(account, end))
  }

  private func reportMovable(_ number: UInt64, _ effects: inout RathenaEffects) {
    guard let session = sessions[number], session.door.isMovable else { return }
    effects.sendToBridge(.door(number: number, .movable(session.origin.side)))
  }

  private func sessions(where isIncluded: (DoorSession) -> Bool) -> [UInt64] {
    sessions.compactMap { isIncluded($0.value) ? $0.key : nil }.sorted()
  }

  // MARK: Tunnels

  /// Tells a tunnel from a game client by its first bytes.
  private mutating func classify(
    _ client: PlainConnectionID, session number: UInt64, matched: Int, _ bytes: UnsafeRawBufferPointer,
    _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    let expected = TunnelReader.preamble[matched...]
    guard zip(expected, bytes).allSatisfy({ $0 == $1 }) else {
      connections[client] = .player(session: number)
      return (TunnelReader.preamble.prefix(matched) + bytes).withUnsafeBytes {
        run(.client($0), number, mesh, &effects)
      }
    }
    guard bytes.count >= expected.count else {
      connections[client] = .newcomer(session: number, matched: matched + bytes.count)
      return
    }
    guard let origin = sessions.removeValue(forKey: number)?.origin, let secret = settings.secret else { return }
    connections[client] = .tunnel
    tunnels.secret = secret
    tunnels.open(client, from: origin, now: mesh.now)
    guard tunnels.count <= Door.tunnelsPerPlayer * settings.playerLimit else {
      tunnels.close(client, .full, &effects)
      return
    }
    if !isWatchingTunnels { watchTunnels(mesh, &effects) }
    receive(UnsafeRawBufferPointer(rebasing: bytes[expected.count...]), ofTunnel: client, mesh, &effects)
  }

  private mutating func receive(
    _ bytes: UnsafeRawBufferPointer, ofTunnel client: PlainConnectionID, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) {
    do throws(TunnelEnd) {
      guard let requests = try? tunnels.read(bytes, on: client, now: mesh.now) else { throw .protocolError }
      for request in requests {
        for order in try tunnels.handle(request, on: client, mesh, &effects) {
          try carryOut(order, of: client, mesh, &effects)
        }
      }
    } catch {
      if let number = tunnels.close(client, error, &effects) { run(.clientClosed, number, mesh, &effects) }
    }
  }

  private mutating func carryOut(
    _ order: Tunnels.Order, of client: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) throws(TunnelEnd) {
    switch (order, tunnels.session(on: client)) {
    case (.open(let tunnel, let origin), _):
      guard !isFull else { throw .full }
      let number = openSession(client, origin, mesh, &effects)
      sessions[number]?.tunnel = tunnel
      tunnels.attach(number, to: client, &effects)
      guard var session = tunnel.resumption?.ticket.session else { return }
      if !mesh.mayKeepStreams(session.checkpoint.reign) { session.checkpoint.isServed = false }
      run(.resume(session), number, mesh, &effects)
    case (.data(let bytes), let number?):
      guard sessions[number]?.tunnel?.resumption == nil else { throw .protocolError }
      bytes.withUnsafeBytes { run(.client($0), number, mesh, &effects) }
    case (.report(let report), let number?):
      clients.note(report, after: sessions[number]?.tunnel?.report, of: client, at: mesh.now.monotonic)
      sessions[number]?.tunnel?.report = report
    case (.ping, let number?):
      sessions[number]?.sendThroughTunnel(
        MapDoorEffects(buffer: effects.buffer), keys: tunnels.keys, now: mesh.now, &effects)
    case (.bye, _): throw .sessionOver
    case (_, nil): break
    }
  }

  /// A session whose stream is gone continues once the bridge has granted it. While no bridge serves, the client is kept waiting
  /// like any other, and the claim is judged later.
  private mutating func confirmReEntry(of number: UInt64, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard sessions[number]?.tunnel?.resumption != nil, let session = sessions[number], session.stream == nil,
      !session.door.isResuming || !isBridgeReached || session.door.isClaimOverdue(now: mesh.now)
    else { return }
    confirm(number, delivered: nil, mesh, &effects)
  }

  private mutating func confirm(
    _ number: UInt64, delivered: UInt64?, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let client = sessions[number]?.client,
      let backlog = sessions[number]?.tunnel?.confirm(delivered: delivered, to: client, &effects)
    else { return }
    backlog.withUnsafeBytes { run(.client($0), number, mesh, &effects) }
  }

  /// A link to a dead host stays up for a long time, and without a bridge nobody announces the next reign.
  private mutating func abandonTakeovers(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard isWatchingTunnels else { return }
    for number in sessions(where: { $0.door.isResuming && $0.stream.map { mesh.mayKeepStreams($0.reign) } == false }) {
      closeStream(of: number, &effects)
      run(.serverClosed, number, mesh, &effects)
    }
  }

  /// The tunnel has closed without `bye`. A client with a ticket may come back, here or at another door.
  private mutating func loseTunnel(of session: UInt64?, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard let session else { return }
    guard sessions[session]?.tunnel?.hasTicket == true else { return run(.clientClosed, session, mesh, &effects) }
    sessions[session]?.tunnel?.lostAt = mesh.now.monotonic
  }

  /// Once a second, while there are tunnels or sessions that have lost theirs.
  private mutating func watchTunnels(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let now = mesh.now
    for client in tunnels.silent(now: now) { loseTunnel(of: tunnels.close(client, nil, &effects), mesh, &effects) }
    abandonTakeovers(mesh, &effects)
    for number in sessions(where: { $0.door.isResuming }) { confirmReEntry(of: number, mesh, &effects) }
    let lost = sessions(where: { $0.tunnel?.lostAt != nil })
    for number in lost where sessions[number]?.tunnel?.isAbandoned(now: now) == true {
      run(.clientClosed, number, mesh, &effects)
    }
    isWatchingTunnels = tunnels.count > 0 || !lost.isEmpty
    guard isWatchingTunnels else { return }
    effects.schedule(Door.tunnelTimer, for: .door, at: now.monotonic &+ Nanoseconds.seconds(1))
  }

  // MARK: Streams to map hosts

  private mutating func openStream(
    of session: UInt64, to reign: Reign, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    // A session has one stream at a time.
    if let former = sessions[session]?.stream { streams[former.number] = nil }
    lastStream &+= 1
    let number = sessions[session]?.origin.alias?.stream(counter: lastStream) ?? lastStream
    streams[number] = (session, reign.host)
    sessions[session]?.openStream(number, to: reign, mesh, &effects)
    if sessions[session]?.stream?.isWaiting == true { links.want(reign.host, &effects) }
  }

  private mutating func closeStream(of session: UInt64, _ effects: inout RathenaEffects) {
    guard let stream = sessions[session]?.stream.take() else { return }
    streams[stream.number] = nil
    if !stream.isWaiting { effects.send(.leave(stream.number), to: stream.reign.host) }
  }

  private mutating func loseStreams(
    _ mesh: any MeshView, _ effects: inout RathenaEffects, where isLost: (DoorSession.Stream) -> Bool
  ) {
    for number in sessions(where: { $0.stream.map(isLost) ?? false }) {
      closeStream(of: number, &effects)
      run(.serverClosed, number, mesh, &effects)
    }
  }

  private mutating func receive(
    bundle: UnsafeRawBufferPointer, from host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    var decoder = decoders.removeValue(forKey: host) ?? BundleDecoder()
    if decoder.expand(bundle, { receive(.toClient($0, $1), from: host, mesh, &effects) }) {
      decoders[host] = decoder
    } else {
      // The streams would go on with a gap.
      loseStreams(mesh, &effects) { $0.reign.host == host }
      effects.commands += [.report(host), .breakLink(host)]
    }
  }

  private mutating func receive(
    _ message: PlayerMessage, from host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let (number, peer) = streams[message.stream], peer == host else { return }
    switch message {
    case .opened:
      sessions[number]?.introduce(to: mesh.host(host), addressTrustClass: settings.addressTrustClass, &effects)
      run(.serverOpened, number, mesh, &effects)
    case .takenOver(_, let delivered):
      guard sessions[number]?.door.isResuming == true else { return }
      sessions[number]?.stream?.isKept = true
      run(.serverTakenOver, number, mesh, &effects)
      confirm(number, delivered: delivered, mesh, &effects)
    case .passedOn: if sessions[number]?.stream?.isKept == true { run(.serverPassedOn, number, mesh, &effects) }
    case .toClient(_, let bytes): run(.server(bytes), number, mesh, &effects)
    case .ended, .forcedOut:
      // The owner would keep the last output for another door.
      if sessions[number]?.stream?.isKept == true { effects.send(.leave(message.stream), to: host) }
      streams[message.stream] = nil
      sessions[number]?.stream = nil
      let input: MapDoorInput = if case .forcedOut = message { .forcedOut } else { .serverClosed }
      run(input, number, mesh, &effects)
    case .open, .toServer, .leave, .address, .keep, .mark, .takeOver:
      assertionFailure("a door's message was routed to a door")
    }
  }
}

extension MeshView {
  /// Whether a stream of this reign may still be there to take over.
  fileprivate func mayKeepStreams(_ reign: Reign) -> Bool {
    if let owner = placement(of: reign.shard)?.owner, owner.epoch > reign.epoch, owner.host != reign.host {
      return false
    }
    return isAlive(reign.host) && reaches(reign.host)
  }
}
