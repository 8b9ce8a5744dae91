import RathenaProtocol
import Wire

// What players and the char-server say to each other.
extension StockCharServer {
  private static let slotsOfAccount = 15

  /// 0065.
  mutating func enter(
    _ bytes: UnsafeRawBufferPointer, on connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) {
    guard let packet = try? Frame(bytes, table: ClientPacket.toCharServer), let account = try? packet.u32(at: 2),
      let loginID1 = try? packet.u32(at: 6), let loginID2 = try? packet.u32(at: 10)
    else { return }
    connections[connection] = .player(PlayerSession(account: account, loginID1: loginID1, loginID2: loginID2))
    // Bare, without a command.
    effects.send(connection, 4) { $0.u32(account) }
    guard isFree(account, now, into: &effects) else {
      effects.report("refused", ["account": .number(account), "because": "already online"])
      effects.send(connection, 3) { $0.refusal(ClientPacket.Refusal.stillOnline) }
      return drop(connection, into: &effects)
    }
    presences[account] = Presence(character: 0, whereabouts: .choosing(connection))
    if characters(of: account).isEmpty {
      let player = PlayerKey(account: account, character: GameCharacter.firstCharacter(of: account))
      keep(GameCharacter(player: player, name: "Player\(account)", place: settings.start), into: &effects)
    }
    showCharacters(of: account, on: connection, into: &effects)
  }

  /// Whether nobody of the account is in the game; if somebody is, it is seen to that this changes.
  private mutating func isFree(_ account: UInt32, _ now: UInt64, into effects: inout PartEffects) -> Bool {
    switch presences[account]?.whereabouts {
    case nil, .travelling: return true
    case .choosing(let connection): return connections[connection] == nil
    case .lost:
      presences[account] = nil
      return false
    case .playing(let slot):
      kick(account, at: slot, into: &effects)
      if presences[account]?.kickEnds == nil { presences[account]?.kickEnds = now + StockCharServer.kickLimit }
      kicked.insert(account)
      return false
    }
  }

  /// In their slots.
  private func characters(of account: UInt32) -> [GameCharacter] {
    characterNumbers[account, default: []].prefix(StockCharServer.slotsOfAccount).compactMap { characters[$0] }
  }

  private func showCharacters(of account: UInt32, on connection: ConnectionID, into effects: inout PartEffects) {
    let characters = characters(of: account)
    let size = 27 + characters.count * ClientPacket.characterSize
    effects.send(connection, 29 + size + 22) {
      $0.u16(ClientPacket.slots)
      $0.u16(29)
      let slots = UInt8(StockCharServer.slotsOfAccount)
      for count in [slots, 0, 0, slots, slots] { $0.u8(count) }
      $0.zeros(20)
      $0.u16(ClientPacket.characters)
      $0.u16(UInt16(size))
      for _ in 0..<3 { $0.u8(slots) }
      $0.zeros(20)
      for (slot, character) in characters.enumerated() { $0.listed(character, slot: UInt8(slot)) }
      $0.u16(ClientPacket.pages)
      $0.u32(5)
      $0.u16(ClientPacket.bans)
      $0.u16(4)
      $0.u16(ClientPacket.pincode)
      $0.u32(1)
      $0.u32(account)
      $0.u16(0)
    }
  }

  mutating func receiveOfPlayer(
    _ bytes: UnsafeRawBufferPointer, _ session: PlayerSession, on connection: ConnectionID,
    into effects: inout PartEffects
  ) {
    var cutter = session.cutter
    do {
      try cutter.cut(bytes) { bytes in
        guard case .player(let session) = connections[connection],
          let packet = try? Frame(bytes, table: ClientPacket.toCharServer)
        else { return }
        try? receive(packet, session, on: connection, into: &effects)
      }
    } catch {
      effects.report("dropped", ["account": .number(session.account), "because": .text("\(error)")])
      return drop(connection, into: &effects)
    }
    guard case .player(var session) = connections[connection] else { return }
    session.cutter = cutter
    connections[connection] = .player(session)
  }

  private mutating func receive(
    _ packet: Frame, _ session: PlayerSession, on connection: ConnectionID, into effects: inout PartEffects
  ) throws(WireError) {
    switch packet.command {
    case ClientPacket.askCharacters:
      let characters = characters(of: session.account)
      let size = 4 + characters.count * ClientPacket.characterSize
      effects.send(connection, size) {
        $0.u16(ClientPacket.characterPage)
        $0.u16(UInt16(size))
        for (slot, character) in characters.enumerated() { $0.listed(character, slot: UInt8(slot)) }
      }
    case ClientPacket.choose:
      let characters = characters(of: session.account)
      let slot = Int(try packet.u8(at: 2))
      guard characters.indices.contains(slot) else { return drop(connection, into: &effects) }
      send(characters[slot], session, on: connection, into: &effects)
    case ClientPacket.chooseTown:
      let town = Int(try packet.u8(at: 3))
      guard let homeless = session.homeless, var character = characters[homeless],
        settings.towns.indices.contains(town)
      else { return drop(connection, into: &effects) }
      // For good.
      character.place = Place(map: settings.towns[town], x: 116, y: 73)
      keep(character, into: &effects)
      guard slot(serving: character.place.map) != nil else {
        effects.send(connection, 3) { $0.refusal(ClientPacket.Refusal.serverClosed) }
        return drop(connection, into: &effects)
      }
      send(character, session, on: connection, into: &effects)
    default: break
    }
  }

  /// Sends a player to the map-server of his map; without one he chooses a town.
  private mutating func send(
    _ character: GameCharacter, _ session: PlayerSession, on connection: ConnectionID, into effects: inout PartEffects
  ) {
    guard let slot = slot(serving: character.place.map), let address = slots[slot]?.address else {
      var session = session
      session.homeless = character.player.character
      connections[connection] = .player(session)
      let towns = settings.towns.map { (name: $0, isThere: self.slot(serving: $0) != nil) }
      return effects.send(connection, 4 + towns.count * 20) {
        $0.u16(ClientPacket.towns)
        $0.u16(UInt16(4 + towns.count * 20))
        for town in towns {
          $0.u32(town.isThere ? 0 : 1)
          $0.clientMapName(town.name)
        }
      }
    }
    presences[session.account] = Presence(character: character.player.character, whereabouts: .travelling)
    tickets[session.account] = Ticket(
      character: character.player.character, loginID1: session.loginID1, loginID2: session.loginID2)
    effects.send(connection, 156) {
      $0.u16(ClientPacket.mapServer)
      $0.u32(character.player.character)
      $0.clientMapName(character.place.map)
      $0.clientAddress(address)
    }
  }

  private mutating func drop(_ connection: ConnectionID, into effects: inout PartEffects) {
    connections[connection] = nil
    for (account, presence) in presences where presence.whereabouts == .choosing(connection) {
      presences[account] = nil
    }
    effects.steps.append(.close(connection))
  }
}

extension Writer {
  /// `ClientPacket.characterSize` bytes.
  fileprivate mutating func listed(_ character: GameCharacter, slot: UInt8) {
    u32(character.player.character)
    u64(0)  // base experience
    u32(character.zeny)
    u64(0)
    u32(1)  // job level
    zeros(22)
    for points in [40, 40, 11, 11] as [UInt64] { u64(points) }
    u16(150)  // speed
    zeros(8)
    u16(1)  // base level
    zeros(14)
    linkText(character.name, size: 24)
    for _ in 0..<6 { u8(1) }
    u8(slot)
    u8(0)
    u16(1)
    clientMapName(character.place.map)
    zeros(16)
    u8(1)
  }
}
