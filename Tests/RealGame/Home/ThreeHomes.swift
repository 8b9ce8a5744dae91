import Control
import MeshLab
import RathenaProtocol

/// Steers a mesh with failover of home as an operator does, and strikes it.
final class ThreeHomes {
  enum Fault: String, CaseIterable {
    /// Home's processes are killed, and its disk is deleted. A new host then replaces it.
    case destroy
    case cut, freeze
    /// Of all three hosts.
    case power
  }

  let doors: LoginDoors = LoginDoors()
  private let game: Game
  /// As from a backup.
  private let keyFile: String
  /// For the operator's own database server.
  private let administrator: [String]

  init(_ game: Game) throws {
    (self.game, keyFile) = (game, game.mesh.home.machine.folder + "/operator-key")
    administrator = ["--client-options", try game.mesh.rathena.administratorFile()]
    try Command.demand(
      ["cp", "-p", game.mesh.home.nodeFolder + "/keys/operator", keyFile], folder: game.mesh.home.machine.folder)
  }

  private var mesh: Mesh { game.mesh }
  var key: [String] { ["--operator-key", keyFile] + mesh.passphrase }
  var replicas: [Host] { mesh.ownHosts.filter { $0 !== mesh.home } }
  var enabling: [String] { ["home", "enable", "--yes"] + replicas.map(\.name) + key + administrator }
  var undoing: [String] { ["home", "undo", "--yes"] + key + administrator }

  /// Returns the command's output.
  @discardableResult
  func enable() throws -> String {
    mesh.hasFailover = true
    let output: String = try mesh.home.control(enabling)
    try adopt()
    return output
  }

  func isEnabled(at host: Host) -> Bool { Files.text(host.nodeFolder + "/setup.conf").contains("home.rathena_dir") }

  /// The game has three homes now.
  func adopt() throws {
    game.meshed.loginDoors = doors
    setLiving(mesh.ownHosts)
    try awaitWhole()
  }

  func undo() throws {
    // After a power loss, nothing has started the operator's own server.
    if mesh.rathena.databaseProcess == nil {
      let refusal = try mesh.home.run(undoing).errors
      guard refusal.contains("Start that server") else { throw LabError("`home undo` did not refuse: \(refusal)") }
      try mesh.rathena.startDatabase()
    }
    try mesh.home.control(undoing)
    forget()
  }

  /// The game has a single home again.
  func forget() {
    (mesh.activeHome, game.meshed.loginDoors) = (nil, nil)
    setLiving([])
  }

  func move(to host: Host) throws {
    try mesh.home.control(["home", "move", host.name, "--yes"])
    try awaitHome(among: [host])
  }

  // MARK: Waiting

  private func status(at host: Host) -> HomeReply? {
    try? ControlClient(socket: host.nodeFolder + "/data/control.sock", timeout: .seconds(2)).ask(
      HomeStatusRequest(), for: HomeReply.self)
  }

  func awaitHome(among hosts: [Host]) throws {
    try game.loop.wait(
      for: "a home (\(hosts.map { status(at: $0)?.warnings.map(\.sentence) ?? [] }))", upTo: 180, every: 0.1
    ) {
      guard let home = hosts.first(where: { status(at: $0)?.isServing == true }) else { return false }
      mesh.activeHome = home
      return true
    }
  }

  func awaitRecovery(at host: Host, from step: String) throws {
    try game.loop.wait(for: "the recovery from `\(step)`", upTo: 240, every: 0.2) {
      host.machine.processes(named: "mesh-ctl", with: "recover").isEmpty
        && !Files.exists(host.nodeFolder + "/data/home/change")
    }
  }

  /// Until each host could take over, and each shard has its replicas.
  func awaitWhole() throws {
    try awaitHome(among: mesh.ownHosts)
    func obstacles() -> [String] {
      mesh.ownHosts.flatMap { status(at: $0)?.warnings.map(\.sentence) ?? ["\($0.name) is silent"] }
    }
    try game.loop.wait(for: "three fit hosts (\(obstacles()))", upTo: 240, every: 0.3) { obstacles().isEmpty }
    try awaitHome(among: mesh.ownHosts)
    try mesh.settle()
  }

