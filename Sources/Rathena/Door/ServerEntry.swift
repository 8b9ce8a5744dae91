import RathenaProtocol
import Wire

/// A map door's way into a map-server: it asks the bridge, opens the stream, retries, and gives up in time.
struct ServerEntry {
  enum Phase: Hashable {
    /// Its first packet is not whole yet.
    case greeting
    /// The bridge is asked.
    case asking
    /// The bridge will be asked again.
    case pausing
    case opening
    /// The first packet is sent, and he is not in yet.
    case entering
    case playing
    /// The client has been sent to another door, and will close this connection.
    case redirected
    case ended
  }

  private let id: DoorID
  private let settings: MapDoorSettings
  /// Known since the first packet.
  private(set) var player: DoorPlayer?
  /// Whose map-server serves him, did so last, or is being reached.
  private(set) var reign: Reign?
  private(set) var phase: Phase = .greeting
  /// The client has been let into the game.
  private(set) var isIn: Bool = false
  /// It comes from another door, and has not been let in here yet.
  private(set) var isArriving: Bool = false
  /// The session began at another door.
  private var isResumed: Bool = false
  /// While there is no map-server.
  private(set) var limbo: Limbo?
  /// The client has ignored a change of doors.
  private(set) var staysHere: Bool = false
  /// While the client is expected to close, what its re-entry here would continue with.
  private var redirection: (at: UInt64, limbo: Limbo, place: DoorPlace, isProbed: Bool)?
  private(set) var isBridgeAway: Bool = false
  /// Timers of earlier lives are late.
  private var life: UInt32 = 0

  init(id: DoorID, settings: MapDoorSettings) {
    self.id = id
    self.settings = settings
  }

  /// Neither the owner nor the bridge has confirmed that the session may continue here.
  var isResuming: Bool { if case .claim? = limbo?.question { true } else { false } }

  /// rAthena closes a connection whose first read has more than the first packet, so the rest waits for its answer.
  var awaitsFirstAnswer: Bool { phase == .entering && !isIn && limbo?.hasHeardServer == false }

  mutating func end(_ reason: MapDoorEnd, into effects: inout MapDoorEffects) {
    guard phase != .ended else { return }
    if phase == .opening || phase == .entering || phase == .playing { effects.closesServer = true }
    phase = .ended
    effects.closesClient = reason
    if player != nil { effects.reports.append(.closed) }
    limbo = nil
  }

  mutating func beginToEnter(_ player: DoorPlayer, now: Now, into effects: inout MapDoorEffects) {
    self.player = player
    let until = now.monotonic &+ settings.enterLimit
    let limbo = Limbo(cause: nil, since: now.monotonic, until: until, question: .enter(player), dismissal: [])
    begin(limbo, into: &effects)
  }

  mutating func resume(_ session: ResumedSession, of player: DoorPlayer, now: Now, into effects: inout MapDoorEffects) {
    (self.player, reign, isIn, isResumed) = (player, session.checkpoint.reign, true, true)
    let until = now.monotonic &+ settings.limboLimit
    limbo = Limbo(
      cause: .lost, since: now.monotonic, until: until, question: .claim(player, from: session.door), dismissal: [])
    arm(.limit, at: until, into: &effects)
    guard session.checkpoint.isServed else { return ask(into: &effects) }
    phase = .opening
    effects.opensServer = reign
  }

  mutating func begin(_ limbo: Limbo, into effects: inout MapDoorEffects) {
    self.limbo = limbo
    life &+= 1
    arm(.limit, at: limbo.until, into: &effects)
    ask(into: &effects)
  }

  /// Time in which nobody could have let him in does not count. A newcomer gives up by himself.
  private mutating func waitAnew(_ now: Now) {
    if isIn { limbo?.until = now.monotonic &+ settings.limboLimit }
  }

  private mutating func ask(into effects: inout MapDoorEffects) {
    guard let limbo else { return }
    phase = .asking
    effects.reports.append(limbo.question)
  }

