import Database
import GameLogs
import MeshLab
import Testing

@Suite struct RollbackTests {
  /// The node's last reading had stamp 5,000 at time 9,000. The machine's boot id is now "same".
  private func verdict(
    stamp: UInt64, stoppedIn boot: String? = nil, restarted: Bool = false, created: UInt64 = 100,
    changed: UInt64 = 9_050
  ) throws -> StampRecord.Verdict {
    var reading = StampReading()
    (reading.stamp, reading.time, reading.serverStarted) = (5_000, 9_000, 200)
    (reading.charactersCreated, reading.lastChange) = (100, 9_000)
    var record = StampRecord(reading)
    record.stoppedInBoot = boot
    (reading.stamp, reading.time, reading.serverStarted) = (stamp, 9_100, restarted ? 9_010 : 201)
    (reading.charactersCreated, reading.lastChange) = (created, changed)
    return try StampRecord(record.bytes).verdict(on: reading, boot: "same")
  }

  @Test(arguments: [nil, "", "same", "earlier"] as [String?], [false, true])
  func onlyAnOlderDumpIsARollback(boot: String?, restarted: Bool) throws {
    for stamp: UInt64 in [0, 1, 4_999, 5_000, 5_004] {
      let found = try verdict(stamp: stamp, stoppedIn: boot, restarted: restarted, created: 9_050)
      #expect(found == (stamp < 5_000 ? .rolledBack : .current))
    }
    #expect(try verdict(stamp: 0, stoppedIn: boot, restarted: restarted) == .stampChanged, "a deleted row")
  }

  @Test(arguments: [nil, "", "earlier"] as [String?])
  func aCrashMayLoseTwoMinutes(boot: String?) throws {
    #expect(try verdict(stamp: 4_880, stoppedIn: boot, restarted: true) == .current)
    #expect(try verdict(stamp: 4_998, stoppedIn: boot, restarted: true, created: 300) == .current, "a replica")
    #expect(try verdict(stamp: 0, stoppedIn: boot, restarted: true, changed: 500) == .stampChanged, "the first stamp")
    #expect(try verdict(stamp: 4_879, stoppedIn: boot, restarted: true) == .rolledBack)
  }

  @Test func aCopiedDataFolderIsARollback() throws {
    #expect(try verdict(stamp: 4_999, stoppedIn: "same", restarted: true) == .rolledBack)
    #expect(try verdict(stamp: 0, stoppedIn: "same", restarted: true, changed: 500) == .rolledBack)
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
      "CREATE TABLE home.`it's` (char_id INT) ENGINE=\(engine)",
      "CREATE TABLE home.reg (char_id INT, `key` VARCHAR(32), `index` INT, value BIGINT,"
        + " PRIMARY KEY (char_id, `key`, `index`)) ENGINE=\(engine)",
      "GRANT SELECT, INSERT, UPDATE ON home.* TO stamper IDENTIFIED BY '\(LabDatabase.password)'")
    let store = StampStore { () throws(DatabaseFailure) in (try LogBench.connect("home", as: "stamper"), "it's", "reg")
    }
    let first = try #require(try StampAnswer(store.read().bytes).reading, "\(store.read().problem)")
    #expect(first.stamp == 0 && (first.serverStarted - 1...first.time).contains(first.charactersCreated))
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
