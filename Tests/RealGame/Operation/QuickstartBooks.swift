import Control
import MeshLab

/// Players earn through every step of the quickstart, every restart, and the way back to plain rAthena.
/// rAthena logs in as the database's root, and the database is slow.
struct QuickstartBooks {
  static var plan: GamePlan {
    GamePlan(
      shards: ShardLayout.towns, contents: [Earners.content], startsPlain: true, hasSingle: false, databaseUser: "root")
  }

  /// Their last saves are several times what the char-server reads at once.
  private static let places: [Stage.Place] = (0..<4).flatMap { _ in [.prontera, .geffen, .payon] }

  private let game: Game
  private let earners: Earners
  private let doors: LoginDoors = LoginDoors()
  private var mesh: Mesh { game.mesh }

  init(_ game: Game) throws {
    let rathena: Rathena = game.mesh.rathena
    try rathena.query(
      """
      CREATE TRIGGER slow_zeny BEFORE UPDATE ON `char` FOR EACH ROW SET @slept = SLEEP(0.2 * (NEW.zeny != OLD.zeny));
      CREATE TRIGGER slow_points BEFORE INSERT ON global_acc_reg_num FOR EACH ROW SET @slept = SLEEP(0.05)
      """)
    game.meshed.loginDoors = doors
    (self.game, earners) = (game, try Earners(game.meshed, places: QuickstartBooks.places))
  }

  func play() throws {
    let first: Host = mesh.home
    try step("setup", tolerating: KnownLine.lostLinks) {
      try mesh.setUp()
      try earners.compareDatabase()
    }
    try step("node-stop", tolerating: [.bridgeLost]) {
      try Host.stopNodes(of: [first])
      try earners.compareDatabase()
      try first.startNode()
    }
    try step("join") {
      for name in ["host2", "host3"] { try mesh.join(game.network.addMachine(name), trustClass: 0) }
      try mesh.pinTowns()
      for town in ShardLayout.townNames { try mesh.unpin(town) }
    }
    try step("drill") {
      try pauseForCrash()
      try first.control(["drill", "run", "--shard", "prontera"])
    }
    try step("deploy") {
      try mesh.rathena.tree.append("function\tscript\tEdited\t{ return 1; }\n", to: GameTree.scriptPath)
      _ = try mesh.deploy().demand("deploy")
    }
    try step("backup") { try first.control(["backup"]) }
    try step("restart", tolerating: KnownLine.lostLinks) { try first.control(["rathena", "start", "--restart"]) }
    try playFailover(from: first)
    try step("setup-undo", tolerating: KnownLine.lostLinks, endsMesh: true) {
      try first.control(["setup", "--undo", "--yes"])
      try earners.compareDatabase()
    }
  }

  private func playFailover(from first: Host) throws {
    let homes: ThreeHomes = try ThreeHomes(game)
    try step("home-enable", tolerating: KnownLine.lostLinks) {
      let ports: String = "ports \(Rathena.loginPort), \(Rathena.charPort), \(Rathena.mapPort)"
      guard try homes.enable().contains(ports) else { throw LabError("`home enable` does not name the \(ports)") }
    }
    try step("home-restart", tolerating: KnownLine.lostLinks) { try first.control(["rathena", "start", "--restart"]) }
    try step("home-lost", tolerating: KnownLine.lostLinks) {
      try pauseForCrash()
      let others: [Host] = homes.replicas
      try first.machine.powerOff()
      try homes.awaitHome(among: others)
      doors.set(others.map(\.machine.address))
      // A client would take a minute to notice that its door is gone.
      for player in game.meshed.players { player.disconnect() }
      try earners.earn()
      try first.machine.reconnect()
      try first.startNode()
      try homes.awaitWhole()
    }
    try step("home-move", tolerating: KnownLine.lostLinks) {
      try homes.move(to: first)
      doors.set([first.machine.address])
      try homes.awaitWhole()
    }
    try step("home-undo", tolerating: KnownLine.lostLinks) {
      try homes.undo()
      try earners.compareDatabase()
    }
  }

  /// A crash may lose the last fraction of a second.
  private func pauseForCrash() throws {
    try earners.pause()
    try game.loop.run(for: 2)
  }

  /// Each step needs those before it, so an error ends the suite.
  private func step(
    _ name: String, tolerating lines: [KnownLine] = [], endsMesh: Bool = false, _ body: () throws -> Void
  ) throws {
    try earners.earn()
    try body()
    if !endsMesh { try mesh.settle() }
    try earners.earn()
    game.record("books." + name, problems: try earners.audit(), tolerating: lines)
  }
}
