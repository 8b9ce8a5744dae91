import Backups
import Configuration
import Control
import Foundation
import HomeHost
import MeshLab
import RathenaTree
import TestTier
import Testing

@Suite("Every value comes back", .serialized, .hasDeadlines)
struct ExactRestoreTests {
  private static func expectEqual(_ one: Set<String>, _ other: Set<String>, _ comment: String) {
    let differences: [String] = one.symmetricDifference(other).sorted().prefix(6).map { String($0.prefix(900)) }
    #expect(differences == [], "\(comment)")
  }

  private static func restoreRandomDatabases(isMySQL: Bool) throws {
    let lab = try RestoreLab(isMySQL: isMySQL)
    for seed in 1...UInt64(tier(quick: 2, full: 25)) {
      try lab.client.run("DROP DATABASE game; CREATE DATABASE game CHARACTER SET latin1; USE game")
      var database = try RandomDatabase(seed: seed, on: lab.client)
      try database.fill()
      let before: Set<String> = try lab.client.image(isExact: true)
      #expect(before.count > 200)
      #expect(try lab.restore(lab.backUp()) + lab.notes == [], "seed \(seed)")
      expectEqual(before, try lab.client.image(isExact: true), "seed \(seed)")
    }
  }

  @Test func aRandomDatabaseOfMariaDB() async throws {
    try await onOwnThread { try ExactRestoreTests.restoreRandomDatabases(isMySQL: false) }
  }

  @Test(.needsMySQL) func aRandomDatabaseOfMySQL() async throws {
    try await onOwnThread { try ExactRestoreTests.restoreRandomDatabases(isMySQL: true) }
  }

