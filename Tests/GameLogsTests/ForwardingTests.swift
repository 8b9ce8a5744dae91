import Database
import GameLogs
import MeshLab
import Testing
import Wire

@Suite(
  "Log forwarding with MariaDB", .serialized, .enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"),
  LogServer())
struct ForwardingTests {
  private let bench: LogBench

  init() throws { bench = try LogBench() }

  @Test("rows arrive at a server without MD5(), such as MySQL 9.6")
  func withoutMD5() throws {
    let budget = FailingConnection.Budget()
    budget.missingFunction = "MD5"
    bench.sink = bench.makeSink { FailingConnection($0, budget) }
    try bench.logZeny([1, 2])
    try bench.forward()
    #expect(try bench.amounts() == [1, 2])
  }

  @Test("rows of all three tables arrive unchanged and attributed, and the stock tables keep their columns")
  func content() throws {
    let definition = try bench.text("SHOW COLUMNS FROM home.picklog")
    try bench.logZeny([-1], in: "home")
    try bench.logZeny(Array(1...1_300))
    try bench.run(
      "INSERT INTO volunteer.picklog VALUES (NULL, NOW(), -5, '0', 4294967295, -3, 18446744073709551615, '1@tower')",
      #"INSERT INTO volunteer.atcommandlog VALUES (NULL, NOW(), 7, 8, 'Zoë 勇', '', '@kami \'); DROP TABLE picklog; -- \\')"#
    )
    #expect(try bench.forward().waitingRows == 0)
    #expect(try bench.amounts(from: LogBench.host) == Array(1...1_300) && bench.amounts().count == 1_301)
    for table in ["picklog", "atcommandlog"] {
      #expect(try bench.text("SELECT * FROM home.\(table)") == bench.text("SELECT * FROM volunteer.\(table)"))
    }
    #expect(try bench.text("SELECT name, SUM(stored_rows) FROM home.p2p_log_hosts GROUP BY name") == ["it's me|1302"])
    #expect(try bench.text("SHOW COLUMNS FROM home.picklog") == definition)
  }

  @Test("times are converted to the operator's zone, and a change of the host's zone repeats nothing")
  func timeZones() throws {
    bench.source = bench.makeSource(timeZone: "+09:00")
    try bench.logZeny([1])
    try bench.forward()
    bench.source = bench.makeSource(timeZone: "+02:00")
    try bench.forward()
    #expect(try bench.text("SELECT CONVERT_TZ(time, 'SYSTEM', '+00:00') FROM home.zenylog") == ["2026-03-03 20:06:07"])
  }

  @Test(
    "repeated uploads, lost receipts and restarts of either side neither lose nor repeat rows",
    arguments: [1, 2, 3] as [UInt64])
  func unreliableTransport(seed: UInt64) throws {
    var chance = Chance(seed: seed)
    var logged: [Int] = []
    var sent: [LogUpload] = []
    for _ in 0..<60 {
      // Few distinct amounts, so that rows with identical content follow each other.
      let amounts = (0...chance.below(3)).map { _ in chance.below(2) }
      try bench.logZeny(amounts)
      logged += amounts
      sent.append(try bench.nextUpload())
      switch chance.below(8) {
      case 0: bench.receipt = nil
      case 1: bench.source = bench.makeSource()
      case 2: bench.sink = bench.makeSink()
      case 3: try bench.store(sent[chance.below(sent.count)])
      default: try bench.store(sent[sent.count - 1])
      }
    }
    try bench.forward()
    #expect(try bench.amounts() == logged && bench.amounts(from: LogBench.host) == logged, "seed \(seed)")
  }

  @Test("the bridge may die after any statement")
  func interruption() throws {
    var logged: [Int] = []
    var isInterrupted = true
    for statements in 0..<100 where isInterrupted {
      let budget = FailingConnection.Budget()
      bench.sink = bench.makeSink { FailingConnection($0, budget) }
      try bench.forward()
      try bench.logZeny([statements, statements, 1_000])
      logged += [statements, statements, 1_000]
      _ = try bench.nextUpload()
      let upload = try bench.nextUpload()
      #expect(upload.rows[.zenylog]?.count == 3)
      budget.statements = statements
      try bench.store(upload)
      isInterrupted = bench.receipt?.state == .failed
      try bench.logZeny([-1], in: "home")
      bench.sink = bench.makeSink()
      try bench.forward()
      #expect(try bench.amounts().filter { $0 >= 0 } == logged, "after \(statements) statements")
      #expect(try bench.amounts(from: LogBench.host) == logged, "after \(statements) statements")
    }
    #expect(!isInterrupted && logged.count > 30)
    #expect(bench.receipt?.positions[.zenylog]?.stored == UInt64(logged.count))
  }

  @Test("a MyISAM insert that fails halfway is completed later")
  func partialInsert() throws {
    try bench.run(
      "CREATE TRIGGER home.full BEFORE INSERT ON home.zenylog FOR EACH ROW IF NEW.amount = 3 THEN SIGNAL SQLSTATE '45000' "
        + "SET MESSAGE_TEXT = 'disk full'; END IF")
    try bench.logZeny([1, 1, 3, 1])
    for _ in 0..<8 where bench.receipt?.state != .failed { try bench.store(bench.nextUpload()) }
    #expect(try bench.receipt?.reason.contains("disk full") == true && bench.amounts() == [1, 1])
    #expect(try bench.nextUpload().waitingRows == 4)
    try bench.run("DROP TRIGGER home.full")
    try bench.forward()
    #expect(try bench.amounts() == [1, 1, 3, 1] && bench.amounts(from: LogBench.host) == [1, 1, 3, 1])
  }

