import MeshLab

/// The scripts of `npc/custom` that a visitor of the crawl cannot start, unchanged and in the automatic layout.
final class OptionalScriptScene: ShardScene {
  private static let redPotion: Int = 501
  private static let redEmperium: Int = 1_915

  static let name: String = "optional"
  static let content: SceneContent = SceneContent(verbs: [
    "optional_heal": "percentheal 100, 0;",
    "optional_wound": "heal MaxHp / 2 - Hp, 0;",
    "optional_health": #"return Hp == MaxHp ? "healthy" : "hurt";"#,
    // The clock does this at random.
    "optional_hatter": #"enablenpc "Blac";"#,
    "optional_closing": #"donpcevent "EDBlac::OnMinute00";"#,
    "optional_midnight": #"$UNEASY_DL = 0; $UNEASY_BL = 0; donpcevent "Uneasy_Check::OnHour00";"#,
    "optional_undead": """
    return mobcount("prontera", "Uneasy_Check::OnZombieDead") + " undead, " + $UNEASY_DL + " nights";
    """,
  ])

  var rows: [ShardRow] {
    [
      ShardRow("autopot", "`@autopot` goes on after a crossing", play: OptionalScriptScene.drink),
      ShardRow("healer", "the healers of two shards", play: OptionalScriptScene.heal),
      ShardRow("quest-shop", "the quest shop announces a purchase on all shards", play: OptionalScriptScene.shop),
      ShardRow("hats", "a hat maker that another shard shows and hides", play: OptionalScriptScene.makeHat),
      ShardRow("cemetery", "the undead rise at another shard's call", play: OptionalScriptScene.calmCemetery),
      ShardRow("bg-pvp", "a battleground for players from another shard ends when a team quits") { cast in
        let reds = try ["Ann", "Bob"].map { try OptionalScriptScene.enlist($0, by: "Red Team#bg_pvp", cast) }
        let blues = try ["Cat", "Dan"].map { try OptionalScriptScene.enlist($0, by: "Blue Team#bg_pvp", cast) }
        try cast.stage.loop.wait(for: "the teams in the arena") { (reds + blues).allSatisfy { $0.map == "guild_vs3" } }
        try cast.pause()
        try cast.arrive(blues[0], on: "prontera") { reds.forEach(cast.stage.dismiss) }
        return try OptionalScriptScene.outcome(for: blues[0], cast)
      },
      ShardRow(slow: "bg-emp", "another one ends when an Emperium breaks") { cast in
        _ = try OptionalScriptScene.enlist("Ann", by: "Red Team#bg_emp", cast)
        let blue = try OptionalScriptScene.enlist("Bob", by: "Blue Team#bg_emp", cast)
        return {
          try blue.hear("Start!")
          let target = try cast.stage.monster(OptionalScriptScene.redEmperium, on: "bat_a01", askedBy: blue)
          try cast.stage.kill(target, by: blue)
          try blue.wait(for: "the return to Prontera") { blue.map == "prontera" }
          try cast.pause()
          return try OptionalScriptScene.outcome(for: blue, cast)
        }
      },
    ]
  }

  private static func farTown(_ cast: ShardCast) throws -> Stage.Place {
    try cast.mesh.map { try FarTowns($0).town(awayFrom: "prontera") } ?? .payon
  }

  private static func drink(_ cast: ShardCast) throws -> String {
    let ann = try cast.player("Ann", at: try farTown(cast), items: [redPotion: 3])
    try cast.ask(ann, "optional_heal")
    ann.say("@autopot hp \(redPotion) 60")
    try ann.hear("Auto-Potion HP enabled")
    try cast.stage.warp(ann, to: .prontera)
    return try cast.change(of: "count \(redPotion)", askedBy: ann) {
      try cast.ask(ann, "optional_wound")
      try cast.pause(1)
    }
  }

  private static func heal(_ cast: ShardCast) throws -> String {
    let ann = try cast.player("Ann", at: try farTown(cast))
    return try [Stage.Place.payon, .init("prontera", 157, 190)].map { town in
      try cast.stage.warp(ann, to: town)
      try cast.ask(ann, "optional_wound")
      let healer = try ann.see("the healer") { $0.units.values.first { $0.name.hasPrefix("Healer#") } }
      return try cast.change(of: "optional_health", askedBy: ann) { ann.click(healer.id) }
    }.joined(separator: ", ")
  }

  private static func shop(_ cast: ShardCast) throws -> String {
    let (apple, bottle, juice) = (512, 713, 531)
    let listener = try cast.player("Bob", at: try farTown(cast))
    let ann = try cast.player("Ann", at: .init("prontera", 156, 191), items: [apple: 1, bottle: 1])
    func choose(_ entry: Int) throws {
      ann.send(GamePacket(0x00b8, .u32(try ann.receive(0x00b7).u32(at: 4)), .u8(entry)))
    }
    ann.click(try ann.see("the shop") { $0.unit(named: "Quest Shop#1") }.id)
    try choose(3)
    _ = try ann.receive(anyOf: [0x00c6, 0x0b77])
    ann.send(GamePacket(variable: 0x00c8, .u16(1), .u32(juice)))
    ann.send(GamePacket(0x00b9, .u32(try ann.receive(0x00b5).u32(at: 2))))
    try choose(1)
    return try cast.hearing("has created", by: listener)
  }

  private static func makeHat(_ cast: ShardCast) throws -> String {
    let (hairpin, steel, hat) = (5_041, 999, 5_048)
    let bob = try cast.player("Bob", at: try farTown(cast))
    let ann = try cast.player("Ann", at: .init("prt_in", 162, 131), items: [hairpin: 1, steel: 10])
    try cast.ask(bob, "optional_hatter")
    try ann.converse(with: try ann.see("Blac") { $0.unit(named: "Blac") }.id, choosing: ["Join", "Crescent"])
    try cast.ask(bob, "optional_closing")
    try ann.wait(for: "Blac to leave") { ann.view.unit(named: "Blac") == nil }
    return try cast.ask(ann, "count \(hat)") + " hat"
  }

  private static func calmCemetery(_ cast: ShardCast) throws -> String {
    let holyWater = 523
    let bob = try cast.player("Bob", at: try farTown(cast))
    let ann = try cast.player("Ann", at: .init("prontera", 257, 313), items: [holyWater: 30])
    let rising = try cast.change(of: "optional_undead", askedBy: bob) { try cast.ask(bob, "optional_midnight") }
    let mother = try ann.see("Mother Mathana") { $0.unit(named: "Mother Mathana") }
    try ann.converse(with: mother.id, choosing: ["Yes"])
    try cast.pause()
    return try rising + ", then " + cast.ask(bob, "optional_undead")
  }

  /// A player comes from another shard and enters the waiting room of an NPC.
  private static func enlist(_ name: String, by npc: String, _ cast: ShardCast) throws -> GameClient {
    let player = try cast.player(name, at: try farTown(cast))
    try cast.stage.warp(player, to: .prontera)
    let owner = try player.see(npc) { $0.unit(named: npc) }.id
    let room = try player.receive(0x00d7) { $0.u32(at: 4) == owner }
    player.send(GamePacket(0x00d9, .u32(room.u32(at: 8)), .text("", size: 8)))
    _ = try player.receive(0x00db)
    return player
  }

  private static func outcome(for winner: GameClient, _ cast: ShardCast) throws -> String {
    try cast.hearing("Blue Team is victorious", by: winner) + ", " + cast.ask(winner, "count \(redPotion)") + " potions"
  }
}
