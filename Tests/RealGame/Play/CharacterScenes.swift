/// What belongs to one character and must follow it between shards and sessions, and what a GM does.
struct CharacterScenes {
  private static let poringEgg: Int = 9_001

  let stage: PlayChecks

  func pet() throws {
    let owner = try stage.newPlayer()
    let row = "SELECT name, incubate FROM pet WHERE account_id = \(owner.account) OR name = 'Pudding'"
    try hatchPet(of: owner)
    owner.send(GamePacket(0x01a5, .name("Pudding")))
    try stage.expect(owner, "pet", is: "Pudding")
    try stage.cross(owner, to: .geffen)
    try stage.expect(owner, "pet", is: "Pudding")
    try stage.expect(row, is: "Pudding 0")
    // Back into the egg, which an NPC on the other shard takes.
    owner.send(GamePacket(0x01a1, .u8(3)))
    try stage.expect(row, is: "Pudding 1")
    try stage.cross(owner, to: .prontera)
    try stage.npc(owner, "takeegg")
    try stage.expect(row, is: "")
  }

  private func hatchPet(of owner: GameClient) throws {
    try stage.npc(owner, "egg")
    let egg = try owner.slot(of: CharacterScenes.poringEgg)
    try stage.npc(owner, "incubator")
    owner.send(GamePacket(0x01a7, .u16(egg)))
    try stage.expect(owner, "pet", is: "Poring")
  }

  func homunculus() throws {
    let (call, embryo) = (243, 7_142)
    let owner = try stage.newPlayer(skills: [call], items: [embryo])
    let row = "SELECT name FROM homunculus WHERE char_id = \(owner.character)"
    owner.use(skill: call)
    try owner.receive(0x0230)
    owner.send(GamePacket(0x0231, .name("Flask")))
    try stage.expect(owner, "homunculus", is: "Flask")
    try stage.cross(owner, to: .geffen)
    try stage.expect(owner, "homunculus", is: "Flask")
    try stage.expect(row, is: "Flask")
    owner.send(GamePacket(0x022d, .u16(0), .u8(2)))
    try stage.expect(row, is: "")
  }

  func mercenary() throws {
    let owner = try stage.newPlayer()
    let row = "SELECT class, life_time < 1800000 FROM mercenary WHERE char_id = \(owner.character)"
    try stage.npc(owner, "hire")
    try stage.expect(owner, "mercenary", is: 6_017)
    try stage.cross(owner, to: .geffen)
    try stage.expect(owner, "mercenary", is: 6_017)
    try stage.expect(row, is: "6017 1")
    owner.send(GamePacket(0x029f, .u8(2)))
    try stage.expect(row, is: "")
  }

  /// One script asks the char-server for an egg and a mercenary, and warps the player to another shard.
  func partingGifts() throws {
    let owner = try stage.newPlayer()
    try stage.expect(owner, toReach: "geffen") { owner.say("@parity gifts play_farewell") }
    try stage.expect(1, of: CharacterScenes.poringEgg, heldBy: owner)
    try stage.expect(owner, "mercenary", is: 6_017)
  }

  func quests() throws {
    let player = try stage.newPlayer()
    let quest = "SELECT state FROM quest WHERE char_id = \(player.character) AND quest_id = 1001"
    let achievement = PlayScript.achievement
    try stage.npc(player, "quest 1001")
    try stage.npc(player, "achieve \(achievement)")
    try stage.cross(player, to: .geffen)
    try stage.expect(quest, is: 1)
    try stage.npc(player, "finish 1001")
    try stage.expect(quest, is: 2)
    try stage.expect("zeny, base_exp > 0", of: player, is: "\(PlayChecks.startingZeny + 500) 1")
    player.send(GamePacket(0x0a25, .u32(achievement)))
    try stage.expect(
      "SELECT rewarded IS NOT NULL FROM achievement WHERE char_id = \(player.character) AND id = \(achievement)", is: 1)
    try player.collectMail(try stage.number("SELECT id FROM mail WHERE dest_id = \(player.character)"), hasZeny: false)
  }

  /// One bonus comes from an NPC. The other comes from an item and calls a function.
  func bonusScript() throws {
    let biscuit = PlayScript.biscuit
    let player = try stage.newPlayer(items: [biscuit])
    try player.use(item: biscuit)
    try stage.expect(0, of: biscuit, heldBy: player)
    let before = Int(try stage.npc(player, "maxhp")) ?? 0
    try stage.npc(player, "bless")
    try stage.expect(player, "maxhp", is: before + 1_000)
    try stage.cross(player, to: .geffen)
    try stage.expect(player, "maxhp", is: before + 1_000)
    try stage.logOut(player)
    try stage.expect("SELECT COUNT(*) FROM bonus_script WHERE char_id = \(player.character)", is: 2)
  }

  /// A crossing, the character list and a logout, with a party, a guild and a pet.
  func sessions() throws {
    let player = try stage.newPlayer()
    try player.createParty("Caravan")
    let guild = try stage.foundGuild("Compass", by: player)
    try hatchPet(of: player)
    func expectEverything() throws {
      for (verb, name) in [("party", "Caravan"), ("guild", "Compass"), ("pet", "Poring")] {
        try stage.expect(player, verb, is: name)
      }
    }
    try stage.cross(player, to: .geffen)
    try expectEverything()
    try player.reselectCharacter()
    try expectEverything()
    try stage.logOut(player)
    try stage.expect("last_map, guild_id, party_id > 0, pet_id > 0", of: player, is: "geffen \(guild) 1 1")
    try player.logIn()
    try expectEverything()
  }

  func gameMaster() throws {
    let (master, target) = (try stage.newPlayer(group: 99), try stage.newPlayer(in: .geffen))
    for command in ["broadcast", "kami", "kamic FF0000"] {
      master.say("@\(command) notice by \(command)")
      try target.hear("notice by \(command)")
    }
    master.say("@item \(PlayChecks.Item.potion) 30")
    master.say("@zeny 1000000")
    try stage.expect(50, of: PlayChecks.Item.potion, heldBy: master)
    try stage.expect("zeny", of: master, is: PlayChecks.startingZeny + 1_000_000)
    master.say("@accinfo \(target.account)")
    try master.hear("player\(target.account - 2_000_000)")

    let account = "FROM login WHERE account_id = \(target.account)"
    let sanctions = [
      ("ban +1d", "unban", "SELECT unban_time > 0 \(account)"), ("block", "unblock", "SELECT state > 0 \(account)"),
      ("charban +1d", "charunban", "SELECT unban_time > 0 FROM `char` WHERE char_id = \(target.character)"),
    ]
    for (impose, lift, isImposed) in sanctions {
      master.say("@\(impose) \(target.name)")
      try stage.expect(isImposed, is: 1)
      try target.awaitDisconnect()
      try stage.expect("online", of: target, is: 0)
      master.say("@\(lift) \(target.name)")
      try stage.expect(isImposed, is: 0)
      try target.logIn()
    }
    master.say("@changecharsex")
    try master.awaitDisconnect()
    try stage.expect("online, sex", of: master, is: "0 F")
    try master.logIn()
    master.say("@changesex")
    try stage.expect("SELECT sex FROM login WHERE account_id = \(master.account)", is: "F")
    try master.awaitDisconnect()
  }
}
