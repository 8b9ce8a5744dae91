import MeshLab

/// Vending shops and buying stores on `@autotrade`.
final class Vendors {
  private struct Shop {
    let keeper: GameClient
    let town: Stage.Place
    let isBuying: Bool
  }

  static let content: SceneContent = SceneContent(
    verbs: ["cart": "setcart 1;", "buyingstore": "buyingstore 2;"],
    files: ["conf/import/battle_conf.txt": "\nfeature.autotrade: on\nat_mapflag: no\n"])

  /// Jellopy, which buying stores may buy.
  private static let item: Int = 909
  private static let (stock, price): (Int, Int) = (20, 10)
  private static let editedHP: Int = 100

  private let stage: Stage
  private var shops: [Shop] = []

  /// Opens one shop in sight of each place. Every second one buys.
  init(_ stage: Stage, places: [Stage.Place]) throws {
    self.stage = stage
    for (index, town) in places.enumerated() { try open(in: town, isBuying: index % 2 == 1) }
    for shop in shops {
      try shop.keeper.awaitDisconnect()
      stage.dismiss(shop.keeper)
    }
  }

  private var characters: String { "char_id IN (\(shops.map { "\($0.keeper.character)" }.joined(separator: ", ")))" }

  /// Waits until each of these players sees all shops of its town.
  func awaitSigns(seenBy players: [GameClient]) throws {
    func missing() -> [String] {
      shops.filter { shop in
        players.contains { $0.map == shop.town.map && $0.view.shops[shop.keeper.account] == nil }
      }.map(\.keeper.name)
    }
    try stage.loop.wait(for: "the shops of \(missing())", upTo: 120, every: 0.2) { missing().isEmpty }
  }

  /// For a stopped game.
  func edit(zeny: Int) throws {
    try stage.rathena.query("UPDATE `char` SET zeny = \(zeny), hp = \(Vendors.editedHP) WHERE \(characters)")
  }

  /// A deal makes each keeper's map-server save what it has loaded.
  func expectEdit(zeny: Int) throws {
    for shop in shops {
      let customer: GameClient = try stage.newPlayer(.init(place: shop.town, items: [Vendors.item: 1]))
      defer { stage.dismiss(customer) }
      try awaitSigns(seenBy: [customer])
      if shop.isBuying {
        _ = try customer.sell(1, toStoreOf: shop.keeper)
      } else {
        try customer.buy(1, fromShopOf: shop.keeper)
      }
      try customer.wait(for: "the payment") { customer.view.zeny != Stage.startingZeny }
      try customer.logOut()
      // HP returns slowly.
      let query: String =
        "SELECT zeny, hp < \(Stage.startingHP) FROM `char` WHERE char_id = \(shop.keeper.character)"
      try stage.awaitText("\(zeny + (shop.isBuying ? -Vendors.price : Vendors.price))\t1") {
        try stage.rathena.query(query).joined()
      }
    }
  }

  private func open(in town: Stage.Place, isBuying: Bool) throws {
    // Stock group 1 may use @autotrade. The skills are Pushcart and Vending.
    let keeper: GameClient = try stage.newPlayer(
      .init(place: .init(town.map, town.x + 2, town.y + 1), group: 1, skills: [39, 41], items: [Vendors.item: 60]))
    try keeper.ask(isBuying ? "buyingstore" : "cart")
    if isBuying {
      try keeper.openBuyingStore("Buying", buying: Vendors.stock, of: Vendors.item, at: Vendors.price)
    } else {
      try keeper.openShop("Selling", selling: Vendors.stock, of: Vendors.item, at: Vendors.price)
    }
    keeper.say("@autotrade")
    shops.append(Shop(keeper: keeper, town: town, isBuying: isBuying))
  }
}
