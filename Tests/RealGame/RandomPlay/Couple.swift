import MeshLab
import Wire

/// Two players who travel together and do one random thing after another. They belong to one thread.
final class Couple {
  enum Action: String, CaseIterable {
    case trade, drop, bank, cart, shop, storage, warp, relog
    case pickUp = "pick-up"
    case sendMail = "mail"
    case collectMail = "collection"
    case guildStorage = "guild storage"
  }

  enum Routine {
    /// All actions are equally likely.
    case even
    /// Trades and mails more often, and sets out whenever it may. Couples with different phases, from 0 to 1, take turns.
    case busy(phase: Double)
  }

  /// What a busy couple chooses from between its journeys.
  private static let busyActions: [Action] =
    Action.allCases.filter { $0 != .warp && $0 != .relog } + [.trade, .trade, .sendMail, .sendMail, .collectMail]
  /// Seconds between two warps or logins. A door allows 8 changes of map-server a minute, and faults need some of them.
  private static let journeyPause: Double = 15
  /// rAthena allows one mail a second.
  private static let mailPause: Double = 1.1

  /// Why each action failed the last time.
  private(set) var failures: [Action: String] = [:]

  private let loop: GameLoop = GameLoop()
  private let players: [GameClient]
  private let towns: [Stage.Place]
  private let everyone: [String]
  private let failuresBeforeLogin: Int
  /// The mean of the seconds between two actions.
  private let pause: Double
  private let routine: Routine
  /// Seconds until an action is given up. A fault ends trades and closes windows without a word.
  private let patience: Double
  private var chance: Chance
  private var lastJourney: Double = -.infinity
  private var lastMail: Double = -.infinity
  private var failuresInARow: Int = 0

  init(
    users: [String], server: GameServer, towns: [Stage.Place], everyone: [String], pause: Double, routine: Routine,
    patience: Double, seed: UInt64
  ) {
    (self.routine, self.patience) = (routine, patience)
    (self.towns, self.everyone, self.pause, chance) = (towns, everyone, pause, Chance(seed: seed))
    players = users.map { [loop] in loop.addClient(user: $0, server: server) }
    failuresBeforeLogin = server.failuresBeforeLogin
    loop.patience = patience
    if case .busy(let phase) = routine { lastJourney = LabClock.now - Couple.journeyPause * (1 - phase) }
  }

  func leave() { players.forEach(loop.remove) }

  /// Returns the action if the players saw it succeed.
  func act() -> Action? {
    let action = nextAction()
    let first = chance.below(2)
    do {
      try loop.run(for: pause * (0.25 + 1.5 * chance.unit()))
      for player in players where !player.isConnected { try logIn(player) }
      for player in players { player.discardInbox() }
      guard try perform(action, by: players[first], with: players[1 - first]) else { return nil }
      failuresInARow = 0
      return action
    } catch {
      failures[action] = "\(error)"
      recover()
      return nil
    }
  }

  private var mayTravel: Bool { LabClock.now > lastJourney + Couple.journeyPause }

  private func nextAction() -> Action {
    switch routine {
    case .even: Action.allCases[chance.below(Action.allCases.count)]
    case .busy where mayTravel: chance.happens(0.2) ? .relog : .warp
    case .busy: Couple.busyActions[chance.below(Couple.busyActions.count)]
    }
  }

  private func logIn(_ player: GameClient) throws {
    loop.patience = max(patience, GameLoop.patience / 3)
    defer { loop.patience = patience }
    do {
      try player.logIn()
    } catch {
      // The first attempt may only end the old session.
      player.disconnect()
      try loop.run(for: 1)
      throw error
    }
  }

  /// Closes the trade, the storage, the shop and the letter. If that does not help, the players log in again.
  private func recover() {
    failuresInARow += 1
    for player in players {
      for id in [0x00ed, 0x0193, 0x012e, 0x0a03] { player.send(GamePacket(id)) }
      if failuresInARow % failuresBeforeLogin == 0 { player.disconnect() }
    }
  }

