import RathenaProtocol
import Wire

/// A player's time without a map-server.
struct Limbo {
  /// Nil for one who comes for the first time.
  let cause: LimboCause?
  let since: UInt64
  /// When it has lasted too long.
  var until: UInt64
  /// To be put again to a bridge that has not heard it.
  var question: DoorReport
  /// 0081 as it came: he gets it if he was meant.
  var dismissal: [UInt8]
  var pauses: UInt64 = 0
  /// Where the bridge lets him come back.
  var map: LinkMapName?
  /// The map-server that is being entered has said something.
  var hasHeardServer = false
  /// What it says before it lets him in.
  var held: [UInt8] = []
}

enum MapDoorTimer: UInt8 {
  case limit = 1
  case pause = 2
  case move = 3
}

// How a player comes onto a map-server, and onto the next one.
extension MapDoor {
  mutating func beginToEnter(_ player: DoorPlayer, now: Now, into effects: inout MapDoorEffects) {
    let until = now.monotonic &+ settings.enterLimit
    let limbo = Limbo(cause: nil, since: now.monotonic, until: until, question: .enter(player), dismissal: [])
    begin(limbo, into: &effects)
  }

  private mutating func begin(_ limbo: Limbo, into effects: inout MapDoorEffects) {
    self.limbo = limbo
    life &+= 1
    arm(.limit, at: limbo.until, into: &effects)
    ask(into: &effects)
  }

  /// Time in which nobody could have let him in does not count. A newcomer gives up by himself.
  mutating func waitAnew(_ now: Now) {
    if isIn { limbo?.until = now.monotonic &+ settings.limboLimit }
  }

  /// He is in the game, and a replacement would not be noticed by him.
  func canReturn(_ now: Now) -> Bool {
    phase == .playing && isIn && !isClientRaw && !isServerRaw && !isLeaving && standing.map != nil
      && now.monotonic &- lastHeard < settings.silence
  }

  mutating func beginLimbo(
    _ cause: LimboCause, place: DoorPlace? = nil, dismissal: [UInt8] = [], now: Now, into effects: inout MapDoorEffects
  ) {
    guard let player, let reign, let place = place ?? standing.place else { return end(.serverLost, into: &effects) }
    let isDead = cause != .crossing && standing.isDead
    let question = DoorReport.reenter(player, from: reign, place: place, isDead: isDead, cause: cause)
    counters.limbos &+= 1
    movesSince = nil
    unansweredSince = nil
    effects.events.append(.limbo(cause, silence: now.monotonic &- serverLastHeard))
    let until = now.monotonic &+ settings.limboLimit
    begin(
      Limbo(cause: cause, since: now.monotonic, until: until, question: question, dismissal: dismissal), into: &effects)
  }

  private mutating func ask(into effects: inout MapDoorEffects) {
    guard let limbo else { return }
    phase = .asking
    effects.reports.append(limbo.question)
  }

  mutating func receive(_ verdict: DoorVerdict, now: Now, into effects: inout MapDoorEffects) {
    switch verdict {
    case .refused: sendAway(.refused, into: &effects)
    case .route(let reign, let map):
      guard phase == .asking else { return }
      self.reign = reign
      limbo?.map = map
      // Whoever closed it, that is settled. If this map-server fails too, he has simply lost it.
      limbo?.dismissal = []
      if case .reenter(let player, let from, let place, let isDead, _)? = limbo?.question {
        limbo?.question = .reenter(player, from: from, place: place, isDead: isDead, cause: .lost)
      }
      limbo?.hasHeardServer = false
      limbo?.held = []
      // What he was to leave he has left.
      movesSince = nil
      phase = .opening
      effects.opensServer = reign
    case .notYet, .outage:
      guard phase == .asking else { return }
      if verdict == .outage { waitAnew(now) }
      if isIn { ask(into: &effects) } else { end(.limboTooLong, into: &effects) }
    }
  }

  /// He hears what his map-server had to say last.
  private mutating func sendAway(_ reason: MapDoorEnd, into effects: inout MapDoorEffects) {
    if let dismissal = limbo?.dismissal, !dismissal.isEmpty {
      write(\.toClient, upTo: dismissal.count, into: &effects) { _, writer, _ in writer.append(dismissal) }
    }
    end(reason, into: &effects)
  }

  mutating func openServer(now: Now, into effects: inout MapDoorEffects) {
    guard phase == .opening else { return }
    phase = .entering
    ofServer = FrameCutter(table: ofServer.table)
    let bytes = isIn ? first : first + early
    write(\.toServer, upTo: bytes.count, into: &effects) { door, writer, _ in
      writer.append(bytes)
      door.counters.toServer &+= UInt64(bytes.count)
    }
    // Nobody will see him being let in.
    if isServerRaw { enterWorld(now: now, into: &effects) }
  }

