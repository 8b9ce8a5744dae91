import Database
import Foundation
import GameLogs
import MeshLab
import RathenaTree
import Testing

/// The databases `home` and `volunteer`, each with a shard's shop and the settings of a tree.
private struct TableBench {
  static let shard: String = "vendings_00000000000000a1"

  let sql: LogBench
  private let folder: String = LogServer.current?.folder ?? ""

  init() throws {
    sql = try LogBench()
    for database in ["home", "volunteer"] {
      try sql.run(
        "CREATE TABLE \(database).vendings (id INT PRIMARY KEY, title VARCHAR(80), sit INT NOT NULL) ENGINE=MyISAM",
        "CREATE TABLE \(database).\(Self.shard) LIKE \(database).vendings",
        "INSERT INTO \(database).\(Self.shard) VALUES (1, 'Zoë', 7)")
    }
    try FileManager.default.createDirectory(atPath: folder + "/conf", withIntermediateDirectories: true)
    try LabFiles.write("feature.roulette: on\n", to: folder + "/conf/battle_athena.conf")
  }

  private func tables(_ database: String, as user: String = LabDatabase.user) throws -> [CopiedTables] {
    let access = [
      "ip: 127.0.0.1", "port: \(LogServer.current?.port ?? 1)", "id: \(user)", "pw: \(LabDatabase.password)",
      "db: \(database)",
    ]
    let lines = access.map { "map_server_\($0)\nlog_db_\($0)\n" }
    try LabFiles.write(lines.joined() + "mapreg_table: globals\n", to: folder + "/conf/inter_athena.conf")
    return try CopiedTables.all(of: folder, interConfiguration: "")
  }

  func report() throws -> TableReport { try TableReport(TableSource.report(of: tables("home")).bytes) }

  func follow(in database: String = "volunteer", isPrivate: Bool = true, as user: String = LabDatabase.user) throws
    -> TableReport
  {
    try TableReport(TableSink.follow(report(), in: tables(database, as: user), isPrivate: isPrivate).bytes)
  }

  func columns(_ table: String) throws -> [String] { try sql.text("SHOW COLUMNS FROM \(table)") }

  /// Runs a printed command, with the test's administrator.
  func obey(_ report: TableReport) throws {
    let script = #"mariadb() { command mariadb --no-defaults "${@:1:4}" -u "$u" -p"$p" "${@:8}"; }; u=$0 p=$1; "#
    let arguments = ["-c", script + report.command, LabDatabase.user, LabDatabase.password]
    let shell = try LabProcess(name: "fix", executable: "/bin/bash", arguments: arguments, logPath: folder + "/fix.log")
    #expect(shell.waitForEnding(within: 60) == .exited(0), "\(shell.logTail())")
  }
}

extension ForwardingTests {
  @Test("shop tables at home and in a private database follow each kind of change, and keep their rows")
  func alteredShopTables() throws {
    let bench = try TableBench()
    for (change, row) in [
      ("ADD `it``em` INT NOT NULL DEFAULT 5 AFTER id", "1|5|Zoë|7"), ("CHANGE sit pose BIGINT", "1|5|Zoë|7"),
      ("MODIFY pose BIGINT FIRST", "7|1|5|Zoë"), ("DROP `it``em`", "7|1|Zoë"),
      ("DROP PRIMARY KEY, ADD PRIMARY KEY (id, pose), ADD UNIQUE (title)", "7|1|Zoë"),
      ("CONVERT TO CHARACTER SET latin1, ADD twice INT AS (id * 2)", "7|1|Zoë|2"),
    ] {
      try bench.sql.run("ALTER TABLE home.vendings \(change)")
      for database in ["home", "volunteer"] {
        #expect(try bench.follow(in: database, isPrivate: database != "home") == TableReport())
        #expect(try bench.columns("\(database).\(TableBench.shard)") == bench.columns("home.vendings"), "\(change)")
        #expect(try bench.sql.text("SELECT * FROM \(database).\(TableBench.shard)") == [row])
      }
    }
    let titles = ["home", "volunteer"].map { "SELECT HEX(title) FROM \($0).\(TableBench.shard)" }
    #expect(try titles.flatMap(bench.sql.text) == ["5A6FEB", "5A6FC3AB"])
    let before = try bench.sql.text("SHOW GLOBAL STATUS LIKE 'Com_alter_table'")
    _ = try (bench.follow(), bench.follow(in: "home", isPrivate: false))
    #expect(try bench.sql.text("SHOW GLOBAL STATUS LIKE 'Com_alter_table'") == before)
  }

