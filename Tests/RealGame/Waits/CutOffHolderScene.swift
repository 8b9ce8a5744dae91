import MeshLab

/// A shard that has lost its link to the bridge plays on with its locks, so no other shard may take them.
final class CutOffHolderScene: ShardScene {
  /// Seconds. A silent link closes after 30, and the lock of an ended map-server waits for 15.
  private static let cutTime: Double = 60

  /// With one replica, a single host can be cut off like a whole site of a larger mesh: no other can take its shard.
  static var plan: GamePlan {
    GamePlan(
      shards: ShardLayout.towns, contents: [content],
      settings: ["map_settings.replication_factor=1", "map_settings.min_replication=1", GamePlan.withoutStandbys])
  }

  static let name: String = "prize"
  static let content: SceneContent = SceneContent(
    script: winner(in: "geffen", after: 5, first: "$prizes = 1;") + winner(in: "prontera", after: 8),
    verbs: [
      "start": #"donpcevent "Winner-prontera::OnStart"; donpcevent "Winner-geffen::OnStart";"#,
      "tries": "return $tried_geffen + $tried_prontera;", "won": "return $won_geffen + $won_prontera;",
    ])

  private static func winner(in town: String, after seconds: Int, first: String = "") -> String {
    """
    \(town),0,0,0\tscript\tWinner-\(town)\t-1,{
    OnStart:
      \(first)
      $tried_\(town) = $won_\(town) = 0;
      sleep \(seconds * 1_000);
      if ($prizes > 0) { $prizes--; $won_\(town) = 1; }
      $tried_\(town) = 1;
      end;
    }

    """
  }

  var rows: [ShardRow] {
    [
      ShardRow("once", "during the cut, Geffen's script and then Prontera's try to win", gives: "1 prize") { cast in
        try cast.ask(cast.player("Ann", at: .prontera), "start")
        // Her door may be on Geffen's host.
        cast.dismiss()
        try cast.pause(2)
        if let mesh = cast.mesh {
          guard let holder = mesh.serving("geffen") else { throw LabError("geffen has no owner") }
          try holder.machine.cut()
          LabClock.pause(CutOffHolderScene.cutTime)
          try holder.machine.reconnect()
          try mesh.settle()
        }
        let bob: GameClient = try cast.player("Bob", at: .prontera)
        try cast.stage.awaitText("2") { try cast.ask(bob, "tries") }
        return "\(try cast.ask(bob, "won")) prize"
      }
    ]
  }
}
