/// What players do to their own items.
struct ItemScenes {
  private typealias Item = ActionScript.Item

  let stage: PlayChecks

  func equipment() throws {
    let (player, onlooker) = (try stage.newActor(items: [Item.knife: 1, Item.katar: 1]), try stage.newActor())
    let (knife, katar) = (try player.slot(of: Item.knife), try player.slot(of: Item.katar))
    let wield = GamePacket(0x0998, .u16(knife), .u32(2))
    try player.request(wield, answer: 0x0999) { $0.u8(at: 10) == 0 }
    try player.request(GamePacket(0x00ab, .u16(knife)), answer: 0x099a) { $0.u8(at: 8) == 0 }
    try player.request(wield, answer: 0x0999)
    try player.request(GamePacket(0x02d8, .u32(0), .u32(1)), answer: 0x02d9)
    try onlooker.request(GamePacket(0x02d6, .u32(player.account)), answer: 0x0b37) { $0.text(at: 4) == player.name }
    // The second set of equipment.
    try player.request(GamePacket(0x0a97, .u16(katar), .u32(34)), answer: 0x0a98)
    try player.request(GamePacket(0x0a99, .u16(katar)), answer: 0x0a9a)
    try player.request(GamePacket(0x0ace, .u16(katar)), answer: 0x0a98)
    try player.request(GamePacket(0x0a9c), answer: 0x0a9d)
    try player.request(GamePacket(0x0907, .u16(katar), .u8(0)), answer: 0x0908)
    try stage.crossAndSave(player, to: .geffen)
    try stage.expect("equip, favorite", of: Item.katar, heldBy: player, is: "34 1")
    try player.request(GamePacket(0x0bad), answer: 0x0bae)
    try stage.logOut(player)
    try stage.expect("SELECT SUM(equip) FROM inventory WHERE char_id = \(player.character)", is: 0)
  }

  /// Appraisal, repair, two ways to refine, and a card.
  func smithing() throws {
    let (appraise, repair, upgrade) = (40, 108, 477)
    let (magnifier, ironOre, phracon, card) = (611, 1_002, 1_010, 4_002)
    let (unknown, alsoUnknown, broken) = (1_202, 1_203, 1_204)
    let smith = try stage.newActor(
      skills: [appraise: 1, repair: 1, upgrade: 10],
      items: [Item.knife: 1, magnifier: 1, ironOre: 1, phracon: 2, card: 1]
    ) {
      """
      INSERT INTO inventory (char_id, nameid, amount, identify, attribute)
      VALUES (\($0), \(unknown), 1, 0, 0), (\($0), \(alsoUnknown), 1, 0, 0), (\($0), \(broken), 1, 1, 1)
      """
    }
    let knife = try smith.slot(of: Item.knife)
    try smith.cast(appraise, answer: 0x0177)
    try smith.request(GamePacket(0x0178, .u16(try smith.slot(of: unknown))), answer: 0x0179)
    try smith.request(GamePacket(0x0a35, .u16(try smith.slot(of: alsoUnknown))), answer: 0x0179)
    let damaged = try smith.cast(repair, answer: 0x0b65)
    try smith.request(
      GamePacket(bytes: GamePacket(0x0b66).bytes + damaged.bytes.dropFirst(4).prefix(24)), answer: 0x01fe)
    try smith.cast(upgrade, level: 10, answer: 0x0221)
    try smith.request(GamePacket(0x0222, .u32(knife)), answer: 0x0188)
    try stage.open("refine", for: smith, window: 0x0aa0)
    try smith.request(GamePacket(0x0aa1, .u16(knife)), answer: 0x0aa2)
    try smith.request(GamePacket(0x0aa3, .u16(knife), .u32(phracon), .u8(0)), answer: 0x0188)
    smith.send(GamePacket(0x0aa4))
    try smith.request(GamePacket(0x017a, .u16(try smith.slot(of: card))), answer: 0x017b)
    try smith.request(GamePacket(0x017c, .u16(try smith.slot(of: card)), .u16(knife)), answer: 0x017d)
    try stage.logOut(smith)
    try stage.expect("refine, card0", of: Item.knife, heldBy: smith, is: "2 \(card)")
    try stage.expect(
      "SELECT MIN(identify), MAX(attribute) FROM inventory WHERE char_id = \(smith.character)", is: "1 0")
  }

