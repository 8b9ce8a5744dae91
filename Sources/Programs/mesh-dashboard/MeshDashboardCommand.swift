import ArgumentParser
import Control
import Dashboard
import Glibc
import HookDelivery
import KeyStore
import Monitoring
import SystemPackage
import Wire

@main
struct MeshDashboardCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "mesh-dashboard", abstract: "The web server that `mesh-ctl dashboard` starts. Use that command.",
    version: "mesh-dashboard \(ProductVersion.text)")

  @Option(help: "The node's folder, for the commands that errors suggest.") var dir: String
  @Option(help: "The node's control socket.") var socket: String
  @Option(help: "The folder for the token and the load history.") var data: String
  @Option(help: "Where to serve.", transform: endpoint) var listen: Endpoint
  @Option(name: .customLong("public"), help: "Where to serve the public page.", transform: endpoint)
  var publicListen: Endpoint?
  @Option(help: "The file with the hooks.") var hooks: String?
  @Flag(help: "If another dashboard has the folder, print its link.") var orLink: Bool = false
  @Flag(help: "Also print an error as JSON.") var json: Bool = false
  @Flag(help: "Print an error in colour.") var color: Bool = false

  private static func endpoint(_ text: String) throws -> Endpoint {
    guard let endpoint = Endpoint(text) else { throw ValidationError("not an IP address with a port") }
    return endpoint
  }

  func run() throws {
    do throws(Fault) {
      try serve()
    } catch {
      let fault: Fault = GameFolder(dir).addressing(error)
      let terminal = Terminal(isTerminal: isatty(STDERR_FILENO) == 1, colour: color)
      if json { Self.write(String(decoding: fault.line(), as: UTF8.self), to: .standardOutput) }
      Self.write(FaultScreen.text(fault, for: terminal), to: .standardError)
      throw ArgumentParser.ExitCode(fault.exitCode.rawValue)
    }
  }

  private func serve() throws(Fault) {
    var options = Dashboard.Options(controlSocket: socket, folder: data, listen: listen)
    options.publicListen = publicListen
    if let hooks { options.hooks = try Hook.read(file: hooks) }
    // Blocked before any thread starts, so that only `sigwait` receives them.
    var signals = sigset_t()
    sigemptyset(&signals)
    for number in [SIGINT, SIGTERM, SIGHUP] { sigaddset(&signals, number) }
    pthread_sigmask(SIG_BLOCK, &signals, nil)

    let dashboard: Dashboard
    do throws(Fault) {
      dashboard = try Dashboard(options) { Self.write($0 + "\n", to: .standardError) }
    } catch {
      guard orLink, error.code == ErrorCode.dashboardRunning.rawValue, let other = try Dashboard.address(in: data)
      else {
        throw error
      }
      return Self.write(Self.link(to: other.url, other.token), to: .standardOutput)
    }
    var lines: String = Self.link(to: dashboard.url, dashboard.token)
    if let url = dashboard.publicURL { lines += "public page: \(url)\n" }
    Self.write(lines, to: .standardOutput)
    var received: Int32 = 0
    sigwait(&signals, &received)
    dashboard.stop()
  }

  /// The token is kept out of logs.
  private static func link(to url: String, _ token: (value: String, file: String)) -> String {
    "dashboard: \(url)\(isatty(STDOUT_FILENO) == 1 ? "#token=" + token.value : "")\ntoken file: \(token.file)\n"
  }

  /// The dashboard goes on serving when nobody reads its output.
  private static func write(_ text: String, to descriptor: FileDescriptor) { _ = try? descriptor.writeAll(text.utf8) }
}
