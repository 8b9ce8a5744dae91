/// Parties, guilds and other relations between players, mostly with the players on different shards.
struct SocialScenes {
  let stage: PlayChecks

  func party() throws {
    let (founder, heir, third, fourth) = (
      try stage.newPlayer(), try stage.newPlayer(), try stage.newPlayer(), try stage.newPlayer()
    )
    try founder.createParty("Picnic")
    try stage.expect(founder, "party", is: "Picnic")
    for guest in [heir, third, fourth] { try founder.inviteToParty(guest) }
    let party = try stage.number("SELECT party_id FROM party WHERE name = 'Picnic'")
    let members = "SELECT COUNT(*) FROM `char` WHERE party_id = \(party)"
    try stage.expect(members, is: 4)
    founder.send(GamePacket(0x07d7, .u32(1), .u8(1), .u8(1)))
    try stage.expect("SELECT exp, item FROM party WHERE party_id = \(party)", is: "1 3")
    founder.send(GamePacket(0x07da, .u32(heir.account)))
    try stage.expect("SELECT leader_char FROM party WHERE party_id = \(party)", is: heir.character)

    for client in [founder, third] {
      try stage.cross(client, to: .geffen)
      try stage.expect(client, "party", is: "Picnic")
    }
    founder.tellParty("from geffen")
    try heir.hear("from geffen")
    heir.send(GamePacket(0x0103, .u32(third.account), .name(third.name)))
    try stage.expect(third, "party", is: "")
    founder.send(GamePacket(0x0100))
    try stage.expect(members, is: 2)
    // The party breaks when its leader leaves.
    try stage.logOut(fourth)
    heir.send(GamePacket(0x0100))
    try stage.expect(members, is: 0)
    try stage.expect("SELECT COUNT(*) FROM party WHERE party_id = \(party)", is: 0)
  }

  func guild() throws {
    let (founder, heir, third, fourth) = (
      try stage.newPlayer(), try stage.newPlayer(), try stage.newPlayer(), try stage.newPlayer()
    )
    let guild = try stage.foundGuild("Lantern", by: founder)
    let mine = "WHERE guild_id = \(guild)"
    for guest in [heir, third, fourth] { try founder.inviteToGuild(guest) }
    try stage.expect("SELECT COUNT(*) FROM guild_member \(mine)", is: 4)
    try stage.cross(third, to: .geffen)
    try stage.expect(third, "guild", is: "Lantern")
    third.tellGuild("from geffen")
    try founder.hear("from geffen")

    founder.send(GamePacket(variable: 0x0161, .u32(1), .u32(0x11), .u32(1), .u32(10), .name("Officer")))
    try stage.expect("SELECT name, exp_mode FROM guild_position \(mine) AND position = 1", is: "Officer 10")
    founder.assign(third, toGuildPosition: 1)
    try stage.expect("SELECT position FROM guild_member \(mine) AND char_id = \(third.character)", is: 1)
    founder.send(GamePacket(0x016e, .u32(guild), .text("Meeting", size: 60), .text("At dusk", size: 120)))
    try third.hear("At dusk")
    try stage.expect("SELECT mes1 FROM guild \(mine)", is: "Meeting")
    try stage.learnGuildSkill(10_000, guild: guild, master: founder, donor: third)
    try diplomacy(of: founder, guild)

    // An officer on the other shard expels an offline member; the master then expels that officer.
    try stage.logOut(fourth)
    for (officer, member, left) in [(third, fourth, 3), (founder, third, 2)] {
      officer.send(
        GamePacket(0x015b, .u32(guild), .u32(member.account), .u32(member.character), .text("Idle", size: 40)))
      try stage.expect("SELECT COUNT(*) FROM guild_member \(mine)", is: left)
    }
    try stage.expect(third, "guild", is: "")
    try stage.cross(heir, to: .geffen)
    try stage.expect(heir, "guild", is: "Lantern")
    founder.assign(heir, toGuildPosition: 0)
    try stage.expect("SELECT char_id FROM guild \(mine)", is: heir.character)
    try stage.expect(founder, "master", is: 0)
    founder.send(
      GamePacket(0x0159, .u32(guild), .u32(founder.account), .u32(founder.character), .text("Bye", size: 40)))
    try heir.hear("Bye")
    try stage.expect("SELECT COUNT(*) FROM guild_member \(mine)", is: 1)
    heir.disbandGuild("Lantern")
    try stage.expect("SELECT COUNT(*) FROM guild \(mine)", is: 0)
  }

