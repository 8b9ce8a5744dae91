/// The rarer actions of parties, guilds, families and battleground teams.
struct GroupScenes {
  /// A zlib stream of the shortest file that rAthena takes for a bitmap.
  private static let emblem: [UInt8] = [
    0x78, 0x9c, 0x73, 0xf2, 0x15, 0x62, 0x80, 0x00, 0x3e, 0x28, 0x0d, 0x00, 0x0b, 0x63, 0x00, 0xb0,
  ]

  let stage: PlayChecks

  /// The packets without options or names. A GM then lets members 20 levels apart share experience.
  func partyShare() throws {
    let (leader, veteran) = (try stage.newActor(), try stage.newActor(columns: "base_level = 70"))
    let master = try stage.newActor(in: .geffen, group: 99)
    try leader.request(GamePacket(0x00f9, .name("Mentors")), answer: 0x00fa)
    try stage.expect(leader, "party", is: "Mentors")
    let invitation = try leader.request(GamePacket(0x00fc, .u32(veteran.account)), answer: 0x02c6, at: veteran)
    veteran.send(GamePacket(0x00ff, .u32(invitation.u32(at: 2)), .u32(1)))
    try stage.expect(veteran, "party", is: "Mentors")
    let share = GamePacket(0x07d7, .u32(1), .u8(0), .u8(0))
    try leader.request(share, answer: 0x07d8) { $0.u32(at: 2) != 1 }
    master.say("@partysharelvl 30")
    defer { master.say("@partysharelvl 15") }
    try leader.insist(on: share, answer: 0x07d8) { $0.u32(at: 2) == 1 }
    try stage.expect("SELECT exp FROM party WHERE name = 'Mentors'", is: 1)
  }

  func partyBooking() throws {
    let (leader, seeker) = (try stage.newActor(), try stage.newActor())
    let jobs = GamePacket.Field.text("", size: 12)
    try leader.request(GamePacket(0x0802, .u16(50), .u16(1), jobs), answer: 0x0803) { $0.u16(at: 2) == 0 }
    try seeker.request(GamePacket(0x0804, .u16(0), .u16(0), .u16(-1), .u32(0), .u16(10)), answer: 0x0805) {
      $0.text(after: leader.name) != nil
    }
    try leader.request(GamePacket(0x0808, jobs), answer: 0x080a, at: seeker)
    try leader.request(GamePacket(0x0806), answer: 0x080b, at: seeker)
  }

  /// The web-server lists a party in the database, and a player asks to join it.
  func agency() throws {
    let (leader, seeker) = (try stage.newActor(), try stage.newActor())
    try leader.createParty("Listed")
    try stage.expect(leader, "party", is: "Listed")
    try stage.query(
      """
      INSERT INTO party_bookings SET world_name = '\(ActionScript.worldName)', account_id = \(leader.account),
      char_id = \(leader.character), char_name = '\(leader.name)', minimum_level = 1, maximum_level = 99
      """)
    try seeker.request(GamePacket(0x0ae6, .u32(leader.character), .u32(leader.account)), answer: 0x0ae7, at: leader)
    leader.send(GamePacket(0x0af8, .u32(seeker.character), .u32(seeker.account), .u8(1)))
    try stage.expect(seeker, "party", is: "Listed")
  }

  func guildWindow() throws {
    let (master, member) = (try stage.newActor(group: 99, items: [PlayChecks.Item.emperium: 1]), try stage.newActor())
    let guild = try stage.foundGuild("Banner", by: master)
    let row = "FROM guild WHERE guild_id = \(guild)"
    try master.request(GamePacket(0x0916, .name(member.name)), answer: 0x016a, at: member)
    try member.request(GamePacket(0x016b, .u32(guild), .u32(1)), answer: 0x0169, at: master)
    try stage.cross(member, to: .geffen)
    try stage.expect(member, "guild", is: "Banner")
    try member.request(GamePacket(0x014d), answer: 0x014e)
    master.say("@glvl 2")
    try member.insist(on: GamePacket(0x014f, .u32(0)), answer: 0x0b7b) { $0.u32(at: 6) == 3 }
    try stage.expect("SELECT guild_lv \(row)", is: 3)
    master.send(GamePacket(bytes: GamePacket(0x0153, .u16(GroupScenes.emblem.count + 4)).bytes + GroupScenes.emblem))
    try member.insist(on: GamePacket(0x0151, .u32(guild)), answer: 0x0152) { $0.bytes.contains(GroupScenes.emblem) }
    try stage.expect("SELECT emblem_len \(row)", is: GroupScenes.emblem.count)
    master.send(GamePacket(0x0b46, .u32(guild), .u32(7)))
    try stage.expect("SELECT emblem_id \(row)", is: 7)
  }

