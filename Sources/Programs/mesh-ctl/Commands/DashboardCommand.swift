import ArgumentParser
import Control
import Glibc
import HookDelivery
import KeyStore
import Monitoring
import SystemPackage
import Wire

struct HookOptions: ParsableArguments {
  @Option(name: .long, help: ArgumentHelp("Send notifications to the hooks in this private file.", valueName: "file"))
  var hooks: String?
}

struct DashboardCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "dashboard", abstract: "Serve a live web page, metrics and notifications until Ctrl-C.",
    discussion: """
        mesh-ctl dashboard                           http://127.0.0.1:8700/
        mesh-ctl dashboard --listen 0.0.0.0:8700     for other machines too
        mesh-ctl dashboard --public 0.0.0.0:8701     add a status page for players
        mesh-ctl dashboard --hooks hooks.conf        notify Discord, a webhook or a program

      Run it on the bridge, which knows all players and map-servers. It cannot change the mesh. The link that it \
      prints on a terminal has the token, which every client needs. If the Debian package's service is running, the \
      command without options only prints that link.
      """,
    subcommands: [TestHooksCommand.self])

  private static let usualAddress: String = "127.0.0.1:8700"

  @OptionGroup var global: GlobalOptions

  @Option(name: .long, help: ArgumentHelp("Where to serve. Port 0 picks a free port.", valueName: "ip:port"))
  var listen: String = DashboardCommand.usualAddress

  @Option(name: .customLong("public"), help: ArgumentHelp("Where to serve the public page.", valueName: "ip:port"))
  var publicListen: String?

  @Option(
    name: .long,
    help: ArgumentHelp("For the token and load history (default: dashboard in the data folder).", valueName: "folder"))
  var data: String?

  @OptionGroup var hookOptions: HookOptions

  /// Becomes the program `mesh-dashboard`, so that `mesh-ctl` need not contain a web server.
  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let program: String = ProgramFolder.path + "/mesh-dashboard"
      let words: [String] = try [program] + arguments(console)
      WaitClock.pause()
      execv(program, words.map { strdup($0) } + [nil])
      throw Fault(.programFailed, ["program": program, "reason": "cannot be started: \(Errno.last)"])
    }
  }

  private func arguments(_ console: Console) throws(Fault) -> [String] {
    let address = try Self.endpoint(listen, of: "--listen")
    let socket = try console.socketPath()
    let isSocketGiven = global.socket != nil || console.nonEmpty("MESH_SOCKET") != nil
    var folder = data ?? PrivateFile.folder(of: socket) + "/dashboard"
    if data == nil, !isSocketGiven {
      let nodeData = try console.setup().folder.data
      // A mistyped --dir must not start an empty history somewhere.
      guard PrivateFile.exists(nodeData) else {
        throw Fault(.noNode, ["socket": socket], evidence: ["there is no folder \(nodeData)"])
      }
      folder = nodeData + "/dashboard"
    }
    var words: [String] = ["--dir=\(console.nodeDirectory)", "--socket=\(socket)", "--data=\(folder)"]
    words.append("--listen=\(address)")
    if let publicListen { words.append("--public=\(try Self.endpoint(publicListen, of: "--public"))") }
    if let file = hookOptions.hooks { words.append("--hooks=\(file)") }
    if listen == Self.usualAddress, publicListen == nil, hookOptions.hooks == nil { words.append("--or-link") }
    if global.json { words.append("--json") }
    if console.errorTerminal.colour { words.append("--color") }
    return words
  }

  private static func endpoint(_ text: String, of option: String) throws(Fault) -> Endpoint {
    if let endpoint = Endpoint(text.hasPrefix("localhost:") ? text.replacing("localhost", with: "127.0.0.1") : text) {
      return endpoint
    }
    let reason = "`\(text.printable(limit: 60))` is not an IP address with a port, such as 127.0.0.1:8700 or [::]:8700"
    throw Fault(.badOption, ["option": option, "reason": reason, "command": "dashboard"])
  }
}

struct TestHooksCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "test-hooks", abstract: "Send a test notification to each hook.",
    discussion: """
        mesh-ctl dashboard test-hooks --hooks hooks.conf

      The file has mode 600 and one hook on each line: `discord: URL`, `webhook: URL` or `program: /absolute/path`. \
      Exits with 1 if a delivery fails.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var hookOptions: HookOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      guard let file = hookOptions.hooks else {
        throw Fault(.badOption, ["option": "--hooks", "reason": "is required", "command": "dashboard test-hooks"])
      }
      let notice = Notice(.test, at: console.now, health: .ok, text: "notifications from the mesh arrive here")
      let message = HookMessage(network: nil, notices: [notice])
      let reply = HookTestReply(try Hook.read(file: file).map { ($0, $0.deliver(message)) })
      console.show(
        reply, text: reply.text, plain: reply.plain, verdict: "\(reply.delivered) of \(reply.hooks.count) delivered\n")
      return reply.delivered == reply.hooks.count ? .ok : .failed
    }
  }
}