  // MARK: The bridge

  mutating func bridgeClosed() { isBridgeAway = true }

  mutating func bridgeOpened(now: Now, into effects: inout MapDoorEffects) {
    isBridgeAway = false
    waitAnew(now)
    guard let player else { return }
    effects.reports.append(limbo?.question ?? (isResumed ? .tookOver(player) : .holds(player)))
  }

  /// False when no route was asked for.
  mutating func route(to reign: Reign, map: LinkMapName, into effects: inout MapDoorEffects) -> Bool {
    guard phase == .asking else { return false }
    self.reign = reign
    limbo?.map = map
    limbo?.settle()
    limbo?.hasHeardServer = false
    limbo?.held = []
    phase = .opening
    effects.opensServer = reign
    return true
  }

  mutating func arrive(from: Reign, place: DoorPlace, isDead: Bool) {
    guard phase == .asking, !isIn, let player else { return }
    isArriving = true
    limbo?.question = .reenter(player, from: from, place: place, isDead: isDead, cause: .lost)
  }

  mutating func redirect(to address: LinkAddress, _ place: DoorPlace, now: Now, into effects: inout MapDoorEffects) {
    guard phase == .asking, isIn, var waiting = limbo else { return }
    guard !staysHere else { return end(.serverLost, into: &effects) }
    waiting.settle()
    redirection = (now.monotonic, waiting, place, false)
    tellClient(upTo: ClientPacket.otherServerSize, into: &effects) { $0.otherServerPacket(place, address) }
    (phase, limbo) = (.redirected, nil)
    effects.events.append(.redirected(address))
    life &+= 1
    arm(.limit, at: now.monotonic &+ settings.redirectLimit, into: &effects)
  }

  func isClaimOverdue(now: Now) -> Bool { limbo.map { now.monotonic &- $0.since >= settings.claimSilence } ?? false }

  mutating func retryClaim(now: Now, into effects: inout MapDoorEffects) {
    guard phase == .asking, let since = limbo?.since else { return }
    guard now.monotonic &- since < settings.claimLimit else { return end(.heldElsewhere, into: &effects) }
    limbo?.pauses = 0
    pause(now: now, into: &effects)
  }

  mutating func retry(isOutage: Bool, now: Now, into effects: inout MapDoorEffects) {
    guard phase == .asking else { return }
    if isOutage { waitAnew(now) }
    if isIn { ask(into: &effects) } else { end(.limboTooLong, into: &effects) }
  }

  /// A redirected client that goes on talking has either not read that packet yet, or does not know it. Only in the second
  /// case does it answer a map change that follows, and it then re-enters here.
  mutating func hearRedirected(hasLoadedMap: Bool, now: Now, into effects: inout MapDoorEffects) {
    guard let player, let (since, waiting, place, isProbed) = redirection else { return }
    if isProbed, hasLoadedMap {
      (staysHere, redirection) = (true, nil)
      effects.reports.append(.holds(player))
      begin(waiting, into: &effects)
    } else if !isProbed, now.monotonic &- since >= settings.redirectPatience {
      redirection?.isProbed = true
      tellClient(upTo: ClientPacket.mapChangeSize, into: &effects) { $0.mapChangePacket(place) }
    }
  }

  /// Like a stock map-server, the door leaves it to a redirected client to close first.
  mutating func awaitClose(_ input: MapDoorInput, into effects: inout MapDoorEffects) {
    switch input {
    case .clientClosed: end(.clientClosed, into: &effects)
    case .deadline(let timer) where timer.token == life: end(.left, into: &effects)
    default: break
    }
  }

  /// He hears what his map-server had to say last.
  mutating func sendAway(_ reason: MapDoorEnd, into effects: inout MapDoorEffects) {
    if let dismissal = limbo?.dismissal, !dismissal.isEmpty {
      tellClient(upTo: dismissal.count, into: &effects) { $0.append(dismissal) }
    }
    end(reason, into: &effects)
  }