  func castleWindow() throws {
    let master = try stage.newActor(in: .geffen, items: [PlayChecks.Item.emperium: 1])
    let guild = try stage.foundGuild("Drawbridge", by: master)
    let castles = "SELECT COUNT(*) FROM guild_castle WHERE guild_id = \(guild)"
    try stage.npc(master, "conquer")
    try stage.expect(castles, is: 1)
    try master.insist(on: GamePacket(0x0b2c, .u8(1)), answer: 0x0b2d)
    try stage.cross(master, to: .prontera)
    try stage.expect(master, "guild", is: "Drawbridge")
    try master.insist(on: GamePacket(0x0b2c, .u8(1)), answer: 0x0b2d)
    try stage.expect(master, toReach: "prtg_cas01") { master.send(GamePacket(0x0b28, .u8(1))) }
    try stage.cross(master, to: .geffen)
    try stage.expect(master, "master", is: 1)
    master.disbandGuild("Drawbridge")
    try stage.expect(castles, is: 0)
  }

  /// The adoption ends when the child's character is deleted.
  func adoption() throws {
    func parent() throws -> GameClient {
      try stage.newActor(columns: "base_level = 70") {
        "INSERT INTO inventory SET char_id = \($0), nameid = 2634, amount = 1, identify = 1, equip = 8"
      }
    }
    let (father, mother, child) = (try parent(), try parent(), try stage.newActor(columns: "class = 1"))
    try stage.npc(father, "marry \(mother.account)")
    try father.createParty("Family")
    try stage.expect(father, "party", is: "Family")
    for member in [mother, child] {
      try father.inviteToParty(member)
      try stage.expect(member, "party", is: "Family")
    }
    try father.request(GamePacket(0x01f9, .u32(child.account)), answer: 0x01f6, at: child)
    child.send(GamePacket(0x01f7, .u32(father.account), .u32(mother.account), .u32(1)))
    try stage.expect("father, mother", of: child, is: "\(father.character) \(mother.character)")
    try stage.cross(mother, to: .geffen)
    try stage.expect(mother, "child", is: child.character)
    child.send(GamePacket(0x0100))
    try stage.expect(child, "party", is: "")
    try stage.logOut(child)
    // As if the day that a deletion must wait had passed.
    try stage.query(
      """
      UPDATE `char` SET delete_date = 1 WHERE char_id = \(child.character);
      UPDATE login SET birthdate = '2000-01-02' WHERE account_id = \(child.account)
      """)
    try child.deleteCharacter(birthdate: "000102")
    for client in [father, mother] { try stage.expect(client, "child", is: 0) }
  }

  func instance() throws {
    let player = try stage.newActor()
    try stage.npc(player, "instance")
    try stage.expect(player, "hasinstance", is: 1)
    player.send(GamePacket(0x02cf, .u32(3)))
    try stage.expect(player, "hasinstance", is: 0)
  }

  /// Its portal leads to another shard, also after a failover.
  func instanceExit() throws {
    let (first, second) = (try stage.newActor(), try stage.newActor())
    for player in [first, second] { try player.awaitMap { player.say("@parity none play_enter") } }
    try stage.expect(first, toReach: "geffen") { first.walk(x: 46, y: 355) }
    if let mesh = stage.stage.mesh {
      try mesh.settle()
      try stage.loop.run(for: 1)
      try second.awaitMap { try mesh.killMapServer(of: PlayChecks.Town.prontera.rawValue) }
    }
    try stage.expect(second, toReach: "geffen") { second.walk(x: 46, y: 355) }
  }

  func battleground() throws {
    let (quitter, keen, shy) = (try stage.newActor(), try stage.newActor(), try stage.newActor())
    let name = GamePacket.Field.name(ActionScript.battleground)
    func apply(_ client: GameClient) throws {
      try client.request(GamePacket(0x08d7, .u16(1), name), answer: 0x08d8) { $0.u8(at: 2) == 1 }
    }
    try apply(quitter)
    try quitter.request(GamePacket(0x090a, name), answer: 0x08d9)
    try quitter.request(GamePacket(0x08da, name), answer: 0x08db) { $0.u8(at: 2) == 1 }
    for client in [keen, shy] { try apply(client) }
    for client in [keen, shy] { try client.receive(0x08df) }
    try keen.request(GamePacket(0x08e0, .u8(1), name, name), answer: 0x08e1)
    try shy.request(GamePacket(0x08e0, .u8(2), name, name), answer: 0x090e)
    try quitter.awaitMap { try stage.npc(quitter, "team") }
    try quitter.request(GamePacket(variable: 0x02db, .line("\(quitter.name) : charge")), answer: 0x02dc) {
      $0.text(after: "charge") != nil
    }
  }
}
