/// Skills, companions, travel and death.
struct SkillScenes {
  private typealias Item = ActionScript.Item

  let stage: PlayChecks

  func points() throws {
    let (strength, power, bash) = (13, 219, 5)
    let player = try stage.newActor(columns: "str = 10, status_point = 2, skill_point = 1") {
      "UPDATE skill SET flag = 0 WHERE char_id = \($0)"
    }
    try player.request(GamePacket(0x00bb, .u16(strength), .u8(1)), answer: 0x00bc) { $0.u8(at: 4) == 1 }
    // A knight has no trait points.
    try player.request(GamePacket(0x0b24, .u16(power), .u16(1)), answer: 0x00bc) { $0.u8(at: 4) == 0 }
    player.raise(skill: bash)
    try stage.logOut(player)
    try stage.expect("str, status_point, skill_point", of: player, is: "11 0 0")
    try stage.expect("SELECT lv FROM skill WHERE char_id = \(player.character) AND id = \(bash)", is: 1)
  }

  func skills() throws {
    let (napalmBeat, pneuma, scribble, hindsight, feeling, rollingCutter, redGemstone) = (
      11, 25, 220, 279, 427, 2_036, 716
    )
    let player = try stage.newActor(
      skills: [napalmBeat: 1, pneuma: 1, scribble: 1, hindsight: 1, feeling: 1, rollingCutter: 1],
      items: [Item.katar: 1, redGemstone: 1])
    let (x, y) = player.view.cell
    try player.insist(on: GamePacket(0x0366, .u16(1), .u16(pneuma), .u16(x), .u16(y - 4)), answer: 0x0117)
    try player.insist(
      on: GamePacket(0x0367, .u16(1), .u16(scribble), .u16(x), .u16(y), .text("Hello", size: 21)), answer: 0x01c9
    ) { $0.text(after: "Hello") != nil }
    for choice in [GamePacket(0x01ce, .u32(napalmBeat)), GamePacket(0x0443, .u32(0), .u16(napalmBeat))] {
      try player.cast(hindsight, answer: 0x0afb)
      player.send(choice)
      try stage.expect(player, "hindsight", is: 1)
    }
    try player.cast(feeling, answer: 0x0253)
    try player.request(GamePacket(0x0254, .u8(0)), answer: 0x020e) { $0.text(at: 2).hasPrefix("prontera") }

    try player.request(GamePacket(0x0998, .u16(try player.slot(of: Item.katar)), .u32(34)), answer: 0x0999)
    let stop = GamePacket(0x0b11, .u16(rollingCutter))
    let start = GamePacket(0x0b10, .u16(rollingCutter), .u16(1), .u32(player.account))
    try stage.loop.wait(for: "a repeated skill", every: 0.5) {
      for packet in [stop, start] { player.send(packet) }
      return !player.takeAll { $0.id == 0x09cb && $0.u16(at: 2) == rollingCutter ? $0 : nil }.isEmpty
    }
    player.send(stop)
    let dummy = try stage.spawn(ActionScript.dummy, beside: player)
    try player.insist(on: GamePacket(0x0437, .u32(dummy), .u8(7)), answer: 0x08c8) { $0.u32(at: 6) == dummy }
    player.send(GamePacket(0x0118))
    try stage.npc(player, "clear")
    try stage.loop.wait(for: "a step", every: 0.3) {
      player.walk(x: x, y: y - 2)
      return player.view.cell == (x, y - 2)
    }
  }

  /// A super novice's own two packets.
  func superNovice() throws {
    let fury = 270
    let player = try stage.newActor(columns: "class = 23, base_level = 50")
    try stage.npc(player, "halfway")
    player.send(GamePacket(0x01e7))
    try player.request(GamePacket(0x01ed), answer: 0x09cb) { $0.u16(at: 2) == fury }
  }

  /// The summoning's cooldown of a minute follows the player too.
  func elemental() throws {
    let (control, summon, redBlood) = (2_456, 2_457, 990)
    let owner = try stage.newActor(skills: [control: 4, summon: 1], items: [redBlood: 3])
    let count = "SELECT COUNT(*) FROM elemental WHERE char_id = \(owner.character)"
    try owner.cast(summon, answer: 0x081d)
    try stage.expect(count, is: 1)
    owner.discardInbox()
    try stage.crossAndSave(owner, to: .geffen)
    try owner.receive(0x081d)
    try owner.receive(0x043d) { $0.u16(at: 2) == summon }
    try stage.loop.wait(for: "the elemental's dismissal", every: 0.6) {
      owner.use(skill: control, level: 4)
      return try stage.query(count) == "0"
    }
  }

