import Control
import Glibc
import MeshLab

/// A machine on which the mesh's tarball is unpacked.
final class Host {
  let machine: Machine
  let trustClass: Int
  /// The folder from which the operator runs commands.
  let directory: String
  /// The words with which `Machine.command` starts `mesh-ctl` with seeded draws.
  let meshControl: [String]
  /// The value of `--game`, for the machine's second node.
  private let game: String?
  private let loop: GameLoop

  init(on machine: Machine, trustClass: Int, release: String, draws: [String], game: String? = nil, loop: GameLoop)
    throws
  {
    (self.machine, self.trustClass, self.game, self.loop) = (machine, trustClass, game, loop)
    directory = machine.folder + "/athena-mesh"
    meshControl = draws + [directory + "/bin/mesh-ctl"]
    if game == nil { try Command.demand(["cp", "-a", release, directory], folder: machine.folder) }
  }

  var name: String { machine.name }
  var nodeFolder: String { directory + "/mesh" + (game.map { "@" + $0 } ?? "") }
  var nodeLog: String { nodeFolder + "/node.log" }
  var node: pid_t? { machine.processes(named: "mesh-node").first(where: isOfThisGame) }
  private var gameOption: [String] { game.map { ["--game", $0] } ?? [] }

  private func isOfThisGame(_ process: pid_t) -> Bool {
    let words = Files.text("/proc/\(process)/cmdline")
    return (words.contains("mesh@") || words.contains("--game")) == (game != nil)
  }

  /// The output files of all map-servers that have run here.
  var consoles: [String] { Files.names(in: nodeFolder + "/data/map-servers").map(console) }

  /// Of the login-server and the char-server, if this host has taken over as home.
  var homeConsoles: [String] { ["login", "char"].map { "\(nodeFolder)/home-rathena/log/\($0)-server.log" } }
  func console(of shard: String) -> String { "\(nodeFolder)/data/map-servers/\(shard)/output" }

  /// A serving map-server or a standby.
  func mapServer(of shard: String) -> pid_t? {
    machine.processes(named: "map-server", with: "/map-servers/\(shard)/").first(where: isOfThisGame)
  }

  /// Runs `mesh-ctl` while the clients play on. The machine's `commands.log` keeps the output.
  func run(_ arguments: [String], watch: ((String) -> Void)? = nil) throws -> Command.Output {
    let words: [String] = machine.command(meshControl + gameOption + arguments, in: directory)
    // `setup` may have to compile the whole map-server.
    let result =
      try loop.stopwatch?.run(words, arguments: arguments, watch: watch)
      ?? Command.run(words, folder: machine.folder, within: 3_600, pause: { try loop.run(for: 0) }, watch: watch)
    try Files.append(
      "$ mesh-ctl \(arguments.joined(separator: " "))\n\(result.errors)\(result.output)[\(result.status)]\n",
      to: machine.folder + "/commands.log")
    return result
  }

  /// What `mesh-ctl` shows in a wide terminal without colours. The arguments must be plain words.
  func runAtTerminal(_ arguments: [String]) throws -> String {
    let line = "stty cols 120 rows 100; bin/mesh-ctl " + arguments.joined(separator: " ")
    let words = ["NO_COLOR=1", "TERM=xterm", "LANG=C", "script", "--quiet", "--command", line, "/dev/null"]
    return try Command.run(machine.command(words, in: directory), folder: machine.folder, within: Mesh.loadingLimit) {
      try loop.run(for: 0)
    }.output
  }

  /// Like `run`, and throws if the command fails.
  @discardableResult
  func control(_ arguments: [String], watch: ((String) -> Void)? = nil) throws -> String {
    try run(arguments, watch: watch).demand("mesh-ctl \(arguments[0]) at \(name)")
  }

  func control<Answer: Decodable>(json arguments: [String], watch: ((String) -> Void)? = nil) throws -> Answer {
    let output = try control(arguments + ["--json"], watch: watch)
    guard let answer = JSONLine.decode(Answer.self, from: output.utf8) else {
      throw LabError("unexpected output of mesh-ctl \(arguments[0]): \(output.prefix(300))")
    }
    return answer
  }

  /// On a home host, with an option file of its folder `data/home`.
  func query(_ statements: String, account: String, in name: String = Rathena.databaseName) throws -> [Substring] {
    let words = [
      "mariadb", "--defaults-file=\(nodeFolder)/data/home/\(account)", "--batch", "--skip-column-names",
      "--database=\(name)", "--execute=\(statements)",
    ]
    return try Command.run(machine.command(words, in: directory), folder: machine.folder)
      .demand(String(statements.prefix(200))).split(separator: "\n")
  }

  /// Asks the control socket.
  func ask<Answer: Reply>(_ request: any ServiceRequest) throws -> Answer {
    try ControlClient(socket: nodeFolder + "/data/control.sock", timeout: .seconds(20)).ask(request)
  }

  /// Whether `status` says that scripts have been waiting for long.
  func reportsWaitingScripts() throws -> Bool {
    (try ask(StatusRequest()) as StatusReply).warnings.contains { $0.code == ErrorCode.scriptsWait.rawValue }
  }

  func awaitEndOfWaitReport() throws {
    try loop.wait(for: "`status` to drop an earlier wait", upTo: 30, every: 0.5) { try !reportsWaitingScripts() }
  }

  /// How many frames with this command the node has exchanged with its map-servers.
  func frameCount(of command: String) throws -> UInt64 {
    let counts = (try ask(BridgeFramesRequest()) as BridgeFramesReply).commands?.first { $0.command == command }
    return counts.map { $0.fromServers + $0.toServers } ?? 0
  }

  /// As the operator's unit does at boot.
  func startNode() throws {
    try machine.launch([directory + "/bin/mesh-node"] + gameOption, in: directory, log: nodeLog)
    try loop.wait(for: "the node of \(name)", upTo: 120, every: 0.2) {
      (try? ask(StatusRequest()) as StatusReply) != nil
    }
  }

  /// The manual's command for a tarball, on all these hosts at once. Returns what it has printed on each.
  @discardableResult
  static func upgrade(_ hosts: [Host], to release: String) throws -> [String] {
    let script: String = #""$1/upgrade" >upgrade.log 2>&1; echo $? >upgrade.status"#
    for host in hosts {
      try host.machine.launch(["sh", "-c", script, "sh", release], in: host.directory, log: "/dev/null")
    }
    return try hosts.map { host in
      func text(_ kind: String) -> String { Files.text("\(host.directory)/upgrade.\(kind)") }
      try host.loop.wait(for: "the upgrade of \(host.name): \(text("log"))", upTo: 900, every: 0.2) {
        text("status").hasSuffix("\n")
      }
      Report.note("\(host.name): \(text("log"))")
      guard text("status") == "0\n", !text("log").contains("warning") else { throw LabError(text("log")) }
      return text("log")
    }
  }

  /// Without a drain.
  func restart(with release: String) throws {
    try Host.stopNodes(of: [self])
    let script = #"rm -r bin extension && cp -a "$1/bin" "$1/extension" . && cp "$1/conf/p2p_athena.conf" conf/"#
    try Command.demand(["env", "-C", directory, "sh", "-c", script, "sh", release], folder: machine.folder)
    try startNode()
  }

  /// Stops the nodes at the same time, as a shutdown does.
  static func stopNodes(of hosts: [Host]) throws {
    for node in hosts.compactMap(\.node) { kill(node, SIGTERM) }
    for host in hosts {
      try host.loop.wait(for: "the end of the node of \(host.name)", upTo: 120, every: 0.2) { host.node == nil }
    }
  }
}
