import Control
import Glibc
import MeshLab

/// `@autotrade` shops, the stock of markets and barter shops, and `$` variables through `setup`, home's reboot,
/// `setup --undo` and a second `setup`. Every look at a shop is also a deal, so a stale copy has the wrong amount.
final class ShopSurvival {
  private struct Shop {
    let keeper: GameClient
    let town: String
    let isBuying: Bool
    /// Cell, direction and posture.
    let pose: String
    var amount: Int = ShopSurvival.stock
    var isOpen: Bool = true

    var title: String { "\(keeper.name)'s \\ shop" }
    var price: Int { 30 + keeper.account % 100 }
  }

  private static let towns: [Stage.Place] = [.init("prontera", 156, 150), .init("geffen", 119, 59)]
  /// Jellopy, which buying stores may buy, and Apple.
  private static let (item, goods): (Int, Int) = (909, 512)
  private static let stock: Int = 50

  /// - Parameter shards: whether each town has its own.
  static func plan(hosts: [Int], shards: Bool) -> GamePlan {
    let content = SceneContent(
      script: towns.map { "\($0.map),\($0.x - 2),\($0.y),4\tmarketshop\tMarket#\($0.map)\t83,\(goods):100:\(stock)" }
        .joined(separator: "\n"),
      verbs: [
        "market": #"if (getbattleflag("at_mapflag")) setmapflag strcharinfo(3), MF_AUTOTRADE;"#,
        "cart": "setcart 1;", "buyingstore": "buyingstore 2;",
        "visit": #"setd("$visits_" + strcharinfo(3), atoi(getarg(0)));"#,
        "visits": #"return getd("$visits_" + strcharinfo(3));"#, "online": "return isloggedin(atoi(getarg(0)));",
      ],
      entries: [
        "npc/custom/barters.yml": towns.map {
          "{Name: 'Barter#\($0.map)', Map: \($0.map), X: \($0.x - 3), Y: \($0.y), Sprite: 4_M_01, Items: [{Index: 0, "
            + "Item: Apple, Stock: \(stock), RequiredItems: [{Index: 0, Item: Jellopy, Amount: 1}]}]}"
        }
      ],
      files: [
        "conf/import/battle_conf.txt": "\nfeature.autotrade: on\nfeature.barter: on\n"
          + ["direction", "head_direction", "sit"].map { "feature.autotrade_\($0): -1\n" }.joined()
      ])
    return GamePlan(
      hosts: hosts, shards: shards ? "shard prontera: prontera\nauto 1\n" : ShardLayout.single,
      contents: [content], startsPlain: true)
  }

  private let game: Game
  private var mesh: Mesh { game.mesh }
  private var stage: Stage { game.meshed }
  private var shops: [Shop] = []
  private var visits: Int = 0

  init(_ game: Game) { self.game = game }

  /// Each step builds on the one before.
  func play() throws {
    try step("plain") {
      for town in ShopSurvival.towns {
        for isBuying in [false, true, false] { try open(in: town, isBuying: isBuying) }
      }
    }
    try step("setup", game.startMesh)
    try step("reboot.power") {
      try spread()
      try reboot { try mesh.home.machine.powerOff() }
    }
    try step("reboot.shutdown") {
      try spread()
      try reboot {
        for process in mesh.home.machine.processes() { kill(process, SIGTERM) }
        try game.loop.wait(for: "home's shutdown", upTo: 120, every: 0.5) { mesh.home.machine.processes().isEmpty }
      }
    }
    try step("login") {
      try spread()
      try closeShop(2)
      try open(in: ShopSurvival.towns[1], isBuying: true)
    }
    try step("undo", undo)
    try step("plain-again") { try closeShop(3) }
    try step("setup-again") { try mesh.setUp() }
    try step("hosts-again", spread)
    if mesh.hosts.count > 1 { try step("drill", drill) }
  }

  private func step(_ name: String, _ body: () throws -> Void) throws {
    do {
      try body()
      try visitTowns()
      try readWebsite()
    } catch {
      throw LabError("\(name): \(error)")
    }
    game.record(
      name, problems: [],
      tolerating: KnownLine.lostLinks + (name == "reboot.shutdown" ? [.databaseUnreachable] : []))
  }

  // MARK: The operator

  /// Prontera is on home, and Geffen on the last host.
  private func spread() throws {
    try mesh.settle()
    try mesh.move(try mesh.shard(of: "geffen"), to: mesh.hosts[mesh.hosts.count - 1])
    try mesh.move(try mesh.shard(of: "prontera"), to: mesh.home)
    try mesh.settle()
    try visitTowns()
  }

