package import RathenaProtocol
package import Wire

package enum DoorInput {
  /// For each accepted connection, `Door.admits` comes first.
  case charClient(PlainConnectionID, from: AddressAlias?, side: PlayerSide = .unknown)
  /// `address` is the IPv4 address behind the alias.
  case player(PlainConnectionID, from: AddressAlias?, address: UInt32? = nil, side: PlayerSide = .unknown)
  /// Answers one of `questions`. Nil: there is no map door.
  case chosen(PlainConnectionID, LinkAddress?)
  /// A map host's message about a player stream.
  case stream(PlayerMessage, from: HostID)
  case verdict(door: UInt64, DoorVerdict)
  /// This reign has begun, so earlier reigns of other hosts have ended.
  case reignBegan(Reign)
  /// The players of this reign must leave their map-server.
  case leave(Reign, atOnce: Bool)
  case bridgeOpened
  case bridgeClosed
  /// Whether the serving bridge understands `DoorReport.movable`.
  case bridgeMovesPlayers(Bool)
  /// Whether the serving bridge understands `DoorReport.intent`.
  case bridgeReadsIntents(Bool)
  /// Whether the serving bridge understands `ClientIntent.typed`.
  case bridgeReadsTypedText(Bool)
  case clientRules(ClientRules, isTableMeasured: Bool)
  case blocks(BlockList)
  /// Comes once a second. `canReport`: the serving bridge understands `ClientReport`.
  case tick(canReport: Bool)
  case linkUp(HostID)
  case linkDown(HostID)
  case placementChanged
  case deadline(Timer)
}

package enum DoorEvent: Sendable {
  /// A client was rejected at the char door.
  case charDoor(CharDoorEnd)
  /// Of a player at the map door, by account.
  case mapDoor(UInt32, MapDoorEvent)
  case mapDoorEnded(UInt32, MapDoorEnd)
  case finding(ClientFinding)
}

