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

  private static let cells: [(x: Int, y: Int)] = [(156, 191), (119, 40), (160, 58)]
  static let count: Int = 3 * NetworkMesh.towns.count

  let usesConnect: Bool
  private let mesh: NetworkMesh
  private let sites: [LabSite]
  private var guests: [LabGuest] = []

  init(on internet: LabInternet, _ mesh: NetworkMesh, usesConnect: Bool) throws {
    (self.mesh, self.usesConnect) = (mesh, usesConnect)
    sites = try (0..<NetworkPlayers.count).map { _ in try internet.addSite() }
    for index in sites.indices {
      let (town, cell) = (NetworkMesh.towns[index / 3], NetworkPlayers.cells[index / 3])
      try mesh.rathena.query(
        "UPDATE login JOIN `char` USING (account_id) SET group_id = 0, last_map = '\(town)', last_x = \(cell.x), "
          + "last_y = \(cell.y) WHERE account_id = \(LabGuest.account(of: index + 1))")
    }
  }

  var arePresent: Bool { !guests.isEmpty }

  /// Returns how many got into the game.
  @discardableResult func logIn(at servers: (login: String, char: String), isStock: Bool = false) throws -> Int {
    guests = try sites.enumerated().map {
      try LabGuest($0 + 1, at: $1, servers: servers, usesConnect: usesConnect && !isStock, mesh.lab)
    }
    _ = LabClock.wait(upTo: 60) {
      for guest in guests { guest.update() }
      return guests.allSatisfy { $0.servedAt > 0 }
    }
    return guests.count { $0.servedAt > 0 }
  }

  /// Returns each player's median ping in milliseconds, in ascending order.
  @discardableResult func logOut() throws -> [Double] {
    let pings = try guests.map { try $0.leave() }.sorted()
    guests = []
    _ = LabClock.wait(upTo: 60, every: 0.5) {
      (try? mesh.rathena.query("SELECT COUNT(*) FROM `char` WHERE online <> 0")) == ["0"]
    }
    return pings
  }

  /// Watches all players during `event`, and until each has been answered after it.
  func watch(_ event: @escaping () throws -> Void) throws -> [Experience] {
    let reports = mesh.players
    var experiences = guests.map { guest in
      guest.update()
      let report = reports.first { $0.account == guest.account }
      return Experience(door: report?.door?.name, host: report?.host?.name, disconnects: -guest.disconnects)
    }
    func observe() {
      for (index, guest) in guests.enumerated() {
        guest.update()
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
