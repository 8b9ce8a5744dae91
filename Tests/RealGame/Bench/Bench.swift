import Glibc
import MeshLab
import RathenaProtocol
import WorldData

/// Runs home's tree with the extension under a scripted node instead of a mesh. Its players are `Game.meshed`.
final class Bench: ParityDisturber {
  /// Far from all scenes.
  private static let witnessPlace: Stage.Place = Stage.Place("prontera", 156, 300)
  /// Seconds of game time without a map-server. More than the rows' tolerances, so that a timer that stood still shows.
  private static let outage: Double = 2.5
  /// Players who enter at once. rAthena's listen backlog is 5.
  private static let entryGroup: Int = 4

  let node: ScriptedNode
  private let game: Game
  private let clock: SteppedClock
  /// The first one serves, and the others are standbys.
  private var mapServers: [BenchMapServer] = []
  private var started: Int = 0
  private var template: BenchTemplate?

  /// For a suite that plays on the bench.
  static func plan(with contents: [SceneContent]) -> GamePlan {
    // A stepped minute passes before a keepalive is due on the harness's clock.
    let patientLinks = SceneContent(files: ["conf/import/packet_conf.txt": "\nstall_time: 3600\n"])
    return GamePlan(hosts: [], contents: contents + [patientLinks], hasMesh: false, startsSingle: false)
  }

  /// Starts the servers of both sides.
  /// - Parameters:
  ///   - standbys: how many begin to load at once.
  ///   - firstProgram: the file in home's tree that serves until the first replacement.
  init(_ game: Game, standbys: Int, firstProgram: String = Rathena.Server.map.rawValue) throws {
    let home = game.mesh.rathena
    let profile = try game.options.measureTree()
    try home.start([.login, .char])
    // Until then, the char-server closes every connection.
    try game.loop.wait(for: "the char-server to reach the login-server", every: 0.1) {
      Files.text(home.log(of: .char)).contains("Connected to login-server")
    }
    self.game = game
    clock = try SteppedClock(folder: home.machine.folder)
    node = try ScriptedNode(
      on: home.machine,
      dialect: LinkDialect(toCharServer: profile.toCharServer, toMapServer: profile.toMapServer, layout: profile.layout)
    )
    (game.loop.guest, game.loop.clock) = (node, clock)
    try game.loop.wait(for: "the char-server to accept the node \(node.takeProblems())") { node.charServer.isLoggedIn }
    try startMapServer(firstProgram)
    try game.single.rathena.start([.login, .char])
    try game.single.rathena.start([.map], environment: clock.environment)
    _ = try admitNext()
    // They load while the scenes are set up.
    for _ in 0..<standbys { try startMapServer() }
    clock.witnesses = try game.stages.map { try $0.newPlayer(.init(place: Bench.witnessPlace)) }
  }

  /// Runs `action`, and returns the first batch from then on that matches.
  func batch(after action: () throws -> Void, where matches: @escaping (MapServerLink.Batch) -> Bool) throws
    -> MapServerLink.Batch
  {
    var found: MapServerLink.Batch?
    node.onBatch = { if found == nil, matches($0) { found = $0 } }
    defer { node.onBatch = { _ in } }
    try action()
    while true {
      if let found { return found }
      try game.loop.wait(for: "a matching batch") { found != nil }
    }
  }

  /// Returns once the map-server can be replaced so often without a wait.
  func loadStandbys(_ count: Int) throws {
    while mapServers.count <= count { try startMapServer() }
    for server in mapServers.dropFirst().prefix(count) { try awaitStandby(server) }
  }

  /// Replaces the map-server after a crash or a planned stop, and returns the problems of the restore.
  func disturb(_ disturbance: Disturbance) throws -> [String] {
    let result = try replaceMapServer(signal: disturbance == .kill ? SIGKILL : SIGTERM)
    let counts = "of \(result.sent) records, \(result.applied) were applied and \(result.dropped) dropped"
    Report.note(counts)
    return (result.applied > 0 && result.dropped == 0 ? [] : [counts]) + node.takeProblems()
  }

