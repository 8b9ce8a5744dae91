import RathenaProtocol
import Wire

// What players and the map-server say to each other.
extension StockMapServer {
  /// The server's clock as clients know it.
  static func tick(_ now: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: now / 1_000_000) }

  mutating func receive(
    _ bytes: UnsafeRawBufferPointer, from connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) {
    guard var cutter = clients[connection]?.cutter else { return }
    clients[connection]?.heard = now
    // Like rAthena, which takes everything that it has read for the first packet.
    if clients[connection]?.account == nil, cutter.remainder.count + bytes.count > ClientPacket.enterMapSize {
      effects.report("bad packet", ["because": .text("the first packet has not come alone")])
      clients[connection] = nil
      return effects.steps.append(.close(connection))
    }
    do {
      try cutter.cut(bytes) { bytes in
        guard let client = clients[connection], let packet = try? Frame(bytes, table: ClientPacket.toMapServer) else {
          return
        }
        do throws(WireError) {
          if let account = client.account {
            try receive(packet, account, connection, now, into: &effects)
          } else {
            try enter(packet, connection, now, into: &effects)
          }
        } catch { effects.report("bad packet", ["command": .text(String(packet.command, radix: 16))]) }
      }
    } catch {
      effects.report("unknown packet", ["because": .text("\(error)")])
      effects.steps.append(.close(connection))
      return left(connection, now, into: &effects)
    }
    clients[connection]?.cutter = cutter
  }

  private mutating func enter(
    _ packet: Frame, _ connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) throws(WireError) {
    guard packet.command == ClientPacket.enterMap, link == .online else {
      // A server that waits for its 2afb takes nobody.
      clients[connection] = nil
      return effects.steps.append(.close(connection))
    }
    let ids = PlayerKey(account: try packet.u32(at: 2), character: try packet.u32(at: 6))
    guard players[ids.account] == nil else {
      return close(connection, code: ClientPacket.Refusal.stillOnline, into: &effects)
    }
    clients[connection]?.account = ids.account
    try askForEntry(of: DoorPlayer(key: ids, loginID1: packet.u32(at: 10)), sex: packet.u8(at: 22), connection, now, into: &effects)
    effects.send(connection, 6) {
      $0.u16(ClientPacket.account)
      $0.u32(ids.account)
    }
  }

  /// The extension's part in a late logout.
  mutating func enterLate(_ request: RelayMessage, _ now: UInt64, into effects: inout PartEffects) {
    guard link == .online, players[request.account] == nil, request.body.count == 5 else { return }
    let loginID1: UInt32 = request.body.withUnsafeBytes { UInt32(littleEndian: $0.loadUnaligned(as: UInt32.self)) }
    let ids: PlayerKey = PlayerKey(account: request.account, character: request.actor)
    askForEntry(of: DoorPlayer(key: ids, loginID1: loginID1), sex: request.body[4], nil, now, into: &effects)
  }

  private mutating func askForEntry(
    of player: DoorPlayer, sex: UInt8, _ connection: ConnectionID?, _ now: UInt64, into effects: inout PartEffects
  ) {
    let ids: PlayerKey = player.key
    let place = Place(map: settings.maps.first ?? StockCharServer.towns[0], x: 0, y: 0)
    players[ids.account] = MapPlayer(
      character: GameCharacter(player: ids, name: "", place: place), loginID1: player.loginID1, sex: sex, since: now,
      connection: connection, mailbox: Mailbox(enteredAt: now), isLate: connection == nil)
    effects.send(charServer, 20) {
      $0.command(Command.authRequest)
      $0.u32(ids.account)
      $0.u32(ids.character)
      $0.u32(player.loginID1)
      $0.u8(sex)
      $0.u32(UInt32(0x7f00_0001).byteSwapped)
      $0.u8(connection == nil ? 1 : 0)
    }
  }

  private mutating func receive(
    _ packet: Frame, _ account: UInt32, _ connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) throws(WireError) {
    guard let player = players[account], player.state == .playing else { return }
    switch packet.command {
    case ClientPacket.loaded:
      players[account]?.isChangingMap = false
      players[account]?.waitsForMap = true
      showWorldWhenReady(account, now, into: &effects)
    case ClientPacket.askTick where !player.isChangingMap:
      effects.send(connection, 6) {
        $0.u16(ClientPacket.tick)
        $0.u32(StockMapServer.tick(now))
      }
    case ClientPacket.walk where !player.isChangingMap:
      let from = player.character.place
      let (x, y) = try packet.cell(at: 2)
      let place = Place(map: from.map, x: x, y: y)
      players[account]?.character.place = place
      effects.send(connection, 12) {
        $0.u16(ClientPacket.walks)
        $0.u32(StockMapServer.tick(now))
        $0.way(from: from, to: place)
      }
    case ClientPacket.say: try hear(packet.sentence(from: 4), player, connection, now, into: &effects)
    case ClientPacket.restart where try packet.u8(at: 2) == 1:
      effects.send(charServer, 18) {
        $0.command(Command.backToCharSelect)
        $0.u32(account)
        $0.u32(player.loginID1)
        $0.u32(player.loginID2)
        $0.u32(UInt32(0x7f00_0001).byteSwapped)
      }
    case ClientPacket.quit:
      effects.send(connection, 4) {
        $0.u16(ClientPacket.quits)
        $0.u16(0)
      }
    default: break
    }
  }

  // MARK: Talk

  private mutating func hear(
    _ sentence: String, _ player: MapPlayer, _ connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) throws(WireError) {
    guard sentence.utf8.count <= ClientPacket.longestSentence else { throw .tooLarge }
    // "name : words"
    let words = sentence.dropFirst(player.character.name.count + 3)
    if words.first == "@" {
      return obey(words.split(separator: " ").map(String.init), player, connection, now, into: &effects)
    }
    say(sentence, to: connection, into: &effects)
    for other in players.values.sorted(by: { $0.account < $1.account })
    where other.account != player.account && other.character.place.map == player.character.place.map {
      guard let connection = other.connection else { continue }
      let size = 8 + sentence.utf8.count + 1
      effects.send(connection, size) {
        $0.u16(ClientPacket.saidByOther)
        $0.u16(UInt16(size))
        $0.u32(player.account)
        $0.sentence(sentence)
      }
    }
  }

  func say(_ text: String, to connection: ConnectionID, into effects: inout PartEffects) {
    let size = 4 + text.utf8.count + 1
    effects.send(connection, size) {
      $0.u16(ClientPacket.saidBySelf)
      $0.u16(UInt16(clamping: size))
      $0.sentence(text)
    }
  }

  /// Commands of a game master.
  private mutating func obey(
    _ words: [String], _ player: MapPlayer, _ connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) {
    let account = player.account
    let numbers = words.dropFirst().map { Int64($0) }
    if let deed = Deed(rawValue: words[0]), carryOut(deed, by: player, now, into: &effects) { return }
    if useMail(words, by: account, now, into: &effects) { return }
    switch (words[0], words.count) {
    case ("@zeny", 2):
      guard let change = numbers[0] else { break }
      let zeny = Int32(clamping: Int64(player.character.zeny).addingSaturated(change))
      players[account]?.character.zeny = UInt32(clamping: zeny)
      meshExtension.noteChange(of: [account], now: now)
      return showOwned(account, into: &effects)
    case ("@item", 3):
      guard numbers[0] == Int64(GameCharacter.countedItem), let change = numbers[1] else { break }
      players[account]?.character.items = UInt16(clamping: Int64(player.character.items).addingSaturated(change))
      meshExtension.noteChange(of: [account], now: now)
      return showOwned(account, into: &effects)
    case ("@cart", 2):
      // Puts so many items into the cart, or takes them out.
      var moved: MapPlayer = player
      guard player.missingStorage.isEmpty, let count = Int16(words[1]),
        let items = UInt16(exactly: Int(player.character.items) - Int(count)),
        let cartItems = UInt16(exactly: Int(player.character.cartItems) + Int(count))
      else { break }
      (moved.character.items, moved.character.cartItems) = (items, cartItems)
      players[account] = moved
      save(moved, .requested, into: &effects)
      return showOwned(account, into: &effects)
    case ("@vend", 1) where player.missingStorage.isEmpty:
      // rAthena loads the cart again while a player prepares a shop.
      players[account]?.shopLoads += 1
      return effects.send(charServer, 13) { $0.request(for: .cart, of: player.character.player) }
    case ("@count", 2):
      guard let change = numbers[0], player.missingRegistry.isEmpty else { break }
      let counter = UInt32(clamping: Int64(player.character.counter).addingSaturated(change))
      players[account]?.character.counter = counter
      players[account]?.hasUnsavedCounter = true
      saveCounterNow(account, into: &effects)
      return say("\(GameCharacter.counterName) \(counter)", to: connection, into: &effects)
    case ("@fight", 1):
      players[account]?.staysUntil = now + Nanoseconds.milliseconds(settings.preventLogoutMilliseconds)
      return say("You fight.", to: connection, into: &effects)
    case ("@save", 1): return save(player, .requested, into: &effects)
    case ("@ask", 1):
      // A question that the char-server answers at once.
      return effects.send(charServer, 6) {
        $0.command(Command.askName)
        $0.u32(player.character.player.character)
      }
    case ("@warp", 4) where !player.mailbox.awaitsAnswer(at: now):
      guard let map = LinkMapName(words[1]), let x = UInt16(words[2]), let y = UInt16(words[3]), max(x, y) < 1_024
      else {
        break
      }
      return warp(player, to: Place(map: map, x: x, y: y), connection, now, into: &effects)
    default: break
    }
    say("\(words[0]) failed.", to: connection, into: &effects)
  }

  private mutating func carryOut(_ deed: Deed, by player: MapPlayer, _ now: UInt64, into effects: inout PartEffects) -> Bool {
    guard player.missingStorage.isEmpty else { return false }
    var ground: FakeField.Ground = meshExtension.field[player.character.place.map]
    let others = players.values.filter { $0.account != player.account && $0.state == .playing && $0.missingStorage.isEmpty }
    var actor = player.character
    var partner = deed == .trade ? others.min { $0.account &- player.account < $1.account &- player.account }?.character : nil
    guard deed.carryOut(by: &actor, with: &partner, on: &ground) else { return false }
    meshExtension.field[actor.place.map] = ground
    for case let character? in [actor, partner] {
      players[character.player.account]?.character = character
      meshExtension.noteChange(of: [character.player.account], now: now)
      showOwned(character.player.account, into: &effects)
    }
    effects.report("deed", ["account": .number(player.account), "kind": .text(deed.rawValue)])
    return true
  }

  private mutating func warp(
    _ player: MapPlayer, to place: Place, _ connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) {
    if settings.maps.contains(place.map) {
      players[player.account]?.character.place = place
      players[player.account]?.isChangingMap = true
      meshExtension.noteChange(of: [player.account], now: now)
      return showMap(place, to: connection, into: &effects)
    }
    guard let address = routes[place.map] else { return say("Map not found.", to: connection, into: &effects) }
    guard others > 0 else { return disconnect(player.account, code: 0, now, into: &effects) }
    cross(player, to: place, address, now, into: &effects)
  }

  /// The extension's part in a change of doors.
  mutating func crossInPlace(_ character: UInt32, atOnce: Bool, _ now: UInt64, into effects: inout PartEffects) {
    guard let player = players.values.first(where: { $0.character.player.character == character }),
      player.state == .playing, player.connection != nil, player.missingStorage.isEmpty, atOnce || player.staysUntil <= now,
      !player.mailbox.awaitsAnswer(at: now)
    else { return }
    cross(player, to: player.character.place, settings.address, now, into: &effects)
  }

  private mutating func cross(
    _ player: MapPlayer, to place: Place, _ address: LinkAddress, _ now: UInt64, into effects: inout PartEffects
  ) {
    save(player, .crossing, into: &effects)
    players[player.account]?.state = .crossing(place, address)
    players[player.account]?.since = now
    if player.hasSession { meshExtension.send(FakeSessions.carry(of: player)) }
    askToCross(player, place, address, into: &effects)
  }

  // MARK: What a client sees

  /// 0091.
  func showMap(_ place: Place, to connection: ConnectionID, into effects: inout PartEffects) {
    effects.send(connection, 22) {
      $0.u16(ClientPacket.changeMap)
      $0.clientMapName(place.map)
      $0.u16(place.x)
      $0.u16(place.y)
    }
  }

  /// When the client has loaded the map, and the char-server has told what he owns.
  mutating func showWorldWhenReady(_ account: UInt32, _ now: UInt64, into effects: inout PartEffects) {
    guard let player = players[account], player.missingStorage.isEmpty else { return }
    if player.isLate { return leave(account, now, into: &effects) }
    guard player.waitsForMap else { return }
    if !player.hasSession { runLoginEvent(of: player, now, into: &effects) }
    players[account]?.waitsForMap = false
    showOwned(account, isLogin: !player.hasStatusChanges, into: &effects)
    guard !player.hasStatusChanges else { return }
    players[account]?.hasStatusChanges = true
    let ids = player.character.player
    effects.send(charServer, 10) {
      $0.command(Command.askStatusChanges)
      $0.u32(ids.account)
      $0.u32(ids.character)
    }
  }

  private mutating func runLoginEvent(of player: MapPlayer, _ now: UInt64, into effects: inout PartEffects) {
    players[player.account]?.hasSession = true
    meshExtension.sessions.begin(player)
    meshExtension.noteChange(of: [player.account], now: now)
    guard settings.stampsSaves else { return }
    if player.character.isLoggedIn { effects.report("login without a logout", ["account": .number(player.account)]) }
    players[player.account]?.character.isLoggedIn = true
  }

  /// Zeny and inventory, and at a login the status.
  private func showOwned(_ account: UInt32, isLogin: Bool = false, into effects: inout PartEffects) {
    guard let player = players[account], let connection = player.connection else { return }
    let items = player.character.items
    effects.send(connection, 8 + 6 + 39 + 4 + 44) {
      $0.u16(ClientPacket.largeValue)
      $0.u16(ClientPacket.zeny)
      $0.u32(player.character.zeny)
      $0.u16(ClientPacket.inventoryBegins)
      $0.u16(6)
      $0.u16(0)
      if items > 0 {
        $0.u16(ClientPacket.inventoryItems)
        $0.u16(39)
        $0.u8(0)
        $0.u16(2)
        $0.u32(GameCharacter.countedItem)
        $0.u8(0)
        $0.u16(items)
        $0.zeros(25)
      }
      $0.u16(ClientPacket.inventoryEnds)
      $0.u16(0)
      if isLogin {
        $0.u16(ClientPacket.initialStatus)
        $0.zeros(42)
      }
    }
  }

  // MARK: Leaving

  /// His client is gone.
  mutating func left(_ connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects) {
    guard let client = clients.removeValue(forKey: connection), let account = client.account,
      players[account]?.connection == connection
    else { return }
    players[account]?.connection = nil
    leave(account, now, into: &effects)
  }

  mutating func leave(_ account: UInt32, _ now: UInt64, into effects: inout PartEffects) {
    // Stock says nothing of one who goes before his variables have come.
    if players[account]?.missingRegistry.isEmpty == false { players[account] = nil }
    guard var player = players[account], player.state == .playing, player.staysUntil <= now,
      !player.mailbox.awaitsAnswer(at: now)
    else { return }
    // The logout event.
    if player.hasSession { player.character.isLoggedIn = false }
    meshExtension.sessions.end(account)
    (player.state, player.since) = (.saving, now)
    players[account] = player
    save(player, .final, into: &effects)
    effects.report("left", ["account": .number(account)])
  }

  /// Tells him why, and lets him go.
  mutating func disconnect(_ account: UInt32, code: UInt8?, _ now: UInt64, into effects: inout PartEffects) {
    guard let player = players[account] else { return }
    if let connection = player.connection {
      players[account]?.connection = nil
      close(connection, code: code, into: &effects)
    }
    leave(account, now, into: &effects)
  }

  /// Without a code, the client gets no refusal packet.
  mutating func close(_ connection: ConnectionID, code: UInt8?, into effects: inout PartEffects) {
    clients[connection] = nil
    if let code { effects.send(connection, 3) { $0.refusal(code) } }
    effects.steps.append(.close(connection))
  }

  mutating func failEntry(of player: MapPlayer, code: UInt8?, into effects: inout PartEffects) {
    players[player.account] = nil
    if let connection = player.connection { close(connection, code: code, into: &effects) }
    if link == .online {
      effects.send(charServer, 10) { $0.characterFrame(Command.characterOffline, player.character.player) }
    }
  }

  /// Who waits for an answer for too long. Stock forgets an entry or a crossing, and leaves the connection open.
  mutating func expire(_ now: UInt64, into effects: inout PartEffects) {
    let overdue = players.filter {
      ($0.value.state != .playing || !$0.value.missingRegistry.isEmpty) && now > $0.value.since + StockMapServer.stallLimit
    }
    for (account, var player) in overdue.sorted(by: { $0.key < $1.key }) {
      switch player.state {
      case .entering, .playing, .crossing:
        player.connection = nil
        failEntry(of: player, code: nil, into: &effects)
      case .saving:
        players[account]?.since = now
        save(player, .final, into: &effects)
      }
    }
    for account in players.filter({ $0.value.connection == nil && (!$0.value.isLate || $0.value.missingStorage.isEmpty) }).keys.sorted() {
      leave(account, now, into: &effects)
    }
  }
}

extension Int64 {
  fileprivate func addingSaturated(_ other: Int64) -> Int64 {
    let (sum, overflows) = addingReportingOverflow(other)
    return overflows ? (other < 0 ? .min : .max) : sum
  }
}
