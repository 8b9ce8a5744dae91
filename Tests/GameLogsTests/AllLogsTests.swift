import Database
import GameLogs
import Testing
import Wire

extension ForwardingTests {
  @Test("the bridge extends stored tables that name only three logs")
  func storedTablesOfThreeLogs() throws {
    let (bench, tables) = (try LogBench(), LogTable.allCases.dropFirst(3))
    for table in tables { try bench.create(table, in: "home", "volunteer") }
    try bench.logZeny([1])
    try bench.forward()
    for table in tables {
      let values = table.columns.enumerated().map { "\($1.name) = '\($0)\($1.defaultValue.isEmpty ? "勇" : "")'" }
      for _ in 0..<2 { try bench.run("INSERT INTO volunteer.\(table.rawValue) SET " + values.joined(separator: ", ")) }
    }
    for name in ["origins", "hosts", "pending"] {
      try bench.run(
        "ALTER TABLE home.p2p_log_\(name) MODIFY log_table ENUM('picklog', 'zenylog', 'atcommandlog') NOT NULL")
    }
    #expect(try bench.forward().waitingRows == 0 && bench.amounts() == [1])
    for name in tables.map(\.rawValue) {
      #expect(try bench.text("SELECT * FROM home.\(name)") == bench.text("SELECT * FROM volunteer.\(name)"))
    }
  }

  @Test("a log that home cannot store is reported, and holds up no other")
  func missingLog() throws {
    let bench = try LogBench()
    try bench.create(.chatlog, in: "volunteer")
    try bench.run("INSERT INTO volunteer.chatlog SET message = 'hello'")
    try bench.logZeny([1])
    for _ in 0..<5 { try bench.store(bench.nextUpload()) }
    #expect(try bench.receipt?.reason.contains("home.chatlog") == true && bench.amounts() == [1])
    try bench.create(.chatlog, in: "home")
    try bench.forward()
    #expect(try bench.receipt?.reason == "" && bench.text("SELECT message FROM home.chatlog") == ["hello"])
  }

  @Test("the values of columns that are added or widened during play arrive")
  func forkColumns() throws {
    let bench = try LogBench()
    try bench.create(.chatlog, in: "home", "volunteer")
    try bench.run(
      "ALTER TABLE volunteer.chatlog ADD own INT DEFAULT 1", "INSERT INTO volunteer.chatlog SET src_charid = 9")
    try bench.forward()
    for database in ["home", "volunteer"] {
      try bench.run(
        "ALTER TABLE \(database).chatlog ADD `it``em` INT NOT NULL DEFAULT 5, MODIFY src_charid VARCHAR(30), ADD twice INT AS (type_id * 2)",
        "ALTER TABLE \(database).zenylog MODIFY amount BIGINT, MODIFY map VARCHAR(24)")
    }
    try bench.run("INSERT INTO volunteer.zenylog VALUES (1, NOW(), 1, 2, 'T', -5000000000, 'a_map_with_a_long_name')")
    try bench.run("INSERT INTO volunteer.chatlog SET `it``em` = -501, src_charid = 'A name of 23 characters'")
    try bench.forward()
    #expect(try bench.text("SELECT `it``em`, src_charid FROM home.chatlog") == ["5|9", "-501|A name of 23 characters"])
    #expect(try bench.text("SELECT amount, map FROM home.zenylog") == ["-5000000000|a_map_with_a_long_name"])
  }

  @Test("the guild storage log goes to the game's database once, whenever that connection is lost")
  func separateGameDatabase() throws {
    let bench = try LogBench()
    try bench.recreate("game")
    try bench.create(.guildStorage, in: "game", "volunteer")
    let budget = FailingConnection.Budget()
    func open(_ logs: String) throws(DatabaseFailure) -> LogConnection {
      let game = LogConnection(FailingConnection(try LogBench.connect("game"), budget)) { _ in nil }
      return LogConnection(try LogBench.connect(logs), game: game) { _ in nil }
    }
    bench.sink = LogSink(dailyLimit: 100) { () throws(DatabaseFailure) in try open("home") }
    try bench.forward()
    for statements in 0..<12 {
      try bench.run("INSERT INTO volunteer.guild_storage_log SET amount = \(statements)")
      _ = try bench.nextUpload()
      budget.statements = statements
      try bench.store(bench.nextUpload())
      budget.statements = .max
      try bench.forward()
    }
    // This host shares only the game's database.
    try bench.run("INSERT INTO game.guild_storage_log SET amount = 12")
    bench.source = LogSource { () throws(DatabaseFailure) in try open("volunteer") }
    try bench.forward()
    #expect(try bench.text("SELECT amount FROM game.guild_storage_log ORDER BY id") == (0...12).map(String.init))
  }

  @Test("an idle host causes no statement at home")
  func idleHost() throws {
    let (bench, budget) = (try LogBench(), FailingConnection.Budget())
    bench.sink = bench.makeSink { FailingConnection($0, budget) }
    try bench.logZeny([1])
    try bench.forward()
    let before = budget.statements
    for _ in 0..<50 { try bench.store(bench.nextUpload()) }
    #expect(budget.statements == before && bench.receipt?.positions[.zenylog]?.stored == 1)
  }
}