  private func reboot(_ stop: () throws -> Void) throws {
    // A crash may lose the last fraction of a second.
    try game.loop.run(for: 2)
    try stop()
    try game.loop.run(for: 20)
    try mesh.boot(mesh.home)
    try mesh.settle()
  }

  /// Shops are not players, and the operator reads nothing alarming.
  private func drill() throws {
    defer { stage.dismissAll() }
    _ = try stage.newPlayer(.init(place: ShopSurvival.towns[0]))
    try mesh.wait(for: "one player") { (try mesh.home.ask(StatusRequest()) as StatusReply).play?.online == 1 }
    // A crash may lose the last fraction of a second.
    try game.loop.run(for: 2)
    let screen = try mesh.home.runAtTerminal(["drill", "run", "--shard", "prontera"])
    guard screen.contains("the only player played on"), screen.contains("made at every change") else {
      throw LabError(screen)
    }
    try stage.awaitAnswers()
    let noisy = mesh.hosts.flatMap(\.consoles).filter { strstr(Files.text($0), "\"mesh_entry\" not found") != nil }
    try expect(noisy, [], "consoles that mention the entry map")
  }

  private func undo() throws {
    try spread()
    let players = try stage.newPlayers((ShopSurvival.towns + ShopSurvival.towns).map { .init(place: $0) })
    for player in players { try player.ask("earn") }
    let log = mesh.rathena.log(of: .map)
    let known = Files.bytes(log).count
    try mesh.home.control(["setup", "--undo", "--yes"])
    try game.loop.run(for: 0.2)
    if let frozen = players.first(where: \.isConnected) { throw LabError("\(frozen.name) is still connected") }
    for host in mesh.hosts.dropFirst() {
      let owners = (try host.ask(MapsRequest()) as MapsReply).shards.compactMap(\.owner?.name)
      guard host.machine.processes(named: "map-server").isEmpty, !owners.contains(host.name) else {
        throw LabError("\(host.name) still has a shard or a map-server")
      }
    }
    try game.loop.wait(for: "plain rAthena", upTo: Mesh.loadingLimit, every: 0.5) {
      Files.bytes(log, from: known).contains("Map Server is now online".utf8)
    }
    for player in players {
      try player.logIn()
      let zeny = try stage.number(player, "zeny")
      guard zeny == Stage.startingZeny + 7 else { throw LabError("\(player.name) has \(zeny) zeny") }
    }
    stage.dismissAll()
  }

  // MARK: Keepers

  private func open(in town: Stage.Place, isBuying: Bool) throws {
    // Stock group 1 may use @autotrade. The skills are Pushcart and Vending.
    let keeper = try stage.newPlayer(
      .init(
        place: .init(town.map, town.x + 2 + shops.count % 4, town.y + 1), group: 1, skills: [39, 41],
        items: [ShopSurvival.item: 60]))
    let witness = try stage.newPlayer(.init(place: town))
    defer { stage.dismissAll() }
    let shop = Shop(keeper: keeper, town: town.map, isBuying: isBuying, pose: "")
    try keeper.ask("market")
    try keeper.ask(isBuying ? "buyingstore" : "cart")
    if isBuying {
      try keeper.openBuyingStore(shop.title, buying: shop.amount, of: ShopSurvival.item, at: shop.price)
    } else {
      try keeper.openShop(shop.title, selling: shop.amount, of: ShopSurvival.item, at: shop.price)
    }
    keeper.send(GamePacket(0x0361, .u16(0), .u8(1 + shops.count % 7)))
    if shops.count % 2 == 0 { keeper.send(GamePacket(0x0437, .u32(0), .u8(2))) }
    keeper.say("@autotrade")
    try keeper.awaitDisconnect()
    shops.append(
      Shop(keeper: keeper, town: town.map, isBuying: isBuying, pose: try pose(of: shop, for: witness, at: town)))
  }

  /// The first attempt only ends the shop.
  private func closeShop(_ index: Int) throws {
    let keeper = shops[index].keeper
    let client = game.loop.addClient(user: "player\(keeper.account - 2_000_000)", server: stage.server)
    defer { game.loop.remove(client) }
    try game.loop.wait(for: "the login of \(keeper.name)", upTo: 120, every: 0.5) { (try? client.logIn()) != nil }
    try client.logOut()
    shops[index].isOpen = false
  }

