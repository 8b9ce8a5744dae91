import MeshLab

/// Every way in which zeny and items change hands.
struct EconomyScenes {
  let stage: PlayChecks
  private let potion: Int = PlayChecks.Item.potion
  private let zeny: Int = PlayChecks.startingZeny

  func trade() throws {
    let (seller, buyer) = (try stage.newPlayer(), try stage.newPlayer())
    try seller.trade(5, of: potion, to: buyer, for: 30_000)
    try stage.cross(buyer, to: .geffen)
    try stage.expect("zeny", of: seller, is: zeny + 30_000)
    try stage.expect("zeny", of: buyer, is: zeny - 30_000)
    try stage.expect(15, of: potion, heldBy: seller)
    try stage.expect(25, of: potion, heldBy: buyer)
  }

  func mail() throws {
    let (sender, reader, sleeper) = (try stage.newPlayer(), try stage.newPlayer(in: .geffen), try stage.newPlayer())
    func mail(_ title: String) throws -> Int { try stage.number("SELECT id FROM mail WHERE title = '\(title)'") }
    try stage.logOut(sleeper)
    for (title, receiver) in [("Unwanted", sleeper), ("Online", reader), ("Offline", sleeper)] {
      try sender.sendMail(title, to: receiver.name, zeny: 10_000, item: potion, amount: 3)
      // rAthena allows one mail per second.
      try stage.loop.run(for: 1.1)
    }
    let online = try mail("Online")
    try reader.collectMail(online)
    try stage.expect("SELECT status, zeny FROM mail WHERE id = \(online)", is: "2 0")
    try reader.deleteMail(online)
    try stage.expect("SELECT COUNT(*) FROM mail WHERE id = \(online)", is: 0)

    try stage.npc(sender, "gift \(reader.character)")
    try reader.collectMail(try mail("Gift"))
    try stage.expect("zeny", of: reader, is: zeny + 10_700)
    try stage.expect(25, of: potion, heldBy: reader)

    try sleeper.logIn()
    // Clients of this version cannot return mail. The char-server returns old mail once a minute, and tells
    // the receiver if online.
    try stage.query("UPDATE mail SET time = time - 20 * 86400 WHERE title = 'Unwanted'")
    try sleeper.collectMail(try mail("Offline"))
    try stage.expect("zeny", of: sleeper, is: zeny + 10_000)
    try stage.expect("SELECT dest_id FROM mail WHERE title LIKE '%Unwanted'", is: sender.character, upTo: 90)
    try sender.collectMail(try stage.number("SELECT id FROM mail WHERE title LIKE '%Unwanted'"))
    try stage.expect(14, of: potion, heldBy: sender)
  }

  func storage() throws {
    let player = try stage.newPlayer()
    let stored = "SELECT SUM(amount) FROM storage WHERE account_id = \(player.account)"
    try stage.npc(player, "storage")
    try player.store(12, of: potion)
    try player.closeStorage()
    try stage.expect(stored, is: 12)
    try stage.cross(player, to: .geffen)
    try stage.npc(player, "storage")
    try player.withdraw(5, of: potion)
    try player.closeStorage()
    try stage.expect(stored, is: 7)
    try stage.expect(13, of: potion, heldBy: player)
  }

  func guildStorage() throws {
    let (master, member) = (try stage.newPlayer(), try stage.newPlayer())
    let guild = try stage.foundGuild("Granary", by: master)
    let stored = "SELECT SUM(amount) FROM guild_storage WHERE guild_id = \(guild)"
    try master.inviteToGuild(member)
    master.send(GamePacket(variable: 0x0161, .u32(19), .u32(0x100), .u32(19), .u32(0), .name("Keeper")))
    try stage.learnGuildSkill(10_016, guild: guild, master: master, donor: member)
    try stage.cross(member, to: .geffen)
    try stage.expect(member, "guild", is: "Granary")
    try stage.npc(master, "guildstorage")
    try master.receive(0x00f2)
    try master.store(12, of: potion)
    try master.closeStorage()
    try stage.expect(stored, is: 12)
    try stage.npc(member, "guildstorage")
    try member.receive(0x00f2)
    try member.withdraw(5, of: potion)
    try member.closeStorage()
    try stage.expect(stored, is: 7)
    try stage.expect(25, of: potion, heldBy: member)
  }

  func bank() throws {
    let player = try stage.newPlayer()
    let balance = "SELECT value FROM acc_reg_num WHERE account_id = \(player.account) AND `key` = '#BANKVAULT'"
    player.send(GamePacket(0x09a7, .u32(player.account), .u32(60_000)))
    try player.receive(0x09a8)
    try stage.cross(player, to: .geffen)
    try stage.expect(balance, is: 60_000)
    player.send(GamePacket(0x09a9, .u32(player.account), .u32(45_000)))
    try stage.expect(balance, is: 15_000)
    try stage.expect("zeny", of: player, is: zeny - 15_000)
  }

  /// A sale before `@autotrade`, one after it, and one after the map-server has crashed.
  func autotrade() throws {
    // Stock group 1 may use @autotrade. The skills are Pushcart and Vending.
    let (seller, buyer) = (try stage.newPlayer(group: 1, skills: [39, 41]), try stage.newPlayer())
    func sale(_ number: Int) throws {
      try buyer.buy(2, fromShopOf: seller)
      try stage.expect(20 + 2 * number, of: potion, heldBy: buyer)
      try stage.expect("zeny", of: seller, is: zeny + 1_000 * number)
      try stage.expect("SELECT amount FROM cart_inventory WHERE char_id = \(seller.character)", is: 10 - 2 * number)
    }
    try stage.npc(seller, "cart")
    try seller.openShop("Potions", selling: 10, of: potion, at: 500)
    try buyer.hear("Potions")
    try sale(1)
    seller.say("@autotrade")
    try seller.awaitDisconnect()
    try sale(2)
    let stranger = try stage.newPlayer(in: .geffen)
    stranger.whisper("are you there?", to: seller.name)
    try stranger.hear("\(seller.name) is in autotrade mode")

    if let mesh = stage.stage.mesh {
      let loads = buyer.loads
      buyer.discardInbox()
      try mesh.killMapServer(of: PlayChecks.Town.prontera.rawValue)
      try mesh.wait(for: "the failover") { buyer.loads > loads || !buyer.isConnected }
      try buyer.hear("Potions")
    }
    try sale(3)
    // The first login attempt closes the shop.
    try stage.loop.wait(for: "the seller's login", every: 2) { (try? seller.logIn()) != nil }
    try stage.expect(seller, "zeny", is: zeny + 3_000)
  }
}
