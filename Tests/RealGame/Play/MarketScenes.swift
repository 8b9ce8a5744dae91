import Glibc

/// Auctions, shops and rewards.
struct MarketScenes {
  private typealias Item = ActionScript.Item

  let stage: PlayChecks
  private let potion: Int = PlayChecks.Item.potion
  private let zeny: Int = PlayChecks.startingZeny

  func auction() throws {
    let (seller, bidder) = (try stage.newActor(items: [Item.knife: 1, Item.katar: 1]), try stage.newActor(in: .geffen))
    let mine = "FROM auction WHERE seller_id = \(seller.character)"
    func offer(_ item: Int) throws -> Int {
      let choice = GamePacket(0x024c, .u16(try seller.slot(of: item)), .u32(1))
      try seller.request(choice, answer: 0x0256)
      try seller.request(GamePacket(0x024b, .u16(0)), answer: 0x0b41)
      try seller.request(choice, answer: 0x0256)
      try seller.request(GamePacket(0x024d, .u32(100), .u32(9_000), .u16(1)), answer: 0x0250) { $0.u8(at: 2) == 1 }
      return try stage.number("SELECT auction_id \(mine) AND nameid = \(item)")
    }
    try stage.open("auction", for: seller, window: 0x025f)
    let (sold, withdrawn) = (try offer(Item.knife), try offer(Item.katar))
    try seller.request(GamePacket(0x025c, .u16(0)), answer: 0x0252) { $0.u32(at: 8) == 2 }
    try bidder.request(GamePacket(0x0251, .u16(5), .u32(100), .name(""), .u16(1)), answer: 0x0252) {
      $0.u32(at: 8) == 2
    }
    bidder.send(GamePacket(0x024f, .u32(sold), .u32(500)))
    try stage.expect("SELECT buyer_id, price \(mine) AND auction_id = \(sold)", is: "\(bidder.character) 500")
    try seller.request(GamePacket(0x025d, .u32(sold)), answer: 0x0250, at: bidder) { $0.u8(at: 2) == 6 }
    seller.send(GamePacket(0x024e, .u32(withdrawn)))
    try stage.expect("SELECT COUNT(*) \(mine)", is: 0)
    for (client, item) in [(bidder, Item.knife), (seller, Item.katar)] {
      let mail =
        "SELECT id FROM mail JOIN mail_attachments USING (id) WHERE dest_id = \(client.character) AND nameid = \(item)"
      try client.collectMail(try stage.number(mail), hasZeny: false)
    }
    try seller.collectMail(
      try stage.number("SELECT id FROM mail WHERE dest_id = \(seller.character) AND zeny = 500"), hasItems: false)
    for client in [seller, bidder] { try stage.logOut(client) }
    try stage.expect(1, of: Item.knife, heldBy: bidder)
    try stage.expect("zeny", of: bidder, is: zeny - 500)
    // Each hour of an auction costs 12,000 zeny.
    try stage.expect("zeny", of: seller, is: zeny - 24_000 + 500)
  }

  func npcShops() throws {
    let player = try stage.newActor(items: [Item.gem: 2])
    func hasSucceeded(_ result: GamePacket) -> Bool { result.u8(at: 2) == 0 }
    func enterShop(_ side: Int, list: Int) throws {
      let shop = try stage.open("shop PlayShop", for: player, window: 0x00c4).u32(at: 2)
      try player.request(GamePacket(0x00c5, .u32(shop), .u8(side)), answer: list)
    }
    try enterShop(0, list: 0x0b77)
    try player.request(GamePacket(variable: 0x00c8, .u16(4), .u32(potion)), answer: 0x00ca, where: hasSucceeded)
    try enterShop(1, list: 0x00c7)
    try player.request(
      GamePacket(variable: 0x00c9, .u16(try player.slot(of: potion)), .u16(1)), answer: 0x00cb, where: hasSucceeded)
    player.send(GamePacket(0x09d4))
    try stage.open("shop PlayMarket", for: player, window: 0x0b7a)
    try player.request(GamePacket(variable: 0x09d6, .u32(potion), .u32(10)), answer: 0x0b4e)
    player.send(GamePacket(0x09d8))
    try stage.open("shop PlayBarter", for: player, window: 0x0b78)
    try player.request(
      GamePacket(variable: 0x0b0f, .u32(Item.prize), .u32(1), .u16(try player.slot(of: Item.gem)), .u32(0)),
      answer: 0x00ca)
    player.send(GamePacket(0x0b12))
    try stage.open("shop PlayExchange", for: player, window: 0x0b79)
    try player.request(GamePacket(variable: 0x0b57, .u32(Item.prize), .u32(0), .u32(1)), answer: 0x00ca)
    player.send(GamePacket(0x0b58))
    try stage.logOut(player)
    try stage.expect(33, of: potion, heldBy: player)
    try stage.expect(2, of: Item.prize, heldBy: player)
  }

