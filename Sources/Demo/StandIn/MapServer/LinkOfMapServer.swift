import RathenaProtocol
import Wire

// What the char-server says, and what is said to it about players.
extension StockMapServer {
  mutating func receive(_ frame: Frame, _ now: UInt64, into effects: inout PartEffects) throws(WireError) {
    switch frame.command {
    case Command.loginAnswer: try loggedIn(frame, into: &effects)
    case Command.welcome: try begin(frame, into: &effects)
    case Command.worldCount: effects.send(charServer, 2) { $0.command(Command.keepalive) }
    case Command.askAddress:
      effects.send(charServer, 6) {
        $0.command(Command.ownAddress)
        $0.u32(settings.address.ipv4.byteSwapped)
      }
    case Command.othersMaps: try learn(ServerMapsFrame(frame), into: &effects)
    case Command.serverGone:
      // It compares what stands there, unswapped, with what it stored.
      let host = LinkAddress(ipv4: try frame.u32(at: 4), port: try frame.u16(at: 8))
      for map in try ServerMapsFrame(frame).maps where routes[map] == host { routes[map] = nil }
      others -= 1
    case Command.authAccepted: try accepted(frame, now, into: &effects)
    case Command.authRefused: refused(try frame.u32(at: 2), into: &effects)
    case Command.registry: try learnRegistry(frame, into: &effects)
    case Command.bonusScripts: try runBonusScript(frame)
    case Command.storage: try learnStorage(frame, now, into: &effects)
    case Command.inbox, Command.attachment, Command.mailSent: try receiveMail(frame, now, into: &effects)
    case Command.guildLeft: try askForBoundItems(frame, into: &effects)
    case Command.changeServerAnswer: try crossed(ChangeServerFrame(frame), now, into: &effects)
    case Command.characterSelectAnswer: try sentBack(frame, now, into: &effects)
    case Command.nameAnswer:
      let character = try frame.u32(at: 2)
      guard let player = players.values.first(where: { $0.character.player.character == character }),
        let connection = player.connection
      else { return }
      say("\(character) is known.", to: connection, into: &effects)
    case Command.saveAnswer:
      let account = try frame.u32(at: 2)
      if players[account]?.state == .saving { players[account] = nil }
    case Command.banned:
      disconnect(try frame.u32(at: 2), code: nil, now, into: &effects)
    case Command.kick:
      let code = StockMapServer.code(ofKick: try frame.u8(at: 6))
      let account = try frame.u32(at: 2)
      if case .crossing = players[account]?.state { return }
      disconnect(account, code: code, now, into: &effects)
    default: break
    }
  }

  /// What a client is told for a reason of 2b1f.
  private static func code(ofKick reason: UInt8) -> UInt8 {
    switch reason {
    case 3: 4
    case 4: 10
    case 5: ClientPacket.Refusal.byOperator
    default: reason
    }
  }

  private mutating func loggedIn(_ frame: Frame, into effects: inout PartEffects) throws(WireError) {
    guard try frame.u8(at: 2) == 0 else {
      effects.report("refused by the char-server")
      return effects.steps.append(.end(1))
    }
    link = .listed
    effects.send(charServer, 4 + settings.maps.count * LinkMapName.size) { $0.mapListFrame(settings.maps) }
    effects.send(charServer, 4 + 44 * 4 + 2) {
      $0.command(Command.askCastles)
      $0.u16(4 + 44 * 4)
      for castle in (0...43 as ClosedRange<UInt32>).reversed() { $0.u32(castle) }
      $0.command(Command.askClans)
    }
  }

