import MeshLab
import Wire

/// How long variables, forwarded calls and crossings take, as clients see it. The figures mean something only on an
/// otherwise idle machine.
enum ShardFigures {
  private static let samples: Int = 100

  static let content: SceneContent = SceneContent(
    verbs: [
      "post": "$parity_figure = atoi(getarg(0));",
      "watch": """
      dispbottom "watching " + getarg(0);
      while ($parity_figure != atoi(getarg(0))) sleep2 1;
      """,
      "shout": #"mapannounce "geffen", "shout " + getarg(0) + ".", bc_map;"#,
      "query": #"return mobcount("geffen", "all");"#,
    ])

  static func measure(in game: Game) throws {
    let (measured, reference) = (
      try measure(ShardCast(game.meshed, number: 1)), try measure(ShardCast(game.single, number: 1))
    )
    func note(_ what: String, _ own: [Double], beside name: String = "single map-server", _ other: [Double]) {
      Figure.note(
        [("median", 0.5), ("95th percentile", 0.95)].map { label, share in
          Figure(
            what: "\(what), \(label)", measured: own.quantile(share), unit: "ms", reference: name,
            referenceMeasured: other.quantile(share))
        })
    }
    note("a `$` variable reaches another shard", measured.variable, reference.variable)
    note("a forwarded call", measured.call, reference.call)
    note("an answered call, there and back", measured.answer, reference.answer)
    note("a crossing", measured.crossing, beside: "local warp", measured.localWarp)
    note("a local warp", measured.localWarp, reference.localWarp)
  }

  private struct Times {
    var variable: [Double] = []
    var call: [Double] = []
    var answer: [Double] = []
    var crossing: [Double] = []
    var localWarp: [Double] = []
  }

  /// Each time runs from one client's command to the packet that shows its effect.
  private static func measure(_ cast: ShardCast) throws -> Times {
    let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
    let traveller = try cast.player("Cat", at: .init("geffen", 119, 40))
    // Standbys that are still loading would compete for the processor.
    try cast.pause(20)
    try cast.mesh?.settle()
    var times = Times()
    func time(_ action: () throws -> Void) throws -> Double {
      try cast.pause(0.02)
      let start = LabClock.now
      try action()
      return (LabClock.now - start) * 1_000
    }
    for sample in 1...samples {
      bob.say("@parity seen\(sample) watch \(sample)")
      try bob.hear("watching \(sample)")
      times.variable.append(
        try time {
          ann.say("@parity none post \(sample)")
          try bob.hear("seen\(sample)=")
        })
      times.call.append(
        try time {
          ann.say("@parity none shout \(sample)")
          try bob.hear("shout \(sample).")
        })
      times.answer.append(try time { try cast.ask(ann, "query") })
      // Every timed warp ends on the same cell of Geffen.
      for (origin, series) in [(Stage.Place("gef_fild07", 0, 0), \Times.localWarp), (.payon, \Times.crossing)] {
        try cast.stage.warp(traveller, to: origin)
        times[keyPath: series].append(try time { try cast.stage.warp(traveller, to: .init("geffen", 119, 40)) })
      }
      for player in [ann, bob, traveller] { player.discardInbox() }
    }
    return times
  }
}
