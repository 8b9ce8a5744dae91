import RathenaProtocol
import Wire

// What map-servers and the char-server say to each other.
extension StockCharServer {
  /// 2af8.
  mutating func logIn(
    _ bytes: UnsafeRawBufferPointer, on connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) {
    guard let frame = try? Frame(bytes, table: .toCharServer), let login = try? LoginFrame(frame),
      let user = try? frame.bytes(at: 2, count: 24), let password = try? frame.bytes(at: 26, count: 24)
    else { return }
    let isKnown = user.text == settings.user && password.text == settings.password
    guard isKnown, let slot = slots.firstIndex(where: { $0 == nil }) else {
      effects.report(
        "map-server refused",
        ["address": .text("\(login.address)"), "because": isKnown ? "no free slot" : "user or password"])
      // The socket stays open.
      return effects.send(connection, 3) {
        $0.command(Command.loginAnswer)
        $0.u8(3)
      }
    }
    slots[slot] = MapServerLink(connection: connection, address: login.address)
    connections[connection] = .mapServer(slot)
    effects.send(connection, 3 + 288) {
      $0.command(Command.loginAnswer)
      $0.u8(0)
      $0.command(Command.storageTable)
      $0.u16(288)
      $0.linkText("Storage", size: 24)
      $0.linkText("storage", size: 256)
      $0.u16(600)
      $0.u16(0)
    }
  }

  /// The link is gone, by either side. To the char-server its players are neither here nor there.
  mutating func lose(_ slot: Int, into effects: inout PartEffects) {
    guard let gone = slots[slot] else { return }
    slots[slot] = nil
    for (account, presence) in presences where presence.whereabouts == .playing(slot) {
      presences[account] = Presence(character: presence.character, whereabouts: .lost)
    }
    effects.report("map-server gone", ["address": .text("\(gone.address)")])
    guard !gone.maps.isEmpty else { return }
    sendToMapServers(10 + gone.maps.count * LinkMapName.size, into: &effects) {
      // In network order, which a map-server does not understand.
      $0.serverMaps(Command.serverGone, gone)
    }
  }

  mutating func receiveOfMapServer(_ bytes: UnsafeRawBufferPointer, _ slot: Int, into effects: inout PartEffects) {
    guard let link = slots[slot] else { return }
    var cutter = link.cutter
    do {
      try cutter.cut(bytes) { bytes in
        guard let frame = try? Frame(bytes, table: .toCharServer) else { return }
        do { try receive(frame, slot, link.connection, into: &effects) } catch {
          effects.report(
            "bad frame", ["command": .text(String(frame.command, radix: 16)), "because": .text("\(error)")])
        }
      }
    } catch {
      effects.report("link dropped", ["because": .text("\(error)")])
      connections[link.connection] = nil
      effects.steps.append(.close(link.connection))
      return lose(slot, into: &effects)
    }
    slots[slot]?.cutter = cutter
  }

  private mutating func receive(
    _ frame: Frame, _ slot: Int, _ link: ConnectionID, into effects: inout PartEffects
  ) throws(WireError) {
    switch frame.command {
    case Command.mapList: try list(frame.mapNames(from: 4), slot, link, into: &effects)
    case Command.ownAddress: slots[slot]?.address.ipv4 = try frame.u32(at: 2).byteSwapped
    case Command.userCount: slots[slot]?.users = try frame.u16(at: 2)
    case Command.keepalive: effects.send(link, 2) { $0.command(Command.keepaliveAnswer) }
    case Command.authRequest: letIn(try AuthRequestFrame(frame), slot, link, into: &effects)
    case Command.changeServer: try change(frame, link, into: &effects)
    case Command.backToCharSelect: try sendBack(frame, link, into: &effects)
    case Command.characterOnline:
      let player = PlayerKey(account: try frame.u32(at: 6), character: try frame.u32(at: 2))
      setOnline(player, slot, into: &effects)
    case Command.characterOffline:
      setOffline(PlayerKey(account: try frame.u32(at: 6), character: try frame.u32(at: 2)))
    case Command.allOffline:
      effects.report("all offline")
      for (account, presence) in presences where presence.whereabouts == .playing(slot) { presences[account] = nil }
    case Command.userList:
      for (account, presence) in presences where presence.whereabouts == .playing(slot) {
        presences[account] = Presence(character: presence.character, whereabouts: .lost)
      }
      for player in try UserListFrame(frame).players { setOnline(player, slot, into: &effects) }
    case Command.saveCharacter: try save(frame, link, into: &effects)
    case Command.saveStorage: try saveStorage(frame, link, into: &effects)
    case Command.saveRegistry:
      try variables[try frame.u32(at: 4), default: ScriptVariables()].change(frame)
      if let counter = try Registry.counter(inSave: frame), var character = characters[try frame.u32(at: 8)] {
        character.counter = counter
        keep(character, into: &effects)
      }
    case Command.announcement, Command.itemAnnouncement, Command.partyMessage, Command.guildMessage,
      Command.clanMessage, Command.clanLeft:
      sendToMapServers(frame.count, except: slot, into: &effects) {
        $0.frame(frame, command: Command.mirrored(frame.command))
      }
    default: try answer(frame, slot, link, into: &effects)
    }
  }

