/// Companions cross shards as they cross maps.
final class CompanionCrossingScene: ShardScene {
  static let name: String = "companions"
  static let content: SceneContent = CompanionScene.content

  var rows: [ShardRow] {
    [
      ShardRow("buffs", "status changes of a homunculus, a mercenary and an elemental after two warps") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try CompanionScene.hire(for: ann, on: cast.stage)
        return try Self.travel(ann, cast, expecting: CompanionScene.allBuffs) { try CompanionScene.buffs(of: ann) }
      },
      ShardRow("robot", "a Meister's robot follows through two warps") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try ann.ask("team_robot")
        return try Self.travel(ann, cast, expecting: "1 own, 0 cloned, 0 of the homunculus") {
          try ann.insist("team_summons")
        }
      },
    ]
  }

  private static func travel(_ ann: GameClient, _ cast: ShardCast, expecting text: String, _ read: ParityRow.Text)
    throws
    -> String
  {
    try [Stage.Place.geffen, .prontera].map {
      // A summon follows only a master whom it has noticed.
      try cast.pause()
      try ann.ask("zeny")
      try cast.stage.warp(ann, to: $0)
      return try cast.stage.awaitText(text, read)
    }.joined(separator: "; ")
  }
}
