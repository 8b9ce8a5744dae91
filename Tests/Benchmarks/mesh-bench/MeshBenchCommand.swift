import ArgumentParser

@main
struct MeshBenchCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mesh-bench",
    abstract:
      "Measures what docs/internals/benchmarks.md states. Compare within one run only: machines differ, and are shared.",
    subcommands: [
      AllCommand.self, CoreCommand.self, IdleCommand.self, FloodCommand.self, FloodPeerCommand.self, LogCommand.self,
      PlacementCommand.self, StateCommand.self, FailoverCommand.self, RathenaCommand.self,
      FramesCommand.self, FieldsCommand.self, CrowdCommand.self,
    ])
}

/// Everything, in one table.
struct AllCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "all", abstract: "Cores, floods, placement, shard log, replicated state and idle mesh: one table.")

  @OptionGroup var idle: IdleOptions
  @OptionGroup var floods: FloodOptions
  @Option(help: "For how long the nodes take replicated writes in each run, in seconds.") var stateSeconds = 15.0
  @Option(help: "Runs of replicated writes.") var stateRuns = 3
  @Option(help: "How often an owner is killed.") var stateKills = 3
  @Flag(help: "Print JSON.") var json = false

  func run() throws {
    let state = StateRun(binaries: idle.binaries, seconds: stateSeconds, runs: stateRuns, kills: stateKills)
    let rows =
      try CoreCommand.rows(nodes: idle.nodes) + FloodRun(floods).rows() + PlacementCommand.parse([]).benchRows()
      + LogCommand.parse([]).benchRows() + state.rows() + IdleMesh(idle).rows()
    try BenchOutput.print(rows, json: json)
  }
}
