import Control
import MeshLab

/// A crowd hunts while one resource is slow. Play goes on, a login succeeds, `status` names the resource, no shard
/// changes its owner, and the database finally has everything.
struct OverloadTests {
  /// The slow link is the volunteer's.
  static var plan: GamePlan { GamePlan(hosts: [0, 1], shards: ShardLayout.single, contents: [Hunters.content]) }

  private static let players: Int = 60
  /// Seconds of each slowdown, at least.
  private static let length: Double = 20
  /// Seconds. Clients give up after 30.
  private static let longestPing: Double = 10
  /// Megabytes by which a node may grow during one slowdown.
  private static let mostGrowth: Double = 64

  private let game: Game
  private let hunters: Hunters
  private var mesh: Mesh { game.mesh }

  init(_ game: Game) { (self.game, hunters) = (game, Hunters(game.meshed)) }

  func play() throws {
    for shard in try mesh.shards() { try mesh.move(shard.name, to: mesh.hosts[1]) }
    try mesh.settle()
    try hunters.grow(to: OverloadTests.players)
    hunters.workload = .loot
    for slowdown in Slowdown.allCases { game.test(slowdown.rawValue) { try endure(slowdown) } }
    game.test("saves", checkSaves)
  }

  private func endure(_ slowdown: Slowdown) throws {
    let (epochs, memory, crowd) = (epochs(), megabytes(), hunters.players)
    let (loads, start) = (crowd.map(\.loads), LabClock.now)
    hunters.forgetPings()
    let end = try slowdown.begin(in: game, linkOf: mesh.hosts[2])
    let outcome = Result {
      try game.loop.run(for: OverloadTests.length / 2)
      hunters.dismissNewest()
      let login = try hunters.grow(to: crowd.count + 1).max() ?? 0
      var warnings: [Warning] = []
      try? game.loop.wait(for: "a warning", upTo: 40, every: 1) {
        warnings = (try mesh.home.ask(StatusRequest()) as StatusReply).warnings
        return warnings.contains { $0.code == OverloadTests.code(for: slowdown) }
      }
      Report.note("\(slowdown): the longest login took \(login.shown) s; status: \(warnings.map(\.sentence))")
      try game.loop.run(for: start + OverloadTests.length - LabClock.now)
      return warnings.map(\.code)
    }
    let (pings, growth) = (hunters.takePings().sorted(), zip(megabytes(), memory).map(-).max() ?? 0)
    try end()
    let codes = try outcome.get()
    try hunters.requireConnected()
    guard let longest = pings.last else { throw LabError("no ping was sent") }
    Report.note("\(slowdown): pings took \(pings[pings.count / 2].shown) s, at most \(longest.shown) s")
    let reloads = zip(crowd, loads).count { $0.loads != $1 }
    let problems = [
      (longest > OverloadTests.longestPing, "a ping took \(longest.shown) s"),
      // The fields have no portals, so only a re-entry makes a player load a map.
      (reloads > 0, "\(reloads) players had to enter again"),
      (self.epochs() != epochs, "a shard has changed its owner"),
      (growth > OverloadTests.mostGrowth, "a node has grown by \(Int(growth)) MB"),
      (!codes.contains(OverloadTests.code(for: slowdown)), "`status` has only the warnings \(codes)"),
    ].filter(\.0).map(\.1)
    try mesh.settle()
    guard problems.isEmpty else { throw LabError(problems.joined(separator: "; ")) }
  }

  private static func code(for slowdown: Slowdown) -> String {
    switch slowdown {
    case .processor: ErrorCode.processorBusy.rawValue
    case .disk: ErrorCode.diskSlow.rawValue
    case .database: ErrorCode.databaseSlow.rawValue
    case .link: ErrorCode.linkSlow.rawValue
    }
  }

  private func checkSaves() throws {
    hunters.workload = nil
    let counts = try hunters.players.map { "\($0.character)\t\(try $0.insist("count \(Hunters.loot)"))"[...] }
    game.meshed.dismissAll()
    let query = "SELECT char_id, amount FROM inventory WHERE nameid = \(Hunters.loot)"
    try game.loop.wait(for: "all loot in the database", every: 0.5) {
      Set(try mesh.rathena.query(query)).isSuperset(of: counts)
    }
  }

  private func epochs() -> [UInt64] { mesh.servers.filter { $0.state == .serving }.map(\.epoch) }
  private func megabytes() -> [Double] { mesh.hosts.map { $0.node.map(Machine.megabytes) ?? 0 } }
}