  /// 2afa, at any time.
  private mutating func list(
    _ maps: [LinkMapName], _ slot: Int, _ link: ConnectionID, into effects: inout PartEffects
  ) {
    if maps.count > StockCharServer.mostMaps {
      effects.report("died", ["of": "too many maps", "maps": .number(maps.count)])
      return effects.steps.append(.die(139))
    }
    slots[slot]?.maps = maps
    guard let newcomer = slots[slot] else { return }
    effects.report("map-server listed", ["address": .text("\(newcomer.address)"), "maps": .number(maps.count)])
    if !maps.isEmpty {
      sendToMapServers(10 + maps.count * LinkMapName.size, except: slot, into: &effects) {
        $0.serverMaps(Command.othersMaps, newcomer)
      }
    }
    effects.send(link, 53 + 8) {
      $0.command(Command.welcome)
      $0.u16(53)
      $0.u8(0)
      $0.linkText("Server", size: 24)
      $0.linkText("Stand-in", size: 24)
      $0.command(Command.fameLists)
      for _ in 0..<3 { $0.u16(8) }
    }
    for (number, other) in slots.enumerated() where number != slot {
      guard let other, !other.maps.isEmpty else { continue }
      effects.send(link, 10 + other.maps.count * LinkMapName.size) { $0.serverMaps(Command.othersMaps, other) }
    }
  }

  // MARK: Who is where

  private mutating func setOnline(_ player: PlayerKey, _ slot: Int, into effects: inout PartEffects) {
    // The later claim wins. Two map-servers behind one link look like one.
    if case .playing(let earlier) = presences[player.account]?.whereabouts, earlier != slot {
      kick(player.account, at: earlier, into: &effects)
    }
    presences[player.account] = Presence(character: player.character, whereabouts: .playing(slot))
  }

  /// Whoever says it, even if he plays elsewhere.
  private mutating func setOffline(_ player: PlayerKey) {
    guard presences[player.account]?.character == player.character else { return }
    presences[player.account] = nil
    // The place that a 2b05 has named is forgotten with him.
    tickets[player.account]?.place = nil
  }

  func kick(_ account: UInt32, at slot: Int, into effects: inout PartEffects) {
    guard let link = slots[slot] else { return }
    effects.send(link.connection, 7) { $0.kickFrame(account: account, reason: KickReason.someoneElseLoggedIn) }
  }

  /// 2b26.
  private mutating func letIn(
    _ request: AuthRequestFrame, _ slot: Int, _ link: ConnectionID, into effects: inout PartEffects
  ) {
    let player = request.player
    let ticket = tickets[player.account]
    let isExpected = ticket?.character == player.character && ticket?.loginID1 == request.loginID1
    guard request.isAutotrade || isExpected, var character = characters[player.character],
      character.player.account == player.account
    else {
      effects.report("player refused", ["account": .number(player.account), "character": .number(player.character)])
      return effects.send(link, 19) { $0.authRefusedFrame(request) }
    }
    let valid = request.isAutotrade ? nil : ticket
    if valid != nil { tickets[player.account] = nil }
    setOnline(player, slot, into: &effects)
    if let place = valid?.place { character.place = place }
    let size = 25 + CharStatus.usualSize
    effects.send(link, size) {
      $0.command(Command.authAccepted)
      $0.u16(UInt16(size))
      $0.u32(player.account)
      $0.u32(valid?.loginID1 ?? 0)
      $0.u32(valid?.loginID2 ?? 0)
      $0.u32(0)
      $0.u32(request.isAutotrade ? 0 : settings.group)
      $0.u8(valid?.isChangingServers == true ? 1 : 0)
      $0.status(of: character)
    }
  }