/// A player whose socket is at this host's map door.
package struct DoorGuest: Hashable, Sendable {
  package var player: PlayerKey
  /// The reign that serves the player, or did so last.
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
    /// Nil when client connections cannot be split into packets.
    package var packets: (received: FrameTable, sent: FrameTable)?
  }

  /// Clients leave the char door within seconds.
  private static let charClientLimit: Int = 4_096

  private struct CharSession {
    var door: CharDoor
    let alias: AddressAlias?
    let side: PlayerSide
    var server: PlainConnectionID?
  }

  private struct Session {
    var door: MapDoor
    let client: PlainConnectionID
    let alias: AddressAlias?
    let address: UInt32?
    let side: PlayerSide
    var stream: Stream?
  }

  private struct Stream {
    let number: UInt64
    let reign: Reign
    /// The link to the owner is not up yet.
    var isWaiting: Bool
  }

  private enum Connection {
    case charClient
    case charServer(client: PlainConnectionID)
    case player(session: UInt64)
  }

  package var settings: Settings = Settings()
  /// The owner of this role empties both lists.
  package var events: [DoorEvent] = []
  /// Clients that have selected a character and need a map door.
  package var questions: [(client: PlainConnectionID, question: CharDoorQuestion, side: PlayerSide)] = []

  private var connections: [PlainConnectionID: Connection] = [:]
  private var clients: ClientGuard = ClientGuard()
  private var charSessions: [PlainConnectionID: CharSession] = [:]
  private var sessions: [UInt64: Session] = [:]
  /// The session of each open stream, and the only host that may answer on it.
  private var streams: [UInt64: (session: UInt64, host: HostID)] = [:]
  /// Reused, so that a packet allocates nothing.
  private var spareOutput: MapDoorEffects?
  private var wantedLinks: Set<HostID> = []
  private var bridgeMovesPlayers: Bool = false
  private var isBridgeReached: Bool = false
  private var bridgeReadsIntents: Bool = false
  private var bridgeReadsTypedText: Bool = false
  private var lastSession: UInt64 = 0
  private var lastStream: UInt64 = 0
  private var lastConnection: UInt64 = RathenaRole.door.connectionBase

  package init() {}

  package var isFull: Bool { sessions.count >= settings.playerLimit }

  /// Sorted by account.
  package var guests: [DoorGuest] {
    unsortedGuests.sorted { ($0.player.account, $0.player.character) < ($1.player.account, $1.player.character) }
  }

  package var unsortedGuests: [DoorGuest] {
    sessions.values.compactMap { session in
      guard let key = session.door.player?.key else { return nil }
      return DoorGuest(
        player: key, reign: session.door.reign, place: session.door.place, isServed: session.door.isServed)
    }
  }

  /// For diagnostics.
  package func situation(of account: UInt32) -> [String] {
    sessions(where: { $0.door.player?.key.account == account }).compactMap { sessions[$0]?.door.situation }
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
    case .charClient(let client, let alias, let side):
      guard charSessions.count < Door.charClientLimit else { return effects.actions.append(.close(client)) }
      connections[client] = .charClient
      charSessions[client] = CharSession(
        door: CharDoor(mapServers: settings.announcedAddress), alias: alias, side: side)
    case .player(let client, let alias, let address, let side):
      openSession(client, alias, address, side, mesh, &effects)
    case .chosen(let client, let address): run(.door(address), client, mesh, &effects)
    case .stream(let message, let host): receive(message, from: host, mesh, &effects)
    case .verdict(let number, let verdict): run(.verdict(verdict), number, mesh, &effects)
    case .reignBegan(let new):
      // A host that keeps the shard in the next epoch keeps its map-server.
      loseStreams(mesh, &effects) {
        $0.reign.shard == new.shard && $0.reign.epoch < new.epoch && $0.reign.host != new.host
      }
    case .leave(let reign, let atOnce):
      for number in sessions(where: { $0.door.reign == reign }) { run(.move(atOnce: atOnce), number, mesh, &effects) }
    case .bridgeOpened, .bridgeClosed:
      isBridgeReached = if case .bridgeOpened = input { true } else { false }
      if isBridgeReached { clients.bridgeOpened() }
      for number in sessions.keys.sorted() {
        run(isBridgeReached ? .bridgeOpened : .bridgeClosed, number, mesh, &effects)
      }
    case .bridgeMovesPlayers(let moves):
      guard moves != bridgeMovesPlayers else { return }
      bridgeMovesPlayers = moves
      if isBridgeReached { for number in sessions.keys.sorted() { reportMovable(number, &effects) } }
    case .bridgeReadsIntents(let reads):
      defer { bridgeReadsIntents = reads }
      guard reads, !bridgeReadsIntents, isBridgeReached else { return }
      for number in sessions(where: { $0.door.isUnreadable }) {
        effects.sendToBridge(.door(number: number, .intent(.unreadable)))
      }
    case .bridgeReadsTypedText(let reads): bridgeReadsTypedText = reads
    case .clientRules(let rules, let isTableMeasured):
      clients.adopt(rules, isTableMeasured: isTableMeasured)
      settings.sessions.checks = clients.packetRules
    case .blocks(let list): clients.adopt(list, at: mesh.now.monotonic)
    case .tick(let canReport): checkClients(canReport: canReport && isBridgeReached, mesh, &effects)
    case .linkUp(let host):
      for number in sessions(where: { $0.stream?.isWaiting == true && $0.stream?.reign.host == host }) {
        sessions[number]?.stream?.isWaiting = false
        guard let stream = sessions[number]?.stream else { continue }
        effects.send(.open(stream.number, stream.reign.shard, stream.reign.epoch), to: host)
      }
    case .linkDown(let host): loseStreams(mesh, &effects) { $0.reign.host == host && !$0.isWaiting }
    case .placementChanged: if settings.isOpen { wantLinks(mesh, &effects) }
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
    guard let connection = connections[id] else { return false }
    if case .received(let bytes) = input, !clients.meter(bytes.count, on: id, at: mesh.now.monotonic, &effects) {
      return true
    }
    if case .closed = input { connections[id] = nil }
    switch (connection, input) {
    case (.player(let number), .received(let bytes)): run(.client(bytes), number, mesh, &effects)
    case (.player(let number), .closed): run(.clientClosed, number, mesh, &effects)
    case (.charClient, .received(let bytes)): run(.client(bytes), id, mesh, &effects)
    case (.charClient, .closed): run(.clientClosed, id, mesh, &effects)
    case (.charServer(let client), .opened): run(.serverOpened, client, mesh, &effects)
    case (.charServer(let client), .received(let bytes)): run(.server(bytes), client, mesh, &effects)
    case (.charServer(let client), .closed): run(.serverClosed, client, mesh, &effects)
    case (.player, .opened), (.charClient, .opened): break
    }
    return true
  }

  private mutating func checkClients(canReport: Bool, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let now = mesh.now.monotonic
    for number in sessions.keys.sorted() {
      guard let index = sessions.index(forKey: number) else { continue }
      let (client, player) = (sessions.values[index].client, sessions.values[index].door.player)
      clients.collect(from: &sessions.values[index].door.inspector, of: client, at: now)
      if let player, clients.isBlocked(account: player.key.account, at: now) { run(.expel, number, mesh, &effects) }
    }
    clients.tick(canReport: canReport, mesh, &effects)
    if settings.sessions.checks != nil { settings.sessions.checks = clients.packetRules }
    events += clients.takeEvents().map(DoorEvent.finding)
  }

  // MARK: Char door

  private mutating func run(
    _ input: CharDoorInput, _ client: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    var output = CharDoorEffects(buffer: effects.buffer)
    charSessions[client]?.door.handle(input, into: &output)
    if output.opensServer, let account = charSessions[client]?.door.account {
      guard clients.identify(client, as: account, at: mesh.now.monotonic, &effects) else {
        charSessions[client] = nil
        return
      }
      lastConnection += 1
      let server = PlainConnectionID(lastConnection)
      connections[server] = .charServer(client: client)
      charSessions[client]?.server = server
      effects.actions += [.greeted(client), .open(server, .charServer(from: charSessions[client]?.alias))]
    }
    let server = charSessions[client]?.server
    if let server { for message in output.toServer { effects.actions.append(.write(server, message)) } }
    for message in output.toClient { effects.actions.append(.write(client, message)) }
    if let reason = output.closes {
      clients.note(reason, of: client, at: mesh.now.monotonic)
      charSessions[client] = nil
      for case let connection? in [client, server] { effects.actions.append(.close(connection)) }
      if reason != .clientClosed, reason != .serverClosed { events.append(.charDoor(reason)) }
    } else if let question = output.asksForDoor, let side = charSessions[client]?.side {
      questions.append((client, question, side))
    }
  }

  // MARK: Map door

  private mutating func openSession(
    _ client: PlainConnectionID, _ alias: AddressAlias?, _ address: UInt32?, _ side: PlayerSide,
    _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard !isFull else { return effects.actions.append(.close(client)) }
    // Starting from the clock keeps the numbers apart from those of this host's previous run.
    lastSession = (lastSession == 0 ? mesh.now.wall : lastSession) &+ 1
    let door = MapDoor(
      id: DoorID(host: mesh.ownHost, number: lastSession), packets: settings.packets?.sent,
      fromClient: settings.packets?.received, settings: settings.sessions)
    sessions[lastSession] = Session(door: door, client: client, alias: alias, address: address, side: side)
    connections[client] = .player(session: lastSession)
    if !isBridgeReached { run(.bridgeClosed, lastSession, mesh, &effects) }
  }

  private mutating func run(
    _ input: MapDoorInput, _ number: UInt64, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let index = sessions.index(forKey: number) else { return }
    var output = spareOutput.take() ?? MapDoorEffects(buffer: effects.buffer)
    output.reuse(with: effects.buffer)
    defer { spareOutput = output }
    // In place: each read of a session from the table copies all of it.
    func handle(_ session: inout Session, _ reportsTypedText: Bool)
      -> (PlainConnectionID, Bool, Bool, DoorPlayer?, Stream?)
    {
      let (wasKnown, wasMovable) = (session.door.player != nil, session.door.isMovable)
      session.door.reportsTypedText = reportsTypedText
      session.door.handle(input, now: mesh.now, into: &output)
      return (session.client, wasKnown, wasMovable, session.door.player, session.stream)
    }
    let (client, wasKnown, wasMovable, player, stream) = handle(&sessions.values[index], bridgeReadsTypedText)
    if !wasKnown, let player {
      guard clients.identify(client, as: player.key.account, at: mesh.now.monotonic, &effects) else {
        sessions[number] = nil
        return
      }
      effects.actions.append(.greeted(client))
    }
    if output.closesClient != nil || sessions.values[index].door.inspector?.hasNews == true {
      clients.collect(from: &sessions.values[index].door.inspector, of: client, at: mesh.now.monotonic)
    }
    for report in output.reports {
      if case .intent = report, !bridgeReadsIntents { continue }
      effects.sendToBridge(.door(number: number, report))
    }
    // The bridge keeps this with the session that the reports above have opened.
    if case .bridgeOpened = input {
      reportMovable(number, &effects)
    } else if !wasMovable {
      reportMovable(number, &effects)
    }
    for message in output.toClient { effects.actions.append(.write(client, message)) }
    if let stream { for packets in output.toServer { effects.send(packets, on: stream.number, to: stream.reign.host) } }
    if output.closesServer { closeStream(of: number, &effects) }
    if let reign = output.opensServer { openStream(of: number, to: reign, mesh, &effects) }
    effects.schedule(output.deadlines, for: .door)
    let account = player?.key.account ?? 0
    for event in output.events { events.append(.mapDoor(account, event)) }
    guard let end = output.closesClient else { return }
    clients.note(end, of: client, at: mesh.now.monotonic, &effects)
    closeStream(of: number, &effects)
    sessions[number] = nil
    if end != .clientClosed { effects.actions.append(.close(client)) }
    events.append(.mapDoorEnded(account, end))
  }

  private func reportMovable(_ number: UInt64, _ effects: inout RathenaEffects) {
    guard bridgeMovesPlayers, let session = sessions[number], session.door.isMovable else { return }
    effects.sendToBridge(.door(number: number, .movable(session.side)))
  }

  private func sessions(where isIncluded: (Session) -> Bool) -> [UInt64] {
    sessions.compactMap { isIncluded($0.value) ? $0.key : nil }.sorted()
  }

  // MARK: Streams to map hosts

  private mutating func openStream(
    of session: UInt64, to reign: Reign, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    // A session has one stream at a time.
    if let former = sessions[session]?.stream { streams[former.number] = nil }
    lastStream &+= 1
    let number = sessions[session]?.alias?.stream(counter: lastStream) ?? lastStream
    let isReachable = reign.host == mesh.ownHost || mesh.isLinked(to: reign.host)
    sessions[session]?.stream = Stream(number: number, reign: reign, isWaiting: !isReachable)
    streams[number] = (session, reign.host)
    if isReachable {
      effects.send(.open(number, reign.shard, reign.epoch), to: reign.host)
    } else if wantedLinks.insert(reign.host).inserted {
      effects.commands.append(.wantLink(reign.host, true, forPlayers: true))
    }
  }

  private mutating func closeStream(of session: UInt64, _ effects: inout RathenaEffects) {
    guard let stream = sessions[session]?.stream.take() else { return }
    streams[stream.number] = nil
    if !stream.isWaiting { effects.send(.leave(stream.number), to: stream.reign.host) }
  }

  private mutating func loseStreams(
    _ mesh: any MeshView, _ effects: inout RathenaEffects, where isLost: (Stream) -> Bool
  ) {
    for number in sessions(where: { $0.stream.map(isLost) ?? false }) {
      closeStream(of: number, &effects)
      run(.serverClosed, number, mesh, &effects)
    }
  }

  private mutating func receive(
    _ message: PlayerMessage, from host: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let (number, peer) = streams[message.stream], peer == host else { return }
    switch message {
    case .opened:
      let owner = mesh.host(host)
      sessions[number]?.door.inspector?.untrustedHost = owner.trustClass == 0 ? nil : host
      if let address = sessions[number]?.address, owner.revision >= .mapState,
        owner.trustClass <= settings.addressTrustClass
      {
        effects.send(.address(message.stream, address), to: host)
      }
      run(.serverOpened, number, mesh, &effects)
    case .toClient(_, let bytes): run(.server(bytes), number, mesh, &effects)
    case .ended:
      streams[message.stream] = nil
      sessions[number]?.stream = nil
      run(.serverClosed, number, mesh, &effects)
    case .open, .toServer, .leave, .address: assertionFailure("a door's message was routed to a door")
    }
  }

  /// Keeps links to all hosts that may serve this door's players, so that no player waits for a handshake.
  private mutating func wantLinks(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    var wanted = Set(mesh.placements.filter { $0.shard != .bridge }.flatMap(\.members))
    wanted.formUnion(sessions.values.compactMap { $0.stream?.reign.host })
    // A standby bridge also sends players to doors, so it needs their offers.
    wanted.formUnion(mesh.hosts(withRole: .bridge).map(\.id).filter(mesh.isAlive))
    wanted.remove(mesh.ownHost)
    for host in wantedLinks.subtracting(wanted).sorted() + wanted.subtracting(wantedLinks).sorted() {
      effects.commands.append(.wantLink(host, wanted.contains(host), forPlayers: true))
    }
    wantedLinks = wanted
  }
}
