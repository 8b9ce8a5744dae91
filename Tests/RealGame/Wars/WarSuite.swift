import Glibc

/// Plays both editions of the stock War of Emperium to their end, on the single map-server and on the bench.
enum WarSuite {
  private static var wars: [(edition: WarEdition, steps: [Siege.Step])] {
    [(FirstWar.edition, FirstWar.steps), (SecondWar.edition, SecondWar.steps)]
  }

  static var plan: GamePlan {
    let fullChests = SceneContent(files: ["conf/import/battle_conf.txt": "\nitem_drop_treasure_min: 10000\n"])
    return Bench.plan(with: wars.map(\.edition.content) + [fullChests])
  }

  static func play(_ game: Game) throws {
    // A zone in which it is noon, because a real midnight would bring more treasure.
    setenv("TZ", "NOON\(time(nil) / 3_600 % 24 - 12)", 1)
    let sieges = try wars.map { war in try game.stages.map { try Siege(war.edition, on: $0) } }
    let bench = try Bench(game, standbys: 0)
    for ((edition, steps), sides) in zip(wars, sieges) {
      game.test(edition.name) {
        defer { for side in sides { side.dismiss() } }
        let played = game.options.isFull ? steps.map { Siege.Step($0.title, isDecisive: true, $0.action) } : steps
        try SeededOutages(edition.name, on: bench, in: game).play(played, on: sides)
      }
    }
  }
}
