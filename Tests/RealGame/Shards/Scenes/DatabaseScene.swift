import MeshLab

/// Entries of the game's databases that name a map of another shard.
final class DatabaseScene: ShardScene {
  private static let (prey, quest, achievement): (Int, Int, Int) = (31_960, 69_001, 127_900)

  static let name: String = "databases"
  static let content: SceneContent = SceneContent(
    verbs: [
      "hunt": "setquest \(quest);",
      "prey": #"getmapxy .@map$, .@x, .@y; monster .@map$, .@x, .@y, "Prey", \#(prey), 1; return $@mobid[0];"#,
      "hunted": "return checkquest(\(quest), HUNTING);",
      "achieved": "return achievementinfo(\(achievement), ACHIEVEINFO_COUNT1);",
    ], monsters: [SceneContent.monster(prey)],
    entries: [
      "db/import/quest_db.yml": ["{Id: \(quest), Title: Hunt, Targets: [{Id: 1, Count: 1, Location: geffen}]}"],
      "db/import/achievement_db.yml": [
        "{Id: \(achievement), Group: Chatting, Name: Talk, Targets: [{Id: 0, Count: 100}], Map: geffen, Score: 1}"
      ],
    ])

  var rows: [ShardRow] {
    [
      ShardRow("quest", "a quest counts kills only on its map") { cast in
        let ann = try cast.player("Ann", at: .payon)
        try cast.ask(ann, "hunt")
        return try [Stage.Place.payon, .geffen].map { place in
          try cast.stage.warp(ann, to: place)
          try cast.stage.kill(try cast.stage.number(ann, "prey"), by: ann)
          return "\(place.map): \(try cast.ask(ann, "hunted"))"
        }.joined(separator: ", ")
      },
      ShardRow("achievement", "progress of an achievement of one town, in another town and back") { cast in
        let ann = try cast.player("Ann", at: .payon) {
          "INSERT INTO achievement (char_id, id, count1) VALUES (\($0), \(DatabaseScene.achievement), 7);"
        }
        try cast.pause()
        let away = try cast.ask(ann, "achieved")
        try cast.stage.warp(ann, to: .geffen)
        try cast.pause()
        return "\(away), \(try cast.ask(ann, "achieved"))"
      },
    ]
  }
}