  /// Returns false if there was nothing to do.
  private func perform(_ action: Action, by player: GameClient, with partner: GameClient) throws -> Bool {
    switch action {
    case .trade:
      guard try meet(player, partner), let (item, amount) = try goods(of: player) else { return false }
      try player.trade(amount, of: item, to: partner, for: someZeny(of: partner))
    case .drop:
      guard let (item, amount) = try goods(of: player) else { return false }
      try player.drop(amount, of: item)
    case .pickUp: return try pickUp(by: player)
    case .bank: try bank(player)
    case .cart: return try chance.happens(0.4) ? load(cartOf: player) != nil : unload(cartOf: player)
    case .shop: return try meet(player, partner) && sell(from: player, to: partner)
    case .storage, .guildStorage: return try useStorage(player, ofGuild: action == .guildStorage)
    case .sendMail: return try sendMail(from: player)
    case .collectMail: return try collectMail(by: player)
    case .warp, .relog:
      guard mayTravel else { return false }
      lastJourney = LabClock.now
      guard action == .relog else { return try travel() }
      try relog(player)
    }
    return true
  }

  // MARK: Journeys

  private func warp(_ player: GameClient, to town: Stage.Place) throws {
    try player.awaitMap { player.say("@parity warp warp \(town.words)") }
  }

  /// Returns whether both are in another shard now. A re-entry after a fault also loads a map, but the same one.
  private func travel() throws -> Bool {
    let others = towns.filter { $0.map != players[0].map }
    let town = others[chance.below(others.count)]
    for player in players { try warp(player, to: town) }
    return players.allSatisfy { $0.map == town.map }
  }

  /// A fault may have left one of them behind.
  private func meet(_ player: GameClient, _ partner: GameClient) throws -> Bool {
    guard let town = towns.first(where: { $0.map == partner.map }) else { return false }
    if player.map != partner.map { try warp(player, to: town) }
    return true
  }

  private func relog(_ player: GameClient) throws {
    switch chance.below(3) {
    case 0: try player.logOut()
    case 1: player.disconnect()
    default:
      do { return try player.reselectCharacter() } catch { player.disconnect() }
    }
    try logIn(player)
  }

  // MARK: Goods

  private func someZeny(of player: GameClient) -> Int { chance.below(min(player.view.zeny, 20_000)) }

  /// A part of a random stack.
  private func goods(of player: GameClient, in place: String = "inventory") throws -> (item: Int, amount: Int)? {
    let reply = try player.ask("random_goods \(place) \(chance.below(Economy.kinds.count))")
    let numbers = reply.split(separator: " ").compactMap { Int($0) }
    return numbers.count == 2 ? (numbers[0], 1 + chance.below(numbers[1])) : nil
  }

  private func pickUp(by player: GameClient) throws -> Bool {
    let items = player.view.groundItems.values.sorted { $0.id < $1.id }
    guard let item = items.randomElement(using: &chance) else { return false }
    player.reach(for: item)
    // Somebody else may be faster.
    let answer = try player.receive(0x0b41)
    return answer.u32(at: 6) == item.item
  }

  private func bank(_ player: GameClient) throws {
    player.send(GamePacket(0x09ab, .u32(player.account)))
    let balance = try player.receive(0x09a6).u32(at: 2)
    let deposits = balance == 0 || chance.happens(0.5)
    let amount = 1 + (deposits ? someZeny(of: player) : chance.below(balance))
    player.send(GamePacket(deposits ? 0x09a7 : 0x09a9, .u32(player.account), .u32(amount)))
    try player.receive(deposits ? 0x09a8 : 0x09aa) { $0.u16(at: 2) == 0 }
  }

  /// Returns the slot in the cart, and how much was added.
  private func load(cartOf player: GameClient) throws -> (slot: Int, amount: Int)? {
    try player.ask("random_cart")
    guard let (item, amount) = try goods(of: player) else { return nil }
    player.send(GamePacket(0x0126, .u16(try player.slot(of: item)), .u32(amount)))
    return (try player.receive(0x0b45).u16(at: 2), amount)
  }