  func cashShops() throws {
    let player = try stage.newActor()
    try stage.npc(player, "points 100")
    try stage.open("shop PlayPoints", for: player, window: 0x0287)
    try player.request(GamePacket(variable: 0x0288, .u32(0), .u16(1), .u16(2), .u32(potion)), answer: 0x0289)
    player.send(GamePacket(0x09d4))
    try stage.cross(player, to: .geffen)
    try player.request(GamePacket(0x0b6d, .u32(0)), answer: 0x0b6e)
    try player.request(GamePacket(0x08c9), answer: 0x08ca)
    player.send(GamePacket(0x0846, .u16(0)))
    try player.request(GamePacket(variable: 0x0848, .u16(1), .u32(0), .u32(potion), .u32(3), .u16(0)), answer: 0x0849)
    player.send(GamePacket(0x084a))
    try stage.logOut(player)
    try stage.expect(25, of: potion, heldBy: player)
    try stage.expect(
      "SELECT value FROM acc_reg_num WHERE account_id = \(player.account) AND `key` = '#CASHPOINTS'", is: 50)
  }

  /// A GM schedules a sale in the cash shop and calls it off.
  func limitedSale() throws {
    let master = try stage.newActor(group: 99)
    let (account, gem) = (GamePacket.Field.u32(master.account), GamePacket.Field.u32(Item.gem))
    try master.request(GamePacket(0x09b4, account), answer: 0x09b5)
    try master.request(GamePacket(variable: 0x09ac, account, .line("Play_Gem")), answer: 0x09ad) {
      $0.u32(at: 4) == Item.gem
    }
    try master.request(GamePacket(0x0a3d, account, gem, .u32(5), .u32(time(nil) + 3_600), .u16(1)), answer: 0x09af) {
      $0.u16(at: 2) == 0
    }
    master.send(GamePacket(0x09c3, account, .u16(Item.gem)))
    try master.request(GamePacket(0x09b0, account, gem), answer: 0x09b1) { $0.u16(at: 2) == 0 }
    try master.request(GamePacket(0x09bc, account), answer: 0x09bd)
  }

  /// A search leads to a vending shop, and a buying store takes the goods.
  func stores() throws {
    let (merchant, customer) = (
      try stage.newActor(skills: [39: 1, 41: 1], items: [Item.gem: 1]), try stage.newActor(items: [Item.gem: 3])
    )
    try customer.request(GamePacket(0x00e4, .u32(merchant.account)), answer: 0x01f4, at: merchant)
    try merchant.request(GamePacket(0x00e6, .u8(3)), answer: 0x01f5, at: customer)
    try merchant.request(GamePacket(0x00ed), answer: 0x00ee, at: customer)

    try stage.npc(merchant, "cart")
    try merchant.openShop("Tonics", selling: 10, of: potion, at: 77)
    try stage.open("search", for: customer, window: 0x083a)
    let found = try customer.request(
      GamePacket(variable: 0x0835, .u8(0), .u32(77), .u32(77), .u8(1), .u8(0), .u32(potion)), answer: 0x0b64)
    customer.send(GamePacket(0x0838))
    try customer.request(
      GamePacket(0x083c, .u32(merchant.account), .u32(found.u32(at: 7)), .u32(potion)), answer: 0x083d)
    customer.send(GamePacket(0x083b))
    let goods = try customer.request(GamePacket(0x0130, .u32(merchant.account)), answer: 0x0b3d)
    try customer.request(
      GamePacket(variable: 0x0134, .u32(merchant.account), .u16(4), .u16(goods.u16(at: 18))), answer: 0x0b41)
    try merchant.request(GamePacket(0x012e), answer: 0x0132, at: customer)

    try stage.npc(merchant, "buyingstore")
    try merchant.openBuyingStore("Wanted", buying: 5, of: Item.gem, at: 100)
    _ = try customer.sell(3, toStoreOf: merchant)
    try stage.expect(merchant, "count \(Item.gem)", is: 4)
    try merchant.request(GamePacket(0x0815), answer: 0x0816, at: customer)
    try stage.logOut(customer)
    try stage.expect("zeny", of: customer, is: zeny - 4 * 77 + 300)
  }

  func roulette() throws {
    let player = try stage.newActor()
    try stage.npc(player, "coin")
    try player.request(GamePacket(0x0a19), answer: 0x0a1a)
    try player.request(GamePacket(0x0a1b), answer: 0x0a1c)
    try player.request(GamePacket(0x0a1f), answer: 0x0a20)
    // The wheel turns for two seconds.
    try player.insist(on: GamePacket(0x0a21, .u8(0)), answer: 0x0a22) { $0.u8(at: 2) == 0 }
    let prize = try player.receive(0x0b41).u32(at: 6)
    player.send(GamePacket(0x0a1d))
    try stage.logOut(player)
    try stage.expect("SELECT COUNT(*) > 0 FROM db_roulette WHERE level = 5 AND item_id = \(prize)", is: 1)
    try stage.expect("COUNT(*) > 0", of: prize, heldBy: player, is: 1)
  }

  func attendance() throws {
    let player = try stage.newActor(group: ShardCast.superPlayer)
    try player.request(GamePacket(0x0a68, .u8(5)), answer: 0x0ae2)
    try player.request(GamePacket(0x0aef), answer: 0x0af0)
    try player.collectMail(try stage.number("SELECT id FROM mail WHERE dest_id = \(player.character)"), hasZeny: false)
    try stage.logOut(player)
    try stage.expect(1, of: Item.gem, heldBy: player)
  }
}