  mutating func loseServer(now: Now, into effects: inout MapDoorEffects) {
    switch phase {
    case .opening, .entering:
      // A map-server that has answered a newcomer has used up his login.
      guard isIn || limbo?.hasHeardServer == false else { return end(.serverLost, into: &effects) }
      pause(now: now, into: &effects)
    case .playing:
      if isLeaving { return end(.left, into: &effects) }
      guard canReturn(now) else {
        let isSilent = now.monotonic &- lastHeard >= settings.silence
        return end(isSilent ? .silent : .serverLost, into: &effects)
      }
      if now.monotonic &- losses.since >= settings.lossSpan { losses = (now.monotonic, 0) }
      losses.count += 1
      guard losses.count <= settings.lossLimit else { return end(.lostTooOften, into: &effects) }
      beginLimbo(.lost, now: now, into: &effects)
    case .greeting, .asking, .pausing, .ended: break
    }
  }

  /// It hangs, or the way to it does. A client would give up too.
  mutating func leaveSilentServer(now: Now, into effects: inout MapDoorEffects) {
    guard let since = unansweredSince, now.monotonic &- since >= settings.serverSilence, canReturn(now) else { return }
    effects.closesServer = true
    loseServer(now: now, into: &effects)
  }

  private mutating func pause(now: Now, into effects: inout MapDoorEffects) {
    phase = .pausing
    let pauses = limbo?.pauses ?? 0
    limbo?.pauses = pauses + 1
    arm(.pause, at: now.monotonic &+ settings.pause << min(pauses, 4), into: &effects)
  }

  /// The map-server that is being entered, until it has let him in.
  mutating func receiveBeforeEntry(
    _ packet: Frame, now: Now, into writer: inout Writer, _ effects: inout MapDoorEffects
  ) {
    switch packet.command {
    case ClientPacket.accountID: break
    case ClientPacket.dismissal:
      // The one before it has not let go of him, or the login is used up: the bridge makes another.
      effects.closesServer = true
      pause(now: now, into: &effects)
    case ClientPacket.accepted:
      guard let map = limbo?.map, let held = limbo?.held else { return }
      try? standing.note(packet, account: player?.key.account ?? 0, now: now)
      standing.map = map
      // What a client gets at every change of map, and the time of another machine.
      writer.mapChangePacket(DoorPlace(map: map, x: standing.x, y: standing.y))
      writer.tickPacket(standing.tick(now))
      writer.append(held)
      enterWorld(now: now, into: &effects)
    default:
      guard let held = limbo?.held, held.count + packet.count <= MapDoor.heldLimit else {
        return end(.tooMuch, into: &effects)
      }
      limbo?.held.append(contentsOf: packet.bytes)
    }
  }

  mutating func enterWorld(now: Now, into effects: inout MapDoorEffects) {
    phase = .playing
    isRepeatingLogin = isIn
    isIn = true
    isLoading = true
    if standing.map == nil { standing.map = limbo?.map }
    if let limbo, let cause = limbo.cause {
      counters.reentries &+= 1
      effects.events.append(.reentered(cause, after: now.monotonic &- limbo.since))
    }
    limbo = nil
    early = []
    if movesSince != nil { leaveServer(now: now, into: &effects) }
  }

  /// For a planned move. One who fights would be kept by his map-server after he has left it.
  mutating func leaveServer(isUrgent: Bool = false, now: Now, into effects: inout MapDoorEffects) {
    guard let since = movesSince else { return }
    guard canReturn(now) else {
      // As when a stock server stops: he is saved, and logs in again.
      if isUrgent, phase == .playing { end(isLeaving ? .left : .serverLost, into: &effects) }
      return
    }
    if !isUrgent, let fight = standing.lastFight, now.monotonic &- fight < settings.quiet,
      now.monotonic &- since < settings.moveLimit
    {
      effects.events.append(.movePostponed)
      return arm(.move, at: fight &+ settings.quiet, into: &effects)
    }
    effects.closesServer = true
    beginLimbo(.moved, now: now, into: &effects)
  }

  private mutating func arm(_ timer: MapDoorTimer, at: UInt64, into effects: inout MapDoorEffects) {
    effects.deadlines.append(
      Deadline(at: at, timer: Timer(kind: timer.rawValue, subject: id.number, token: life)))
  }

  mutating func fire(_ timer: Timer, now: Now, into effects: inout MapDoorEffects) {
    guard timer.token == life else { return }
    switch MapDoorTimer(rawValue: timer.kind) {
    case .limit where limbo != nil: endLimbo(now: now, into: &effects)
    case .pause where phase == .pausing: ask(into: &effects)
    case .move: leaveServer(now: now, into: &effects)
    default: break
    }
  }

  private mutating func endLimbo(now: Now, into effects: inout MapDoorEffects) {
    if isBridgeAway { waitAnew(now) }
    guard let until = limbo?.until, now.monotonic < until else { return sendAway(.limboTooLong, into: &effects) }
    // A client that plays asks for the time.
    if isIn, now.monotonic &- lastHeard >= settings.silence { return end(.silent, into: &effects) }
    arm(.limit, at: until, into: &effects)
  }
}
