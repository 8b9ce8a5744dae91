import Backups
import Configuration
import Control
import Database
import HomeHost
import MeshLab
import RathenaTree
import TestTier
import Testing

@Suite("rAthena's database accounts on a real MariaDB", .serialized, .hasDeadlines)
struct GameAccountTests {
  private static func use(_ user: String, for prefix: String, in lab: LivedInDatabase) throws {
    let settings: [String] = ["ip: 127.0.0.1", "port: \(lab.own.port)", "db: game", "id: \(user)", "pw: \(user)"]
    try LabFiles.write(
      settings.map { "\(prefix)_\($0)\n" }.joined(), to: lab.bench.tree + "/conf/import/inter_conf.txt")
  }

  /// The installer makes namesakes of root and mysql. Neither runs `init_connect` here, because they have all rights.
  @Test(arguments: [("root", true), ("mysql", false)])
  func sessionsStayTheSameOnTheCopy(user: String, skipsHandshake: Bool) async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase(serverOptions: skipsHandshake ? [ReplicaServer.forcedCharacterSet] : [])
      try lab.own.rows(
        """
        SET GLOBAL character_set_server = latin1, GLOBAL init_connect = "SET NAMES 'euckr'; SET @greeting = '$a b'";
        GRANT ALL ON *.* TO \(user)@'127.0.0.1' IDENTIFIED BY '\(user)'; GRANT EXECUTE ON FUNCTION game.twice TO ro@'%';
        GRANT REFERENCES (id, zeny) ON game.`char` TO ro@'%'
        """)
      try GameAccountTests.use(user, for: "map_server", in: lab)
      let move = try lab.move(asAdministrator: true)
      let replica = lab.replica(try move.survey())
      try move.copy(into: replica) { _ in }
      try lab.running(replica) { new in
        for (name, expected) in [(user, skipsHandshake ? "latin1" : "utf8mb4"), ("ro", "euckr")] {
          for port in [lab.own.port, replica.ports.database] {
            #expect(try SQLClient(port: port, user: name).values("SELECT @@character_set_client") == [expected])
          }
        }
        let game = try SQLClient(port: replica.ports.database, user: user)
        try game.run("DELETE FROM votes WHERE id = 1")
        try new.run("SET GLOBAL read_only = 1")
        #expect(throws: DatabaseFailure.self) { try game.run("DELETE FROM votes") }

        #expect(try move.surveyReturn(from: replica).obstacles == [])
        try lab.own.rows(
          """
          SET GLOBAL init_connect = "SET sql_mode = 'ANSI_QUOTES'"; REVOKE DELETE ON game.* FROM ro@'%';
          ALTER USER \(user)@'127.0.0.1' IDENTIFIED BY 'changed'
          """)
        let found: String = try move.surveyReturn(from: replica).obstacles.flatMap { [$0.sentence] + $0.evidence }
          .joined()
        for part in ["instead of euckr", "'ANSI_QUOTES'", "DELETE ON game.*", "(map_server_id) cannot log in"] {
          #expect(found.contains(part), "\(part) in \(found)")
        }
      }
    }
  }

  /// The charter of a mesh that has enabled failover with 0.3.0 has neither option.
  @Test func theOperatorsFileAddsWhatTheCharterLacks() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      try lab.own.rows("SET GLOBAL character_set_server = latin1")
      let move = try lab.move(asAdministrator: true)
      let replica = lab.replica(try move.survey())
      try move.copy(into: replica) { _ in }
      try LabFiles.write(
        "[mysqld]\ninit_connect = \"SET NAMES euckr\"\nskip-character-set-client-handshake\n",
        to: replica.folder.path + "/server.cnf")
      try lab.running(replica) { administrator in
        let query: String = "SELECT @@character_set_client"
        #expect(try SQLClient(port: replica.ports.database, user: "ro").values(query) == ["euckr"])
        #expect(try administrator.values(query) == ["latin1"])
        let own = try replica.connect(within: 300)
        defer { own.close() }
        #expect(try own.rows(query)[0][0] == "utf8mb4")
      }
    }
  }

  @Test func aCopyThatRefusesTheGameFailsBeforeTheSwitch() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      try lab.own.rows(
        """
        CREATE DATABASE audit; CREATE TABLE audit.visits (n INT); GRANT INSERT ON audit.* TO ro@'%';
        SET GLOBAL init_connect = 'INSERT INTO audit.visits VALUES (1)'
        """)
      let move = try lab.move(asAdministrator: true)
      let fault = #expect(throws: Fault.self) { try move.copy(into: lab.replica(move.survey())) { _ in } }
      #expect(fault?.sentence.contains("cannot log in to the copy") == true)
      try SQLClient(port: lab.own.port, user: "ro").run("DELETE FROM votes")
    }
  }

  @Test func oneGrantGivesAllThatSetupAsksFor() async throws {
    try await onOwnThread {
      let lab = try LivedInDatabase()
      try lab.own.rows("GRANT SELECT, INSERT, UPDATE, DELETE ON `gam%`.* TO maps@'%' IDENTIFIED BY 'maps'")
      try GameAccountTests.use("maps", for: "map_server", in: lab)
      let rights = try DatabaseRights(of: lab.bench.tree, interConfiguration: "", sharesLogin: false)
      let fault = DatabaseRights.refusal(rights.lacks(), command: "setup")
      #expect(
        fault.evidence == [
          "`ro` lacks EVENT, LOCK TABLES, SHOW VIEW, TRIGGER on `game`",
          "`maps` lacks ALTER, CREATE, CREATE TEMPORARY TABLES on `game`",
        ])
      try lab.own.rows(String(fault.notes[0].split(separator: "\"")[1]))
      #expect(rights.lacks().isEmpty)
      #expect(try lab.own.rows("SHOW TABLES LIKE 'mesh%'", in: "game") == [])
      try lab.bench.shell(
        "mariadb-dump --no-defaults -h127.0.0.1 -P\(lab.own.port) -uro -pro --loose-skip-ssl --lock-tables --routines "
          + "--events --no-tablespaces --ignore-table=game.ranks --ignore-table=game.best game >dump && grep -q TRIGGER dump"
      )
    }
  }
}
