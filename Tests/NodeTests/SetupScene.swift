import Control
import Foundation
import MeshLab
import SeededDraws
import Testing

/// Three machines in network namespaces, each with a stand-in rAthena tree. The first runs it as a plain server, with a
/// real login database.
final class SetupScene {
  struct Outcome {
    let code: Int32
    let output: String
    let errors: String
    var comment: Comment { "\(output)\(errors)" }
    var token: String { output.trimmingCharacters(in: .newlines) }
  }

  /// Of the plain servers only.
  static let zone = "TZ=NPT-5:45"

  let folder: String
  let database: LabDatabase
  let programs: String
  private let draws: [String]
  private let hub: LabNamespace
  private let machines: [LabNamespace]
  private var plainServers: [LabProcess] = []
  private var runs = 0
  private var restriction: [String] = []

  /// Returns `nil`, and says so, without namespaces.
  init?(name: String) throws {
    let scratch = try Lab.scratchFolder()
    guard LabNamespace.isPossible(folder: scratch) else {
      print("skipped: no network namespaces here")
      Lab.removeScratch(scratch)
      return nil
    }
    (folder, programs) = (scratch, try binaries())
    draws = try SeededDraws.environment(seed: name, in: scratch)
    hub = try LabNamespace("mesh-\(name)-\(getpid())", folder: scratch)
    machines = try (0..<3).map { try LabNamespace("mesh-\(name)\($0)-\(getpid())", folder: scratch) }
    try hub.connect(machines)
    try FileManager.default.createDirectory(atPath: scratch + "/sql", withIntermediateDirectories: true)
    database = try LabDatabase(
      folder: scratch + "/sql",
      statements: "CREATE DATABASE ragnarok;\nUSE ragnarok;\n" + SetupScene.tables
        + "INSERT INTO login VALUES ('s1', 'p1', 'S');\n")
    try write("a long passphrase\n", to: scratch + "/passphrase", mode: 0o600)
    for host in 0..<3 { try installTree(host) }
    try installHomeServers()
  }

  deinit {
    // Nodes, inviters and rAthena's servers are detached, but all run in these namespaces.
    for host in machines.indices { try? powerOff(host) }
    database.stop()
    for namespace in machines + [hub] { namespace.remove() }
    Lab.removeScratch(folder)
  }

  private static let tables =
    "CREATE TABLE login (userid TEXT, user_pass TEXT, sex CHAR);\n"
    + ["vending", "buyingstore"].map {
      "CREATE TABLE \($0)s (id INT, map TEXT, autotrade INT);\nCREATE TABLE \($0)_items (\($0)_id INT, amount INT);\n"
    }.joined()

  func tree(_ host: Int) -> String { "\(folder)/the game \(host)" }
  func node(_ host: Int) -> String { "\(folder)/node \(host)" }
  func text(_ path: String) -> String { (try? String(contentsOfFile: path, encoding: .utf8)) ?? "" }

  func write(_ text: String, to path: String, mode: Int = 0o644) throws {
    try FileManager.default.createDirectory(
      at: URL(filePath: path).deletingLastPathComponent(), withIntermediateDirectories: true)
    // Foundation's descriptor could pass to another test's child process, and a script would then be too busy to run.
    let draft = folder + "/draft"
    try LabFiles.write(text, to: draft)
    try #require(chmod(draft, mode_t(mode)) == 0 && rename(draft, path) == 0)
  }

  private func installTree(_ host: Int) throws {
    try #require(try run([programs + "/mesh-standin", "install", tree(host)]).code == 0)
    let files = [
      "conf/char_athena.conf": "userid: s1\npasswd: p1\nchar_ip: 10.77.0.1\nimport: conf/import/char_conf.txt\n",
      "conf/packet_athena.conf": "import: conf/import/packet_conf.txt\n",
      "conf/inter_athena.conf": "import: conf/import/inter_conf.txt\n",
      "conf/login_athena.conf": "",
      "conf/battle_athena.conf": "feature.roulette: off\n",
      "conf/subnet_athena.conf":
        "subnet: 255.0.0.0:127.0.0.1:127.0.0.1\r\nsubnet: 255.255.0.0:172.16.0.1:172.16.0.1\r\n",
      "sql-files/main.sql": SetupScene.tables, "sql-files/logs.sql": "CREATE TABLE picklog (id INT);\n",
    ]
    for (path, text) in files { try write(text, to: "\(tree(host))/\(path)") }
  }

  /// Each runs under its own name, and the char-server reads its address and password from the configuration.
  private func installHomeServers() throws {
    let access = ["login_server", "map_server"].map {
      "\($0)_ip: localhost\n\($0)_id: \(LabDatabase.user)\n\($0)_pw: \(LabDatabase.password)\n"
    }
    try write(access.joined(), to: tree(0) + "/conf/import/inter_conf.txt")
    let standIn = programs + "/mesh-standin"
    let servers = [
      ("login-server", "/usr/bin/sleep", "600"),
      ("map-server", standIn, "map-server \"$@\""),
      (
        "char-server", standIn,
        "char-server --port $(value char_port 6121) --userid $(value userid s1) "
          + "--bind \"$(value bind_ip 0.0.0.0)\" --password \"$(value passwd p1)\""
      ),
    ]
    for (name, program, arguments) in servers {
      try FileManager.default.createSymbolicLink(atPath: "\(folder)/\(name)", withDestinationPath: program)
      let script = """
        #!/bin/sh
        value() { (echo "$2"; sed -n "s/^$1: //p" conf/import/char_conf.txt) | tail -n 1; }
        [ "$1" != map-server ] || shift
        exec \(folder)/\(name) \(arguments)

        """
      try write(script, to: "\(tree(0))/\(name)", mode: 0o755)
    }
    for name in ["login-server", "char-server", "map-server"] {
      plainServers.append(try start(machines[0].prefix + ["env", "-C", tree(0), SetupScene.zone, "./" + name]))
    }
  }

