import ArgumentParser
import Configuration
import Control
import Glibc
import KeyStore
import MeshNode
import NodeRuntime

@main
struct MeshNodeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mesh-node",
    abstract: "Runs this host's node until SIGTERM, Ctrl-C or `mesh-ctl leave`.",
    discussion: """
        mesh-ctl network create izlude && mesh-node
        mesh-node --dir /var/lib/mesh --set network.profile=wan

      While a wrong clock, a port or the disk prevents its start, the node waits, except with --run-once.

      Exit codes: 0 stopped normally, 1 failed, 5 identity already in use, 69 no peer answered within \
      --join-timeout, 73 cannot write data, 77 unsafe key file permissions, 78 invalid configuration.
      """,
    version: "mesh-node \(ProductVersion.text)")

  @Option(
    name: .long,
    help: ArgumentHelp("The node's folder (default: $MESH_DIR, or ./mesh).", valueName: "folder"))
  var dir: String?

  @Option(
    name: .long,
    help: ArgumentHelp("A further game on this machine; its node's folder ends with @NAME.", valueName: "name"))
  var game: String?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The configuration (default: p2p_athena.conf in the node's folder or in conf).", valueName: "file"))
  var config: String?

  @Option(
    name: .customLong("set"),
    help: ArgumentHelp("Override a setting for this run; may be repeated.", valueName: "key=value"))
  var settings: [String] = []

  @Option(
    name: .long,
    help: ArgumentHelp("Give up when no peer has answered within this time, e.g. 30s.", valueName: "time"))
  var joinTimeout: JoinTimeout?

  @Flag(name: .long, help: "Validate the configuration and exit with 0 or 78.")
  var checkConfig = false

  /// For the installers, which give it the options of the running node.
  @Flag(name: .long, help: .private)
  var checkUpgrade: Bool = false

  @Flag(name: .long, help: "Start, join, leave and exit, as a test.")
  var runOnce = false

  @Option(name: .long, help: ArgumentHelp("Sets node.log_format.", valueName: "auto|text|logfmt|json"))
  var logFormat: LogFormat?

  @Option(
    name: .long,
    help: ArgumentHelp("Sets node.log_level.", valueName: "trace|debug|info|notice|warning|error|critical"))
  var logLevel: LogLevel?

  @Flag(name: .long, help: "Print the man page and exit.")
  var manual = false

  func run() throws {
    if manual { return print(MeshNodeCommand.page.text, terminator: "") }
    var options = RunOptions()
    options.folder = dir
    if let game {
      guard GameFolder.isName(game) else { throw ValidationError(GameFolder.nameRule) }
      let environment = ["MESH_DIR": Environment.variables["MESH_DIR"] ?? ""]
      options.folder = GameFolder(game: game, directory: dir, configuration: config, environment: environment).path
    }
    options.configuration = config
    options.assignments = settings
    if let logFormat { options.assignments.append("node.log_format=\(logFormat.rawValue)") }
    if let logLevel { options.assignments.append("node.log_level=\(logLevel.rawValue)") }
    options.joinTimeout = joinTimeout?.nanoseconds
    options.runsOnce = runOnce
    if checkUpgrade { throw ArgumentParser.ExitCode(UpgradeCheck.report(options).rawValue) }
    if checkConfig {
      let loaded = Configured(options).loaded
      print(Reports.check(loaded))
      throw ArgumentParser.ExitCode(loaded.settings == nil ? Control.ExitCode.configuration.rawValue : 0)
    }
    throw ArgumentParser.ExitCode(Startup.run(options).rawValue)
  }
}

extension MeshNodeCommand {
  static var page: ManualPage {
    // Wide, so that words are not broken where the manual fills its lines anyway.
    let help = helpMessage(columns: 400)
    var page = ManualPage(program: "mesh-node", section: 8, abstract: configuration.abstract, synopsis: "[options]")
    page.heading("DESCRIPTION")
    page.discussion(help: help)
    page.heading("OPTIONS")
    page.options(help: help)
    page.heading("SIGNALS")
    page.entries([
      ("SIGTERM, SIGINT", "Say goodbye and end; a second SIGINT ends at once."),
      ("SIGHUP", "Read the configuration again."),
    ])
    page.heading("ENVIRONMENT")
    page.entries([
      ("MESH_DIR", "The node's folder, where no --dir is given."),
      ("NOTIFY_SOCKET, WATCHDOG_USEC", "Of systemd: readiness, status and signs of life are told there."),
    ])
    page.heading("SEE ALSO")
    page.paragraph("mesh-ctl(1)")
    return page
  }
}

extension LogFormat: ExpressibleByArgument {}
extension LogLevel: ExpressibleByArgument {}

/// `30s`, `500ms`, `2m`; a bare number is seconds.
struct JoinTimeout: ExpressibleByArgument {
  var nanoseconds: UInt64

  init?(argument: String) {
    guard let span = TypedText.nanoseconds(argument), (1...86_400_000_000_000).contains(span) else { return nil }
    nanoseconds = UInt64(span)
  }
}