  /// Alliance and opposition, and the end of each.
  private func diplomacy(of master: GameClient, _ guild: Int) throws {
    try master.ask("peace")
    let neighbour = try stage.newPlayer()
    let other = try stage.foundGuild("Anvil", by: neighbour)
    let relation = "SELECT opposition FROM guild_alliance WHERE guild_id = \(guild) AND alliance_id = \(other)"
    master.send(GamePacket(0x0170, .u32(neighbour.account), .u32(master.account), .u32(master.character)))
    neighbour.send(GamePacket(0x0172, .u32(try neighbour.receive(0x0171).u32(at: 2)), .u32(1)))
    try stage.expect(relation, is: 0)
    master.send(GamePacket(0x0183, .u32(other), .u32(0)))
    try stage.expect(relation, is: "")
    master.send(GamePacket(0x0180, .u32(neighbour.account)))
    try stage.expect(relation, is: 1)
    try stage.logOut(neighbour)
    master.send(GamePacket(0x0183, .u32(other), .u32(1)))
    try stage.expect(relation, is: "")
  }

  func castle() throws {
    let master = try stage.newPlayer(in: .geffen)
    let guild = try stage.foundGuild("Rampart", by: master)
    let castle = "SELECT guild_id, triggerE FROM guild_castle WHERE castle_id = 15"
    try stage.npc(master, "conquer")
    try stage.expect(castle, is: "\(guild) 0")
    try stage.npc(master, "invest")
    try stage.expect(castle, is: "\(guild) 1")
    // The castle's shard frees the castle although no member is there.
    try stage.cross(master, to: .prontera)
    try master.hear("has been conquered")
    try stage.expect(master, "master", is: 1)
    master.disbandGuild("Rampart")
    try stage.expect("SELECT COUNT(*) FROM guild_castle WHERE guild_id = \(guild)", is: 0)
    try master.hear("has been abandoned")
  }

  func clan() throws {
    let (first, second) = (try stage.newPlayer(), try stage.newPlayer())
    for client in [first, second] { try stage.npc(client, "joinclan") }
    try stage.cross(second, to: .geffen)
    try stage.expect("clan_id", of: second, is: 1)
    second.tellClan("from geffen")
    try first.hear("from geffen")
    try stage.npc(second, "leaveclan")
    try stage.expect("clan_id", of: second, is: 0)
  }

  func friends() throws {
    let (host, traveller, sleeper) = (try stage.newPlayer(), try stage.newPlayer(), try stage.newPlayer())
    let links = "SELECT COUNT(*) FROM friends WHERE \(host.character) IN (char_id, friend_id)"
    for friend in [traveller, sleeper] { try host.befriend(friend) }
    try stage.cross(traveller, to: .geffen)
    try stage.logOut(sleeper)
    try stage.expect(links, is: 4)
    host.send(GamePacket(0x0203, .u32(sleeper.account), .u32(sleeper.character)))
    try stage.expect(links, is: 2)
    host.send(GamePacket(0x0203, .u32(traveller.account), .u32(traveller.character)))
    try stage.expect("SELECT COUNT(*) FROM friends WHERE char_id = \(host.character)", is: 0)
  }

  func marriage() throws {
    let (first, second) = (try stage.newPlayer(), try stage.newPlayer())
    try stage.npc(first, "marry \(second.account)")
    try stage.cross(second, to: .geffen)
    try stage.expect("partner_id", of: first, is: second.character)
    try stage.expect(second, "partner", is: first.character)
    try stage.npc(first, "divorce")
    for client in [first, second] {
      try stage.expect(client, "partner", is: 0)
      try stage.expect("partner_id", of: client, is: 0)
    }
  }

  func whispers() throws {
    let (near, far) = (try stage.newPlayer(), try stage.newPlayer(in: .geffen))
    for (sender, receiver) in [(near, far), (far, near)] {
      sender.whisper("psst", to: receiver.name)
      try receiver.hear("psst")
      try sender.receive(0x09df) { $0.u8(at: 2) == 0 }
    }
    try stage.logOut(far)
    near.whisper("still there?", to: far.name)
    try near.receive(0x09df) { $0.u8(at: 2) == 1 }
  }
}

extension PlayChecks {
  /// Returns the guild's id.
  func foundGuild(_ name: String, by master: GameClient) throws -> Int {
    try master.createGuild(name)
    try expect(master, "master", is: 1)
    return try number("SELECT guild_id FROM guild WHERE name = '\(name)'")
  }

  /// A member donates experience until the guild has a skill point, and the master spends it.
  func learnGuildSkill(_ skill: Int, guild: Int, master: GameClient, donor: GameClient) throws {
    try npc(donor, "guildexp 2000000")
    try expect("SELECT skill_point > 0 FROM guild WHERE guild_id = \(guild)", is: 1)
    master.raise(skill: skill)
    try expect(master, "guildskill \(skill)", is: 1)
    try expect("SELECT lv FROM guild_skill WHERE guild_id = \(guild) AND id = \(skill)", is: 1)
  }
}
