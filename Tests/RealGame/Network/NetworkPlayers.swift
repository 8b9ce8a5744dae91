import Control
import MeshLab

/// Nine ordinary players, three in each town, each at a site of their own. They walk to and fro.
final class NetworkPlayers {
  /// What one player noticed while something happened.
  struct Experience {
    /// At the beginning.
    let door: String?
    let host: String?
    var disconnects: Int = 0
    var longestWait: Double = 0
  }

  private static let places: [Stage.Place] = [
    .init("prontera", 156, 100), .init("geffen", 119, 40), .init("payon", 160, 58),
  ]
  static let count: Int = 3 * places.count

  let usesConnect: Bool
  private let game: Game
  private let machines: [Machine]
  /// The user names on the single map-server and on the mesh are the same.
  private var users: [String] = []
  private var guests: [Walker] = []

  init(_ game: Game, usesConnect: Bool) throws {
    (self.game, self.usesConnect) = (game, usesConnect)
    machines = try (1...NetworkPlayers.count).map { try game.network.addMachine("player\($0)") }
    for stage in game.stages {
      users = try machines.indices.map { index in
        let place = NetworkPlayers.places[index / 3]
        return try stage.newAccount(.init(place: .init(place.map, place.x + index % 3, place.y)))
      }
    }
    if usesConnect { try NetworkPlayers.startConnect(on: machines, game) }
  }

  static func startConnect(on machines: [Machine], _ game: Game) throws {
    let home = game.mesh.home
    let settings = try home.control(["connect-config", "--server", "\(home.machine.address):\(Rathena.loginPort)"])
    for machine in machines {
      let log = machine.folder + "/mesh-connect.log"
      try Files.replace(machine.folder + "/mesh-connect.conf", with: settings)
      try machine.launch(
        [
          home.directory + "/bin/mesh-connect", "--config", "mesh-connect.conf", "--listen",
          "127.0.0.1:\(Rathena.loginPort)",
          "--cache-dir", "cache",
        ], in: machine.folder, log: log)
      try game.loop.wait(for: "mesh-connect to listen") { Files.text(log).contains("127.0.0.1:") }
    }
  }

  var arePresent: Bool { !guests.isEmpty }

  /// Throws unless all get into the game.
  func logIn(on stage: Stage) throws {
    var server = stage.server
    if usesConnect, stage.mesh != nil {
      server = GameServer(host: "127.0.0.1", port: Rathena.loginPort, packets: server.packets)
    }
    // As with a DNS name in `char_ip`.
    server.staysOnHost = true
    guests = try zip(users, machines).map { try Walker(user: $0, server: server, at: $1) }
    try game.loop.wait(for: "\(guests.count { $0.servedAt == 0 }) players to get in", upTo: 90) {
      guests.allSatisfy { $0.servedAt > 0 }
    }
  }

  /// Returns each player's median ping in milliseconds, in ascending order.
  @discardableResult
  func logOut(of stage: Stage) throws -> [Double] {
    defer { guests = [] }
    let pings = try guests.map { try $0.leave() }.sorted()
    try game.loop.wait(for: "all players to be offline", upTo: 90, every: 0.5) {
      try stage.rathena.query("SELECT COUNT(*) FROM `char` WHERE online <> 0") == ["0"]
    }
    return pings
  }

  /// Watches all players during `event`, and until each has been answered after it.
  func watch(_ event: @escaping () throws -> Void) throws -> [Experience] {
    let reports = try game.mesh.players()
    var experiences = guests.map { guest in
      let report = reports.first { $0.account == guest.account }
      return Experience(door: report?.door?.name, host: report?.host?.name, disconnects: -guest.disconnects)
    }
    func observe() {
      // A client whose door has lost power waits for its own timeout, although the host is back after 20 s.
      let waiting = guests.filter { (1...20).contains($0.waited) }
      game.verdicts.look(seen: waiting.map { "account \($0.account) gets no answer" })
      for (index, guest) in guests.enumerated() {
        experiences[index].longestWait = max(experiences[index].longestWait, guest.waited)
      }
    }
    let job = try LabJob(event)
    while !job.isDone {
      observe()
      LabClock.pause(0.02)
    }
    try job.finish()
    let end = LabClock.now
    let havePlayed = LabClock.wait(upTo: 120, every: 0.02) {
      observe()
      return guests.allSatisfy { $0.servedAt > end + 2 }
    }
    guard havePlayed else { throw LabError("\(guests.count { $0.servedAt <= end + 2 }) players do not play on") }
    for (index, guest) in guests.enumerated() { experiences[index].disconnects += guest.disconnects }
    return experiences
  }
}

extension [NetworkPlayers.Experience] {
  var disconnected: Int { count { $0.disconnects > 0 } }
  var longestWait: String { isEmpty ? "(no such player)" : (map(\.longestWait).max() ?? 0).shown + " s" }
}