  @Test(
    "a private database gets renamed tables, a fork's log types and the roulette's prizes, and no log row is doubled")
  func otherTables() throws {
    let bench = try TableBench()
    let first = try bench.report()
    try bench.sql.run("INSERT IGNORE INTO volunteer.zenylog VALUES (1, NOW(), 1, 2, 'Z', 1, '')")
    try bench.sql.forward()
    #expect(try TableRequest(TableRequest(having: first.bytes).bytes).has(bench.report().bytes))
    try bench.sql.run(
      "ALTER TABLE home.zenylog MODIFY type ENUM('Z', 'T', 'S') NOT NULL, DROP src_id",
      "CREATE TABLE home.db_roulette (id INT PRIMARY KEY, note TEXT)", "INSERT INTO home.db_roulette VALUES (1, '''')",
      "CREATE TABLE home.globals (varname VARCHAR(32) PRIMARY KEY, id INT REFERENCES db_roulette (id)) CHARSET latin1")
    #expect(try !TableRequest(having: first.bytes).has(bench.report().bytes))
    #expect(try bench.follow() == TableReport())
    try bench.sql.run(
      "INSERT INTO volunteer.globals VALUES ('$용', 9)",
      "INSERT INTO volunteer.zenylog SET time = NOW(), char_id = 1, src_id = 2, type = 'Z', amount = 2")
    try bench.sql.forward()
    #expect(try bench.sql.text("SELECT type, amount FROM home.zenylog") == ["|1", "Z|2"])
    #expect(try bench.sql.text("SELECT * FROM volunteer.db_roulette") == ["1|'"])
  }

  @Test("a change that needs a right, a foreign database or a loss of text is reported with a command that works")
  func refusedChanges() throws {
    let bench = try TableBench()
    try bench.sql.run(
      "CREATE OR REPLACE USER unaltering IDENTIFIED BY '\(LabDatabase.password)'",
      "GRANT SELECT, INSERT, UPDATE, DELETE, CREATE ON home.* TO unaltering")
    func atHome() throws -> TableReport { try bench.follow(in: "home", isPrivate: false, as: "unaltering") }
    #expect(try atHome() == TableReport())
    try bench.sql.run("ALTER TABLE home.vendings ADD `$(a)` CHAR(4) DEFAULT 'it''s'")
    for (follow, cause) in [(atHome, "ALTER command denied"), ({ try bench.follow(isPrivate: false) }, "not manage")] {
      let report = try follow()
      #expect(report.problem.contains(cause))
      try bench.obey(report)
      #expect(try follow() == TableReport())
    }
    try bench.sql.run("ALTER TABLE home.vendings MODIFY title CHAR(1)")
    #expect(try bench.follow().problem.contains("'title'"))
    #expect(try bench.sql.text("SELECT * FROM volunteer.\(TableBench.shard)") == ["1|Zoë|7|it's"])
    let outage = try bench.follow(in: "absent")
    #expect(outage.isIncomplete && outage.problem.isEmpty)
  }

  @Test("MySQL's spelling of a table is no change")
  func spellings() {
    let tables = [
      "int DEFAULT '0',\n  `b` text COLLATE utf8mb4_0900_bin", "int(11) DEFAULT 0,\n  `b` text DEFAULT NULL",
    ]
    .map { TableDefinition("CREATE TABLE `t` (\n  `a` \($0)\n) ENGINE=InnoDB").using("euckr") }
    #expect(tables[0].change(of: "t", from: tables[1]) == nil)
    #expect(tables[0].creation(of: "t").hasPrefix("CREATE TABLE t (`a` int DEFAULT '0', `b` text) "))
  }

  @Test("a website gets a column that is added while shops are open")
  func shopColumnAddedLater() throws {
    let bench = try ShopBench()
    try bench.open(1, of: 5, on: ShopBench.north)
    _ = try bench.shown()
    try bench.sql.run(
      "ALTER TABLE home.stalls ADD tax INT, DROP currency",
      "ALTER TABLE volunteer.vendings_\(ShopBench.north) ADD tax INT DEFAULT 3")
    _ = try bench.shown()
    #expect(try bench.sql.text("SELECT tax FROM home.stalls") == ["3"])
  }

  @Test("a changed variable keeps the operator's own columns")
  func variableWithOwnColumn() throws {
    let sql = try LogBench()
    let columns = "varname CHAR(32), `index` INT, value TEXT, note TEXT, PRIMARY KEY (varname, `index`)"
    try sql.run(
      "CREATE TABLE home.mapreg (\(columns))", "INSERT INTO home.mapreg VALUES ('$a', 0, '1', 'mine')")
    let writer = MapregWriter { () throws(DatabaseFailure) in (try LogBench.connect("home"), "mapreg", .utf8mb4) }
    let row = try #require(MapregChanges.Row(name: Array("$a".utf8), index: 0, value: Array("3".utf8)))
    _ = writer.store(MapregChanges([row]))
    #expect(try sql.text("SELECT value, note FROM home.mapreg") == ["3|mine"])
  }
}
