import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

/// What hosts and the bridge say to each other about map-servers and players, as their decoders see it.
func fuzzLinkMessage(_ bytes: UnsafeRawBufferPointer) {
  if let message = try? CharLinkMessage.FromHost(bytes) { keep(message.encoded().count) }
  if let message = try? CharLinkMessage.FromBridge(bytes) { keep(message.encoded().count) }
  if let message = try? PlayerMessage(bytes) {
    precondition(message.encoded().elementsEqual(bytes), "a player's message has two encodings")
  }
  if let order = try? AliasOrder(bytes) { precondition(order.bytes.elementsEqual(bytes), "an alias has two encodings") }
  if let frame = try? PlayFrame(bytes) {
    precondition(frame.encoded().elementsEqual(bytes), "a play frame has two encodings")
  }
  var (decoder, expanded) = (BundleDecoder(), 0)
  _ = decoder.expand(bytes) { expanded += $1.count }
  if case .shared(_, let items)? = try? PlayFrame(bytes) { _ = decoder.expand(items: items) { expanded += $0.count } }
  precondition(expanded <= 64 * bytes.count, "a bundle has expanded too far")
}

/// Frames of a hostile host at a bridge that serves a player elsewhere; a second passes at each empty one. The first byte:
/// bit 0, the host owns a shard, and its map-server is let in.
func fuzzMapServerFrames(_ bytes: UnsafeRawBufferPointer) {
  var reader = Reader(bytes)
  guard let mode = try? reader.u8() else { return }
  let isOwner = mode & 1 != 0
  var bridge = FuzzBridge(strangerOwnsShard: isOwner)
  var pieces = Pieces(reader)
  while let (frame, _) = pieces.next() {
    if frame.isEmpty {
      bridge.pass(seconds: 1)
      continue
    }
    for said in bridge.hear(frame, from: FuzzPlayers.stranger) {
      let command = UInt16(said[0]) | UInt16(said[1]) << 8
      // A standby asks for these before it is let in.
      let isStandbys = command == Command.askCastles || command == Command.askClans
      precondition(isOwner || isStandbys, "the char-server hears a host that owns nothing")
      precondition(
        command != Command.saveCharacter || !said[4..<8].elementsEqual(FuzzPlayers.accountBytes),
        "a host has saved another host's player")
    }
  }
  keep(bridge.refused)
}

/// Both sides of a player's connection at a map door; marked pieces are the map-server's. A second passes at each empty
/// one, and the bridge lets him in wherever he asks. The first byte: bit 0, his client's version is not known; bit 1,
/// packets are checked.
func fuzzMapDoor(_ bytes: UnsafeRawBufferPointer) {
  var reader = Reader(bytes)
  guard let mode = try? reader.u8() else { return }
  let id = DoorID(host: FuzzPlayers.home.host, number: 1)
  var settings = MapDoorSettings()
  if mode & 2 != 0 { settings.checks = PacketRules(ClientRules()) }
  var door = MapDoor(
    id: id, packets: mode & 1 == 0 ? FrameTable.client(date: 2021_11_03) : nil, settings: settings)
  var effects = MapDoorEffects(buffer: MessageBuffer())
  var now = FuzzWorld.shared.now
  var deadlines: [Deadline] = []
  var pieces = Pieces(reader)
  var isServed = false

  /// False when the connection has ended.
  func handle(_ input: MapDoorInput) -> Bool {
    door.handle(input, now: now, into: &effects)
    deadlines += effects.deadlines
    let (reports, opens, ends) = (effects.reports, effects.opensServer != nil, effects.closesClient != nil)
    if effects.closesServer { isServed = false }
    effects.removeAll()
    if ends { return false }
    if opens {
      isServed = true
      return handle(.serverOpened)
    }
    for report in reports {
      switch report {
      case .enter, .reenter: return handle(.verdict(.route(FuzzPlayers.home, map: FuzzPlayers.map)))
      case .holds, .closed, .intent, .movable, .claim, .tookOver: continue
      }
    }
    return true
  }

  while let (piece, isServers) = pieces.next() {
    if piece.isEmpty {
      now.monotonic += Nanoseconds.seconds(1)
      let due = deadlines.filter { $0.at <= now.monotonic }
      deadlines.removeAll { $0.at <= now.monotonic }
      for deadline in due where !handle(.deadline(deadline.timer)) { return }
    } else if isServers, isServed {
      guard piece.withUnsafeBytes({ handle(.server($0)) }) else { return }
    } else if !isServers {
      guard piece.withUnsafeBytes({ handle(.client($0)) }) else { return }
    }
  }
  keep(door.counters.packetsDropped)
}
