import Backups
import Control
import Database
import Foundation
import MeshLab
import RathenaTree
import TestTier
import Testing

/// A server with a game, a website and what an operator has added over the years.
private final class LivedInServer {
  private static let schema: String = """
    SET NAMES utf8mb4; CREATE DATABASE game; CREATE DATABASE `web site`;
    CREATE USER ro@'%' IDENTIFIED BY 'r "#\\\\o', flux@'%' IDENTIFIED BY 'f', `o TO d`@'10.0.0.9' IDENTIFIED BY 'o', forum;
    GRANT ALL ON game.* TO ro; GRANT ALL ON *.* TO flux; GRANT ALL ON forum.* TO forum;
    /*M!110300 REVOKE SHOW CREATE ROUTINE ON game.* FROM ro */;
    CREATE DEFINER = flux@'%' VIEW `web site`.one AS SELECT 1 AS n;
    USE game; CREATE SEQUENCE numbers;
    CREATE TABLE votes (id INT PRIMARY KEY DEFAULT NEXTVAL(numbers), points INT, old INT);
    CREATE TABLE `a``é b` (id INT, note TEXT, FOREIGN KEY (id) REFERENCES votes (id) ON DELETE CASCADE);
    INSERT INTO votes (points) VALUES (5); INSERT INTO `a``é b` VALUES (1, ';\\nDELIMITER ;;\\n');
    CREATE TABLE picklog (id INT) ENGINE = MyISAM; CREATE TABLE gone (id INT);
    CREATE TABLE big SELECT seq, MD5(seq) FROM seq_1_to_50000;
    CREATE ROLE reader; GRANT SELECT (old, points), INSERT ON votes TO reader; GRANT SELECT ON gone TO reader;
    GRANT reader TO `o TO d`@'10.0.0.9'; SET DEFAULT ROLE reader FOR `o TO d`@'10.0.0.9';
    DROP TABLE gone; ALTER TABLE votes DROP old;
    CREATE DEFINER = flux@'%' FUNCTION twice(n INT) RETURNS INT DETERMINISTIC RETURN 2 * n;
    CREATE DEFINER = flux@'%' VIEW score AS SELECT twice(points) + n AS total FROM votes, `web site`.one;
    CREATE DEFINER = flux@'%' VIEW top AS SELECT total FROM score;
    CREATE DEFINER = `mesh-admin`@'127.0.0.1' TRIGGER audit AFTER UPDATE ON votes FOR EACH ROW
    INSERT INTO `picklog` VALUES (NEW.points);
    CREATE DEFINER = flux@'%' EVENT copied ON SCHEDULE EVERY 1 DAY DISABLE ON SLAVE DO DELETE FROM picklog;
    CREATE EVENT paused ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM picklog;
    SET GLOBAL sql_mode = '', GLOBAL time_zone = '+09:00';
    """

  let bench: BackupBench
  let server: LabDatabase
  let databases: [GameDatabase]

