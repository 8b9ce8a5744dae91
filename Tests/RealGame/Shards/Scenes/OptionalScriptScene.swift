import MeshLab

/// The scripts of `npc/custom` that no dialogue starts, unchanged and in the automatic layout.
final class OptionalScriptScene: ShardScene {
  private static let redPotion: Int = 501
  private static let redEmperium: Int = 1_915

  static let name: String = "optional"
  static let content: SceneContent = SceneContent(verbs: [
    "optional_heal": "percentheal 100, 0;", "optional_wound": "heal MaxHp / 2 - Hp, 0;",
  ])

  var rows: [ShardRow] {
    [
      ShardRow("autopot", "`@autopot` goes on after a crossing", play: OptionalScriptScene.drink),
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
