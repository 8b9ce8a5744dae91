package import RathenaProtocol
import Wire

/// One client's connection at the char port. A stock char-server dies of a packet before 0065, so none passes; and the
/// address that a client is sent to (0ac5, 0071 of old ones) becomes that of a map door.
///
/// A pure value for one connection. Nothing else is changed, in either direction, so it needs to know nothing of the client's
/// version. Time limits are the caller's.
package struct CharDoor {
  /// 0065.
  package static let enterSize = 17
  /// A client waits for an answer to 0065 before it says more.
  package static let earlyLimit = 1_024
  /// A 0ac5 and what comes behind it while its door is asked for. The char-server has nothing more to say then.
  package static let heldLimit = 65_536

  private enum Phase {
    /// Its first packet is not whole yet.
    case entering
    case connecting
    case linked
    case ended
  }

  private static let enter: UInt16 = 0x0065
  private static let mapServer: UInt16 = 0x0ac5
  private static let mapServerBefore2017: UInt16 = 0x0071
  private static let mapNameOffset = 6
  private static let addressOffset = 22

  package private(set) var counters = CharDoorCounters()
  private var phase = Phase.entering
  private(set) var account: UInt32 = 0
  /// Of the client, until the char-server is there.
  private var early: [UInt8] = []
  /// Of the char-server: the packet whose door is asked for and what came behind it, or its beginning.
  private var held: [UInt8] = []
  private var isAsking = false
  private var isServerClosed = false
  /// What the char-server sends players to, as its packet has it.
  private let mapServers: [UInt8]

  /// - Parameter mapServers: the address that the bridge has told the char-server.
  package init(mapServers: LinkAddress = .virtual) { self.mapServers = CharDoor.bytes(of: mapServers) }

  package mutating func handle(_ input: CharDoorInput, into effects: inout CharDoorEffects) {
    switch input {
    case _ where phase == .ended: break
    case .client(let bytes): receiveOfClient(bytes, into: &effects)
    case .clientClosed: end(.clientClosed, into: &effects)
    case .serverOpened:
      guard phase == .connecting else { return }
      phase = .linked
      early.withUnsafeBytes { pass(toServer: $0, into: &effects) }
      early = []
    case .server(let bytes): receiveOfServer(bytes, into: &effects)
    case .serverClosed:
      isServerClosed = true
      if !isAsking { closeServer(into: &effects) }
    case .door(let door): answer(door, into: &effects)
    }
  }

  private mutating func end(_ reason: CharDoorEnd, into effects: inout CharDoorEffects) {
    guard phase != .ended else { return }
    phase = .ended
    effects.closes = reason
    early = []
    held = []
  }

  /// What it had begun to say still passes.
  private mutating func closeServer(into effects: inout CharDoorEffects) {
    if !held.isEmpty { held.withUnsafeBytes { pass(toClient: $0, into: &effects) } }
    end(.serverClosed, into: &effects)
  }

  private mutating func receiveOfClient(_ bytes: UnsafeRawBufferPointer, into effects: inout CharDoorEffects) {
    if phase == .linked { return pass(toServer: bytes, into: &effects) }
    guard early.count + bytes.count <= CharDoor.earlyLimit else { return end(.tooMuch, into: &effects) }
    early.append(contentsOf: bytes)
    guard phase == .entering else { return }
    let first = [UInt8(truncatingIfNeeded: CharDoor.enter), UInt8(truncatingIfNeeded: CharDoor.enter >> 8)]
    guard zip(early, first).allSatisfy({ $0 == $1 }) else { return end(.wrongFirstPacket, into: &effects) }
    guard early.count >= CharDoor.enterSize else { return }
    account = early.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      _ = try? reader.take(2)
      return (try? reader.u32()) ?? 0
    }
    phase = .connecting
    effects.opensServer = true
  }

  // MARK: of the char-server

  private mutating func receiveOfServer(_ bytes: UnsafeRawBufferPointer, into effects: inout CharDoorEffects) {
    guard phase == .linked else { return }
    guard !isAsking || held.count + bytes.count <= CharDoor.heldLimit else { return end(.tooMuch, into: &effects) }
    held.append(contentsOf: bytes)
    if !isAsking { look(into: &effects) }
  }

  /// Passes all that is in front of a packet that sends the player to a map-server.
  private mutating func look(into effects: inout CharDoorEffects) {
    let place = held.withUnsafeBytes { bytes in
      bytes.indices.first { begins(UnsafeRawBufferPointer(rebasing: bytes[$0...])) } ?? bytes.count
    }
    if place > 0 {
      let front = [UInt8](held.prefix(place))
      held.removeFirst(place)
      front.withUnsafeBytes { pass(toClient: $0, into: &effects) }
    }
    guard held.count >= CharDoor.addressOffset + 6 else { return }
    held.withUnsafeBytes { packet in
      var reader = Reader(packet)
      guard (try? reader.u16()) != nil, let character = try? reader.u32(), let map = try? reader.linkMapName() else {
        return
      }
      isAsking = true
      effects.asksForDoor = CharDoorQuestion(
        player: PlayerKey(account: account, character: character), map: map.ofClient)
    }
  }

  /// The address is that of no real server, so nothing else looks like this. Of a packet that came in two parts some of the
  /// name must be there: less would hold back the end of another one.
  private func begins(_ packet: UnsafeRawBufferPointer) -> Bool {
    let (name, address) = (CharDoor.mapNameOffset, CharDoor.addressOffset)
    guard packet.count > name else { return false }
    let command = UInt16(packet[0]) | UInt16(packet[1]) << 8
    guard command == CharDoor.mapServer || command == CharDoor.mapServerBefore2017, packet[name] > 0x20 else {
      return false
    }
    // Pandas can hide the address behind zeros, and rAthena's stock `subnet:` line replaces it with loopback.
    if packet.dropFirst(address).starts(with: [0, 0, 0, 0] + mapServers.suffix(2)) { return true }
    if zip(packet.dropFirst(address), [127, 0, 0, 1] + mapServers.suffix(2)).allSatisfy(==) { return true }
    return packet[address...].starts(with: mapServers.prefix(packet.count - address))
  }

  private mutating func answer(_ door: LinkAddress?, into effects: inout CharDoorEffects) {
    guard isAsking else { return }
    guard let door else { return end(.noDoor, into: &effects) }
    isAsking = false
    held.replaceSubrange(CharDoor.addressOffset..<(CharDoor.addressOffset + 6), with: CharDoor.bytes(of: door))
    counters.rewritten &+= 1
    held.withUnsafeBytes { pass(toClient: $0, into: &effects) }
    held = []
    if isServerClosed { end(.serverClosed, into: &effects) }
  }

  /// The address in network order, the port, unlike everywhere else, not.
  private static func bytes(of address: LinkAddress) -> [UInt8] {
    written(6) {
      $0.u32(address.ipv4.byteSwapped)
      $0.u16(address.port)
    }
  }

  private mutating func pass(toServer bytes: UnsafeRawBufferPointer, into effects: inout CharDoorEffects) {
    guard let message = effects.buffer.append(bytes) else { return }
    counters.toServer &+= UInt64(bytes.count)
    effects.toServer.append(message)
  }

  private mutating func pass(toClient bytes: UnsafeRawBufferPointer, into effects: inout CharDoorEffects) {
    guard let message = effects.buffer.append(bytes) else { return }
    counters.toClient &+= UInt64(bytes.count)
    effects.toClient.append(message)
  }
}
