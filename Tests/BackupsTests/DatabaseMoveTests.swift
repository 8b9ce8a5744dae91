import Backups
import Configuration
import Control
import Database
import Foundation
import HomeHost
import MeshLab
import Synchronization
import TestTier
import Testing

/// Writes as a game and a website do, until the server refuses.
private final class Writer: Sendable {
  private let ending: Mutex<(votes: Int, refusal: String)?> = Mutex(nil)

  init(port: UInt16, seed: UInt32) {
    Thread.detachNewThread { [self] in
      var (state, votes) = (seed, 0)
      do {
        let client = try SQLClient(port: port)
        while true {
          let (one, other) = (rand_r(&state) % 12_000, rand_r(&state) % 12_000)
          let choices = [
            "UPDATE IGNORE `char` SET id = \(other), zeny = zeny + 1 WHERE id = \(one)",
            "REPLACE INTO `char` VALUES (\(one), CONCAT(x'b0a1275c', \(other)), 5)",
            "BEGIN; DELETE FROM `char` WHERE id = \(one); UPDATE votes SET points = 0; ROLLBACK",
            "INSERT DELAYED INTO picklog VALUES (NULL, \(one))",
            "UPDATE visits SET place = IF(n % 2, UPPER(place), NULL) WHERE place = 'pé\(one)' LIMIT 2",
            "LOCK TABLES login WRITE; INSERT INTO login VALUES (); DELETE FROM login WHERE id > 1; UNLOCK TABLES",
          ]
          try client.run(choices[Int(rand_r(&state)) % choices.count])
          try client.run("BEGIN; UPDATE votes SET points = points + 1 WHERE id = 1; SAVEPOINT s; COMMIT")
          votes += 1
          usleep(2_000)
        }
      } catch {
        ending.withLock { $0 = (votes, "\(error)") }
      }
    }
  }

  func end() throws -> (votes: Int, refusal: String) {
    _ = LabClock.wait(upTo: 120) { ending.withLock { $0 != nil } }
    let result = ending.withLock { $0 }
    return try #require(result)
  }
}

@Suite("Moving a lived-in database on a real MariaDB", .serialized, .hasDeadlines)
struct DatabaseMoveTests {
  private static let traces: String = """
    SELECT table_name FROM information_schema.tables WHERE table_name RLIKE '^mesh_|before_failover'
    UNION SELECT trigger_name FROM information_schema.triggers WHERE trigger_name LIKE 'mesh%'
    """

  private static func expectRetiredTables(_ site: SQLClient) throws {
    try site.run("CREATE TABLE IF NOT EXISTS votes (id INT, points INT)")
    for statement in [
      "UPDATE IGNORE votes SET points = 1 WHERE id = 99", "DELETE FROM shop.orders WHERE id = 99", "TRUNCATE votes",
      "INSERT INTO votes VALUES (99, 0)", "ALTER TABLE votes ADD n INT", "DO NEXTVAL(tickets)",
    ] {
      #expect(throws: DatabaseFailure.self, "\(statement)") { try site.run(statement) }
    }
    for table in ["votes WHERE id = 1", "ranks", LivedInDatabase.longName] {
      let failure = #expect(throws: DatabaseFailure.self) { try site.values("SELECT * FROM \(table)") }
      #expect(failure?.description.contains("has moved to port 16991") == true)
    }
    #expect(try site.values("SELECT id FROM votes_before_failover ORDER BY id") == ["1", "2"])
    #expect(site.isFenced("DELETE FROM char_before_failover"))
  }

  @Test(arguments: 1...UInt32(tier(quick: 1, full: 4)))
  func everyConfirmedWriteMovesAndComesBack(seed: UInt32) async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      try lab.own.rows(LivedInDatabase.oddities, in: "game")
      let (move, site) = try (lab.move(asAdministrator: true), SQLClient(port: lab.own.port))
      let survey = try move.survey()
      #expect(survey.obstacles == [] && survey.runsEvents)
      for part in ["Copy game, shop (", "the game's: forum", "already: game.broken", "flux@%"] {
        #expect(survey.steps.contains { $0.contains(part) }, "\(part) in \(survey.steps)")
      }
      #expect(try site.values(DatabaseMoveTests.traces) == [])

