import Database
import GameLogs
import MeshLab
import Testing

@Suite struct RollbackTests {
  /// The node's last reading had stamp 5,000 at time 9,000, and its first one a login at 500.
  /// The machine's boot id is now "same".
  private func verdict(
    stamp: UInt64, stoppedIn boot: String? = nil, restarted: Bool = false, created: UInt64 = 100,
    login: UInt64 = 8_000
  ) throws -> StampRecord.Verdict {
    var reading = StampReading()
    reading.lastLogin = 500
    let first = StampRecord(reading)
    (reading.stamp, reading.time, reading.serverStarted) = (5_000, 9_000, 200)
    (reading.charactersCreated, reading.lastLogin) = (100, 8_000)
    var record = StampRecord(reading, after: first)
    record.stoppedInBoot = boot
    (reading.stamp, reading.time, reading.serverStarted) = (stamp, 9_100, restarted ? 9_010 : 201)
    (reading.charactersCreated, reading.lastLogin) = (created, login)
    return try StampRecord(record.bytes).verdict(on: reading, boot: "same")
  }

  @Test(arguments: [nil, "", "same", "earlier"] as [String?], [false, true])
  func onlyAnOlderDumpIsARollback(boot: String?, restarted: Bool) throws {
    for stamp: UInt64 in [0, 1, 4_999, 5_000, 5_004] {
      let found = try verdict(stamp: stamp, stoppedIn: boot, restarted: restarted, created: 9_050, login: 500)
      #expect(found == (stamp < 5_000 ? .rolledBack : .current))
    }
  }

  @Test(arguments: [nil, "", "same", "earlier"] as [String?], [false, true])
  func aCleanUpIsNoRollback(boot: String?, restarted: Bool) throws {
    for created: UInt64 in [100, 9_050] {
      #expect(try verdict(stamp: 0, stoppedIn: boot, restarted: restarted, created: created) == .stampChanged)
    }
  }

  @Test(arguments: [nil, "", "earlier"] as [String?])
  func aCrashMayLoseTwoMinutes(boot: String?) throws {
    #expect(try verdict(stamp: 4_880, stoppedIn: boot, restarted: true) == .current)
    #expect(try verdict(stamp: 4_998, stoppedIn: boot, restarted: true, created: 300) == .current, "a replica")
    #expect(try verdict(stamp: 0, stoppedIn: boot, restarted: true, login: 500) == .stampChanged, "the first stamp")
    #expect(try verdict(stamp: 4_879, stoppedIn: boot, restarted: true) == .rolledBack)
  }

  @Test func aCopiedDataFolderIsARollback() throws {
    #expect(try verdict(stamp: 4_999, stoppedIn: "same", restarted: true) == .rolledBack)
    #expect(try verdict(stamp: 0, stoppedIn: "same", restarted: true, login: 500) == .rolledBack)
  }

  @Test func restoredVariablesDoNotStopARunningGame() throws {
    #expect(try verdict(stamp: 1) == .stampChanged)
  }
}

/// Part of this suite because it shares the database server.
extension ForwardingTests {
  @Test("the stamp needs only the char-server's rights, and never hides a rollback", arguments: ["MyISAM", "InnoDB"])
  func stamp(engine: String) throws {
    let bench = try LogBench()
    try bench.run(
      "CREATE TABLE home.`it's` (char_id INT, last_login DATETIME) ENGINE=\(engine)",
      "INSERT INTO home.`it's` VALUES (1, NULL), (2, '1970-01-02 00:00:00')",
      "CREATE TABLE home.reg (char_id INT, `key` VARCHAR(32), `index` INT, value BIGINT,"
        + " PRIMARY KEY (char_id, `key`, `index`)) ENGINE=\(engine)",
      "GRANT SELECT, INSERT, UPDATE ON home.* TO stamper IDENTIFIED BY '\(LabDatabase.password)'")
    let store = StampStore { () throws(DatabaseFailure) in (try LogBench.connect("home", as: "stamper"), "it's", "reg")
    }
    let first = try #require(try StampAnswer(store.read().bytes).reading, "\(store.read().problem)")
    #expect(first.stamp == 0 && (first.serverStarted - 1...first.time).contains(first.charactersCreated))
    #expect(first.lastLogin == 86_400)
    for (old, new, result): (UInt64, UInt64, UInt64) in [(0, 7, 7), (7, 8, 8), (20, 21, 8), (0, 21, 8)] {
      #expect(store.advance(from: old, to: new).reading?.stamp == result)
    }
    let dump = try LogBench.connect("home")
    try dump.execute("LOCK TABLES reg READ")
    let locked = store.advance(from: 8, to: 9)
    dump.close()
    #expect(locked.reading?.stamp == 8 && !locked.problem.isEmpty)
    try bench.run("REVOKE UPDATE ON home.* FROM stamper")
    if engine == "MyISAM" { _ = try bench.text("REPAIR TABLE home.`it's`") }
    #expect(store.read().reading?.charactersCreated == first.charactersCreated)
    let denied = store.advance(from: 8, to: 9)
    #expect(denied.reading?.stamp == 8 && denied.problem.contains("denied"))
  }
}