  private func tellClient(upTo maximum: Int, into effects: inout MapDoorEffects, _ body: (inout Writer) -> Void) {
    if let message = effects.buffer.append(maximum: maximum, body) { effects.toClient.append(message) }
  }

  // MARK: The map-server

  mutating func serverTakenOver(into effects: inout MapDoorEffects) {
    guard phase == .opening, isResuming, let player else { return }
    (phase, limbo) = (.playing, nil)
    effects.reports.append(.tookOver(player))
    effects.events.append(.resumed(keptStream: true))
  }

  /// False when no stream was being opened.
  mutating func serverOpened() -> Bool {
    guard phase == .opening else { return false }
    phase = .entering
    return true
  }

  mutating func serverHeard() { limbo?.hasHeardServer = true }

  /// The stream has closed before the player was let in.
  mutating func serverClosed(now: Now, into effects: inout MapDoorEffects) {
    switch phase {
    case .opening where isResuming: ask(into: &effects)
    case .opening, .entering:
      // A map-server that has answered a newcomer has used up his login.
      guard isIn || isArriving || limbo?.hasHeardServer == false else { return end(.serverLost, into: &effects) }
      pause(now: now, into: &effects)
    case .greeting, .asking, .pausing, .playing, .redirected, .ended: break
    }
  }

  /// Keeps a packet for the client until the player is let in.
  mutating func hold(_ packet: Frame, into effects: inout MapDoorEffects) {
    guard let held = limbo?.held, held.count + packet.count <= MapDoor.heldLimit else {
      return end(.tooMuch, into: &effects)
    }
    limbo?.held.append(contentsOf: packet.bytes)
  }

  mutating func complete() { (phase, isArriving, isIn, limbo) = (.playing, false, true, nil) }

  // MARK: Timers

  mutating func pause(now: Now, into effects: inout MapDoorEffects) {
    phase = .pausing
    let pauses = limbo?.pauses ?? 0
    limbo?.pauses = pauses + 1
    arm(.pause, at: now.monotonic &+ settings.pause << min(pauses, 4), into: &effects)
  }

  mutating func arm(_ timer: MapDoorTimer, at: UInt64, into effects: inout MapDoorEffects) {
    effects.deadlines.append(
      Deadline(at: at, timer: Timer(kind: timer.rawValue, subject: id.number, token: life)))
  }

  /// True when a postponed move is due.
  mutating func fire(_ timer: Timer, lastHeard: UInt64, now: Now, into effects: inout MapDoorEffects) -> Bool {
    guard timer.token == life else { return false }
    switch MapDoorTimer(rawValue: timer.kind) {
    case .limit where limbo != nil: endLimbo(lastHeard: lastHeard, now: now, into: &effects)
    case .pause where phase == .pausing: ask(into: &effects)
    case .move: return true
    default: break
    }
    return false
  }

  private mutating func endLimbo(lastHeard: UInt64, now: Now, into effects: inout MapDoorEffects) {
    if isBridgeAway { waitAnew(now) }
    guard let until = limbo?.until, now.monotonic < until else { return sendAway(.limboTooLong, into: &effects) }
    // A client that plays asks for the time.
    if isIn, now.monotonic &- lastHeard >= settings.silence { return end(.silent, into: &effects) }
    arm(.limit, at: until, into: &effects)
  }
}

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
  var hasHeardServer: Bool = false
  /// What it says before it lets him in.
  var held: [UInt8] = []

  /// Whoever closed it, that is settled. If the next map-server fails too, he has simply lost it.
  mutating func settle() {
    dismissal = []
    if case .reenter(let player, let from, let place, let isDead, _) = question {
      question = .reenter(player, from: from, place: place, isDead: isDead, cause: .lost)
    }
  }
}

enum MapDoorTimer: UInt8 {
  case limit = 1
  case pause = 2
  case move = 3
}