  // MARK: Customers

  private func pose(of shop: Shop, for customer: GameClient, at town: Stage.Place) throws -> String {
    customer.discardInbox()
    try stage.warp(customer, to: town)
    let unit = try customer.receive(0x09ff) { $0.u32(at: 5) == shop.keeper.account }
    return "\(unit.cell(at: 63)), direction \(unit.u8(at: 65) & 15), posture \(unit.u8(at: 68))"
  }

  private func visitTowns() throws {
    defer { stage.dismissAll() }
    for town in ShopSurvival.towns {
      let customer = try stage.newPlayer(.init(place: town, items: [ShopSurvival.item: 20]))
      let here = shops.indices.filter { shops[$0].town == town.map }
      for index in here where shops[index].isOpen { try deal(at: index, customer, town) }
      for shop in here.map({ shops[$0] }) where !shop.isOpen {
        try expect(try customer.ask("online \(shop.keeper.account)"), "0", "the presence of \(shop.keeper.name)")
      }
      try expect(try customer.ask("visits"), "\(visits)", "the variable of \(town.map)")
      try customer.ask("visit \(visits + 1)")
      try buyFromNPCs(customer, town)
    }
    visits += 1
  }

  /// The operator's own tables show exactly the open shops.
  private func readWebsite() throws {
    let wanted = shops.filter(\.isOpen).map { "\($0.keeper.account) \(ShopSurvival.item) \($0.amount)" }.sorted()
    let query = """
      SELECT CONCAT_WS(' ', account_id, nameid, i.amount) FROM vendings v LEFT JOIN vending_items i ON vending_id = v.id
      LEFT JOIN cart_inventory c ON c.id = cartinventory_id AND c.char_id = v.char_id;
      SELECT CONCAT_WS(' ', account_id, item_id, amount) FROM buyingstores LEFT JOIN buyingstore_items ON buyingstore_id = id
      """
    try game.loop.wait(for: "\(wanted) in the operator's tables", every: 0.3) {
      try stage.rathena.query(query).map { String($0) }.sorted() == wanted
    }
  }

  private func deal(at index: Int, _ customer: GameClient, _ town: Stage.Place) throws {
    let shop = shops[index]
    // Half of the time for which a new bridge waits for doors.
    try game.loop.wait(for: shop.title, upTo: 15) { customer.view.shops[shop.keeper.account] != nil }
    try expect(customer.view.shops[shop.keeper.account] ?? "", shop.title, "the title")
    try expect(try pose(of: shop, for: customer, at: town), shop.pose, shop.title)
    let before = customer.view.zeny
    if shop.isBuying {
      let (amount, price, budget) = try customer.sell(1, toStoreOf: shop.keeper)
      try expect([amount, price, budget], [shop.amount, shop.price, shop.amount * shop.price], shop.title)
    } else {
      let (amount, price) = try customer.buy(1, fromShopOf: shop.keeper)
      try expect([amount, price], [shop.amount, shop.price], shop.title)
    }
    try customer.wait(for: "the payment") { customer.view.zeny != before }
    shops[index].amount -= 1
  }

  private func buyFromNPCs(_ customer: GameClient, _ town: Stage.Place) throws {
    func visit(_ name: String, _ list: Int, amountAt offset: Int, buying purchase: GamePacket, close: Int) throws {
      customer.discardInbox()
      customer.click(try customer.see("the \(name)") { $0.units.values.first { $0.name.hasPrefix(name) } }.id)
      try expect(try customer.receive(list).u32(at: offset), ShopSurvival.stock - visits, "the \(name) of \(town.map)")
      customer.send(purchase)
      try customer.receive(0x0b41) { $0.u32(at: 6) == ShopSurvival.goods }
      customer.send(GamePacket(close))
    }
    let (goods, slot) = (ShopSurvival.goods, try customer.slot(of: ShopSurvival.item))
    try visit("Market", 0x0b7a, amountAt: 13, buying: GamePacket(variable: 0x09d6, .u32(goods), .u32(1)), close: 0x09d8)
    try visit(
      "Barter", 0x0b78, amountAt: 9, buying: GamePacket(variable: 0x0b0f, .u32(goods), .u32(1), .u16(slot), .u32(0)),
      close: 0x0b12)
  }

  private func expect<Value: Equatable>(_ found: Value, _ wanted: Value, _ what: String) throws {
    guard found == wanted else { throw LabError("\(what): \(found) instead of \(wanted)") }
  }
}