  @Test(arguments: 1...UInt64(tier(quick: 1, full: 4)))
  func aRandomDatabaseMovesToFailoverAndBack(seed: UInt64) async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      let own = try SQLClient(port: lab.own.port)
      var database = try RandomDatabase(seed: seed, on: own)
      try database.fill()
      let (before, move) = try (own.image(isExact: false), lab.move(asAdministrator: true))
      let survey: DatabaseMove.Survey = try move.survey()
      #expect(survey.obstacles == [])
      let replica = lab.replica(survey)
      try move.copy(into: replica) { _ in }
      try lab.running(replica) { new in
        try move.close(naming: 16_991)
        try move.catchUp(into: replica) { _ in }
        ExactRestoreTests.expectEqual(before, try new.image(isExact: false), "outward, seed \(seed)")
        try move.pointTree(to: replica.ports.database)
        try move.retire()
      }
      try move.copyBack(from: replica) { _ in }
      try move.reopen()
      try move.cleanUp()
      ExactRestoreTests.expectEqual(before, try own.image(isExact: false), "back, seed \(seed)")
    }
  }

  @Test func aChangedValueStopsTheRestoreBeforeAnyTableShows() async throws {
    try await onOwnThread {
      let lab = try RestoreLab()
      try lab.client.run("CREATE TABLE bank (id INT, zeny INT); INSERT INTO bank VALUES (1, 500), (2, 700)")
      let backup: Backup = try lab.backUp()
      let dump: String = Quoting.shell(backup.folder + "/database-1.sql.gz")
      try lab.bench.shell("zcat \(dump) | sed 's/(1,500),(2,700)/(1,700),(2,500)/' | gzip >new; mv new \(dump)")
      let fault = #expect(throws: Fault.self) { try lab.restore(backup) }
      #expect(fault?.sentence.contains("checksums") == true && fault?.evidence.first?.hasPrefix("bank: ") == true)
      #expect(try lab.client.values("SHOW TABLES FROM game") == ["mesh_restoring_0_0"])
    }
  }

  private static func backUpBrokenObjects(isMySQL: Bool) throws {
    let lab = try RestoreLab(isMySQL: isMySQL)
    try lab.client.run(
      """
      CREATE TABLE votes (id INT, site INT) ENGINE = MyISAM; INSERT INTO votes VALUES (1, 2);
      CREATE VIEW top AS SELECT site FROM votes; CREATE VIEW sound AS SELECT id FROM votes;
      CREATE TRIGGER stale BEFORE INSERT ON votes FOR EACH ROW SET NEW.site = 1; ALTER TABLE votes DROP site;
      CREATE TABLE fileless (id INT) ENGINE = MyISAM; CREATE TABLE merged (id INT) ENGINE = MERGE UNION = (votes);
      CREATE PROCEDURE garbled() DO 1; FLUSH TABLES
      """)
    try lab.bench.shell("rm sql/data/game/fileless.MYI")
    if !isMySQL { try lab.client.run("UPDATE mysql.proc SET body = '(' WHERE name = 'garbled'") }
    let backup: Backup = try lab.backUp()
    for name in ["table game.fileless", "view game.top"] + (isMySQL ? [] : ["procedure game.garbled"]) {
      #expect(lab.notes.contains { $0.contains(name) }, "\(name) in \(lab.notes)")
    }
    try lab.bench.shell("rm -f sql/data/game/fileless.MYD")
    let notes: [String] = try lab.restore(backup)
    for name in ["table game.fileless", "view `top`", "trigger stale"] {
      #expect(notes.contains { $0.replacing("`stale`", with: "stale").contains(name) }, "\(name) in \(notes)")
    }
    #expect(try lab.client.values("SELECT * FROM sound UNION ALL SELECT * FROM merged") == ["1", "1"])
  }

  @Test func brokenObjectsOfMariaDBAreNamedAndStopNothing() async throws {
    try await onOwnThread { try ExactRestoreTests.backUpBrokenObjects(isMySQL: false) }
  }

  @Test(.needsMySQL) func brokenObjectsOfMySQLAreNamedAndStopNothing() async throws {
    try await onOwnThread { try ExactRestoreTests.backUpBrokenObjects(isMySQL: true) }
  }

  @Test func anEarlierBackupOfMariaDBGivesWhatItHasAndNamesTheRest() async throws {
    try await onOwnThread {
      let lab = try RestoreLab()
      try lab.client.run(
        #"""
        SET sql_mode = 'ALLOW_INVALID_DATES';
        CREATE TABLE vouchers (note VARCHAR(9), code UUID, day DATE, six INET6, next INT AS (LENGTH(note)), four INET4);
        INSERT INTO vouchers (note, code, day, six, four) VALUES ('a,'')', UUID(), 20210231, '::1234:5678:9abc', '1.2.3.4'),
        (x'b0a15c', UUID(), NULL, NULL, NULL);
        CREATE TABLE hidden (n INT INVISIBLE, code UUID); INSERT INTO hidden VALUES (UUID()), (UUID());
        CREATE TABLE rates (rate FLOAT) WITH SYSTEM VERSIONING
        """#)
      let query: String = "SELECT HEX(note), vouchers.code, day, six, four, hidden.code FROM vouchers, hidden"
      let before: [String] = try lab.client.values(query)
      #expect(
        try lab.restore(lab.backUpAsBefore()) == [
          "all but six digits of the numbers in the column `rate` of the table `rates` of game",
          "the history of the table `rates` of game",
        ])
      #expect(try lab.client.values(query) == before)
    }
  }

  @Test(.needsMySQL) func anEarlierBackupOfMySQLGivesItsDocuments() async throws {
    try await onOwnThread {
      let lab = try RestoreLab(isMySQL: true)
      try lab.client.run(
        """
        CREATE TABLE carts (n INT, next INT AS (n + 1), items JSON);
        INSERT INTO carts (n, items) VALUES (1, '["é,)"]'), (2, JSON_ARRAY(DATE '2020-01-02', 1.50)), (3, NULL)
        """)
      #expect(try lab.restore(lab.backUp()) == [])
      #expect(lab.notes.count == 1 && lab.notes.joined().hasPrefix("game.carts.items has values that JSON lacks"))
      let before: [String] = try lab.client.values("SELECT * FROM carts")
      #expect(try lab.restore(lab.backUpAsBefore()) == [])
      #expect(try lab.client.values("SELECT * FROM carts") == before)
    }
  }
}
