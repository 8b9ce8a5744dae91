import Foundation
import HomeHost
import MeshLab
import Testing

@Suite(
  "mesh-sql-errors.so in a client of a real MariaDB", .enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
final class SQLErrorLibraryTests {
  private let begin: String = "SELECT `key`, `index`, `value` FROM `variables` WHERE `account_id`='2147483646'"
  private let end: String = "SELECT `key`, `index`, `value` FROM `variables` WHERE `account_id`='2147483645'"
  private let clean: String = "mesh_sql|0|ok"
  private let duplicate: String = "INSERT INTO `items`(`from`, `nameid`) VALUES (1, 512)"
  private let folder: String
  private let database: LabDatabase

  init() throws {
    folder = try Lab.scratchFolder()
    database = try LabDatabase(folder: folder)
  }

  deinit {
    database.stop()
    Lab.removeScratch(folder)
  }

  /// One test, because a database takes seconds to make.
  @Test func markersReportErrorsAndLostWritesEndTheClient() throws {
    try database.rows(
      "CREATE DATABASE game; CREATE TABLE game.items (`from` INT PRIMARY KEY, nameid INT); "
        + "INSERT INTO game.items (`from`) VALUES (1), (2)")
    let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path
    let source = tests + "/../../Sources/Programs/mesh-sql-errors/sql_errors.c"
    for words in [
      ["-O2", "-shared", "-fPIC", "-o", "errors.so", source], ["-o", "client", tests + "/sql_client.c", "-lmariadb"],
    ] {
      #expect(try run(["cc", "-Wall", "-Wextra"] + words) == [])
    }
    try checkReports()
    try checkLookalikes()
    try checkExits()
    try checkSharedLogin()
    for engine in ["MyISAM", "InnoDB"] {
      for mode in ["STRICT_TRANS_TABLES", "TRADITIONAL"] { try checkUnfitValues(engine: engine, mode: mode) }
    }
    try checkLimitsOfFitting()
  }

  private func checkUnfitValues(engine: String, mode: String) throws {
    for value in UnfitValue.all {
      for form in [value.statement, "?" + value.statement] {
        let table = "CREATE TEMPORARY TABLE t (\(value.columns)) CHARSET ascii ENGINE \(engine)"
        let lines = try client(
          [
            table, value.setUp, "SET sql_mode = '\(mode)'", "SET @mode = @@sql_mode", begin, form, end,
            "SELECT @mode = @@sql_mode", "SELECT * FROM t",
          ], program: value.columns.contains("`key`") ? "./login-server" : "./client")
        let comment: Comment = "\(engine), \(mode), \(form): \(lines)"
        let answers = Array(lines.dropFirst(value.error == 0 ? 1 : 2))
        try #require(answers.count >= 2 && lines.contains("failed") == (value.error != 0), comment)
        #expect(answers[0].hasPrefix("mesh_sql|\(value.error)|t\t") && answers[0].contains(value.report), comment)
        #expect(answers[1] == "1" && (value.error != 0 || Array(answers.dropFirst(2)) == value.rows), comment)
      }
    }
  }

  private func checkLimitsOfFitting() throws {
    func reports(_ statements: String...) throws -> [String] {
      try client(statements).filter { $0 != clean }.map { String($0.prefix { $0 != "\t" }) }
    }
    try database.rows(
      """
      USE game; CREATE TABLE bag (nameid SMALLINT, refine TINYINT); CREATE TABLE delays (skill INT PRIMARY KEY, tick INT);
      CREATE TABLE small (n INT) ENGINE MEMORY MAX_ROWS 1; CREATE TABLE audited (n INT);
      CREATE TRIGGER audit BEFORE INSERT ON audited FOR EACH ROW INSERT INTO bag VALUES (1, 300)
      """)
    #expect(try reports("INSERT INTO bag VALUES (1, 300)") == ["failed"], "outside a save")
    #expect(try reports(begin, "INSERT INTO delays (skill, tick) VALUES (1, 1), (1, 1)", end) == [])
    #expect(
      try reports(begin, "INSERT INTO small SELECT * FROM seq_1_to_100000", end) == ["failed", "mesh_sql|1114|small"])
    let names = "CREATE TEMPORARY TABLE names (`key` CHAR(9)) CHARSET latin1"
    #expect(try reports(names, begin, "DELETE FROM names WHERE `key` = '가'", end) == ["mesh_sql|0|names"])
    for verb in ["INSERT", "REPLACE"] {
      #expect(try reports(begin, verb + " INTO audited VALUES (1)", end) == ["failed", "mesh_sql|1264|audited"])
    }
    // The database lists only 64 warnings at first.
    for (item, second) in [(512, ["mesh_sql|0|bag"]), (70_000, ["failed", "mesh_sql|1264|bag"])] {
      let many =
        "INSERT INTO bag (nameid, refine) VALUES " + String(repeating: "(1, 300), ", count: 70) + "(\(item), 0)"
      #expect(try reports(begin, many, begin, many, end) == ["failed", "mesh_sql|2000|bag"] + second)
    }
  }

  /// Another game's save comes between a failed statement and the end of its save. A marker has two queries.
  private func checkSharedLogin() throws {
    try #require(symlink("client", folder + "/login-server") == 0)
    let statements = [begin, begin, duplicate, begin, begin, end, end, end, end, begin]
    let lines = try client(statements, program: "./login-server")
    #expect(lines.suffix(3) == ["mesh_sql|1062|items\tDuplicate entry '1' for key 'PRIMARY'", clean, clean])
  }

  private func checkReports() throws {
    #expect(try client([begin, "SELECT `from` FROM items", "?SELECT 1", end]) == [clean, "1", "2", clean])
    // The second row fails, after the query has succeeded.
    let late = "SELECT `from`, (SELECT 1 FROM items b WHERE b.`from` <= a.`from`) FROM items a"
    let failures = [
      duplicate: "1062|items\tDuplicate entry '1' for key 'PRIMARY'",
      "UPDATE `game`.`gone` SET a = 1": "1146|gone\tTable 'game.gone' doesn't exist",
      #"SELECT 'a\' FROM b' from gone"#: "1146|gone\tTable 'game.gone' doesn't exist",
      late: "1242|items\tSubquery returns more than 1 row",
      signal(1_644, String(repeating: "é", count: 128)): "1644|\t" + String(repeating: "é", count: 124),
    ]
    for (statement, report) in failures {
      for form in [statement, "?" + statement] {
        let lines = try client([begin, form, "nonsense", end, end])
        #expect(lines == [clean, "failed", "failed", "mesh_sql|" + report, clean], "\(form)")
      }
    }
    let dead = try client(["KILL CONNECTION_ID()", begin, "DELETE FROM items", end])
    try #require(dead.count == 4)
    #expect(dead[1] != clean && ["2006", "2013"].contains { dead[3].hasPrefix("mesh_sql|\($0)|items\t") })
  }

  /// These reach the database, which has no such table.
  private func checkLookalikes() throws {
    let others = [
      end + " OR 1", " " + end, end.replacing("645", with: "644"), end.replacing("account_id", with: "char_id"),
      end.replacing(" WHERE", with: " WHERE `key`='` WHERE"), String(end.prefix(38)),
    ]
    #expect(try client(others) == others.map { _ in "failed" })
    #expect(try client(["SELECT \"\(end)\""]) == [end])
  }

  private func checkExits() throws {
    let causes: [Int: LostWrite] = [
      1_213: .deadlock, 1_205: .lockTimeout, 1_114: .full, 1_053: .disconnected, 1_290: .readOnly, 1_040: .unreachable,
      1_317: .killed,
    ]
    for (number, cause) in causes {
      let failure = signal(number, "why")
      let lines = try client(
        [begin, failure, end, duplicate, failure, "SELECT 1"], environment: [LostWrite.setting], exit: cause.rawValue)
      #expect(Array(lines.dropLast()) == [clean, "failed", "mesh_sql|\(number)|\twhy", "failed"])
      #expect(lines.last?.hasSuffix("error \(number): why") == true)
    }
    #expect(try client([signal(1_213, "why"), begin]) == ["failed", "mesh_sql|1213|\twhy"])
  }

  private func signal(_ number: Int, _ message: String) -> String {
    "SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = \(number), MESSAGE_TEXT = '\(message)'"
  }

  private func client(_ statements: [String], program: String = "./client", environment: [String] = [], exit: Int32 = 0)
    throws -> [String]
  {
    let words = ["LD_PRELOAD=./errors.so", program, "socket", LabDatabase.user, LabDatabase.password]
    return try run(environment + words + statements, exit: exit)
  }

  private func run(_ words: [String], exit: Int32 = 0) throws -> [String] {
    let log = folder + "/output"
    unlink(log)
    let process = try LabProcess(
      name: "env", executable: "/usr/bin/env", arguments: ["-C", folder] + words, logPath: log)
    let ending = process.waitForEnding(within: 120)
    try #require(ending == .exited(exit), "\(process.logTail())")
    return try String(contentsOfFile: log, encoding: .utf8).split(separator: "\n").map(String.init)
      .filter { !$0.hasPrefix("[Notice]: athena-mesh: ") }
  }
}
