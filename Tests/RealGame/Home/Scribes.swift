import MeshLab
import Synchronization

/// One player in each town, whose script writes numbered rows all the time. The table has no key, so a repeated write shows.
final class Scribes {
  private final class Shared: Sendable {
    let isWanted: Atomic<Bool> = Atomic(true)
    let lastNumber: Atomic<Int> = Atomic(0)
    let confirmed: Mutex<[Int]> = Mutex([])
  }

  static let content: SceneContent = SceneContent(
    verbs: [
      "home_write":
        #"if (query_sql("INSERT INTO home_writes VALUES (" + atoi(getarg(0)) + ")") >= 0) return getarg(0);"#
    ], files: ["sql-files/real-game.sql": "\nCREATE TABLE home_writes (number INT) ENGINE = MyISAM;\n"])

  private let shared: Shared = Shared()
  private let users: [String]
  private var forgotten: Int = 0
  private var jobs: [LabJob<Void>] = []

  init(_ stage: Stage, places: [Stage.Place]) throws { users = try places.map { try stage.newAccount(.poor(at: $0)) } }

  deinit { shared.isWanted.store(false, ordering: .relaxed) }

  var confirmedCount: Int { shared.confirmed.withLock { $0.count } }

  func begin(at server: GameServer) throws {
    shared.isWanted.store(true, ordering: .relaxed)
    jobs = try users.map { user in try LabJob { [shared] in try Scribes.write(as: user, at: server, shared) } }
  }

  func dismiss() throws {
    shared.isWanted.store(false, ordering: .relaxed)
    for job in jobs { try job.finish() }
    jobs = []
  }

  /// After a restore, which lacks the latest writes.
  func forget() { forgotten = confirmedCount }

  func problems(in rathena: Rathena) throws -> [String] {
    let confirmed = shared.confirmed.withLock { $0.dropFirst(forgotten) }
    let rows = try rathena.query("SELECT number FROM home_writes").compactMap { Int($0) }
    let counts = Dictionary(rows.map { ($0, 1) }, uniquingKeysWith: +)
    let (lost, repeated) = (
      confirmed.filter { counts[$0] == nil }, counts.filter { $1 > 1 }.keys
    )
    return (lost.isEmpty ? [] : ["the confirmed writes \(lost.prefix(5)) are lost"])
      + (repeated.isEmpty ? [] : ["the writes \(repeated.sorted().prefix(5)) are there twice"])
  }

  private static func write(as user: String, at server: GameServer, _ shared: Shared) throws {
    let loop = GameLoop()
    let player = loop.addClient(user: user, server: server)
    defer { loop.remove(player) }
    loop.patience = 6
    var failures = 0
    while shared.isWanted.load(ordering: .relaxed) {
      try loop.run(for: 0.15)
      do {
        if !player.isConnected { try player.logIn() }
        let number = shared.lastNumber.add(1, ordering: .relaxed).newValue
        player.discardInbox()
        if try player.ask("home_write \(number)") == "\(number)" { shared.confirmed.withLock { $0.append(number) } }
        failures = 0
      } catch {
        failures += 1
        if failures % server.failuresBeforeLogin == 0 || !player.isOnMapServer { player.disconnect() }
        try loop.run(for: 0.5)
      }
    }
  }
}

extension Stage.Character {
  /// Owns nothing that an `Economy` counts.
  static func poor(at place: Stage.Place) -> Stage.Character {
    Stage.Character(place: place, statements: { "UPDATE `char` SET zeny = 0 WHERE char_id = \($0)" })
  }
}
