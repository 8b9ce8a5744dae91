import MeshLab

/// rAthena's optional hunting missions, whose kill event asks about every party member. The suite must load the script.
final class HuntingScene: ShardScene {
  private static let (prey, magnumBreak): (Int, Int) = (31_882, 7)

  static let name: String = "hunting"
  static let content: SceneContent = SceneContent(
    verbs: [
      "hunting_mission": """
      #Mission_Count = 40;
      Mission0 = \(prey);
      Mission1 = Mission2 = Mission3 = 1002;
      getmapxy .@map$, .@x, .@y;
      for (.@i = 0; .@i < 12; .@i++) {
        monster .@map$, .@x, .@y, "Prey", \(prey), 1;
        setunitdata $@mobid[0], UMOB_HP, 1;
      }
      """,
      "hunting_progress": "return Mission0_ + 0;",
    ], monsters: [SceneContent.monster(prey)])

  var rows: [ShardRow] {
    [
      ShardRow("area-kills", "one blow kills twelve monsters while a party member is in town") { cast in
        let far = try cast.mesh.map { try FarTowns($0).town(awayFrom: "prontera") } ?? .payon
        let ann = try cast.player("Ann", at: far, skills: [HuntingScene.magnumBreak])
        let bob = try cast.player("Bob", at: far)
        try ann.createParty("Hunters\(cast.number)")
        try cast.join(bob, thenGoTo: .prontera, by: ann.inviteToParty)
        try cast.ask(ann, "hunting_mission")
        ann.use(skill: HuntingScene.magnumBreak)
        _ = try ann.hear("Killed 1 of")
        return "\(try cast.ask(ann, "hunting_progress")) kills"
      }
    ]
  }
}
