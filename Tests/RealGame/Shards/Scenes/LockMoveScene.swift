import MeshLab

/// Two shards keep taking one lock from each other while one of them moves.
final class LockMoveScene: ShardScene {
  static let name: String = "lock-move"
  static let content: SceneContent = SceneContent(
    script: ["geffen", "payon"].map { town in
      """
      \(town),1,4,4\tscript\tLockLoop-\(town)\t-1,{
        end;
      OnStart:
        freeloop 1;
        while ($lock_looping) {
          $lock_total = 1 + $lock_total;
          $lock_\(town)++;
          sleep 20;
        }
        end;
      }
      """
    }.joined(separator: "\n"),
    verbs: [
      "lock_loops": #"$lock_looping = 1; donpcevent "LockLoop-geffen::OnStart"; donpcevent "LockLoop-payon::OnStart";"#,
      "lock_stop": "$lock_looping = 0;",
      "lock_rounds": "return min($lock_geffen, $lock_payon);",
      "lock_lost": "return $lock_geffen + $lock_payon - $lock_total;",
    ])

  var rows: [ShardRow] {
    [
      ShardRow("counter", "a counter of two loops while the shard of one moves") { cast in
        let (ann, bob) = (try cast.player("Ann", at: .prontera), try cast.player("Bob", at: .geffen))
        func awaitRounds() throws {
          let before = try cast.stage.number(ann, "lock_rounds")
          try cast.stage.loop.wait(for: "both loops", every: 0.1) {
            try cast.stage.number(ann, "lock_rounds") > before + 10
          }
        }
        try cast.mesh?.settle()
        try cast.ask(ann, "lock_loops")
        try awaitRounds()
        if let mesh = cast.mesh {
          guard let next = mesh.standby("geffen") else { throw LabError("geffen has no standby") }
          try cast.arrive(bob, on: bob.map, upTo: Mesh.loadingLimit) { try mesh.pin("geffen", to: next) }
        }
        try cast.pause()
        try awaitRounds()
        try cast.ask(ann, "lock_stop")
        try cast.pause()
        return "\(try cast.ask(ann, "lock_lost")) rounds lost"
      }
    ]
  }
}