  /// 2afb. It comes again when somebody in between lists maps anew.
  private mutating func begin(_ frame: Frame, into effects: inout PartEffects) throws(WireError) {
    guard try frame.u8(at: 4) == 0 else {
      effects.report("maps refused by the char-server")
      return effects.steps.append(.end(1))
    }
    guard link == .listed else { return }
    link = .online
    effects.report("online", ["address": .text("\(settings.address)"), "maps": .number(settings.maps.count)])
    let sorted = players.values.sorted { $0.account < $1.account }
    let users = sorted.filter { $0.state == .playing }.map(\.character.player)
    effects.send(charServer, 6 + users.count * 8) { $0.userListFrame(users.prefix(UserListFrame.capacity)) }
    for player in sorted {
      switch player.state {
      case .saving: save(player, .final, into: &effects)
      case .crossing(let place, let address): askToCross(player, place, address, into: &effects)
      case .entering: failEntry(of: player, code: 0, into: &effects)
      case .playing: break
      }
    }
  }

  private mutating func learn(_ server: ServerMapsFrame, into effects: inout PartEffects) {
    let foreign = server.maps.filter { !settings.maps.contains($0) }
    if server.address == settings.address, !foreign.isEmpty {
      effects.report("died", ["of": "its own address with maps of another", "map": .text(foreign[0].description)])
      return effects.steps.append(.die(1))
    }
    for map in foreign { routes[map] = server.address }
    others += 1
  }

  // MARK: Coming

  private mutating func accepted(
    _ frame: Frame, _ now: UInt64, into effects: inout PartEffects
  ) throws(WireError) {
    let accepted = try AuthAcceptedFrame(frame)
    guard accepted.status.size == CharStatus.usualSize else {
      return effects.report("character of another build", ["bytes": .number(accepted.status.size)])
    }
    let account = accepted.player.account
    meshExtension.answers.forgetWaiting(of: account)
    guard var player = players[account], player.state == .entering else { return }
    player.character = try GameCharacter(accepted.status)
    player.loginID2 = accepted.loginID2
    player.group = accepted.group
    player.state = .playing
    player.since = now
    player.hasSession = meshExtension.sessions.claim(by: player, isChangingServers: accepted.isChangingServers)
    guard player.hasSession || !player.isLate else { return failEntry(of: player, code: nil, into: &effects) }
    let lastMap = player.character.place.map
    if !settings.maps.contains(lastMap) || settings.noSaveMaps.contains(lastMap) {
      player.character.place = player.character.savePoint
    }
    // The extension knows the map of a late logout's session, but the saved place stays the same.
    guard player.isLate || settings.maps.contains(player.character.place.map) else {
      effects.send(charServer, 10) { $0.characterFrame(Command.characterOffline, accepted.player) }
      return refused(account, into: &effects)
    }
    players[account] = player
    if settings.stampsSaves {
      effects.report(
        "loaded", ["character": .number(accepted.player.character), "stamp": .number(player.character.stamp)])
    }
    effects.report(
      "entered", ["account": .number(account), "map": .text(player.character.place.map.description)])
    effects.send(charServer, 13) {
      $0.command(Command.askRegistry)
      $0.u32(account)
      $0.u32(accepted.player.character)
      for _ in 0..<3 { $0.u8(1) }
    }
    guard let connection = player.connection else { return }
    let place = player.character.place
    effects.send(connection, 4 + 13 + 4) {
      $0.u16(0x0b18)
      $0.u16(0)
      $0.u16(ClientPacket.entered)
      $0.u32(StockMapServer.tick(now))
      $0.cell(x: place.x, y: place.y)
      $0.u8(5)
      $0.u8(5)
      $0.u16(0)
      $0.u16(ClientPacket.friends)
      $0.u16(4)
    }
    if !accepted.isChangingServers {
      say("Welcome.", to: connection, into: &effects)
      showMap(place, to: connection, into: &effects)
    }
  }

  private mutating func refused(_ account: UInt32, into effects: inout PartEffects) {
    guard let player = players[account], player.state == .entering else { return }
    players[account] = nil
    effects.report("refused", ["account": .number(account)])
    if let connection = player.connection { close(connection, code: nil, into: &effects) }
  }

