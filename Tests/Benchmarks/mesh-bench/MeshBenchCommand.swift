import ArgumentParser

@main
struct MeshBenchCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mesh-bench",
    abstract:
      "Measures what docs/benchmarks.md states. Compare within one run only: machines differ, and are shared.",
    subcommands: [
      IdleCommand.self, FailoverCommand.self, RathenaCommand.self, FramesCommand.self, FieldsCommand.self,
      CrowdCommand.self,
    ])
}