  private func unload(cartOf player: GameClient) throws -> Bool {
    try player.ask("random_cart")
    guard let (item, amount) = try goods(of: player, in: "cart") else { return false }
    player.send(GamePacket(0x0127, .u16(try player.slot(of: item, in: .cart)), .u32(amount)))
    try player.receive(0x0b41) { $0.u32(at: 6) == item }
    return true
  }

  private func sell(from seller: GameClient, to buyer: GameClient) throws -> Bool {
    guard let (slot, amount) = try load(cartOf: seller) else { return false }
    seller.use(skill: 41)
    try seller.receive(0x012d)
    let price = 1 + someZeny(of: buyer) / amount
    seller.send(GamePacket(variable: 0x01b2, .text("Goods", size: 80), .u8(1), .u16(slot), .u16(amount), .u32(price)))
    try seller.receive(0x0a28) { $0.u8(at: 2) == 0 }
    try buyer.buy(1 + chance.below(amount), fromShopOf: seller)
    try buyer.receive(0x0b41)
    seller.send(GamePacket(0x012e))
    return true
  }

  /// Takes something out and puts something in, so that the storage neither fills nor empties.
  private func useStorage(_ player: GameClient, ofGuild: Bool) throws -> Bool {
    let deposit = try goods(of: player)
    guard try player.ask(ofGuild ? "random_guildstorage" : "random_storage") == "0" else { return false }
    // A member on another shard may hold the guild's storage.
    let end = LabClock.now + (ofGuild ? 2 : patience)
    while !player.hasReceived(0x00f2), LabClock.now < end { try loop.run(for: 0) }
    guard player.hasReceived(0x00f2) else {
      player.send(GamePacket(0x0193))
      return false
    }
    let lists = player.takeAll { $0.id == 0x0b09 && $0.u8(at: 4) == GameClient.Container.storage.rawValue ? $0 : nil }
    let stacks = lists.flatMap { list in
      stride(from: 5, to: list.bytes.count, by: 34).map { (item: list.u32(at: $0 + 2), amount: list.u16(at: $0 + 7)) }
    }
    if let (item, amount) = deposit, stacks.count < 2 + chance.below(6) { try player.store(amount, of: item) }
    if let stack = stacks.randomElement(using: &chance) {
      try player.withdraw(1 + chance.below(stack.amount), of: stack.item)
    }
    try player.closeStorage()
    return deposit != nil || !stacks.isEmpty
  }

  // MARK: Mail

  private func sendMail(from player: GameClient) throws -> Bool {
    let receiver = everyone[chance.below(everyone.count)]
    guard LabClock.now > lastMail + Couple.mailPause, receiver != player.name,
      let (item, amount) = try goods(of: player)
    else { return false }
    let zeny = someZeny(of: player)
    let title = "\(item) \(amount) \(zeny)"
    defer { lastMail = LabClock.now }
    try player.sendMail(title, to: receiver, zeny: zeny, item: item, amount: amount)
    return true
  }

  /// Deletes the empty mails, because a mailbox holds only 30, and empties the others.
  private func collectMail(by player: GameClient) throws -> Bool {
    player.send(GamePacket(0x0ac1, .u64(0), .u64(0), .u64(0)))
    let list = try player.receive(0x0ac2)
    var (offset, hasCollected) = (5, false)
    while offset < list.bytes.count {
      let (id, flags) = (list.u32(at: offset + 1), list.u8(at: offset + 10))
      offset += 41 + list.u16(at: offset + 39)
      guard flags & 0x6 != 0 else {
        player.send(GamePacket(0x09f5, .u8(0), .u64(id)))
        continue
      }
      try player.collectMail(id, hasZeny: flags & 0x2 != 0, hasItems: flags & 0x4 != 0)
      hasCollected = true
    }
    return hasCollected
  }
}
