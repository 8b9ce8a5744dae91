package import RathenaProtocol
package import Wire

/// One player's connection at a map door: his socket stays here for his whole stay, whatever becomes of the map-servers
/// that serve him.
///
/// A pure value for one connection. This file has the state and what ends it; what passes is in `MapDoorPackets`, how he
/// comes onto another map-server in `MapDoorLimbo`. `docs/internals/re-entry.md` draws the states.
package struct MapDoor {
  /// What a client may say before a map-server is there for the first time.
  package static let earlyLimit = 8_192
  /// What a map-server says before it lets a player in: a few bytes.
  package static let heldLimit = 1_024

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
    case ended
  }

  package let id: DoorID
  package let settings: MapDoorSettings
  package internal(set) var counters = MapDoorCounters()
  /// Known since the first packet.
  package internal(set) var player: DoorPlayer?
  /// Whose map-server serves him, did so last, or is being reached.
  package internal(set) var reign: Reign?

  var phase = Phase.greeting
  var ofClient: FrameCutter
  var ofServer: FrameCutter
  /// Whose bytes pass as they come, because nobody can cut them.
  var isClientRaw: Bool
  var isServerRaw: Bool

  /// As it came; each map-server gets it.
  var first: [UInt8] = []
  var early: [UInt8] = []
  /// The client has been let into the game.
  var isIn = false
  /// It has been told that it may go.
  var isLeaving = false
  /// It loads a map. What it says of the world before that is void, and a map-server answers nothing until it is there.
  var isLoading = false
  /// The map-server runs its login steps for a player who was already in the game.
  var isRepeatingLogin = false
  var lastHeard: UInt64 = 0
  var serverLastHeard: UInt64 = 0
  /// When the client asked for the time; nil: the map-server has said something since.
  var unansweredSince: UInt64?
  var standing = Standing()
  /// While there is no map-server.
  var limbo: Limbo?
  var isBridgeAway = false
  /// Since when he is to leave his map-server.
  var movesSince: UInt64?
  var losses = (since: UInt64(0), count: 0)
  var intentBudget: IntentBudget = IntentBudget()
  /// Timers of earlier lives are late.
  var life: UInt32 = 0

  /// - Parameter packets: of the client's version (`FrameTable.client`). Without them bytes pass as they come, and he is never
  ///   re-entered. `fromClient` has the lengths of the client's packets where they differ.
  package init(
    id: DoorID, packets: FrameTable?, fromClient: FrameTable? = nil, settings: MapDoorSettings = MapDoorSettings()
  ) {
    self.id = id
    self.settings = settings
    isClientRaw = packets == nil
    isServerRaw = packets == nil
    ofClient = FrameCutter(table: fromClient ?? packets ?? .toMapServer)
    ofServer = FrameCutter(table: packets ?? .toMapServer)
  }

  package mutating func handle(_ input: MapDoorInput, now: Now, into effects: inout MapDoorEffects) {
    guard phase != .ended else { return }
    switch input {
    case .client(let bytes):
      let wasUnreadable = isUnreadable
      receiveOfClient(bytes, now: now, into: &effects)
      if isUnreadable, !wasUnreadable { effects.reports.append(.intent(.unreadable)) }
    case .clientClosed: end(.clientClosed, into: &effects)
    case .verdict(let verdict): receive(verdict, now: now, into: &effects)
    case .serverOpened: openServer(now: now, into: &effects)
    case .server(let bytes): receiveOfServer(bytes, now: now, into: &effects)
    case .serverClosed: loseServer(now: now, into: &effects)
    case .move(let isUrgent):
      movesSince = movesSince ?? now.monotonic
      leaveServer(isUrgent: isUrgent, now: now, into: &effects)
    case .bridgeClosed: isBridgeAway = true
    case .bridgeOpened:
      isBridgeAway = false
      waitAnew(now)
      guard let player else { return }
      effects.reports.append(limbo?.question ?? .holds(player))
      if isUnreadable { effects.reports.append(.intent(.unreadable)) }
    case .deadline(let timer): fire(timer, now: now, into: &effects)
    }
  }

  /// The player is known, but the client's packets cannot be told apart.
  var isUnreadable: Bool { isClientRaw && player != nil && phase != .ended }

  /// For whoever looks for a mistake.
  package var situation: String {
    "door \(phase) at \(reign.map { "\($0)" } ?? "no map-server"), in \(isIn), loads \(isLoading), leaves \(isLeaving), limbo \(limbo.map { "\($0)" } ?? "none")"
  }

  mutating func end(_ reason: MapDoorEnd, into effects: inout MapDoorEffects) {
    guard phase != .ended else { return }
    if phase == .opening || phase == .entering || phase == .playing { effects.closesServer = true }
    phase = .ended
    effects.closesClient = reason
    if player != nil { effects.reports.append(.closed) }
    limbo = nil
    early = []
  }

  /// One message for the client or the map-server with all that `body` writes; none when it writes nothing.
  mutating func write(
    _ side: WritableKeyPath<MapDoorEffects, [MessageRange]>, upTo maximum: Int, into effects: inout MapDoorEffects,
    _ body: (inout MapDoor, inout Writer, inout MapDoorEffects) -> Void
  ) {
    let buffer = effects.buffer
    var hasRoom = false
    let message = buffer.append(maximum: maximum) { writer in
      hasRoom = true
      body(&self, &writer, &effects)
    }
    if let message { effects[keyPath: side].append(message) }
    if !hasRoom { end(.bufferFull, into: &effects) }
  }
}

extension MapDoor {
  /// Where he stands, by the packets that have passed.
  package var place: DoorPlace? { standing.place }
  package var isServed: Bool { phase == .playing }
}