  /// Forging and cooking may fail, and use up their materials either way.
  func crafting() throws {
    let (forgeDagger, makeArrows, analyse) = (98, 147, 2_462)
    let (iron, arrow, flameHeart, legs, dish) = (998, 1_750, 994, 940, 12_041)
    let player = try stage.newActor(
      skills: [forgeDagger: 1, makeArrows: 1, analyse: 1],
      items: [iron: 1, Item.jellopy: 11, flameHeart: 1, legs: 5, 7_472: 1, 7_031: 1, 7_457: 1])
    try stage.open("forge", for: player, window: 0x018d)
    try player.request(GamePacket(0x018e, .u32(Item.knife), .u32(0), .u32(0), .u32(0)), answer: 0x018f)
    try stage.open("cook", for: player, window: 0x025a)
    player.send(GamePacket(0x025b, .u16(1), .u32(dish)))
    try player.cast(makeArrows, answer: 0x01ad)
    try player.request(GamePacket(0x01ae, .u32(Item.jellopy)), answer: 0x0b41) { $0.u32(at: 6) == arrow }
    try player.cast(analyse, answer: 0x07e3)
    player.send(GamePacket(variable: 0x07e4, .u32(1), .u32(1), .u16(try player.slot(of: flameHeart)), .u16(1)))
    try stage.logOut(player)
    for item in [iron, Item.jellopy, legs, flameHeart] { try stage.expect(0, of: item, heldBy: player) }
    try stage.expect(4, of: arrow, heldBy: player)
  }

  func enchanting() throws {
    let (fabre, drops) = (4_002, 4_004)
    let player = try stage.newActor(items: [Item.katar: 1, Item.gem: 1])
    var (group, katar) = (GamePacket.Field.u64(ActionScript.enchantment), try player.slot(of: Item.katar))
    func enchant(_ packet: GamePacket) throws {
      try stage.open("enchant", for: player, window: 0x0b9a)
      try player.request(packet, answer: 0x0b9f)
      player.send(GamePacket(0x0ba0))
    }
    try enchant(GamePacket(0x0b9b, group, .u16(katar)))
    try enchant(GamePacket(0x0b9c, group, .u16(katar), .u32(fabre)))
    try enchant(GamePacket(0x0b9d, group, .u16(katar), .u16(3)))
    try stage.crossAndSave(player, to: .geffen)
    try stage.expect("card2, card3", of: Item.katar, heldBy: player, is: "\(fabre) \(drops)")
    katar = try player.slot(of: Item.katar)
    try enchant(GamePacket(0x0b9e, group, .u16(katar)))
    try stage.logOut(player)
    try stage.expect("card2, card3", of: Item.katar, heldBy: player, is: "0 0")
  }

  func grading() throws {
    let player = try stage.newActor(items: [Item.katar: 1, Item.gem: 1])
    let katar = try player.slot(of: Item.katar)
    try stage.npc(player, "grade")
    try player.request(GamePacket(0x0b59, .u16(katar)), answer: 0x0b5a)
    try player.request(GamePacket(0x0b5b, .u16(katar), .u32(0), .u8(0), .u32(0), .u8(0)), answer: 0x0b5d)
    player.send(GamePacket(0x0b5c))
    try stage.logOut(player)
    try stage.expect("enchantgrade", of: Item.katar, heldBy: player, is: "1")
  }

  /// Items that open a window in which the player picks other items.
  func boxes() throws {
    let player = try stage.newActor(items: [
      Item.katar: 1, Item.gem: 1, Item.synthesisBox: 1, Item.upgradeBox: 1, Item.reformBox: 1, Item.package: 1,
    ])
    let (katar, gem) = (try player.slot(of: Item.katar), try player.slot(of: Item.gem))
    try player.open(item: Item.synthesisBox, window: 0x0a4e)
    try player.request(GamePacket(variable: 0x0a4f, .u32(Item.synthesisBox), .u16(gem), .u16(1)), answer: 0x0a50)
    player.send(GamePacket(0x0a70))
    try player.open(item: Item.upgradeBox, window: 0x0ab4)
    try player.request(GamePacket(0x0ab6, .u32(Item.upgradeBox), .u16(katar)), answer: 0x0ab7)
    player.send(GamePacket(0x0ab5))
    try player.open(item: Item.reformBox, window: 0x0b8f)
    try player.request(GamePacket(0x0b91, .u32(Item.reformBox), .u16(katar)), answer: 0x0b92)
    player.send(GamePacket(0x0b90))
    let hasPackages = try stage.hasPacketsOf2022(player)
    if hasPackages {
      player.send(
        GamePacket(0x0baf, .u16(try player.slot(of: Item.package)), .u32(player.account), .u32(Item.package), .u32(0)))
    }
    try stage.logOut(player)
    try stage.expect(hasPackages ? 2 : 1, of: Item.prize, heldBy: player)
    try stage.expect("refine", of: Item.knife, heldBy: player, is: 7)
  }

