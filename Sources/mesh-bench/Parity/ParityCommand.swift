import ArgumentParser
import MeshLab

struct ParityCommand: ParsableCommand {
  enum Spawning: String, CaseIterable, ExpressibleByArgument {
    case yes, no, both
  }

  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "parity",
    abstract: "Play the same scenes on a single map-server and on a mesh that is moved, killed and restarted.",
    discussion: """
      Needs a tree in which `make server` has run after `mesh-ctl rathena write --extension` (clients of 20211103 or \
      later), MariaDB and about 6 GB of memory. The servers run in copies of the tree. Exits with 1 after any difference \
      or duplication, and then keeps the logs.
      """)

  @Option(help: "The folder with mesh-node and mesh-ctl.") var binaries: String
  @Option(help: "rAthena's root.") var tree: String
  @Option(
    parsing: .upToNextOption,
    help: ArgumentHelp("Only these scenes or rows, such as war or items.place.", valueName: "name"))
  var rows: [String] = []
  @Option(parsing: .upToNextOption, help: ArgumentHelp("Only these disturbances.", valueName: "name"))
  var disturbances: [Disturbance] = []
  @Option(help: "The value of dynamic_mobs. With both, only the monsters' rows are repeated with no.")
  var dynamicMobs: Spawning = .both
  @Flag(help: "Load only the maps and stock scripts that the scenes use.") var light: Bool = false
  @Flag(help: "Instead of the rows, count items and zeny after crashes at random moments.")
  var duplication: Bool = false
  @Option(help: "Crashes of --duplication. It adds one planned move for every ten.") var crashes: Int = 30
  @Option(help: "The seed of --duplication.") var seed: UInt64 = 1
  @Flag(help: "Instead of the rows, measure failover time, traffic and the map-server's CPU time.")
  var figures: Bool = false
  @Flag(help: "Instead of the rows, measure the delay of variables, calls and crossings between shards.")
  var shardFigures: Bool = false
  @Option(help: "Players of --figures for the CPU time.") var players: Int = 500
  @Option(help: "Seconds of each measurement of --figures.") var seconds: Double = 30
  @Flag(help: "Keep the folders with logs and data.") var keep: Bool = false

  func validate() throws {
    guard [duplication, figures, shardFigures].count(where: { $0 }) <= 1 else {
      throw ValidationError("give only one of --duplication, --figures and --shard-figures")
    }
    guard (1...DuplicationRun.crashLimit).contains(crashes) else {
      throw ValidationError("--crashes is a number from 1 to \(DuplicationRun.crashLimit)")
    }
    guard (ParityFigures.fewPlayers...LabRathena.accounts).contains(players) else {
      throw ValidationError("--players is a number from \(ParityFigures.fewPlayers) to \(LabRathena.accounts)")
    }
    guard (1...3_600).contains(seconds) else { throw ValidationError("--seconds is a number from 1 to 3600") }
    let scenes = ParityRun.allScenes.map { $0.name } + [ShardRun.groupName] + ShardRun.allScenes.map { $0.name }
    for row in rows where !scenes.contains(ParityCommand.scene(of: row)) {
      throw ValidationError("\(row) belongs to none of the scenes \(scenes.joined(separator: ", "))")
    }
  }

  func run() throws {
    BenchInterrupt.watch()
    let games = ParityGames(binaries: binaries, tree: tree, isLight: light, keepsFolders: keep)
    let hasPassed =
      if duplication {
        try DuplicationRun.run(games, crashes: crashes, seed: seed)
      } else if figures {
        try ParityFigures.run(games, players: players, seconds: seconds)
      } else if shardFigures {
        try ShardFigures.run(games)
      } else {
        try compare(games)
      }
    if !hasPassed || BenchInterrupt.came { throw ExitCode.failure }
  }

  private static func scene(of row: String) -> String { String(row.prefix { $0 != "." }) }

  private func compare(_ games: ParityGames) throws -> Bool {
    let scenes = ParityRun.allScenes.filter { rows.isEmpty || rows.map(ParityCommand.scene).contains($0.name) }
    var results: [ParityResult] = []
    defer {
      print(([ParityResult.head] + results.map(\.line)).joined(separator: "\n"))
      print("\n\(results.count(where: \.isSame)) same, \(results.count { !$0.isSame }) different")
    }
    if dynamicMobs != .no { try play(scenes, games, setting: nil, into: &results) }
    if dynamicMobs != .yes {
      let repeated = scenes.filter { dynamicMobs == .no || $0.dependsOnSpawning }
      try play(repeated, games, setting: "dynamic_mobs: no", into: &results)
    }
    if !rows.isEmpty || disturbances.isEmpty {
      try ShardRun(games: games).play(
        isWanted: { name in
          rows.isEmpty || rows.contains { [ShardRun.groupName, name, ParityCommand.scene(of: name)].contains($0) }
        }, into: &results)
    }
    for row in rows
    where row != ShardRun.groupName
      && !results.contains(where: { $0.name == row || ParityCommand.scene(of: $0.name) == row })
    {
      throw LabError("no row \(row) exists for these disturbances")
    }
    return results.allSatisfy(\.isSame)
  }

  private func play(
    _ scenes: [any ParityScene.Type], _ games: ParityGames, setting: String?, into results: inout [ParityResult]
  ) throws {
    for group in [Disturbance.ofShards, Disturbance.ofDoors] {
      let wanted = Disturbance.allCases.filter {
        group.contains($0) && (disturbances.isEmpty || disturbances.contains($0))
      }
      let concerned = scenes.filter { !$0.disturbances.isDisjoint(with: wanted) }
      if !concerned.isEmpty, !BenchInterrupt.came {
        try play(concerned, through: wanted, games, setting: setting, into: &results)
      }
    }
  }

  private func play(
    _ scenes: [any ParityScene.Type], through disturbances: [Disturbance], _ games: ParityGames, setting: String?,
    into results: inout [ParityResult]
  ) throws {
    _ = try games.run(
      [.common] + scenes.map { $0.content }, battleSettings: setting.map { [$0] } ?? [],
      hasDoorsEverywhere: Disturbance.ofDoors.isSuperset(of: disturbances)
    ) { mesh, stage, startSingle in
      let run = try ParityRun(scenes, single: try startSingle().0, meshed: stage, mesh: mesh) { name in
        rows.isEmpty || rows.contains(name) || rows.contains(ParityCommand.scene(of: name))
      }
      let earlier = results.count
      for disturbance in disturbances {
        results += try run.play(disturbance, occasion: disturbance.rawValue + (setting.map { ", \($0)" } ?? ""))
      }
      return results.dropFirst(earlier).allSatisfy(\.isSame)
    }
  }
}
