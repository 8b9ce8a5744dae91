import MeshLab

/// A vending shop and a buying store with their players, and one of each on `@autotrade`.
final class ShopScene: ParityScene {
  private struct Shop {
    let name: String
    let isBuying: Bool
    let isAutomatic: Bool
  }

  private static let shops: [Shop] = [
    Shop(name: "vending", isBuying: false, isAutomatic: false),
    Shop(name: "buying", isBuying: true, isAutomatic: false),
    Shop(name: "autotrade-vending", isBuying: false, isAutomatic: true),
    Shop(name: "autotrade-buying", isBuying: true, isAutomatic: true),
  ]
  /// Jellopy, which buying stores may buy.
  private static let item: Int = 909

  static let name: String = "shops"
  static let disturbances: Set<Disturbance> = Set(Disturbance.allCases)
  static let content: SceneContent = SceneContent(verbs: [
    // Some servers allow @autotrade only on marked maps.
    "market": #"if (getbattleflag("at_mapflag")) setmapflag "prontera", MF_AUTOTRADE;"#,
    "evict": #"atcommand "@kick " + getarg(0);"#,
    "cart": "setcart 1;",
    "buyingstore": "buyingstore 2;",
    "wealth": """
    if (!isloggedin(atoi(getarg(0)))) return "offline";
    .@asker = getcharid(3);
    attachrid atoi(getarg(0));
    if (checkcart()) .@inCart = cartcountitem(\(item));
    .@wealth$ = Zeny + " zeny and " + (countitem(\(item)) + .@inCart) + " items";
    attachrid .@asker;
    return .@wealth$;
    """,
  ])

  private let stage: Stage
  private var customer: GameClient!
  private var keepers: [GameClient] = []

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    ShopScene.shops.enumerated().map { index, shop in
      ParityRow(
        shop.name, "title and offer, then both sides after a deal",
        after: shop.isAutomatic ? Set(Disturbance.allCases) : Disturbance.keepingSessions,
        .text { [self] in try deal(at: index) })
    }
  }

  func setUp() throws {
    customer = try stage.newPlayer(.init(place: .init("prontera", 156, 150), items: [ShopScene.item: 200]))
    try stage.ask(customer, "market")
    for (index, shop) in ShopScene.shops.enumerated() {
      // Stock group 1 may use @autotrade. The skills are Pushcart and Vending.
      let keeper = try stage.newPlayer(
        .init(place: .init("prontera", 154 + index, 151), group: 1, skills: [39, 41], items: [ShopScene.item: 60]))
      keepers.append(keeper)
      let title = "\(shop.name) 'n' more"
      if shop.isBuying {
        try stage.ask(keeper, "buyingstore")
        try keeper.openBuyingStore(title, buying: 50, of: ShopScene.item, at: 30 + index)
      } else {
        try stage.ask(keeper, "cart")
        try keeper.openShop(title, selling: 50, of: ShopScene.item, at: 500 + index)
      }
      guard shop.isAutomatic else { continue }
      keeper.say("@autotrade")
      try keeper.awaitDisconnect()
      stage.dismiss(keeper)
    }
  }

  func prepare() throws {
    for index in keepers.indices where customer.view.shops[keepers[index].account] != nil { _ = try deal(at: index) }
  }

  func end() throws {
    for (keeper, shop) in zip(keepers, ShopScene.shops) where shop.isAutomatic {
      _ = try customer.insist("evict \(keeper.character)")
      try stage.loop.wait(for: "the end of the shop of \(keeper.name)", every: 0.2) {
        try stage.rathena.query("SELECT 1 FROM `char` WHERE online AND char_id = \(keeper.character)").isEmpty
      }
    }
  }

  private func deal(at index: Int) throws -> String {
    let keeper = keepers[index]
    let title = try customer.see("the shop") { $0.shops[keeper.account] }
    let before = customer.view.zeny
    customer.discardInbox()
    let offer: String
    if ShopScene.shops[index].isBuying {
      let (amount, price, budget) = try customer.sell(2, toStoreOf: keeper)
      offer = "\(amount) at \(price), budget \(budget)"
    } else {
      let (amount, price) = try customer.buy(2, fromShopOf: keeper)
      offer = "\(amount) at \(price)"
    }
    try customer.wait(for: "the payment") { customer.view.zeny != before }
    let wealth = try stage.ask(customer, "wealth \(keeper.account)")
    return "\(title): \(offer); customer \(customer.view.zeny - before) zeny; keeper has \(wealth)"
  }
}
