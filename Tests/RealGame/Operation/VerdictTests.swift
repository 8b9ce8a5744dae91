import Control
import Glibc
import MeshLab

/// What `status` on all hosts, `doctor` and the dashboard say during each outage, and whether the command that they name helps.
struct VerdictTests {
  private static let dashboard: String = "127.0.0.1:8711"

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() throws {
    guard game.wants("status") else { return }
    let home = mesh.home
    try home.machine.launch(
      [home.directory + "/bin/mesh-ctl", "dashboard", "--listen", VerdictTests.dashboard], in: home.directory,
      log: home.machine.folder + "/verdict-dashboard.log")
    defer {
      for process in home.machine.processes(named: "mesh-dashboard") { kill(process, SIGTERM) }
    }

    test("players", players: game.options.isFull ? 100 : 9) { try awaitHealthz("ok\n200") }
    test("char-server", expecting: [.charServerLost]) { try killAndCure(.char, .charServerDown) }
    test("login-server", expecting: [.loginServerLost, .loginServerAway]) {
      try killAndCure(.login, .loginServerDown, after: .loginServerAway)
    }
    test("char-server-hangs") { try freeze(mesh.rathena.process(of: .char), .charServerDown) }
    test("login-server-hangs") { try freeze(mesh.rathena.process(of: .login), .loginServerDown) }
    test("database-hangs") { try freeze(mesh.rathena.databaseProcess, .databaseUnwritable) }
    test("map-server-hangs") { try freeze(try mesh.mapServer(of: try mesh.shard(of: "prontera")), .shardDown) }
  }

  /// Before and after the fault, all hosts say OK and count the players. OK must mean that the next login succeeds.
  private func test(_ name: String, players: Int = 1, expecting lines: [KnownLine] = [], _ fault: () throws -> Void) {
    game.test("status." + name, expecting: lines) {
      defer { game.meshed.dismissAll() }
      try mesh.settle()
      _ = try game.meshed.newPlayers(Array(repeating: .init(place: .prontera), count: players))
      func awaitOK() throws {
        try awaitAll("OK with \(players) online") { $0.verdict.health == .ok && $0.play?.online == players }
      }
      try awaitOK()
      try fault()
      try awaitOK()
      try game.meshed.newPlayer(.init(place: .prontera)).ask("zeny")
      try game.meshed.awaitAnswers()
    }
  }

  private func killAndCure(_ server: Rathena.Server, _ code: ErrorCode, after line: KnownLine? = nil) throws {
    guard let process = mesh.rathena.process(of: server) else { throw LabError("home has no \(server.rawValue)") }
    kill(process, SIGKILL)
    defer { if mesh.rathena.process(of: server) == nil { try? mesh.startAtHome([server]) } }
    try awaitWarning(code)
    try awaitHealthz("unhealthy\n503")
    let cure = (try mesh.home.ask(StatusRequest()) as StatusReply).warnings.first?.command ?? ""
    for command in ["status", "doctor"] {
      let result = try mesh.home.run([command, "--json"])
      guard result.status == ExitCode.unhealthy.rawValue, result.output.contains(cure) else {
        throw LabError("`\(command)` exits with \(result.status) and says \(result.output)")
      }
    }
    if let line { try game.awaitLine(line) }
    try mesh.home.control(cure.prefix { $0 != "#" }.split(separator: " ").dropFirst().map(String.init))
  }

  private func freeze(_ process: pid_t?, _ code: ErrorCode) throws {
    guard let process else { throw LabError("the server does not run") }
    kill(process, SIGSTOP)
    defer { kill(process, SIGCONT) }
    try awaitWarning(code)
  }

  private func awaitWarning(_ code: ErrorCode) throws {
    let start = LabClock.now
    try awaitAll(code.rawValue) { $0.warnings.contains { $0.code == code.rawValue } }
    Report.write(
      "figure: all hosts report \(code.rawValue) (\(code.text.title)) after \((LabClock.now - start).shown) s")
  }

  /// A warning about an earlier test's SQL lasts a minute.
  private func awaitAll(_ what: String, _ holds: (StatusReply) -> Bool) throws {
    var replies: [StatusReply] = []
    var said: [String] { replies.map { "\($0.own.name): \($0.verdict.sentence), \($0.play?.online ?? 0) online" } }
    try game.loop.wait(for: "\(what) instead of \(said)", upTo: 120, every: 0.2) {
      replies = try mesh.hosts.map { try $0.ask(StatusRequest()) }
      return replies.allSatisfy(holds)
    }
  }

  private func awaitHealthz(_ wanted: String) throws {
    let (machine, address) = (mesh.home.machine, "http://\(VerdictTests.dashboard)/healthz")
    try game.loop.wait(for: "/healthz to say \(wanted)", every: 0.3) {
      let token: String = Files.text(mesh.home.nodeFolder + "/data/dashboard/token").filter { !$0.isWhitespace }
      let words: [String] = [
        "curl", "--silent", "--noproxy", "*", "--oauth2-bearer", token, "--write-out", "%{http_code}",
      ]
      return try Command.run(machine.command(words + [address], in: machine.folder), folder: machine.folder).output
        == wanted
    }
  }
}
