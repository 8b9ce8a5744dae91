import MeshLab
import Wire

/// What the lock on a variable costs a script, as its player sees it.
enum LockFigures {
  private static let samples: Int = 15

  static let content: SceneContent = SceneContent(
    verbs: ["lock_raise": "$lock_figure++;", "lock_question": #"return mobcount("payon", "all");"#])

  static func measure(on stage: Stage) throws {
    defer { stage.dismissAll() }
    let (ann, bob) = (try stage.newPlayer(.init(place: .geffen)), try stage.newPlayer(.init(place: .payon)))
    func median(of verb: String, after prepare: () throws -> Void = {}) throws -> Double {
      try (0..<samples).map { _ in
        try prepare()
        let start = LabClock.now
        try ann.ask(verb)
        return (LabClock.now - start) * 1_000
      }.quantile(0.5)
    }
    try ann.ask("lock_raise")
    Figure.note([
      Figure(
        what: "a script whose shard has the lock, median", measured: try median(of: "lock_raise"), unit: "ms",
        reference: "without a shared variable", referenceMeasured: try median(of: "zeny")),
      Figure(
        what: "a script whose lock is on another shard, median",
        measured: try median(of: "lock_raise") { try bob.ask("lock_raise") }, unit: "ms",
        reference: "one question to that shard", referenceMeasured: try median(of: "lock_question")),
    ])
  }
}