  private mutating func learnRegistry(_ frame: Frame, into effects: inout PartEffects) throws(WireError) {
    let account = try frame.u32(at: 4)
    let kind = try frame.u8(at: 12)
    guard var player = players[account], player.missingRegistry.remove(kind) != nil else { return }
    if kind == Registry.ofCharacter { player.character.counter = try Registry.counter(inAnswer: frame) ?? 0 }
    players[account] = player
    guard player.missingRegistry.isEmpty else { return }
    let character = player.character.player.character
    effects.send(charServer, 3 * 13 + 10 + 6 + 8 + 6 + 6) {
      for kind in StorageKind.allCases.reversed() { $0.request(for: kind, of: player.character.player) }
      $0.command(Command.askCooldowns)
      $0.u32(account)
      $0.u32(character)
      $0.command(Command.askBonusScripts)
      $0.u32(character)
      $0.command(Command.askInbox)
      $0.u32(character)
      $0.u16(0)
      $0.command(Command.askQuests)
      $0.u32(character)
      $0.command(Command.askAchievements)
      $0.u32(character)
    }
  }

  private mutating func learnStorage(_ frame: Frame, _ now: UInt64, into effects: inout PartEffects) throws(WireError) {
    let account = try frame.u32(at: 5)
    let kind = try frame.u8(at: 4)
    guard players[account]?.missingStorage.remove(kind) != nil else {
      if kind == StorageKind.cart.rawValue, players[account]?.shopLoads ?? 0 > 0 {
        players[account]?.shopLoads -= 1
      } else if players[account]?.state == .playing {
        effects.report("repeated storage", ["account": .number(account)])
      }
      return
    }
    if kind == StorageKind.inventory.rawValue {
      let content: (items: UInt16, bound: UInt16) = try StorageKind.content(of: frame, at: 10)
      players[account]?.character.items = content.items
      players[account]?.character.boundItems = content.bound
    } else if kind == StorageKind.cart.rawValue {
      players[account]?.character.cartItems = try StorageKind.content(of: frame, at: 10).items
    }
    showWorldWhenReady(account, now, into: &effects)
  }

  /// Understands one script command: `savepoint "map",x,y;`.
  private mutating func runBonusScript(_ frame: Frame) throws(WireError) {
    let character = try frame.u32(at: 4)
    for statement in try frame.sentence(from: 9).split(separator: ";") {
      let words = statement.split { " \",".contains($0) }
      guard words.count == 4, words[0] == "savepoint", let map = LinkMapName(String(words[1])),
        let x = UInt16(words[2]), let y = UInt16(words[3]),
        let account = players.first(where: { $0.value.character.player.character == character })?.key
      else { continue }
      players[account]?.character.savePoint = Place(map: map, x: x, y: y)
      players[account]?.character.savePointPadding = 0
    }
  }

  // MARK: Going

  enum SaveReason { case requested, checkpoint, crossing, final }

  /// As stock does it each time, changed or not.
  func save(_ player: MapPlayer, _ reason: SaveReason, into effects: inout PartEffects) {
    guard link == .online else { return }
    let ids = player.character.player
    if reason == .crossing || reason == .final {
      effects.send(charServer, 14) {
        $0.command(Command.saveStatusChanges)
        $0.u16(14)
        $0.u32(ids.account)
        $0.u32(ids.character)
        $0.u16(0)
      }
    }
    // The extension omits an empty list of bonus scripts, and an unchanged cart.
    if reason != .checkpoint {
      effects.send(charServer, 9) {
        $0.command(Command.saveBonusScripts)
        $0.u16(9)
        $0.u32(ids.character)
        $0.u8(0)
      }
    }
    let containers: [StorageKind] = reason == .checkpoint ? [.inventory] : [.inventory, .cart]
    // What has not come yet is not known to be empty.
    for kind in containers where !player.missingStorage.contains(kind.rawValue) {
      effects.send(charServer, 13 + StorageKind.size) {
        $0.command(Command.saveStorage)
        $0.u16(UInt16(13 + StorageKind.size))
        $0.u8(kind.rawValue)
        $0.u32(ids.account)
        $0.u32(ids.character)
        $0.storage(kind, of: ids, carrying: player.character)
      }
    }
    if player.hasUnsavedCounter { saveCounter(of: player, into: &effects) }
    var saved = player.character
    saved.stamp = stamp
    if settings.noSaveMaps.contains(saved.place.map) { saved.place = saved.savePoint }
    effects.send(charServer, 13 + CharStatus.usualSize) {
      $0.command(Command.saveCharacter)
      $0.u16(UInt16(13 + CharStatus.usualSize))
      $0.u32(ids.account)
      $0.u32(ids.character)
      $0.u8(reason == .final ? 1 : 0)
      $0.status(of: saved)
    }
  }