  func powerOff(_ host: Int) throws {
    let listing = try run(["ip", "netns", "pids", machines[host].name]).output
    for process in listing.split(separator: "\n").compactMap({ Int32($0) }) { kill(process, SIGKILL) }
  }

  func mapServerProcesses(_ host: Int) throws -> Set<Substring> {
    let all = try run(["ip", "netns", "pids", machines[host].name]).output.split(separator: "\n")
    return Set(
      all.filter {
        FileManager.default.contents(atPath: "/proc/\($0)/cmdline")?.contains(Data("map-server".utf8)) == true
      })
  }

  var isOriginalGameRunning: Bool { plainServers.allSatisfy(\.isRunning) }

  func serverPassword() throws -> String { try database.rows("SELECT user_pass FROM login", in: "ragnarok").joined() }

  /// For `--client-options`.
  func administratorFile() throws -> String {
    let path = folder + "/admin.cnf"
    try write(
      "[client]\nsocket=\(folder)/sql/socket\nuser=\(LabDatabase.user)\npassword=\(LabDatabase.password)\n", to: path,
      mode: 0o600)
    return path
  }

  /// The content of home's configuration files.
  func homeConfiguration() throws -> [String: String] {
    let paths = try FileManager.default.subpathsOfDirectory(atPath: tree(0) + "/conf")
    return Dictionary(uniqueKeysWithValues: paths.map { ($0, text("\(tree(0))/conf/\($0)")) })
  }

  func start(_ words: [String]) throws -> LabProcess {
    runs += 1
    return try LabProcess(
      name: words[0], executable: "/usr/bin/env",
      arguments: ["-C", folder, "MYSQL_UNIX_PORT=\(folder)/sql/socket"] + words,
      logPath: "\(folder)/\(runs).out", errorPath: "\(folder)/\(runs).out.err")
  }

  func run(_ words: [String]) throws -> Outcome {
    let process = try start(words)
    guard case .exited(let code)? = process.waitForEnding(within: 180) else {
      throw LabError("\(words) has not ended: \(text(process.logPath + ".err"))")
    }
    return Outcome(code: code, output: text(process.logPath), errors: text(process.logPath + ".err"))
  }

  func on(_ host: Int, _ words: [String]) -> [String] { machines[host].prefix + words }

  /// Further commands, and all that they start, run on a system that restrict.c names.
  func imitate(_ system: String) throws {
    let source: String = URL(filePath: #filePath).deletingLastPathComponent().path + "/restrict.c"
    try LabCommand.demand(["cc", "-o", folder + "/restrict", source], folder: folder)
    restriction = [folder + "/restrict", system]
  }

  func command(_ host: Int, _ words: [String], directory: String? = nil) -> [String] {
    let signs =
      ["setup", "invite", "deploy", "restore"].contains(words[0]) ? ["--passphrase-file", folder + "/passphrase"] : []
    return on(
      host,
      restriction + ["env"] + draws + [programs + "/mesh-ctl"] + words + signs + ["--dir", directory ?? node(host)])
  }

  @discardableResult
  func succeed(_ host: Int, _ words: String..., location: SourceLocation = #_sourceLocation) throws -> Outcome {
    let outcome = try run(command(host, words))
    try #require(outcome.code == 0, outcome.comment, sourceLocation: location)
    return outcome
  }

  func expect(
    _ code: ErrorCode, _ host: Int, _ words: String..., directory: String? = nil,
    location: SourceLocation = #_sourceLocation
  ) throws {
    let outcome = try run(command(host, words, directory: directory))
    #expect(
      outcome.code == code.text.exit.rawValue && outcome.errors.contains(code.rawValue), outcome.comment,
      sourceLocation: location)
  }

  func ask<Answer: Reply>(_ host: Int, _ request: any ServiceRequest) -> Answer? {
    try? ControlClient(socket: node(host) + "/data/control.sock", timeout: .seconds(5)).ask(request)
  }

  /// Logs players in from a machine, through home's public address.
  func expectPlayersGetIn(from host: Int, home: Int = 0, location: SourceLocation = #_sourceLocation) throws {
    _ = try startPlayers(from: host, home: home, location: location).terminate(within: 5)
  }

  /// The same, and they stay.
  func startPlayers(
    from host: Int, home: Int = 0, through address: String? = nil, location: SourceLocation = #_sourceLocation
  ) throws -> LabProcess {
    let words = [
      "player", "--char", (address ?? "10.77.0.\(home + 1)") + ":6121", "--count", "3", "--account",
      "\(2_000_000 + 10 * runs)", "--json",
    ]
    let players = try start(on(host, [programs + "/mesh-standin"] + words))
    let areIn = LabClock.wait(upTo: 30) { text(players.logPath).ranges(of: #""event":"entered""#).count >= 3 }
    #expect(areIn, "\(players.logTail())", sourceLocation: location)
    return players
  }
}