  /// Ends the map-server with the signal, restores the records in a standby, and brings the players there.
  /// - Parameter absentees: stay away until `reenter`.
  func replaceMapServer(signal: Int32, without absentees: [GameClient] = []) throws -> ScriptedNode.Restoration {
    let players = game.meshed.players.filter(\.isConnected)
    let old = mapServers.removeFirst()
    try old.requireRunning()
    kill(old.process.identifier, signal)
    try game.loop.wait(for: "the end of \(old.process.name)", upTo: GameLoop.patience) {
      !old.process.isRunning && old.link.isClosed && !players.contains(where: \.isConnected)
    }
    guard old.process.ending == (signal == SIGKILL ? .signalled(signal) : .exited(0)) else {
      throw LabError("\(old.process.name) has not stopped in good order: \(old.process.logTail(lines: 8))")
    }
    try passOutage()
    let restoration = try admitNext()
    for start in stride(from: 0, to: players.count, by: Bench.entryGroup) {
      let group = players.dropFirst(start).prefix(Bench.entryGroup)
      try reenter(group.filter { player in !absentees.contains { $0 === player } })
    }
    return restoration
  }

  // MARK: ParityDisturber

  /// No map-server of the bench moves by itself.
  func settle() -> Bool { false }

  func plan(_ disturbance: Disturbance, editedScript: String) throws -> () throws -> Void {
    guard Disturbance.ofBench.contains(disturbance) else { throw LabError("\(disturbance) needs a mesh") }
    try loadStandbys(1)
    return { [self] in game.record("\(disturbance.rawValue).restored", problems: try disturb(disturbance)) }
  }

  func diagnose(_ players: [GameClient]) -> [String] { mapServers.prefix(1).map { $0.process.logTail() } }

  // MARK: Map-servers

  private func startMapServer(_ program: String = Rathena.Server.map.rawValue) throws {
    started += 1
    // Another program is of an earlier release. It runs once, so it needs no template.
    let forks: Bool = program == Rathena.Server.map.rawValue
    if forks, template == nil { template = try BenchTemplate(program, in: game, environment: clock.environment) }
    mapServers.append(
      try BenchMapServer(
        program, number: started, of: game.mesh, link: try node.addLink(), environment: clock.environment,
        template: forks ? template : nil))
  }

  @discardableResult
  private func awaitStandby(_ server: BenchMapServer?) throws -> BenchMapServer {
    guard let server else { throw LabError("the bench has used up its standbys") }
    try game.loop.wait(for: "\(server.process.name) to load \(node.takeProblems())", upTo: Mesh.loadingLimit) {
      try server.requireRunning()
      return node.isStandby(server.link)
    }
    return server
  }

  private func passOutage() throws {
    let witnesses = clock.witnesses
    defer { clock.witnesses = witnesses }
    // Only the single map-server answers.
    clock.witnesses = [witnesses[0]]
    try game.loop.elapse(Bench.outage)
  }

  private func admitNext() throws -> ScriptedNode.Restoration {
    let server = try awaitStandby(mapServers.first)
    node.admit(server.link, at: server.address.ipv4)
    while true {
      if let restoration = node.restoration { return restoration }
      try game.loop.wait(for: "the restore \(node.takeProblems())", upTo: GameLoop.patience) {
        try server.requireRunning()
        return node.restoration != nil
      }
    }
  }

  /// - Parameter place: by default the one that each client knows.
  func reenter(_ players: [GameClient], at place: Stage.Place? = nil) throws {
    for player in players {
      let cell = player.view.cell
      try node.charServer.requestEntry(of: player.account, at: place ?? Stage.Place(player.map, cell.x, cell.y))
    }
    let loads = players.map(\.loads)
    for player in players {
      try game.loop.wait(for: "the char-server's answer about \(player.name)") {
        node.charServer.changes[player.account] != nil
      }
      guard node.charServer.changes[player.account] == true else {
        throw LabError("the char-server does not let \(player.name) change map-servers")
      }
      try player.redirect(to: mapServers[0].address)
    }
    for (player, before) in zip(players, loads) { try player.wait(for: "its map again") { player.loads > before } }
  }
}