      let (replica, writer) = (lab.replica(survey), Writer(port: lab.own.port, seed: seed))
      try move.copy(into: replica) { _ in }
      try site.run(
        """
        TRUNCATE emptied; INSERT INTO emptied VALUES (7); ALTER TABLE altered CHANGE id number BIGINT;
        INSERT INTO altered VALUES (8); RENAME TABLE renamed TO archive; CREATE TABLE renamed LIKE archive;
        DELETE FROM votes WHERE id = 3; UPDATE prices SET n = 2; ALTER TABLE months TRUNCATE PARTITION a;
        UPDATE `odd ``é'` SET n = NEXTVAL(tickets) WHERE id = 0; UPDATE shop.orders SET id = 2;
        INSERT INTO loginlog VALUES (20210101, 'a'), (20220101, 'a'); UPDATE emblems SET guild = -guild WHERE guild > 1;
        UPDATE visits SET n = -n WHERE n IN (7, 500); CREATE VIEW latest AS SELECT number FROM altered
        """)
      var content: Set<String> = []
      try lab.running(replica) { new in
        #expect(try new.values("SHOW EVENTS") + new.values("SHOW TRIGGERS") == [])
        // Only the changed rows are copied again, so these stay.
        try new.run("INSERT INTO `char` VALUES (-1, 'witness', 0)")
        try new.run("INSERT INTO loginlog VALUES (20190101, 'a'); INSERT INTO emblems VALUES ('w', 0)")
        try move.close(naming: 16_991)
        for _ in 0..<2 { try move.catchUp(into: replica) { _ in } }
        #expect(try new.values("DELETE FROM `char` WHERE id = -1 RETURNING name") == ["witness"])
        #expect(try new.values("DELETE FROM loginlog WHERE time = 20190101 RETURNING ip") == ["a"])
        #expect(try new.values("DELETE FROM emblems WHERE guild = 0 RETURNING world") == ["w"])
        let (votes, refusal) = try writer.end()
        #expect(refusal.hasSuffix("this database has moved to port 16991"))
        #expect(try new.content().symmetricDifference(site.content()) == [])
        #expect(site.isFenced("INSERT IGNORE INTO renamed VALUES (1)") && site.isFenced("DELETE FROM shop.orders"))
        let moved = try SQLClient(port: replica.ports.database)
        #expect(try moved.values("SELECT points, @@time_zone FROM votes WHERE id = 1") == ["\(votes)", "Rune/Midgard"])

        try move.pointTree(to: replica.ports.database)
        for _ in 0..<2 { try lab.move(asAdministrator: true).retire() }
        try DatabaseMoveTests.expectRetiredTables(site)
        try moved.run("UPDATE `char` SET zeny = 9 LIMIT 1; DROP TABLE archive; CREATE VIEW newest AS SELECT 1")
        try new.run("CREATE USER bot@'%' IDENTIFIED BY 'bot'; GRANT SELECT ON newest TO bot@'%'")
        let back = try move.surveyReturn(from: replica)
        #expect(back.obstacles == [] && back.steps.joined().contains("lacks: game.archive_before_failover"))
        #expect(!back.steps.joined().contains("game.votes"))
        content = try new.content()
      }

