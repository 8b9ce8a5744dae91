import Control
import Foundation
import MeshLab
import SeededDraws
import Testing

extension NodeTests {
  @Suite("Game logs", .serialized, .enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
  struct GameLogTests {
    /// Only the columns that this test needs; the others count as those of an older rAthena.
    private static func schema(_ database: String) -> String {
      let tables = [
        ("picklog", "id", "time"), ("zenylog", "id", "time"), ("atcommandlog", "atcommand_id", "atcommand_date"),
      ]
      return "CREATE DATABASE IF NOT EXISTS \(database);\n"
        + tables.map {
          "CREATE TABLE IF NOT EXISTS \(database).\($0) (\($1) INT AUTO_INCREMENT PRIMARY KEY, \($2) DATETIME, char_id INT) ENGINE=MyISAM;\n"
        }.joined()
    }

    @Test("a volunteer's rows reach the operator once, through crashes of both nodes and a database error")
    func forwarding() async throws {
      try await onOwnThread {
        let folder = try Lab.scratchFolder()
        defer { Lab.removeScratch(folder) }
        let sql = try LabDatabase(folder: folder, statements: ["home", "volunteer"].map(GameLogTests.schema).joined())
        defer { sql.stop() }
        func write(_ text: String, to path: String) {
          #expect(throws: Never.self) { try text.write(toFile: path, atomically: false, encoding: .utf8) }
        }
        func inter(_ database: String) -> String {
          "log_db_ip: 127.0.0.1\nlog_db_port: \(sql.port)\nlog_db_id: \(LabDatabase.user)\n"
            + "log_db_pw: \(LabDatabase.password)\nlog_db_db: \(database)\n"
        }
        var options = Lab.Options.seeded(binaries: try binaries())
        options.plays = true
        let (lab, _, _) = try LabRun(nodes: 3, options: options, say: { _ in }).start { index, member in
          if index == 0 {
            write(inter("home"), to: member.folder + "/../rathena/conf/inter_athena.conf")
            write("sql_logs: yes\n", to: member.folder + "/../rathena/conf/log_athena.conf")
          } else if index == 1 {
            write(inter("volunteer"), to: folder + "/inter.conf")
            member.settings = ["supervisor.inter_config=\(folder)/inter.conf"]
          }
        }
        defer { lab.stop() }
        let (bridge, volunteer) = (lab.members[0], lab.members[1])
        func report() -> GameLogsReply? { lab.ask(bridge, GameLogsRequest(), within: 5) }
        func expect(_ states: [GameLogsReply.State]) {
          #expect(
            LabClock.wait(upTo: 90, every: 0.5) { report()?.hosts.map(\.state) == states },
            "\(String(describing: report()))")
        }
        func log(_ ids: ClosedRange<Int>) throws {
          try sql.rows(
            "INSERT INTO picklog SELECT NULL, NOW(), seq FROM seq_\(ids.lowerBound)_to_\(ids.upperBound)",
            in: "volunteer")
        }
        func waitForRows(_ count: Int) {
          let arrived = LabClock.wait(upTo: 90, every: 0.2) {
            (try? sql.rows("SELECT COUNT(*) >= \(count) FROM home.p2p_log_origins")) == ["1"]
          }
          #expect(arrived, "\(count) rows: \(String(describing: report()))")
        }

        try sql.rows("INSERT INTO home.picklog VALUES (NULL, NOW(), -1)")
        try log(1...3_000)
        for (count, victim) in [(500, volunteer), (1_500, bridge)] {
          waitForRows(count)
          victim.process?.kill()
          try lab.start(victim)
        }
        waitForRows(3_000)
        expect([.shared, .current, .shared])

        try sql.rows("RENAME TABLE home.picklog TO home.away")
        try log(3_001...3_010)
        expect([.shared, .failed, .shared])
        let screen = try lab.runControl(["bridge", "logs", "--socket", bridge.socket])
        #expect(screen.status == 3 && screen.output.contains("'home.picklog' doesn't exist"), "\(screen.output)")
        try sql.rows("RENAME TABLE home.away TO home.picklog")
        waitForRows(3_010)
        expect([.shared, .current, .shared])

        let stored = try sql.rows(
          """
          SELECT COUNT(*), COUNT(DISTINCT char_id), h.name FROM picklog p LEFT JOIN p2p_log_origins o ON o.log_id = p.id
          LEFT JOIN p2p_log_hosts h USING (host_id, log_table) GROUP BY h.name ORDER BY h.name
          """, in: "home")
        #expect(stored == ["1\t1\tNULL", "3010\t3010\t\(volunteer.name)"])
        let doctor = try lab.runControl(["doctor", "sandbox", "--socket", volunteer.socket])
        #expect(doctor.status == 0 && doctor.output.contains("Landlock"), "\(doctor.output)")
        #expect(lab.stopAll(), "not all ended by themselves with code 0")
      }
    }
  }
}
