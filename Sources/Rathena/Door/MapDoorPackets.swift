import RathenaProtocol
import Wire

// What passes between client and map-server: whole packets, and nothing of a world that is gone.
extension MapDoor {
  // MARK: of the client

  mutating func receiveOfClient(
    _ bytes: UnsafeRawBufferPointer, now: Now, into effects: inout MapDoorEffects
  ) {
    lastHeard = now.monotonic
    switch phase {
    case .greeting: greet(bytes, now: now, into: &effects)
    case .playing,
      .entering where !isIn:
      write(\.toServer, upTo: 2 * (ofClient.remainder.count + bytes.count), into: &effects) { door, writer, effects in
        door.cutOfClient(bytes, into: &effects) { door, packet, _ in
          guard door.mayPass(packet, now: now) else { return }
          if door.isClientRaw { writer.append(packet) } else { ClientPacket.pass(packet, into: &writer) }
        }
        door.counters.toServer &+= UInt64(writer.count)
      }
      leaveSilentServer(now: now, into: &effects)
    case _ where isIn:
      // An answer is never longer than its question.
      write(\.toClient, upTo: 3 * (ofClient.remainder.count + bytes.count), into: &effects) { door, writer, effects in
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
    guard !isClientRaw else { return body(&self, bytes, &effects) }
    // Out of the state while its packets are handled, so that it is not copied.
    var cutter = ofClient
    ofClient = FrameCutter(table: cutter.table)
    do {
      try cutter.cut(bytes) { packet in
        reportIntent(in: packet, into: &effects)
        body(&self, packet, &effects)
      }
      ofClient = cutter
    } catch {
      guard phase != .ended else { return }
      isClientRaw = true
      noteFault(error, into: &effects)
      // Nobody could find the end of his limbo.
      guard limbo == nil || !isIn else { return end(.serverLost, into: &effects) }
      cutter.remainder.withUnsafeBytes { body(&self, $0, &effects) }
    }
  }

  private mutating func reportIntent(in packet: UnsafeRawBufferPointer, into effects: inout MapDoorEffects) {
    guard player != nil, phase != .ended, let intent = ClientIntent(packet: packet) else { return }
    if intentBudget.take(at: lastHeard) {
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
      noteFault(.unknown(command), into: &effects)
    }
    cutOfClient(bytes, into: &effects) { door, packet, effects in
      guard door.phase == .greeting else { return door.keep(packet, into: &effects) }
      door.first.append(contentsOf: packet)
      // Of an unknown version a part may have come. If it is something else, the bridge knows no such player.
      guard let player = door.first.withUnsafeBytes({ try? ClientPacket.player(inFirst: $0) }) else { return }
      door.player = player
      door.beginToEnter(player, now: now, into: &effects)
    }
  }

  /// Until his first map-server is there.
  private mutating func keep(_ packet: UnsafeRawBufferPointer, into effects: inout MapDoorEffects) {
    guard early.count + packet.count <= MapDoor.earlyLimit else { return end(.tooMuch, into: &effects) }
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
    case ClientPacket.loadEnd: isLoading = false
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
      counters.packetsDropped &+= 1
      return
    }
    counters.ticksAnswered &+= 1
  }

  // MARK: of the map-server

  mutating func receiveOfServer(
    _ bytes: UnsafeRawBufferPointer, now: Now, into effects: inout MapDoorEffects
  ) {
    guard phase == .entering || phase == .playing else { return }
    limbo?.hasHeardServer = true
    serverLastHeard = now.monotonic
    unansweredSince = nil
    // A re-entry adds 0091 and 007f to what it has held.
    let room = ofServer.remainder.count + bytes.count + (limbo?.held.count ?? 0) + 28
    write(\.toClient, upTo: room, into: &effects) { door, writer, effects in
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
        // An earlier packet may have ended this map-server's time.
        guard phase == .entering || phase == .playing, let packet = try? Frame(bytes, table: table) else { return }
        if isIn, phase == .entering, !settings.breaks(.entryNotHidden) {
          return receiveBeforeEntry(packet, now: now, into: &writer, &effects)
        }
        if pass(packet, now: now, into: &effects) { writer.append(bytes) }
      }
      if phase == .entering || phase == .playing { ofServer = cutter }
    } catch {
      guard phase == .entering || phase == .playing else { return }
      if isIn, phase == .entering { return end(.serverLost, into: &effects) }
      isServerRaw = true
      noteFault(error, into: &effects)
      if phase == .entering { enterWorld(now: now, into: &effects) }
      cutter.remainder.withUnsafeBytes { writer.append($0) }
    }
  }

  /// False for what the client does not get.
  private mutating func pass(_ packet: Frame, now: Now, into effects: inout MapDoorEffects) -> Bool {
    try? standing.note(packet, account: player?.key.account ?? 0, now: now)
    switch packet.command {
    case ClientPacket.accepted where phase == .entering: enterWorld(now: now, into: &effects)
    case ClientPacket.mapChange: isLoading = true
    case ClientPacket.initialStatus: isRepeatingLogin = false
    case ClientPacket.openWindow where isRepeatingLogin: return (try? packet.u8(at: 2)) != ClientPacket.attendanceWindow
    case ClientPacket.quitAnswer: if (try? packet.u16(at: 2)) == 0 { isLeaving = true }
    case ClientPacket.charSelectAnswer: isLeaving = true
    case ClientPacket.otherServer where canReturn(now) && !settings.breaks(.crossingNotHidden):
      guard let place = try? DoorPlace(map: packet.clientMapName(at: 2), x: packet.u16(at: 18), y: packet.u16(at: 20))
      else { return true }
      effects.closesServer = true
      beginLimbo(.crossing, place: place, now: now, into: &effects)
      return false
    case ClientPacket.dismissal where canReturn(now) && !settings.breaks(.dismissalNotHeld):
      effects.closesServer = true
      beginLimbo(.dismissed, dismissal: [UInt8](packet.bytes), now: now, into: &effects)
      return false
    default: break
    }
    return true
  }
}