  @Test("a host's table may be recreated, restored from a backup or pruned")
  func restartingIDs() throws {
    try bench.logZeny([1, 2, 3])
    try bench.forward()
    try bench.recreate("volunteer")
    try bench.logZeny([4, 5, 6, 7])
    try bench.forward()
    try bench.run("DELETE FROM volunteer.zenylog WHERE id > 2", "ALTER TABLE volunteer.zenylog AUTO_INCREMENT = 1")
    try bench.logZeny([8])
    try bench.forward()
    try bench.run("DELETE FROM volunteer.zenylog")
    try bench.logZeny([9])
    try bench.forward()
    // The same database under a new identity.
    try bench.forward(from: HostID(rawValue: 0xb2))
    #expect(try bench.amounts() == Array(1...9) && bench.amounts(from: LogBench.host) == Array(1...9))
  }

  @Test("a host on the operator's database sends nothing, and a copy of that database is reported")
  func sharedDatabase() throws {
    try bench.logZeny([1], in: "home")
    bench.source = bench.makeSource("home")
    #expect(try bench.forward().state == .shared && bench.amounts() == [1])
    try bench.run("CREATE TABLE volunteer.p2p_log_origins LIKE home.p2p_log_origins")
    try bench.logZeny([1])
    bench.source = bench.makeSource()
    let upload = try bench.nextUpload()
    #expect(upload.state == .failed && upload.reason.contains("copy or replica") && upload.rows.isEmpty)
  }

  @Test("values outside their stock type are rejected and counted, and later rows still arrive")
  func invalidValues() throws {
    try bench.forward()
    var upload = try bench.nextUpload()
    let bad = ["1); DROP TABLE zenylog", "2147483648", "-2147483649", "+1", "01", "", "1e3"].map {
      ["1", "2", "T", $0, "a"]
    }
    let values = bad + [["1", "2", "T", "5", "twelve chars"], ["1", "2", "?", "6", "a"], ["1", "2", "T", "7", "a"]]
    upload.rows[.zenylog] = values.enumerated().map {
      LogRow(id: UInt64($0 + 1), localTime: "'", unixTime: 86_400, values: $1)
    }
    try bench.store(LogUpload(upload.bytes))
    let position = try #require(bench.receipt?.positions[.zenylog])
    #expect(try bench.amounts(from: LogBench.host) == [6, 7])
    #expect((position.id, position.stored, position.rejected, position.altered) == (10, 2, 8, 1))
  }

  @Test("rows beyond the daily limit wait for the next day, even if the host sends them")
  func dailyLimit() throws {
    try bench.logZeny([1, 2, 3, 4, 5])
    bench.sink = bench.makeSink(dailyLimit: 3)
    try bench.store(bench.nextUpload())
    bench.receipt?.positions[.zenylog]?.allowance = 100
    _ = try bench.nextUpload()
    let greedy = try bench.nextUpload()
    #expect(greedy.rows[.zenylog]?.count == 5)
    try bench.store(greedy)
    #expect(try bench.forward().waitingRows == 2 && bench.amounts() == [1, 2, 3])
    try bench.run("UPDATE home.p2p_log_hosts SET day = day - INTERVAL 1 DAY")
    try bench.forward()
    #expect(try bench.amounts() == [1, 2, 3, 4, 5])
  }

  @Test("a missing table is reported, and lost connections are reopened")
  func outage() throws {
    let server = try #require(LogServer.current)
    try bench.logZeny([1])
    try bench.forward()
    try bench.logZeny([2])
    try bench.run("RENAME TABLE volunteer.zenylog TO volunteer.away")
    #expect(try bench.nextUpload().reason.contains("volunteer.zenylog"))
    try bench.run("RENAME TABLE volunteer.away TO volunteer.zenylog")
    for id in try bench.text("SELECT id FROM information_schema.processlist WHERE db IN ('home', 'volunteer')") {
      _ = try? server.rows("KILL \(id)")
    }
    try bench.forward()
    #expect(try bench.amounts() == [1, 2])
  }
}

@Suite("Log messages")
struct LogMessageTests {
  private static func upload(ids: [UInt64], map: String = "a") -> [UInt8] {
    var upload = LogUpload(.forwarding)
    upload.rows[.zenylog] = ids.map { LogRow(id: $0, localTime: "", unixTime: 0, values: ["1", "2", "T", "3", map]) }
    return upload.bytes
  }

  @Test("uploads are bounded and ordered")
  func limits() throws {
    #expect(try LogUpload(LogMessageTests.upload(ids: Array(1...500))).rows[.zenylog]?.count == 500)
    #expect(throws: WireError.tooLarge) { try LogUpload(LogMessageTests.upload(ids: Array(1...501))) }
    #expect(throws: WireError.tooLarge) {
      try LogUpload(LogMessageTests.upload(ids: [1], map: String(repeating: "a", count: 49)))
    }
    #expect(throws: WireError.invalid) { try LogUpload(LogMessageTests.upload(ids: [2, 2])) }
    #expect(throws: WireError.invalid) { try LogUpload([3] + LogMessageTests.upload(ids: [1]).dropFirst()) }
  }
}
