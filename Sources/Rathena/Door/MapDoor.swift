package import RathenaProtocol
package import Wire

/// One player's connection at a map door: his socket stays here for his whole stay, whatever becomes of the map-servers
/// that serve him.
///
/// A pure value for one connection. See "Re-entry" in `docs/design/bridge.md`.
package struct MapDoor {
  /// What a client may say before a map-server is there for the first time.
  package static let earlyLimit: Int = 8_192
  /// What a map-server says before it lets a player in: a few bytes.
  package static let heldLimit: Int = 1_024
  /// Limits the intents that one client can make its door report.
  private static let intentRate: Rate = Rate(4, burst: 16)
  /// A crash that a player's arrival causes comes within this time after the map has loaded.
  private static let settlingTime: UInt64 = Nanoseconds.seconds(1)

  private enum Side { case toClient, toServer }

  package let id: DoorID
  package let settings: MapDoorSettings
  package private(set) var counters: MapDoorCounters = MapDoorCounters()
  /// Known since the first packet.
  package var player: DoorPlayer? { entry.player }
  /// Whose map-server serves him, did so last, or is being reached.
  package var reign: Reign? { entry.reign }

  var inspector: PacketInspector?

  private var entry: ServerEntry
  private var ofClient: FrameCutter
  private var ofServer: FrameCutter
  /// Whose bytes pass as they come, because nobody can cut them.
  private var isClientRaw: Bool
  private var isServerRaw: Bool

  /// As it came; each map-server gets it.
  private var first: [UInt8] = []
  private var early: [UInt8] = []
  /// Bytes that have come from the client, and on the current stream.
  private var consumed: (client: UInt64, server: UInt64) = (0, 0)
  /// It has been told that it may go.
  private var isLeaving: Bool = false
  /// It loads a map. What it says of the world before that is void, and a map-server answers nothing until it is there.
  private var isLoading: Bool = false
  /// The map-server runs its login steps for a player who was already in the game.
  private var isRepeatingLogin: Bool = false
  private var lastHeard: UInt64 = 0
  private var serverLastHeard: UInt64 = 0
  /// When the client asked for the time; nil: the map-server has said something since.
  private var unansweredSince: UInt64?
  private var standing: Standing = Standing()
  /// Since when he is to leave his map-server.
  private var movesSince: UInt64?
  private var losses: (since: UInt64, count: Int) = (0, 0)
  private var loadedAt: UInt64 = 0
  /// The reign whose map-server was lost after the player had settled there, until the re-entry.
  private var lostWhileSettled: Reign?
  private var intentBudget: Allowance = Allowance()
  private var memory: ClientMemory = ClientMemory()
  /// Separate, so that chat cannot crowd out a request.
  private var typedBudget: Allowance = Allowance()

  /// - Parameter packets: of the client's version (`FrameTable.client`). Without them bytes pass as they come, and he is never
  ///   re-entered. `fromClient` has the lengths of the client's packets where they differ.
  package init(
    id: DoorID, packets: FrameTable?, fromClient: FrameTable? = nil, settings: MapDoorSettings = MapDoorSettings()
  ) {
    self.id = id
    self.settings = settings
    entry = ServerEntry(id: id, settings: settings)
    inspector = settings.checks.map(PacketInspector.init)
    isClientRaw = packets == nil
    isServerRaw = packets == nil
    ofClient = FrameCutter(table: fromClient ?? packets ?? .toMapServer)
    ofServer = FrameCutter(table: packets ?? .toMapServer)
  }

  package mutating func handle(_ input: MapDoorInput, now: Now, into effects: inout MapDoorEffects) {
    guard phase != .ended else { return }
    defer { if phase == .ended { early = [] } }
    guard phase != .redirected else {
      guard case .client(let bytes) = input else { return entry.awaitClose(input, into: &effects) }
      return receiveOfClient(bytes, now: now, into: &effects)
    }
    switch input {
    case .client(let bytes):
      let wasUnreadable = isUnreadable
      receiveOfClient(bytes, now: now, into: &effects)
      if isUnreadable, !wasUnreadable { effects.reports.append(.intent(.unreadable)) }
      if inspector?.expels == true { expel(into: &effects) }
    case .expel: expel(into: &effects)
    case .clientClosed: entry.end(.clientClosed, into: &effects)
    case .resume(let session): resume(session, now: now, into: &effects)
    case .serverTakenOver: entry.serverTakenOver(into: &effects)
    case .serverPassedOn: entry.end(.passedOn, into: &effects)
    case .verdict(let verdict): receive(verdict, now: now, into: &effects)
    case .serverOpened: openServer(now: now, into: &effects)
    case .server(let bytes): receiveOfServer(bytes, now: now, into: &effects)
    case .forcedOut where phase == .playing:
      entry.end(!isLeaving && now.monotonic &- lastHeard >= settings.silence ? .silent : .left, into: &effects)
    // rAthena also closes on an entry that comes too early.
    case .serverClosed, .forcedOut: loseServer(now: now, into: &effects)
    case .bridgeClosed: entry.bridgeClosed()
    case .bridgeOpened:
      entry.bridgeOpened(now: now, into: &effects)
      if isUnreadable { effects.reports.append(.intent(.unreadable)) }
    case .deadline(let timer):
      if entry.fire(timer, lastHeard: lastHeard, now: now, into: &effects) { leaveServer(now: now, into: &effects) }
    }
  }

  /// Where he stands, by the packets that have passed.
  package var place: DoorPlace? { standing.place }
  package var isServed: Bool { phase == .playing }
  /// The client has loaded its map after a re-entry, and the map-server still lacks a part of the character.
  var awaitsWorld: Bool { isRepeatingLogin && !isLoading && !isServerRaw }

  /// The map-server says nothing more to a player whose crossing or entry waits for a bridge.
  var awaitsBridge: Bool { entry.isBridgeAway && unansweredSince != nil }

  /// The player is known, but the client's packets cannot be told apart.
  var isUnreadable: Bool { isClientRaw && player != nil && phase != .ended }

  var isMovable: Bool {
    player != nil && !isClientRaw && !isServerRaw && !entry.isArriving && !isResuming && phase != .redirected
      && phase != .ended && !entry.staysHere
  }

  /// The ends of the last whole packets of the client and of the current stream.
  var offsets: (client: UInt64, server: UInt64) {
    (consumed.client &- UInt64(ofClient.remainder.count), consumed.server &- UInt64(ofServer.remainder.count))
  }

  var isResuming: Bool { entry.isResuming }

  func isClaimOverdue(now: Now) -> Bool { entry.isClaimOverdue(now: now) }
  private var phase: ServerEntry.Phase { entry.phase }

  /// Nil while no other door could continue the session.
  var checkpoint: DoorCheckpoint? {
    guard entry.isIn, isMovable, !isLeaving, let reign, let place else { return nil }
    var checkpoint = DoorCheckpoint(reign: reign, place: place)
    (checkpoint.isDead, checkpoint.isServed) = (standing.isDead, isServed)
    (checkpoint.isLoading, checkpoint.isRepeatingLogin) = (isLoading, isRepeatingLogin)
    if case .reenter(_, let from, let goal, let isDead, _)? = entry.limbo?.question {
      (checkpoint.reign, checkpoint.place, checkpoint.isDead) = (from, goal, isDead)
    }
    return checkpoint
  }

  func session(at checkpoint: DoorCheckpoint, now: Now) -> ResumedSession {
    ResumedSession(door: id, first: first, checkpoint: checkpoint, tick: standing.tick(now))
  }

  /// For whoever looks for a mistake.
  package var situation: String {
    "door \(phase) at \(reign.map { "\($0)" } ?? "no map-server"), in \(entry.isIn), loads \(isLoading), leaves \(isLeaving), limbo \(entry.limbo.map { "\($0)" } ?? "none")"
  }

  private mutating func expel(into effects: inout MapDoorEffects) {
    guard phase != .ended else { return }
    effects.toServer.clear()
    if !isServerRaw {
      write(.toClient, upTo: 3, into: &effects) { _, writer, _ in
        writer.command(ClientPacket.dismissal)
        writer.u8(ClientPacket.dismissedByStaff)
      }
    }
    entry.end(.expelled, into: &effects)
  }

  /// One message for the client or the map-server with all that `body` writes; none when it writes nothing.
  private mutating func write(
    _ side: Side, upTo maximum: Int, into effects: inout MapDoorEffects,
    _ body: (inout MapDoor, inout Writer, inout MapDoorEffects) -> Void
  ) {
    let buffer = effects.buffer
    guard let message = buffer.append(maximum: maximum, { body(&self, &$0, &effects) }) else { return }
    if side == .toClient { effects.toClient.append(message) } else { effects.toServer.append(message) }
  }

  // MARK: Packets of the client

  private mutating func receiveOfClient(
    _ bytes: UnsafeRawBufferPointer, now: Now, into effects: inout MapDoorEffects
  ) {
    lastHeard = now.monotonic
    consumed.client &+= UInt64(bytes.count)
    switch phase {
    case .greeting: greet(bytes, now: now, into: &effects)
    case .playing,
      .entering where !entry.isIn && !entry.awaitsFirstAnswer:
      var asksForTick: Bool = false
      write(.toServer, upTo: 2 * (ofClient.remainder.count + bytes.count), into: &effects) { door, writer, effects in
        door.cutOfClient(bytes, into: &effects) { door, packet, _ in
          guard door.mayPass(packet, now: now) else { return }
          if ClientPacket.command(of: packet) == ClientPacket.askTick { asksForTick = true }
          if door.isClientRaw { writer.append(packet) } else { ClientPacket.pass(packet, into: &writer) }
        }
        door.counters.toServer &+= UInt64(writer.count)
      }
      if asksForTick { answerForSilentServer(now: now, into: &effects) }
    case .redirected:
      var hasLoadedMap: Bool = false
      cutOfClient(bytes, into: &effects) { door, packet, _ in
        if ClientPacket.command(of: packet) == ClientPacket.loadEnd, !exchange(&door.isLoading, with: false) { hasLoadedMap = true }
      }
      entry.hearRedirected(hasLoadedMap: hasLoadedMap, now: now, into: &effects)
    case _ where entry.isIn:
      // An answer is never longer than its question.
      write(.toClient, upTo: 3 * (ofClient.remainder.count + bytes.count), into: &effects) { door, writer, effects in
        door.cutOfClient(bytes, into: &effects) { door, packet, _ in
          door.answerInLimbo(packet, now: now, into: &writer)
        }
        door.counters.toClient &+= UInt64(writer.count)
      }
    default: cutOfClient(bytes, into: &effects) { door, packet, effects in door.keep(packet, into: &effects) }
    }
  }

  /// Whole packets; bytes as they are where nobody can cut them.
  private mutating func cutOfClient(
    _ bytes: UnsafeRawBufferPointer, into effects: inout MapDoorEffects,
    _ body: (inout MapDoor, UnsafeRawBufferPointer, inout MapDoorEffects) -> Void
  ) {
    guard !isClientRaw else {
      inspector?.noteUnreadable(bytes.count)
      return body(&self, bytes, &effects)
    }
    // Out of the state while its packets are handled, so that it is not copied.
    var cutter = ofClient
    ofClient = FrameCutter(table: cutter.table)
    do {
      try cutter.cut(bytes) { packet in
        guard inspector?.passes(packet, isIn: entry.isIn, at: lastHeard) ?? true else { return }
        reportIntent(in: packet, into: &effects)
        body(&self, packet, &effects)
      }
      ofClient = cutter
    } catch {
      guard phase != .ended else { return }
      inspector?.note(error, at: lastHeard)
      guard inspector?.expels != true else { return }
      isClientRaw = true
      noteFault(error, into: &effects)
      // Nobody could find the end of his limbo.
      guard entry.limbo == nil || !entry.isIn else { return entry.end(.serverLost, into: &effects) }
      cutter.remainder.withUnsafeBytes { body(&self, $0, &effects) }
    }
  }

  private mutating func reportIntent(in packet: UnsafeRawBufferPointer, into effects: inout MapDoorEffects) {
    guard player != nil, phase != .ended, phase != .redirected else { return }
    if let typed = ClientIntent.typed(in: packet),
      typedBudget.take(of: MapDoor.intentRate, at: lastHeard)
    {
      effects.reports.append(.intent(typed))
    }
    guard let intent = ClientIntent(packet: packet) else { return }
    if intentBudget.take(of: MapDoor.intentRate, at: lastHeard) {
      effects.reports.append(.intent(intent))
    } else {
      counters.intentsDropped &+= 1
    }
  }

  private mutating func noteFault(_ fault: FrameFault, into effects: inout MapDoorEffects) {
    counters.unknownPackets &+= 1
    effects.events.append(.opaque(fault))
  }

  private mutating func greet(_ bytes: UnsafeRawBufferPointer, now: Now, into effects: inout MapDoorEffects) {
    let begun = ofClient.remainder
    let command = (begun + bytes.prefix(2)).withUnsafeBytes(ClientPacket.command)
    if !isClientRaw, let command, command != ClientPacket.enter {
      // A client of another version than this door was told, or an obfuscated one.
      (isClientRaw, isServerRaw) = (true, true)
      first = begun
      inspector?.note(.unknown(command), at: lastHeard)
      noteFault(.unknown(command), into: &effects)
    }
    cutOfClient(bytes, into: &effects) { door, packet, effects in
      guard door.phase == .greeting else { return door.keep(packet, into: &effects) }
      door.first.append(contentsOf: packet)
      // Of an unknown version a part may have come. If it is something else, the bridge knows no such player.
      guard let player = door.first.withUnsafeBytes({ try? ClientPacket.player(inFirst: $0) }) else { return }
      door.entry.beginToEnter(player, now: now, into: &effects)
    }
  }

  /// Until his first map-server is there.
  private mutating func keep(_ packet: UnsafeRawBufferPointer, into effects: inout MapDoorEffects) {
    guard early.count + packet.count <= MapDoor.earlyLimit else { return entry.end(.tooMuch, into: &effects) }
    early.append(contentsOf: packet)
  }

  private mutating func mayPass(_ packet: UnsafeRawBufferPointer, now: Now) -> Bool {
    guard !isClientRaw, let command = ClientPacket.command(of: packet) else { return true }
    standing.noteOfClient(command, now: now)
    // He was told that he may go, and plays on.
    if command != ClientPacket.askTick, command != ClientPacket.ping { isLeaving = false }
    guard isLoading else {
      if command == ClientPacket.askTick, unansweredSince == nil { unansweredSince = now.monotonic }
      return true
    }
    switch command {
    case ClientPacket.loadEnd: (isLoading, loadedAt) = (false, now.monotonic)
    case ClientPacket.askTick, ClientPacket.ping: break
    default:
      // Its ids are those of the world before.
      counters.packetsDropped &+= 1
      return false
    }
    return true
  }

  /// A client that hears nothing for half a minute gives up.
  private mutating func answerInLimbo(_ packet: UnsafeRawBufferPointer, now: Now, into writer: inout Writer) {
    switch ClientPacket.command(of: packet) {
    case ClientPacket.askTick: writer.tickPacket(standing.tick(now))
    // The client's reply to the map-server's ping needs no answer.
    case ClientPacket.ping: return
    default:
      if ClientPacket.command(of: packet) == ClientPacket.loadEnd { isLoading = false }
      counters.packetsDropped &+= 1
      return
    }
    counters.ticksAnswered &+= 1
  }

  // MARK: Packets of the map-server

  private mutating func receiveOfServer(
    _ bytes: UnsafeRawBufferPointer, now: Now, into effects: inout MapDoorEffects
  ) {
    guard phase == .entering || phase == .playing else { return }
    if entry.awaitsFirstAnswer, !early.isEmpty { sendToServer(early, into: &effects) }
    entry.serverHeard()
    consumed.server &+= UInt64(bytes.count)
    serverLastHeard = now.monotonic
    inspector?.noteHostOutput(bytes.count, at: now.monotonic)
    unansweredSince = nil
    // A re-entry adds 0091 and 007f to what it has held.
    let room = ofServer.remainder.count + bytes.count + (entry.limbo?.held.count ?? 0) + 28
    write(.toClient, upTo: room, into: &effects) { door, writer, effects in
      door.cutOfServer(bytes, now: now, into: &writer, &effects)
      door.counters.toClient &+= UInt64(writer.count)
    }
  }

  private mutating func cutOfServer(
    _ bytes: UnsafeRawBufferPointer, now: Now, into writer: inout Writer, _ effects: inout MapDoorEffects
  ) {
    guard !isServerRaw else { return writer.append(bytes) }
    var cutter = ofServer
    let table = cutter.table
    ofServer = FrameCutter(table: table)
    do {
      try cutter.cut(bytes) { bytes in
        if phase == .playing, ClientPacket.describesUnit(bytes) { return writer.append(bytes) }
        // An earlier packet may have ended this map-server's time.
        guard phase == .entering || phase == .playing, let packet = try? Frame(bytes, table: table) else { return }
        if entry.isIn || entry.isArriving, phase == .entering, !settings.breaks(.entryNotHidden) {
          return receiveBeforeEntry(packet, now: now, into: &writer, &effects)
        }
        if pass(packet, now: now, into: &effects) { writer.append(bytes) }
      }
      if phase == .entering || phase == .playing { ofServer = cutter }
    } catch {
      guard phase == .entering || phase == .playing else { return }
      if entry.isIn || entry.isArriving, phase == .entering { return entry.end(.serverLost, into: &effects) }
      isServerRaw = true
      inspector?.noteOfHost(error, at: now.monotonic)
      noteFault(error, into: &effects)
      if phase == .entering { enterWorld(now: now, into: &effects) }
      cutter.remainder.withUnsafeBytes { writer.append($0) }
    }
  }

  /// False for what the client does not get.
  private mutating func pass(_ packet: Frame, now: Now, into effects: inout MapDoorEffects) -> Bool {
    let account: UInt32 = player?.key.account ?? 0
    try? standing.note(packet, account: account, now: now)
    guard (try? memory.isNews(packet, account: account, isRepeated: isRepeatingLogin)) != false else { return false }
    switch packet.command {
    case ClientPacket.accepted where phase == .entering: enterWorld(now: now, into: &effects)
    case ClientPacket.mapChange: isLoading = true
    case ClientPacket.initialStatus where isRepeatingLogin:
      isRepeatingLogin = false
      effects.events.append(.answered)
    case ClientPacket.openWindow where isRepeatingLogin: return (try? packet.u8(at: 2)) != ClientPacket.attendanceWindow
    case ClientPacket.quitAnswer: if (try? packet.u16(at: 2)) == 0 { isLeaving = true }
    case ClientPacket.charSelectAnswer: isLeaving = true
    case ClientPacket.otherServer where canReturn(now) && !settings.breaks(.crossingNotHidden):
      guard let place = try? DoorPlace(map: packet.clientMapName(at: 2), x: packet.u16(at: 18), y: packet.u16(at: 20))
      else { break }
      effects.closesServer = true
      beginLimbo(.crossing, place: place, now: now, into: &effects)
      return false
    case ClientPacket.dismissal where canReturn(now):
      effects.closesServer = true
      beginLimbo(.dismissed, dismissal: [UInt8](packet.bytes), now: now, into: &effects)
      return false
    default: break
    }
    return inspector?.passesFromHost(packet, at: now.monotonic) ?? true
  }

  // MARK: Changing map-servers

  /// The end of a loading screen may have passed the old door after the checkpoint, so the client is not taken to be loading.
  private mutating func resume(_ session: ResumedSession, now: Now, into effects: inout MapDoorEffects) {
    guard phase == .greeting, !isClientRaw,
      let player = session.first.withUnsafeBytes({ try? ClientPacket.player(inFirst: $0) })
    else { return entry.end(.refused, into: &effects) }
    (first, isRepeatingLogin) = (session.first, session.checkpoint.isRepeatingLogin)
    (lastHeard, serverLastHeard) = (now.monotonic, now.monotonic)
    standing.restore(session, now: now)
    entry.resume(session, of: player, now: now, into: &effects)
  }

  /// He is in the game, and a replacement would not be noticed by him.
  private func canReturn(_ now: Now) -> Bool {
    phase == .playing && entry.isIn && !isClientRaw && !isServerRaw && !isLeaving && standing.map != nil
      && now.monotonic &- lastHeard < settings.silence
  }

  private mutating func beginLimbo(
    _ cause: LimboCause, place: DoorPlace? = nil, dismissal: [UInt8] = [], now: Now, into effects: inout MapDoorEffects
  ) {
    guard let player, let reign, let place = place ?? standing.place else {
      return entry.end(.serverLost, into: &effects)
    }
    let isDead = cause != .crossing && standing.isDead
    let question = DoorReport.reenter(player, from: reign, place: place, isDead: isDead, cause: cause)
    counters.limbos &+= 1
    movesSince = nil
    unansweredSince = nil
    effects.events.append(.limbo(cause, silence: now.monotonic &- serverLastHeard))
    let until = now.monotonic &+ settings.limboLimit
    entry.begin(
      Limbo(cause: cause, since: now.monotonic, until: until, question: question, dismissal: dismissal), into: &effects)
  }

  private mutating func receive(_ verdict: DoorVerdict, now: Now, into effects: inout MapDoorEffects) {
    switch verdict {
    case .refused: entry.sendAway(.refused, into: &effects)
    case .route(let reign, let map):
      // What he was to leave he has left.
      if entry.route(to: reign, map: map, into: &effects) { movesSince = nil }
    case .leave(let atOnce):
      // The bridge repeats this every second.
      guard canReturn(now), atOnce || movesSince == nil else { return }
      movesSince = movesSince ?? now.monotonic
      leaveServer(isUrgent: atOnce, now: now, into: &effects)
    case .resume(let from, let place, let isDead):
      if !isServerRaw { entry.arrive(from: from, place: place, isDead: isDead) }
    case .redirect(let address, let place): entry.redirect(to: address, place, now: now, into: &effects)
    case .granted:
      guard phase == .asking, isResuming else { return }
      effects.events.append(.resumed(keptStream: false))
      beginLimbo(.lost, now: now, into: &effects)
    case .notYet where isResuming: entry.retryClaim(now: now, into: &effects)
    case .notYet, .outage: entry.retry(isOutage: verdict == .outage, now: now, into: &effects)
    }
  }

  private mutating func openServer(now: Now, into effects: inout MapDoorEffects) {
    guard entry.serverOpened() else { return }
    ofServer = FrameCutter(table: ofServer.table)
    consumed.server = 0
    sendToServer(entry.isIn || !isServerRaw ? first : first + early, into: &effects)
    // Nobody will see him being let in.
    if isServerRaw { enterWorld(now: now, into: &effects) }
  }

  private mutating func sendToServer(_ bytes: [UInt8], into effects: inout MapDoorEffects) {
    write(.toServer, upTo: bytes.count, into: &effects) { door, writer, _ in
      writer.append(bytes)
      door.counters.toServer &+= UInt64(bytes.count)
    }
  }

  private mutating func loseServer(now: Now, into effects: inout MapDoorEffects) {
    guard phase == .playing else { return entry.serverClosed(now: now, into: &effects) }
    if isLeaving { return entry.end(.left, into: &effects) }
    guard canReturn(now) else {
      let isSilent = now.monotonic &- lastHeard >= settings.silence
      return entry.end(isSilent ? .silent : .serverLost, into: &effects)
    }
    if now.monotonic &- losses.since >= settings.lossSpan { losses = (now.monotonic, 0) }
    losses.count += 1
    guard losses.count <= settings.lossLimit else { return entry.end(.lostTooOften, into: &effects) }
    if !isLoading, now.monotonic &- loadedAt >= MapDoor.settlingTime { lostWhileSettled = reign }
    beginLimbo(.lost, now: now, into: &effects)
  }

  /// A re-entry would lead to the same slow map-server, so the door only keeps the client from giving up.
  private mutating func answerForSilentServer(now: Now, into effects: inout MapDoorEffects) {
    guard let since = unansweredSince, now.monotonic &- since >= settings.tickPatience, canReturn(now) else { return }
    write(.toClient, upTo: 6, into: &effects) { door, writer, _ in writer.tickPacket(door.standing.tick(now)) }
    counters.ticksAnswered &+= 1
    effects.answersForServer = true
    guard now.monotonic &- since >= settings.serverSilence else { return }
    effects.closesServer = true
    loseServer(now: now, into: &effects)
  }

  /// The map-server that is being entered, until it has let him in.
  private mutating func receiveBeforeEntry(
    _ packet: Frame, now: Now, into writer: inout Writer, _ effects: inout MapDoorEffects
  ) {
    switch packet.command {
    case ClientPacket.accountID where entry.isIn: break
    case ClientPacket.accepted where entry.isArriving:
      writer.append(entry.limbo?.held ?? [])
      if pass(packet, now: now, into: &effects) { writer.append(packet.bytes) }
    case ClientPacket.dismissal where (try? packet.u8(at: 2)) == ClientPacket.dismissedByStaff:
      // The extension keeps this character out.
      writer.append(packet.bytes)
      entry.end(.refused, into: &effects)
    case ClientPacket.dismissal:
      // The one before it has not let go of him, or the login is used up: the bridge makes another.
      effects.closesServer = true
      entry.pause(now: now, into: &effects)
    case ClientPacket.accepted:
      guard let map = entry.limbo?.map, let held = entry.limbo?.held else { return }
      try? standing.note(packet, account: player?.key.account ?? 0, now: now)
      standing.map = map
      // What a client gets at every change of map, and the time of another machine.
      writer.mapChangePacket(DoorPlace(map: map, x: standing.x, y: standing.y))
      writer.tickPacket(standing.tick(now))
      writer.append(held)
      enterWorld(now: now, into: &effects)
    default:
      guard inspector?.passesFromHost(packet, at: now.monotonic) ?? true else { return }
      guard (try? memory.isNews(packet, account: player?.key.account ?? 0, isRepeated: true)) != false else { return }
      entry.hold(packet, into: &effects)
    }
  }

  private mutating func enterWorld(now: Now, into effects: inout MapDoorEffects) {
    isRepeatingLogin = entry.isIn || entry.isArriving
    memory.beginReEntry(isCrossing: entry.limbo?.cause == .crossing)
    isLoading = true
    if standing.map == nil { standing.map = entry.limbo?.map }
    if let limbo = entry.limbo, let cause = limbo.cause {
      counters.reentries &+= 1
      effects.events.append(.reentered(cause, after: now.monotonic &- limbo.since))
    }
    // A planned move also closes the stream. Only the next reign shows that the shard has moved.
    if let lost = lostWhileSettled, let reign, reign.shard == lost.shard, reign.epoch > lost.epoch { losses.count -= 1 }
    lostWhileSettled = nil
    entry.complete()
    early = []
    if movesSince != nil { leaveServer(now: now, into: &effects) }
  }

  /// For a change of doors. One who fights would be kept by his map-server after he has left it.
  private mutating func leaveServer(isUrgent: Bool = false, now: Now, into effects: inout MapDoorEffects) {
    guard let since = movesSince else { return }
    guard canReturn(now) else {
      // As when a stock server stops: he is saved, and logs in again.
      if isUrgent, phase == .playing { entry.end(isLeaving ? .left : .serverLost, into: &effects) }
      return
    }
    if !isUrgent, let fight = standing.lastFight, now.monotonic &- fight < settings.quiet,
      now.monotonic &- since < settings.moveLimit
    {
      effects.events.append(.movePostponed)
      return entry.arm(.move, at: fight &+ settings.quiet, into: &effects)
    }
    effects.closesServer = true
    beginLimbo(.moved, now: now, into: &effects)
  }
}
