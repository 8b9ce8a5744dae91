import Backups
import Control
import Foundation
import MeshLab
import RathenaTree
import TestTier
import Testing

@Suite("Dumps and loads on a real MariaDB", .serialized, .hasDeadlines)
struct DatabaseCopyTests {
  private static let password = #"a "b\c'#d"#
  /// Text that is invalid in its column's character set, or has no Unicode form, must keep its bytes.
  private static func schema(engine: String) -> String {
    """
    CREATE DATABASE game CHARACTER SET latin1; USE game; SET NAMES binary;
    CREATE TABLE `char` (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(30), title VARCHAR(30) CHARACTER SET euckr,
      guild VARCHAR(30) CHARACTER SET big5, emblem BLOB) ENGINE = \(engine);
    INSERT INTO `char` VALUES (1, x'b0a181275c0d0a', x'c9a1b0a1', x'a55c', x'00ff0d0a1a27');
    CREATE TABLE zeny (amount INT) ENGINE = \(engine); INSERT INTO zeny VALUES (100);
    CREATE TABLE picklog (id INT) ENGINE = MyISAM; INSERT INTO picklog VALUES (1), (2);
    CREATE TRIGGER doubling BEFORE INSERT ON zeny FOR EACH ROW SET NEW.amount = 2 * NEW.amount;
    CREATE VIEW names AS SELECT id FROM `char`;
    CREATE USER 'ro'@'%' IDENTIFIED BY 'a "b\\\\c''#d'; GRANT ALL ON game.* TO 'ro'@'%';
    CREATE USER 'narrow'@'%' IDENTIFIED BY 'n'; GRANT SELECT ON game.zeny TO 'narrow'@'%';
    """
  }
  private static let content =
    "SELECT id, HEX(name), HEX(title), HEX(guild), HEX(emblem) FROM `char`; SELECT * FROM names; "
    + "SHOW CREATE DATABASE game; SHOW GRANTS FOR narrow"

  @Test(arguments: [("MyISAM", true), ("InnoDB", false)])
  func aDatabaseComesBackAsItWasWhenTheDumpBegan(engine: String, hasLogRows: Bool) async throws {
    try await onOwnThread {
      let bench = try BackupBench()
      try bench.shell("mkdir sql")
      let server = try LabDatabase(folder: bench.folder + "/sql")
      defer { server.stop() }
      try server.rows(DatabaseCopyTests.schema(engine: engine))
      let accounts = [("char_server", "ro", DatabaseCopyTests.password), ("map_server", "narrow", "n")]
      let settings = accounts.map {
        "\($0)_ip: 127.0.0.1\n\($0)_port: \(server.port)\n\($0)_id: \($1)\n\($0)_pw: \($2)\n\($0)_db: game\n"
      }
      let unused = "web_server_ip: 127.0.0.1\nweb_server_port: \(server.port)\nweb_server_db: absent\n"
      try LabFiles.write(settings.joined() + unused, to: bench.tree + "/conf/inter_athena.conf")
      try LabFiles.write(
        "[client]\nhost=127.0.0.1\nport=\(server.port)\nuser=\(LabDatabase.user)\npassword=\(LabDatabase.password)\n",
        to: bench.folder + "/admin.cnf")
      try bench.shell("touch tree/conf/login_athena.conf tree/conf/char_athena.conf")
      let (databases, before) = try (
        GameDatabase.all(of: bench.tree), server.rows(DatabaseCopyTests.content, in: "game")
      )

      var skipped: [String] = []
      let backup = try bench.makeBackup { draft in
        let survey = try DatabaseSurvey(databases, clientOptions: nil, replica: nil, into: draft)
        skipped = survey.notes.filter { $0.hasPrefix("warning: left out") }
        for dump in survey.dumps {
          try dump.start()
          #expect(dump.locksTables == (engine == "MyISAM"))
          let write = "SET lock_wait_timeout = 1; UPDATE zeny SET amount = 0"
          #expect(((try? server.rows(write, in: "game")) == nil) == dump.locksTables)
          try dump.awaitGameTables()
          try server.rows(write, in: "game")
          try dump.finish(withLogRows: hasLogRows)
        }
      }
      #expect(skipped.count == 1 && skipped.joined().contains("absent"))

      let load = try DatabaseLoad(backup.manifest.databases[0], of: backup, clientOptions: bench.folder + "/admin.cnf")
      #expect(throws: Fault.self) { try load.requireEmpty() }
      #expect(throws: Fault.self) { try load.requireUnused(by: databases) }
      try server.rows("DROP DATABASE game; DROP USER ro, narrow")
      try load.requireEmpty()
      try load.requireUnused(by: databases)
      for _ in 0..<2 { try load.loadTables() }
      for _ in 0..<2 { try DatabaseLoad.open([load], for: databases) }
      #expect(try server.rows(DatabaseCopyTests.content, in: "game") == before)
      #expect(try server.rows("INSERT INTO zeny VALUES (3); SELECT * FROM zeny", in: "game") == ["100", "6"])
      #expect(try server.rows("SELECT * FROM picklog", in: "game").count == (hasLogRows ? 2 : 0))
    }
  }
}
