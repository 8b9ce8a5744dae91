import ArgumentParser
import Glibc
import MeshLab
import WorldData

@main
struct RealGameCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "mesh-real-game",
    abstract: "Play on a mesh and on a single map-server of a real rAthena, and compare.",
    discussion:
      "`bootstrap/test --rathena DIR` runs this. It needs root for namespaces, and about 12 GB of memory.",
    subcommands: [RunCommand.self, ListCommand.self, PrepareCommand.self, SuiteCommand.self, CoverageCommand.self],
    defaultSubcommand: RunCommand.self)
}

struct RunCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(commandName: "run", abstract: "Run the suites.")

  @OptionGroup var options: RunOptions
  @Option(help: "The most suites that run at the same time.")
  var jobs: Int = min(8, sysconf(Int32(_SC_NPROCESSORS_ONLN)) + 1)
  @Option(help: "The folder for each suite's output.") var logs: String

  func validate() throws {
    guard (1...32).contains(jobs) else { throw ValidationError("--jobs is a number from 1 to 32") }
  }

  func run() throws {
    guard geteuid() == 0 else { throw LabError("only root can make the namespaces of the real-game stage") }
    guard try Runner(options, jobs: jobs, logs: logs).run() else { throw ExitCode.failure }
  }
}

struct ListCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "list", abstract: "Print the kind of tree, and the selected suites with their time limits.")

  @OptionGroup var options: RunOptions

  func run() throws {
    try BuildCache(options).shareWithChildProcesses()
    let kind = try TreeKind(of: options.tree, isRenewal: options.measureTree().isRenewal, folder: options.cache)
    Report.write("tree: \(kind.rawValue)")
    for suite in SuiteGroup.selected(by: options).flatMap(\.suites) {
      Report.write("suite: \(suite.id) \(suite.timeLimit(isFull: options.isFull)) s")
    }
  }
}

struct PrepareCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "prepare", abstract: "Compile the extension into the cache, as `run` does first.",
    discussion: "Of the release, it needs only bin/mesh-ctl and the folder extension.")

  @OptionGroup var options: RunOptions

  func run() throws { _ = try BuildCache(options).prepare() }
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
        let current = try game ?? startGame(of: group, report: report)
        (game, current.report, step) = (current, report, "end")
        try suite.play(current)
        current.finish()
      } catch {
        report.record(step, problems: ["\(error)"])
      }
      suite.reportEnd(hasFailed: report.hasFailed, seconds: Int(LabClock.now - start), options: options)
      hasFailed = hasFailed || report.hasFailed
      if game == nil { break }
    }
    Report.note(SuiteLog.lastNote)
    // The end of the namespaces stops all servers.
    Glibc.exit(hasFailed ? 1 : 0)
  }

  private func startGame(of group: SuiteGroup, report: Report) throws -> Game {
    let game = try Game(group.plan(options), options: group.narrowing(options), report: report, folder: folder)
    try game.start()
    game.record("start", problems: [])
    return game
  }
}