  /// 2b05: only to a server that has exactly this map, address and port.
  private mutating func change(_ frame: Frame, _ link: ConnectionID, into effects: inout PartEffects) throws(WireError)
  {
    let change = try ChangeServerFrame(frame)
    let target = slots.firstIndex { $0?.address == change.address && $0?.maps.contains(change.map) == true }
    if let target {
      tickets[change.player.account] = Ticket(
        character: change.player.character, loginID1: change.loginID1, loginID2: try frame.u32(at: 10),
        isChangingServers: true, place: Place(map: change.map, x: change.x, y: change.y))
      presences[change.player.account] = Presence(
        character: change.player.character, whereabouts: .playing(target))
    }
    let answer = try frame.bytes(at: 2, count: 42)
    effects.send(link, 44) {
      $0.command(Command.changeServerAnswer)
      $0.append(UnsafeRawBufferPointer(rebasing: answer[..<4]))
      $0.u32(target == nil ? 0 : change.loginID1)
      $0.append(UnsafeRawBufferPointer(rebasing: answer[8...]))
    }
  }

  /// 2b02: he goes back to his characters.
  private mutating func sendBack(
    _ frame: Frame, _ link: ConnectionID, into effects: inout PartEffects
  ) throws(WireError) {
    let account = try frame.u32(at: 2)
    presences[account]?.whereabouts = .travelling
    effects.send(link, 7) {
      $0.command(Command.characterSelectAnswer)
      $0.u32(account)
      $0.u8(1)
    }
  }

  // MARK: Saves

  private mutating func save(_ frame: Frame, _ link: ConnectionID, into effects: inout PartEffects) throws(WireError) {
    let save = try SaveFrame(frame)
    guard save.status.size == CharStatus.usualSize else {
      return effects.report("save of another build", ["bytes": .number(save.status.size)])
    }
    var character = try GameCharacter(save.status)
    character.items = characters[save.player.character]?.items ?? 0
    character.boundItems = characters[save.player.character]?.boundItems ?? 0
    character.cartItems = characters[save.player.character]?.cartItems ?? 0
    character.counter = characters[save.player.character]?.counter ?? 0
    keep(character, into: &effects)
    guard save.isFinal else { return }
    setOffline(save.player)
    effects.send(link, 10) { $0.saveAnswerFrame(save.player) }
  }

  /// 308b.
  private mutating func saveStorage(
    _ frame: Frame, _ link: ConnectionID, into effects: inout PartEffects
  ) throws(WireError) {
    let kind = try frame.u8(at: 4)
    let account = try frame.u32(at: 5)
    if kind == StorageKind.inventory.rawValue, var character = characters[try frame.u32(at: 9)] {
      (character.items, character.boundItems) = try StorageKind.content(of: frame, at: 13)
      keep(character, into: &effects)
    } else if kind == StorageKind.cart.rawValue, var character = characters[try frame.u32(at: 9)] {
      character.cartItems = try StorageKind.content(of: frame, at: 13).items
      keep(character, into: &effects)
    }
    effects.send(link, 9) {
      $0.command(Command.storageSaved)
      $0.u32(account)
      $0.u8(1)
      $0.u8(kind)
      $0.u8(0)
    }
  }
}

extension UnsafeRawBufferPointer {
  /// Up to the first zero.
  fileprivate var text: String { String(decoding: prefix { $0 != 0 }, as: UTF8.self) }
}

extension Writer {
  fileprivate mutating func serverMaps(_ command: UInt16, _ server: StockCharServer.MapServerLink) {
    self.command(command)
    u16(UInt16(10 + server.maps.count * LinkMapName.size))
    linkAddress(server.address)
    for map in server.maps { linkMapName(map) }
  }
}
