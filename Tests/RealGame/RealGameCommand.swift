import ArgumentParser
import Glibc
import MeshLab

@main
struct RealGameCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "mesh-real-game",
    abstract: "Play on a mesh and on a single map-server of a real rAthena, and compare.",
    discussion:
      "`bootstrap/test --rathena DIR` runs this. It needs root for namespaces, and about 12 GB of memory.",
    subcommands: [RunCommand.self, SuiteCommand.self, CoverageCommand.self], defaultSubcommand: RunCommand.self)
}

struct RunCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(commandName: "run", abstract: "Run the suites.")

  @OptionGroup var options: RunOptions
  @Option(help: "The most suites that run at the same time.")
  var jobs: Int = min(8, sysconf(Int32(_SC_NPROCESSORS_ONLN)) + 1)
  @Option(help: "The folder for each suite's output.") var logs: String
  @Flag(help: "Keep the results in that folder, and run only the suites that have none.") var resume: Bool = false

  func validate() throws {
    guard (1...32).contains(jobs) else { throw ValidationError("--jobs is a number from 1 to 32") }
  }

  func run() throws {
    guard geteuid() == 0 else { throw LabError("only root can make the namespaces of the real-game stage") }
    guard try Runner(options, jobs: jobs, logs: logs).run(resumes: resume) else { throw ExitCode.failure }
  }
}

/// One group of suites, in the namespaces that `Runner` has made for it.
struct SuiteCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(commandName: "suite", shouldDisplay: false)

  @Argument var name: String
  @Option var folder: String
  @Option var kind: TreeKind
  @OptionGroup var options: RunOptions

  func run() throws {
    guard let group = SuiteGroup.selected(by: options).first(where: { $0.name == name }), getppid() == 1 else {
      throw ValidationError("only `run` may start a suite")
    }
    var (game, hasFailed): (Game?, Bool) = (nil, false)
    for suite in group.suites {
      let (report, start) = (Report(suite: suite.name, tree: kind), LabClock.now)
      var step = "start"
      do {
        let current = try game ?? startGame(group.plan(options), report: report)
        (game, current.report, step) = (current, report, "end")
        try suite.play(current)
        current.finish()
      } catch {
        report.record(step, problems: ["\(error)"])
      }
      Report.write("time: \(suite.name) \(Int(LabClock.now - start)) s")
      hasFailed = hasFailed || report.hasFailed
      if game == nil { break }
    }
    Report.note("done")
    // The end of the namespaces stops all servers.
    Glibc.exit(hasFailed ? 1 : 0)
  }

  private func startGame(_ plan: GamePlan, report: Report) throws -> Game {
    let game = try Game(plan, options: options, report: report, folder: folder)
    try game.start()
    game.record("start", problems: [])
    return game
  }
}