  init() throws {
    bench = try BackupBench()
    try bench.shell("mkdir sql; touch tree/conf/login_athena.conf tree/conf/char_athena.conf")
    server = try LabDatabase(folder: bench.folder + "/sql")
    let settings = ["ip: 127.0.0.1", "port: \(server.port)", "id: ro", ##"pw: r "#\o"##, "db: game"]
    try LabFiles.write(settings.map { "char_server_\($0)\n" }.joined(), to: bench.tree + "/conf/inter_athena.conf")
    databases = try GameDatabase.all(of: bench.tree)
    try server.rows(LivedInServer.schema)
    try LabFiles.write(
      "[client]\nhost=127.0.0.1\nport=\(server.port)\nuser=\(LabDatabase.user)\npassword=\(LabDatabase.password)\n",
      to: options)
  }

  deinit { server.stop() }

  var options: String { bench.folder + "/admin options.cnf" }

  func backUp(with options: String) throws -> Backup {
    try bench.makeBackup { [self] draft in
      for dump in try DatabaseSurvey(databases, clientOptions: nil, replica: (server.port, options), into: draft).dumps
      {
        try dump.start()
        try dump.awaitGameTables()
        try dump.finish(withLogRows: true)
      }
    }
  }

  func dropAccounts() throws { try server.rows("DROP USER ro, flux, `o TO d`@'10.0.0.9', forum; DROP ROLE reader") }

  func query(_ text: String, as user: String, _ password: String) throws -> String {
    let words = [
      "mariadb", "--no-defaults", "-Nh127.0.0.1", "-P\(server.port)", "-u" + user, "-p" + password, "game", "-e", text,
    ]
    return try bench.shell(words.map(Quoting.shell).joined(separator: " ") + " 2>/dev/null || echo refused")
  }
}

@Suite("Accounts, definers and settings on a real MariaDB", .serialized, .hasDeadlines)
struct LivedInRestoreTests {
  @Test(arguments: [false, true])
  func aRestoreShowsNothingEarlyAndOverwritesNothingLater(isOfEarlierRelease: Bool) async throws {
    try await onOwnThread {
      let home = try LivedInServer()
      defer { withExtendedLifetime(home) {} }
      let (server, folder) = (home.server, try home.backUp(with: home.options).folder)
      if isOfEarlierRelease { try home.bench.shell(#"sed -i 's/"server_/"unknown_/' backups/*/manifest.json"#) }
      try home.dropAccounts()
      try server.rows(
        "DROP DATABASE game; DROP DATABASE `web site`; SET GLOBAL sql_mode = DEFAULT, GLOBAL time_zone = SYSTEM")
      let backup = try Backup(at: folder)
      let loads = try backup.manifest.databases.map { try DatabaseLoad($0, of: backup, clientOptions: home.options) }
      let wanted =
        isOfEarlierRelease ? ["UNLOCK: flux@%", "event_scheduler=ON"] : [#"sql_mode=""  default_time_zone="+09:00""#]
      for text in wanted { #expect(loads[0].advice.joined().contains(text)) }

      for load in loads + loads {
        try load.requireTimeZones()
        try load.loadTables()
        try load.flush()
      }
      #expect(try server.rows("SHOW TABLES", in: "game").filter { !$0.hasPrefix("mesh_restoring_") } == ["numbers"])
      for _ in 0..<2 {
        try DatabaseLoad.open(loads, for: home.databases)
        try server.rows("UPDATE votes SET points = points + 1", in: "game")
      }
      #expect(try server.rows("SELECT * FROM top; SELECT * FROM picklog; SHOW EVENTS", in: "game") == ["15", "6", "7"])
      #expect(try home.query("SELECT points FROM votes", as: "flux", "f") == (isOfEarlierRelease ? "refused\n" : "7\n"))
      #expect(try server.rows("SELECT COUNT(*) FROM big", in: "game") == ["50000"])
      let count = "SET NAMES utf8mb4; SELECT COUNT(*) FROM `a``é b`;"
      #expect(try server.rows("\(count) DELETE FROM votes; \(count)", in: "game") == ["1", "0"])
      for load in loads + loads { try load.startEvents() }
      let events = try server.rows("SELECT name, definer, status FROM event ORDER BY name")
      #expect(events == ["copied\tflux@%\tENABLED", "paused\tall@%\tDISABLED"])
    }
  }

  @Test func anUnreadableRoutineIsReportedWithItsCure() async throws {
    try await onOwnThread {
      let home = try LivedInServer()
      try home.bench.shell("touch empty.cnf")
      let backup = try home.backUp(with: home.bench.folder + "/empty.cnf")
      let load = try DatabaseLoad(backup.manifest.databases[0], of: backup, clientOptions: home.options)
      #expect(load.omissions.contains { $0.contains("function game.twice") && $0.contains("--client-options") })
    }
  }

  @Test func onTheReplicatedServerAccountsAreLocalAndObeyReadOnly() async throws {
    try await onOwnThread {
      let home = try LivedInServer()
      defer { withExtendedLifetime(home) {} }
      let logins = home.databases[0].logins
      let best = try DatabaseAdministrator(of: logins[0], clientOptions: nil)
      #expect(best.source == (geteuid() == 0 ? .root(socket: home.server.folder + "/socket") : .game))
      // As Notepad saves it. rAthena's account could not do what follows.
      let marked = "\u{feff}" + (try String(contentsOfFile: home.options, encoding: .utf8))
      try Data(marked.utf8).write(to: URL(filePath: home.options + ".txt"))
      let connection = try DatabaseAdministrator(of: logins[0], clientOptions: home.options + ".txt").connect()
      defer { connection.close() }
      let accounts = try ServerAccounts(of: ["game"], logins: logins, on: connection)
      #expect(accounts.isComplete && !accounts.names.contains(AccountName("forum@%")))
      try home.dropAccounts()
      for statement in accounts.statements(for: .replicated, logins: logins) { try connection.execute(statement) }
      try logins[0].connect().close()
      #expect(try home.query("SELECT points FROM votes", as: "o TO d", "o") == "5\n")
      #expect(try home.query("SELECT id FROM votes", as: "o TO d", "o") == "refused\n")
      #expect(try home.query("UPDATE votes SET points = 6", as: "flux", "f") == "")
      try connection.execute("SET GLOBAL read_only = ON")
      #expect(try home.query("UPDATE votes SET points = 7", as: "flux", "f") == "refused\n")
    }
  }
}
