import ArgumentParser
import MeshLab
import SeededDraws

/// Players on a real rAthena whose map-servers and hosts are taken away under them. Ends with 1 when somebody was
/// disconnected, stuck, or lost what the server had saved.
struct RathenaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rathena",
    abstract: "What players of a real rAthena notice when map-servers and hosts die, and what the database has then.",
    discussion: """
      Needs a tree in which `make server` has run (clients of 20211103 or later), MariaDB of Debian, and a few GB of memory. The \
      servers run in a copy with a database of its own; nothing in the tree changes.
      """)

  @Option(help: "The folder with mesh-node, mesh-ctl and mesh-standin.") var binaries: String
  @Option(help: "rAthena's root.") var tree: String
  @Option(help: "Players at once.") var players = 20
  @Option(parsing: .upToNextOption, help: ArgumentHelp("Only these scenes: \(RathenaScene.names).", valueName: "scene"))
  var scenes: [RathenaScene] = []
  @Flag(help: "No map-server stands by.") var cold = false
  @Flag(help: "Keep the folder with logs and data.") var keep = false

  func validate() throws {
    guard (1...LabRathena.accounts).contains(players) else {
      throw ValidationError("--players is a number from 1 to \(LabRathena.accounts)")
    }
    guard scenes.count == 1 || !scenes.contains(where: \.closesDoor) else {
      throw ValidationError("stop-door and drain-door each need a run of their own")
    }
  }

  func run() throws {
    var options = Lab.Options.seeded(binaries: binaries)
    options.plays = true
    options.rathena = tree
    // The SQL of the mesh's script keeps every shard off volunteers' hosts.
    options.trustClass = 0
    options.keepsStandbys = !cold
    options.keepsFolder = keep
    BenchInterrupt.watch()
    let lab = try LabRun(nodes: 3, options: options, say: BenchNote.say).start().lab
    defer { lab.stop() }
    let stage = try RathenaStage(lab, players: players)
    var outcomes: [RathenaOutcome] = []
    let wanted = scenes.isEmpty ? RathenaScene.allCases.filter { !$0.closesDoor } : scenes
    let ordered = wanted.filter { !$0.crosses } + wanted.filter(\.crosses)
    for scene in ordered where !BenchInterrupt.came {
      BenchNote.say("\(scene.title) ...")
      let outcome = try stage.play(scene)
      BenchNote.say(outcome.text)
      outcomes.append(outcome)
    }
    print(RathenaOutcome.table(outcomes, players: players))
    if outcomes.contains(where: { !$0.isClean }) { throw ExitCode.failure }
  }
}

extension RathenaScene: ExpressibleByArgument {}