  // MARK: Faults

  /// Returns the function that repairs the damage.
  func strike(_ fault: Fault) throws -> () throws -> Void {
    let (old, others) = (mesh.home, replicas)
    setLiving(fault == .power ? mesh.hosts : others)
    switch fault {
    case .destroy:
      try old.machine.powerOff()
      return { try self.replace(old) }
    case .cut:
      try old.machine.cut()
      return { try self.rejoin(old.machine.reconnect) }
    case .freeze:
      let resume = old.machine.freeze()
      return { self.rejoin(resume) }
    case .power:
      for host in mesh.hosts { try host.machine.cut() }
      for host in mesh.hosts { try host.machine.powerOff() }
      for host in mesh.hosts {
        try host.machine.reconnect()
        try host.startNode()
      }
      return {}
    }
  }

  private func rejoin(_ action: () throws -> Void) rethrows {
    try action()
    setLiving(mesh.hosts)
  }

  /// Replaces a lost home candidate, with `home enable` killed at each of its steps.
  private func replace(_ lost: Host) throws {
    // Not before the takeover, whose time this would add to.
    let tree = lost === mesh.hosts[0] ? [mesh.rathena.tree.root] : []
    try Command.demand(["rm", "-rf", lost.nodeFolder] + tree, folder: lost.machine.folder)
    try mesh.home.control(["revoke", lost.name, "--reason", "retired", "--confirm", lost.name] + key)
    try lost.machine.reconnect()
    try mesh.invite(lost, key: key)
    let command = InterruptedCommand(host: mesh.home, words: enabling, loop: game.loop)
    while let step = try command.runToNextStep() {
      try awaitRecovery(at: mesh.home, from: step)
      try awaitHome(among: [mesh.home])
    }
    try adopt()
  }

  /// `mesh-connect` races the addresses, so it finds a living host.
  private func setLiving(_ hosts: [Host]) { doors.set(hosts.map(\.machine.address)) }

  // MARK: Databases

  /// Compares all tables of the three databases. Nobody may play meanwhile; the event's table keeps changing.
  func databaseDifference() throws -> String? {
    let listing = """
      SELECT CONCAT('`', table_schema, '`.`', table_name, '`') FROM information_schema.tables
      WHERE table_schema IN ('ragnarok', 'mesh_home') AND table_name NOT IN ('progress', 'cp_ticks') AND table_type = 'BASE TABLE'
      """
    var tables = try mesh.rathena.query(listing)
    func dropEqualTables() throws -> Bool {
      let statement = "CHECKSUM TABLE " + tables.joined(separator: ", ")
      let sums = try mesh.hosts.map { try $0.query(statement, account: "own.cnf") }
      tables = tables.indices.filter { index in Set(sums.map { $0[index] }).count > 1 }.map { tables[$0] }
      return tables.isEmpty
    }
    // While large tables are read, the event runs and the char-server writes its guilds.
    if try !dropEqualTables() {
      try? game.loop.wait(for: "equal databases", upTo: 30, every: 1, until: dropEqualTables)
    }
    return tables.isEmpty ? nil : "the databases differ in \(tables.prefix(6))"
  }

  /// Milliseconds for each of many writes in a row: through home's SQL port, and directly.
  func writeTimes() throws -> (gated: Double, direct: Double) {
    let count = 100
    try mesh.rathena.query("CREATE OR REPLACE TABLE home_timing (number INT)")
    func time(_ account: String) throws -> Double {
      let writes = (0..<count).map { "INSERT INTO home_timing VALUES (\($0));" }.joined()
      let script = "SET @start = SYSDATE(6); \(writes) SELECT TIMESTAMPDIFF(MICROSECOND, @start, SYSDATE(6))"
      guard let total = Double(try mesh.home.query(script, account: account).joined()) else {
        throw LabError("no time")
      }
      return total / 1_000 / Double(count + 1)
    }
    return try (time("admin.cnf"), time("own.cnf"))
  }
}