  /// The ground, merged stacks and more slots.
  func inventory() throws {
    let player = try stage.newActor(items: [Item.expansionVoucher: 1]) {
      """
      INSERT INTO inventory (char_id, nameid, amount, identify, unique_id)
      VALUES (\($0), \(Item.jellopy), 2, 1, \($0 << 32 | 901)), (\($0), \(Item.jellopy), 3, 1, \($0 << 32 | 902))
      """
    }
    let finder = try stage.newActor()
    try player.drop(4, of: PlayChecks.Item.potion)
    try finder.pickUp(PlayChecks.Item.potion)
    try stage.open("merge", for: player, window: 0x096d)
    player.send(GamePacket(0x0974))
    let stacks = try stage.open("merge", for: player, window: 0x096d)
    try player.request(GamePacket(variable: 0x096e, .u16(stacks.u16(at: 4)), .u16(stacks.u16(at: 6))), answer: 0x096f)
    try player.request(GamePacket(0x0b14), answer: 0x0b15)
    player.send(GamePacket(0x0b19))
    try player.request(GamePacket(0x0b14), answer: 0x0b15)
    try player.request(GamePacket(0x0b16), answer: 0x0b17)
    for client in [player, finder] { try stage.logOut(client) }
    try stage.expect("amount", of: Item.jellopy, heldBy: player, is: 5)
    try stage.expect("inventory_slots", of: player, is: 110)
    try stage.expect(24, of: PlayChecks.Item.potion, heldBy: finder)
  }

  func cart() throws {
    let (pushcart, changeCart, decorateCart, potion) = (39, 154, 2_544, PlayChecks.Item.potion)
    let player = try stage.newActor(skills: [pushcart: 1, changeCart: 1, decorateCart: 1])
    try stage.npc(player, "cart")
    try player.request(GamePacket(0x0126, .u16(try player.slot(of: potion)), .u32(10)), answer: 0x0b45)
    let inCart = GamePacket.Field.u16(try player.slot(of: potion, in: .cart))
    try player.request(GamePacket(0x0127, inCart, .u32(1)), answer: 0x0125)
    try stage.npc(player, "storage")
    try player.request(GamePacket(0x0129, inCart, .u32(5)), answer: 0x0b44)
    try player.request(GamePacket(0x0128, .u16(try player.slot(of: potion, in: .storage)), .u32(2)), answer: 0x00f6)
    try player.closeStorage()
    try player.request(GamePacket(0x01af, .u16(2)), answer: 0x0983) { $0.u32(at: 17) == 2 }
    try player.request(GamePacket(0x0980, .u32(player.account), .u8(10)), answer: 0x0983) { $0.u32(at: 17) == 10 }
    try player.request(GamePacket(0x012a), answer: 0x012b)
    try stage.logOut(player)
    try stage.expect("SELECT amount FROM cart_inventory WHERE char_id = \(player.character)", is: 6)
    try stage.expect("SELECT amount FROM storage WHERE account_id = \(player.account)", is: 3)
  }

  /// Everybody hears of a rare item.
  func announcement() throws {
    let (winner, listener) = (try stage.newActor(), try stage.newActor(in: .geffen))
    try stage.npc(winner, "prize")
    for client in [winner, listener] {
      try client.receive(0x07fd) { $0.u32(at: 5) == Item.prize }
    }
  }
}

extension PlayChecks {
  /// Older builds close the connection when they get these packets.
  func hasPacketsOf2022(_ client: GameClient) throws -> Bool { try stage.number(client, "play_version") >= 2022_02_16 }
}
