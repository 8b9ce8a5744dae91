import MeshLab
import Synchronization

/// What years of operation add to a game's database, with a website and an event that write all the time.
final class LivedInDatabase {
  private final class Votes: Sendable {
    let isWanted: Atomic<Bool> = Atomic(true)
    let lastVoter: Atomic<Int> = Atomic(0)
    let confirmed: Mutex<[Int]> = Mutex([])
  }

  private static let eventPeriod: Int = 2
  private static let statements: String = """
    CREATE DATABASE forum; CREATE TABLE forum.members (id INT PRIMARY KEY) SELECT 1 AS id;
    CREATE USER flux@'127.0.0.1' IDENTIFIED BY 'panel', keeper@localhost IDENTIFIED BY 'keys';
    GRANT ALL ON ragnarok.* TO flux@'127.0.0.1', keeper@localhost; GRANT SELECT ON forum.* TO flux@'127.0.0.1';
    CREATE TABLE cp_votes (id INT PRIMARY KEY, points INT, name VARCHAR(9) CHARSET latin1) ENGINE = MyISAM
      SELECT seq AS id, 0 AS points, _latin1 0xe9c0 AS name FROM seq_1_to_100000;
    CREATE TABLE cp_audit (id INT) ENGINE = MyISAM; CREATE TABLE cp_ticks (id SERIAL, time INT) ENGINE = InnoDB;
    CREATE DEFINER = keeper@localhost TRIGGER cp_audit AFTER UPDATE ON cp_votes FOR EACH ROW
      INSERT INTO cp_audit VALUES (NEW.id);
    CREATE DEFINER = keeper@localhost TRIGGER cp_cap BEFORE UPDATE ON `char` FOR EACH ROW SET NEW.fame = LEAST(NEW.fame, 9999);
    CREATE DEFINER = keeper@localhost FUNCTION cp_twice (n INT) RETURNS INT DETERMINISTIC RETURN 2 * n;
    CREATE DEFINER = flux@'127.0.0.1' VIEW cp_members AS SELECT id, name FROM cp_votes JOIN forum.members USING (id);
    CREATE DEFINER = keeper@localhost EVENT cp_tick ON SCHEDULE EVERY \(eventPeriod) SECOND
      DO INSERT INTO cp_ticks SET time = UNIX_TIMESTAMP();
    INSERT INTO mysql.time_zone VALUES (1, 'N'); INSERT INTO mysql.time_zone_name VALUES ('Asia/Manila', 1);
    INSERT INTO mysql.time_zone_transition_type VALUES (1, 0, 28800, 0, 'PST')
    """

  private let game: Game
  private let votes: Votes = Votes()
  private let createdAt: Double = LabClock.now
  private var isRestored: Bool = false
  private var website: LabJob<Void>?

  init(_ game: Game) throws {
    self.game = game
    try game.mesh.rathena.query(LivedInDatabase.statements)
    try game.mesh.rathena.keepDatabaseSetting("event_scheduler = ON")
  }

  deinit { votes.isWanted.store(false, ordering: .relaxed) }

  var confirmedCount: Int { votes.confirmed.withLock { $0.count } }

  /// The website writes to the operator's own server and to each SQL port in turn, whichever is the right one.
  func begin() throws {
    let (mesh, folder) = (game.mesh, game.mesh.rathena.machine.folder)
    let ports = [(mesh.rathena.machine, mesh.rathena.databasePort)] + mesh.hosts.map { ($0.machine, 16_991) }
    let clients = ports.map { machine, port in
      machine.command(
        ["mariadb", "--no-defaults", "--skip-ssl", "-h127.0.0.1", "-P\(port)", "-uflux", "-ppanel", "-Dragnarok"],
        in: folder)
    }
    votes.isWanted.store(true, ordering: .relaxed)
    website = try LabJob { [votes] in
      while votes.isWanted.load(ordering: .relaxed) {
        let voter = votes.lastVoter.add(1, ordering: .relaxed).newValue
        let client = clients[voter % 2 == 0 ? 0 : 1 + voter % (clients.count - 1)]
        let vote = "--execute=UPDATE cp_votes SET points = points + 1 WHERE id = \(voter)"
        if (try? Command.run(client + [vote], folder: folder, within: 3))?.status == 0 {
          votes.confirmed.withLock { $0.append(voter) }
        }
        LabClock.pause(0.15)
      }
    }
  }

  func dismiss() throws {
    votes.isWanted.store(false, ordering: .relaxed)
    try website.take()?.finish()
  }

  /// A restored database lacks the latest votes. Its server gets the settings that the command names.
  func noteRestore() throws {
    isRestored = true
    votes.confirmed.withLock { $0 = [] }
    try game.mesh.rathena.keepDatabaseSetting("event_scheduler = ON")
  }

  func problems() throws -> [String] {
    func rows(_ query: String) throws -> [Substring] { try game.mesh.rathena.query(query) }
    let confirmed = votes.confirmed.withLock { $0 }
    let counted = Set(
      try rows("SELECT id FROM cp_audit JOIN cp_votes USING (id) WHERE points = 1 GROUP BY id HAVING COUNT(*) = 1"))
    let wrong = confirmed.filter { !counted.contains("\($0)") }
    var problems = wrong.isEmpty ? [] : ["the confirmed votes \(wrong.prefix(5)) are lost or doubled"]
    _ = try rows("INSERT DELAYED INTO picklog SET time = NOW()")
    let member = try rows("SELECT cp_twice(id), HEX(name) FROM cp_members")
    if member != ["2\tE9C0"] { problems.append("the website's view gives \(member)") }
    if !isRestored, try rows("SELECT HOUR(CONVERT_TZ('2020-01-01', '+00:00', 'Asia/Manila'))") != ["8"] {
      problems.append("the time zones are missing")
    }
    func ticks() throws -> Int { Int(try rows("SELECT COUNT(*) FROM cp_ticks").joined()) ?? 0 }
    let before = try ticks()
    if before > 2 + Int(LabClock.now - createdAt) / LivedInDatabase.eventPeriod {
      problems.append("the event has run too often")
    }
    try game.loop.wait(for: "the database's event", upTo: 60, every: 0.5) { try ticks() > before }
    return problems
  }
}
