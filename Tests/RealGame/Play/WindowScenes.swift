/// The client's smaller windows and settings.
struct WindowScenes {
  let stage: PlayChecks

  func dialogue() throws {
    let player = try stage.newActor()
    let npc = GamePacket.Field.u32(try player.see("the NPC") { $0.unit(named: "Interviewer") }.id)
    try player.request(GamePacket(0x0090, npc, .u8(0)), answer: 0x00b5)
    try player.request(GamePacket(0x00b9, npc), answer: 0x00b7)
    try player.request(GamePacket(0x00b8, npc, .u8(2)), answer: 0x0142)
    try player.request(GamePacket(0x0143, npc, .u32(42)), answer: 0x01d4)
    try player.request(GamePacket(variable: 0x01d5, npc, .line("words")), answer: 0x00b6)
    try player.request(GamePacket(0x0146, npc), answer: 0x02f0)
    // An answer before the bar is full would end the script.
    try stage.loop.run(for: 1.2)
    player.send(GamePacket(0x02f1))
    try player.hear("interview=2 42 words")
  }

  func chatRoom() throws {
    let (owner, guest) = (try stage.newActor(), try stage.newActor())
    let password = GamePacket.Field.text("secret", size: 8)
    let room = try owner.request(
      GamePacket(variable: 0x00d5, .u16(5), .u8(0), password, .line("Parlour")), answer: 0x00d7, at: guest)
    try guest.request(GamePacket(0x00d9, .u32(room.u32(at: 8)), password), answer: 0x00dc, at: owner)
    owner.send(GamePacket(variable: 0x00de, .u16(9), .u8(1), password, .line("Salon")))
    try guest.hear("Salon")
    try owner.request(GamePacket(0x00e0, .u32(0), .name(guest.name)), answer: 0x00e1, at: guest)
    try guest.request(GamePacket(0x00e2, .name(owner.name)), answer: 0x00dd, at: owner)
    try guest.request(GamePacket(0x00e3), answer: 0x00d8, at: owner)
  }

  /// Whispers come from the other shard.
  func ignoring() throws {
    let (player, pest) = (try stage.newActor(), try stage.newActor(in: .geffen))
    func whisper(result: Int) throws {
      try pest.request(GamePacket(variable: 0x0096, .name(player.name), .line("hey")), answer: 0x09df) {
        $0.u8(at: 2) == result
      }
    }
    try player.request(GamePacket(0x00cf, .name(pest.name), .u8(0)), answer: 0x00d1)
    try player.request(GamePacket(0x00d3), answer: 0x00d4) { $0.text(at: 4) == pest.name }
    try whisper(result: 2)
    try player.request(GamePacket(0x00cf, .name(pest.name), .u8(1)), answer: 0x00d1)
    try player.request(GamePacket(0x00d0, .u8(0)), answer: 0x00d2)
    try whisper(result: 3)
    let master = try stage.newActor(in: .geffen, group: 99)
    master.whisper("nobody ignores a GM", to: player.name)
    try player.hear("nobody ignores a GM")
    try player.request(GamePacket(0x00d0, .u8(1)), answer: 0x00d2)
    try whisper(result: 0)
  }

  func questions() throws {
    let (player, near, far) = (try stage.newActor(), try stage.newActor(), try stage.newActor(in: .geffen))
    let account = GamePacket.Field.u32(player.account)
    try player.request(GamePacket(0x00bf, .u8(3)), answer: 0x00c0, at: near) { $0.u8(at: 6) == 3 }
    try player.request(GamePacket(0x0361, .u16(0), .u8(6)), answer: 0x009c, at: near) { $0.u8(at: 8) == 6 }
    try player.request(GamePacket(0x0368, .u32(near.account)), answer: 0x0a30) { $0.text(at: 6) == near.name }
    try player.request(GamePacket(0x0369, .u32(far.character)), answer: 0x0af7) { $0.text(after: far.name) != nil }
    try player.insist(on: GamePacket(0x00c1), answer: 0x00c2) { $0.u32(at: 2) >= 3 }
    try player.request(GamePacket(0x0978, account), answer: 0x0979)
    try player.request(GamePacket(0x020f, .u32(player.character), account), answer: 0x0210)
    try player.request(GamePacket(0x0447), answer: 0x0b1b)
    for (question, answer) in [(0x09b6, 0x09b7), (0x09ab, 0x09a6), (0x09b8, 0x09b9)] {
      try player.request(GamePacket(question, account), answer: answer)
    }
    let attachment = GamePacket.Field.u16(try player.slot(of: PlayChecks.Item.potion))
    try player.request(GamePacket(0x0a08, .name(far.name)), answer: 0x0a12)
    try player.request(GamePacket(0x0a04, attachment, .u16(2)), answer: 0x0b3f)
    try player.request(GamePacket(0x0a06, attachment, .u16(2)), answer: 0x0a07)
    player.send(GamePacket(0x0a03))

    // rAthena accepts these and answers none: fewer effects, the version, a storage password, closing the mailbox,
    // returning a mail, and resetting a skill.
    let unanswered =
      [
        GamePacket(0x021d, .u32(1)), GamePacket(0x044a, .u32(1)), GamePacket(0x023b, .u16(3), .text("", size: 32)),
        GamePacket(0x09e9), GamePacket(0x0b98, .u32(1)),
      ] + (try stage.hasPacketsOf2022(player) ? [GamePacket(0x0bb1, .u8(0))] : [])
    unanswered.forEach(player.send)
    try stage.expect(player, "count \(PlayChecks.Item.potion)", is: 20)
  }

  /// What the character keeps.
  func preferences() throws {
    let quest = 1_001
    let player = try stage.newActor {
      "INSERT INTO achievement SET char_id = \($0), id = \(ActionScript.achievement), completed = NOW(), rewarded = NOW()"
    }
    player.send(GamePacket(0x0b21, .u16(0), .u16(3), .u8(0), .u32(PlayChecks.Item.potion), .u16(0)))
    player.send(GamePacket(0x0b22, .u16(0), .u8(2)))
    try player.request(GamePacket(0x02c8, .u8(1)), answer: 0x02c9) { $0.u8(at: 2) == 1 }
    try player.insist(on: GamePacket(0x0a2e, .u32(ActionScript.title)), answer: 0x0a2f) { $0.u8(at: 2) == 0 }
    try stage.npc(player, "quest \(quest)")
    try player.request(GamePacket(0x02b6, .u32(quest), .u8(0)), answer: 0x02b7)
    try stage.npc(player, "stylist")
    try player.request(GamePacket(0x0a46, .u16(1), .text("", size: 10)), answer: 0x0a47) { $0.u8(at: 2) == 0 }
    player.send(GamePacket(0x0a48))
    try stage.cross(player, to: .geffen)
    try stage.logOut(player)
    let mine = "WHERE char_id = \(player.character)"
    try stage.expect("hotkey_rowshift, title_id, hair_color", of: player, is: "2 \(ActionScript.title) 1")
    try stage.expect(
      "SELECT hotkey, itemskill_id FROM hotkey \(mine) AND itemskill_id > 0", is: "3 \(PlayChecks.Item.potion)")
    try stage.expect("SELECT state FROM quest \(mine)", is: 0)
  }

  func costume() throws {
    let player = try stage.newActor(group: ShardCast.superPlayer)
    try stage.expect(player, "dress", is: 1)
    try stage.cross(player, to: .geffen)
    player.send(GamePacket(0x0ae8))
    try stage.expect(player, "dressed", is: 0)
  }
}