  func taming() throws {
    let (poring, drops, apple, poringEgg, dropsEgg) = (1_002, 1_113, 619, 9_001, 9_002)
    let owner = try stage.newActor(items: [apple: 1, Item.gem: 1])
    try stage.npc(owner, "egg")
    let egg = try owner.slot(of: poringEgg)
    try stage.open("incubator", for: owner, window: 0x01a6)
    try owner.request(GamePacket(0x01a7, .u16(egg)), answer: 0x01a2)
    try owner.request(GamePacket(0x01a9, .u32(3)), answer: 0x01aa)
    try stage.npc(owner, "loyal")
    try owner.request(GamePacket(variable: 0x09fb, .u32(dropsEgg)), answer: 0x09fc)
    try stage.cross(owner, to: .geffen)
    try stage.expect("SELECT class FROM pet WHERE char_id = \(owner.character)", is: drops)
    let wild = try stage.spawn(poring, beside: owner)
    try owner.open(item: apple, window: 0x019e)
    let isCaught = try owner.request(GamePacket(0x019f, .u32(wild)), answer: 0x01a0).u8(at: 2)
    try stage.expect(owner, "count \(poringEgg)", is: isCaught)
    try stage.npc(owner, "clear")
  }

  func homunculusOrders() throws {
    let (call, embryo) = (243, 7_142)
    let owner = try stage.newActor(skills: [call: 1], items: [embryo: 1])
    let id = try owner.cast(call, answer: 0x0230).u32(at: 4)
    let dummy = try stage.spawn(ActionScript.dummy, beside: owner)
    try owner.insist(on: GamePacket(0x0233, .u32(id), .u32(dummy), .u8(0)), answer: 0x08c8) { $0.u32(at: 2) == id }
    try stage.npc(owner, "clear")
    let (x, y) = (owner.view.cell.x, owner.view.cell.y - 6)
    let away = GamePacket(0x0232, .u32(id), .u8(x >> 2), .u8(x << 6 | y >> 4), .u8(y << 4))
    for (order, isAway) in [(away, true), (GamePacket(0x0234, .u32(id)), false)] {
      try stage.loop.wait(for: "the homunculus to walk", every: 0.3) {
        owner.send(order)
        return owner.view.units[id].map { ($0.y == y) == isAway } ?? false
      }
    }
  }

  /// The save point is on the other shard.
  func travel() throws {
    let (teleport, warpPortal, token) = (26, 27, 7_621)
    let player = try stage.newActor(in: .geffen, skills: [teleport: 2, warpPortal: 4], items: [token: 1])
    try player.request(GamePacket(0x011d), answer: 0x011e) { $0.u8(at: 2) == 0 }
    try player.cast(teleport, level: 2, answer: 0x0abe)
    try stage.expect(player, toReach: "prontera") {
      player.send(GamePacket(0x011b, .u16(teleport), .text("prontera.gat", size: 16)))
    }
    try stage.cross(player, to: .geffen)
    try stage.npc(player, "die")
    try player.request(GamePacket(0x0292), answer: 0x0148)
    try stage.npc(player, "die")
    try stage.expect(player, toReach: "prontera") { player.send(GamePacket(0x00b2, .u8(0))) }
    try stage.logOut(player)
    try stage.expect("SELECT map FROM memo WHERE char_id = \(player.character)", is: "geffen")
    try stage.expect(0, of: token, heldBy: player)
  }

  func airship() throws {
    let player = try stage.newActor(in: .geffen, items: [Item.gem: 1])
    try stage.expect(player, toReach: "prontera") {
      player.send(GamePacket(0x0a49, .text("prontera.gat", size: 16), .u32(Item.gem)))
    }
    try stage.expect(player, "count \(Item.gem)", is: 0)
  }

  func fame() throws {
    let (smith, reader) = (try stage.newActor(columns: "class = 10"), try stage.newActor(in: .geffen))
    func awaitRanking(where matches: (GamePacket) -> Bool) throws {
      try reader.insist(on: GamePacket(0x097c, .u16(0)), answer: 0x0af6, where: matches)
    }
    // The first gain changes the order, and the second only the points.
    for total in [10, 20] {
      try stage.npc(smith, "fame 10")
      try awaitRanking { $0.u32(at: 4) == smith.character && $0.u32(at: 44) == total }
    }
    try stage.npc(smith, "retire")
    try awaitRanking { $0.u32(at: 4) != smith.character }
  }
}