  /// 3004, at the end of a script that has changed a variable; without a char-server then, with the next save.
  private func saveCounter(of player: MapPlayer, into effects: inout PartEffects) {
    let (player, counter) = (player.character.player, player.character.counter)
    let size = 14 + Registry.entrySize + 1
    effects.send(charServer, size) {
      $0.command(Command.saveRegistry)
      $0.u16(UInt16(size))
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u16(1)
      $0.counterName()
      $0.u8(0)
      $0.u64(UInt64(counter))
    }
  }

  mutating func saveCounterNow(_ account: UInt32, into effects: inout PartEffects) {
    guard link == .online, let player = players[account] else { return }
    saveCounter(of: player, into: &effects)
    players[account]?.hasUnsavedCounter = false
  }

  /// 2b05.
  func askToCross(_ player: MapPlayer, _ place: Place, _ address: LinkAddress, into effects: inout PartEffects) {
    guard link == .online else { return }
    effects.send(charServer, 53) {
      $0.command(Command.changeServer)
      $0.u32(player.account)
      $0.u32(player.loginID1)
      $0.u32(player.loginID2)
      $0.u32(player.character.player.character)
      $0.linkMapName(place.map)
      $0.u16(place.x)
      $0.u16(place.y)
      $0.linkAddress(address)
      $0.u8(player.sex)
      $0.u32(UInt32(0x7f00_0001).byteSwapped)
      $0.u32(player.group)
    }
  }

  private mutating func crossed(_ answer: ChangeServerFrame, _ now: UInt64, into effects: inout PartEffects) {
    let account = answer.player.account
    if players[account] == nil, answer.loginID1 != 0 {
      // The extension has kept the session of a crossing that stock has given up.
      meshExtension.sessions.end(account)
      meshExtension.noteChange(of: [], now: now)
    }
    guard let player = players[account], case .crossing(let place, _) = player.state else { return }
    players[account] = nil
    meshExtension.sessions.end(account)
    meshExtension.noteChange(of: [], now: now)
    guard answer.loginID1 != 0 else {
      effects.send(charServer, 10) { $0.characterFrame(Command.characterOffline, answer.player) }
      if let connection = player.connection { close(connection, code: 0, into: &effects) }
      return
    }
    guard let connection = player.connection else { return }
    clients[connection]?.account = nil
    effects.send(connection, 156) {
      $0.u16(ClientPacket.changeServer)
      $0.clientMapName(place.map)
      $0.u16(place.x)
      $0.u16(place.y)
      $0.clientAddress(answer.address)
    }
  }

  /// 2b03: he may go back to his characters.
  private mutating func sentBack(_ frame: Frame, _ now: UInt64, into effects: inout PartEffects) throws(WireError) {
    let account = try frame.u32(at: 2)
    guard try frame.u8(at: 6) == 1, let connection = players[account]?.connection else { return }
    effects.send(connection, 3) {
      $0.u16(ClientPacket.restarts)
      $0.u8(1)
    }
    leave(account, now, into: &effects)
  }
}