      try lab.move(asAdministrator: true).copyBack(from: replica) { _ in }
      #expect(try site.content().symmetricDifference(content) == [])
      #expect(try SQLClient(port: lab.own.port, user: "bot").values("SELECT * FROM newest") == ["1"])
      #expect(site.isFenced("DELETE FROM login"))
      try lab.move(asAdministrator: false).reopen()
      try site.run("DELETE FROM login")
      // This account cannot see the triggers in `shop`, so it must leave their table alone.
      try lab.own.rows("GRANT ALL ON game.* TO ro@'%'")
      #expect(throws: Fault.self) { try lab.move(asAdministrator: false).cleanUp() }
      try site.run("LOCK TABLES shop.orders WRITE; DELETE FROM shop.orders; UNLOCK TABLES")
      try move.cleanUp()
      #expect(try site.values(DatabaseMoveTests.traces) == [])
    }
  }

  @Test func aBusyLogTableKeepsEveryDelayedRow() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      let (move, port) = (try lab.move(asAdministrator: true), lab.own.port)
      try move.copy(into: lab.replica(move.survey())) { _ in }
      let (begun, ended) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
      let rows: Mutex<Result<Int, any Error>> = Mutex(.success(0))
      Thread.detachNewThread {
        let result = Result {
          let (reader, game) = try (SQLClient(port: port), SQLClient(port: port))
          func locks() throws -> Int { try Int(game.values("SHOW GLOBAL STATUS LIKE 'Com_lock_tables'")[1]) ?? 0 }
          try reader.run("BEGIN; DO (SELECT MAX(amount) FROM picklog)")
          // More than the move tries before it would wait for another table.
          let enough = try locks() + 200
          begun.signal()
          var count = 0
          while try locks() < enough {
            try game.run("INSERT DELAYED INTO picklog VALUES ()")
            count += 1
          }
          try reader.run("COMMIT")
          return count
        }
        rows.withLock { $0 = result }
        for semaphore in [begun, ended] { semaphore.signal() }
      }
      begun.wait()
      try move.cleanUp()
      try #require(ended.wait(timeout: .now() + 60) == .success)
      let count = try rows.withLock { $0 }.get()
      #expect(try SQLClient(port: port).values("SELECT COUNT(*) FROM picklog") == ["\(count)"])
    }
  }

  @Test func anOrdinaryAccountLearnsEveryCureAndSurvivesInterruptions() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      let move = try lab.move(asAdministrator: false)
      try move.reopen()
      try lab.own.rows(
        """
        CREATE TABLE pages (book INT, page INT AUTO_INCREMENT, PRIMARY KEY (book, page)) ENGINE = MyISAM
        """, in: "game")
      let notes: [String] = try move.survey().obstacles.flatMap(\.notes)
      let cures: [Substring] = notes.flatMap { $0.split(separator: "un:  ").dropFirst() }
      #expect(cures.count == 3)
      try lab.own.rows(cures.joined(separator: ";"))
      let survey = try move.survey()
      #expect(survey.obstacles == [] && survey.steps.joined().contains("flux@%"))
      let replica = lab.replica(survey)
      try move.copy(into: replica) { _ in }

      var site = try SQLClient(port: lab.own.port)
      try site.run("BEGIN; UPDATE votes SET points = 1")
      #expect(#expect(throws: Fault.self) { try move.close(naming: 1) }?.sentence.contains("transaction") == true)
      try move.reopen()
      try site.run("COMMIT; BEGIN")
      #expect(try site.values("SELECT SUM(points) FROM votes") == ["3"])
      try move.close(naming: 1)
      // An older snapshot does not hide the fence, and the refused transaction does not keep it closed.
      #expect(throws: DatabaseFailure.self) { try site.run("UPDATE votes SET points = 2") }
      try move.reopen()
      try site.run("COMMIT; UPDATE votes SET points = 3; FLUSH TABLES")

      try move.close(naming: 1)
      lab.own.stop()
      try lab.running(replica) { _ in
        #expect(try move.surveyReturn(from: replica).obstacles.flatMap(\.notes).joined().contains("Start that server"))
        try lab.own.start()
        let fault = #expect(throws: Fault.self) { try move.catchUp(into: replica) { _ in } }
        #expect(fault?.sentence.contains("restarted") == true)
      }
      site = try SQLClient(port: lab.own.port)
      #expect(site.isFenced("DELETE FROM login"))
      try move.reopen()
      try site.run("UPDATE `char` SET zeny = 1 LIMIT 1")

      try move.copy(into: replica) { _ in }
      try move.close(naming: 1)
      try lab.running(replica) { new in
        try move.catchUp(into: replica) { _ in }
        #expect(try new.content().symmetricDifference(site.content()) == [])
        try SQLClient(port: replica.ports.database, user: "ro").run("UPDATE `char` SET zeny = 2 LIMIT 1")
      }
    }
  }

  @Test func aFailoverWithoutAFenceIsUndoneOnceNoAttachmentIsInFlight() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      try lab.own.rows("GRANT ALL ON game.* TO ro@'%'; /*M!110300 REVOKE SHOW CREATE ROUTINE ON game.* FROM ro@'%' */")
      let (first, site) = try (lab.move(asAdministrator: true), SQLClient(port: lab.own.port))
      let unreadable = try lab.move(asAdministrator: false).survey().obstacles
      #expect(
        unreadable.map { $0.sentence.contains("game.twice") && $0.notes.joined().contains("mysql.proc") } == [true])
      let replica = lab.replica(try first.survey())
      try first.copy(into: replica) { _ in }
      try first.pointTree(to: replica.ports.database)
      // This is how release 0.2.0 left the operator's server.
      try first.cleanUp()
      try site.run("RENAME TABLE login TO login_before_failover, `char` TO char_before_failover")
      let move = try lab.move(asAdministrator: false)
      var content: Set<String> = []
      try lab.running(replica) { new in
        try new.run(
          """
          CREATE TABLE mail (id INT KEY, send_id INT, send_name TEXT, dest_id INT, time INT, zeny INT);
          CREATE TABLE mail_attachments (id INT KEY); CREATE TABLE char_reg_num (char_id INT, `key` TEXT, `index` INT, value INT)
          """)
        let tables = try GameTables(HomeGame(root: lab.bench.tree, ports: replica.ports), on: new.connection)
        _ = try tables.reconcileMail()
        try new.run("ALTER TABLE mail_attachments ADD durability INT")
        try tables.followAttachments()
        try new.run(
          """
          INSERT INTO mail VALUES (1, 1, '', 2, 0, 50); INSERT INTO mail_attachments VALUES (1, 9);
          INSERT INTO char_reg_num VALUES (2, 'mesh_mail', 1, 3); UPDATE mail SET zeny = 0; DELETE FROM mail_attachments
          """)
        #expect(try move.surveyReturn(from: replica).obstacles == [])
      }
      let refusal: Fault? = #expect(throws: Fault.self) { try move.copyBack(from: replica) { _ in } }
      #expect(refusal?.sentence.contains("attachment") == true)
      try lab.running(replica) { new in
        _ = try GameTables(HomeGame(root: lab.bench.tree, ports: replica.ports), on: new.connection).reconcileMail()
        // The char-server refuses this request, so the mail keeps its attachment.
        try new.run("INSERT INTO char_reg_num VALUES (2, 'mesh_mail', 1, 3)")
        content = try new.content()
      }
      for round in 0..<2 {
        // As after an interrupted undo.
        try move.retire()
        if round == 1 { try site.run("CREATE TABLE only_here SELECT 5 id") }
        try move.copyBack(from: replica) { step in
          // An empty table would confirm this statement.
          if step.hasPrefix("copying") { #expect(throws: (any Error).self) { try site.run("DELETE FROM votes") } }
        }
      }
      #expect(try site.values("SELECT zeny, best.* FROM best, mail JOIN mail_attachments USING (id)") == ["50", "4"])
      #expect(try site.values("SELECT durability FROM mail_attachments") == ["9"])
      #expect(site.isFenced("DELETE FROM votes"))
      try lab.running(replica) { new throws in #expect(try new.content() == content) }
      try move.cleanUp()
      try site.run("INSERT DELAYED INTO picklog VALUES (); INSERT INTO only_here VALUES (6)")
      #expect(try site.values("SELECT id FROM only_here") == ["5", "6"])
      #expect(try site.values(DatabaseMoveTests.traces) == [])
    }
  }
}
