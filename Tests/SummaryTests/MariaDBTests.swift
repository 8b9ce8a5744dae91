import Control
import Database
import Glibc
import MeshLab
import Summary
import Testing

@Suite(
  "Summaries in MariaDB", .serialized, MariaDBLab.Trait(),
  .enabled(if: LabDatabase.isInstalled, "apt-get install mariadb-server-core mariadb-client-core"))
struct MariaDBTests {
  private func withLab(_ body: @escaping @Sendable (MariaDBLab) throws -> Void) async throws {
    let lab = try #require(MariaDBLab.current)
    try await onOwnThread { try body(lab) }
  }

  private func withEmptyDatabase(_ body: @escaping @Sendable (StoreChecks) throws -> Void) async throws {
    try await withLab { lab in
      let connection = try lab.connect(to: "checks")
      defer { connection.close() }
      try connection.execute("DROP DATABASE checks")
      try connection.execute("CREATE DATABASE checks")
      try body(StoreChecks { try lab.connect(to: "checks") })
    }
  }

  @Test("tables are made, brought up to date, and left alone when they are newer")
  func migration() async throws { try await withEmptyDatabase { try $0.migration() } }

  @Test("every value has its column; a shard's newest word replaces what was said of its maps")
  func writing() async throws { try await withEmptyDatabase { try $0.writing() } }

  @Test("player-hours count once")
  func playerHours() async throws { try await withEmptyDatabase { try $0.playerHours() } }

  @Test("a day of measurements, thirty days of hours and hosts")
  func forgetting() async throws { try await withEmptyDatabase { try $0.forgetting() } }

  @Test("the committed tables work")
  func committedTables() async throws {
    let text = try Documented.text("bootstrap/sql/mariadb.sql")
    try await withEmptyDatabase { try $0.committedTables(text) }
  }

  @Test("the documented questions are answered")
  func questions() async throws { try await withEmptyDatabase { try $0.questions() } }

  /// With the account that may touch nothing but our tables.
  private static func program(_ lab: MariaDBLab, _ folder: ScratchFolder, password: String) throws -> SummaryProgram {
    try SummaryProgram(
      in: folder,
      ["--database", "mariadb://localhost:\(lab.server.port)/ragnarok", "--user", "mesh", "--password-file", password])
  }

  private static func status(_ lab: MariaDBLab, _ number: Int) -> String? {
    let rows = try? lab.rows("SELECT status FROM p2p_hosts WHERE host_id = '\(Samples.id(number))'")
    return rows?.first?.first ?? nil
  }

  @Test("a server that is killed, and one that stands still, cost nothing but time")
  func outages() async throws {
    try await withLab { lab in
      let folder = try ScratchFolder()
      let program = try MariaDBTests.program(lab, folder, password: folder.write("password", "a secret\n"))
      #expect(program.tell([Samples.host(1), Samples.shard("west", owner: 1, maps: ["prontera"]), Samples.sample(1)]))
      #expect(LabClock.wait(upTo: 10) { MariaDBTests.status(lab, 1) == "alive" }, "\(program.words)")

      lab.server.stop()
      #expect(program.tell([Samples.host(1, "suspect"), Samples.host(2)]))
      #expect(LabClock.wait(upTo: 10) { program.words.contains("summaries are not written") })
      #expect(program.tell([Samples.host(1, "dead")]))
      try lab.server.start()
      #expect(LabClock.wait(upTo: 15) { MariaDBTests.status(lab, 1) == "dead" }, "\(program.words)")
      #expect(MariaDBTests.status(lab, 2) == "alive")
      #expect(LabClock.wait(upTo: 5) { program.words.contains("nothing is missing") }, "\(program.words)")

      lab.server.process?.freeze()
      // Far more than the pipe holds: it goes on reading.
      #expect(program.tell((0..<2_000).map { Samples.host($0 % 100, "left") }), "it does not read")
      lab.server.process?.thaw()
      #expect(LabClock.wait(upTo: 10) { MariaDBTests.status(lab, 99) == "left" }, "\(program.words)")

      lab.server.process?.freeze()
      #expect(program.tell([Samples.host(3, "dead")]))
      program.end()
      #expect(program.process.waitForEnding(within: 10) == .exited(1), "it waits for the server for ever")
      lab.server.process?.thaw()
    }
  }

  @Test("a password that is wrong, or open to others, is said, and a new one is taken without a restart")
  func refused() async throws {
    try await withLab { lab in
      let folder = try ScratchFolder()
      let open = try MariaDBTests.program(lab, folder, password: folder.write("open", "a secret", mode: 0o644))
      let wrong = try MariaDBTests.program(lab, folder, password: folder.write("password", "wrong"))
      #expect(wrong.tell([Samples.host(77)]))
      #expect(LabClock.wait(upTo: 10) { wrong.words.contains("Access denied for user 'mesh'") }, "\(wrong.words)")
      _ = folder.write("password", "a secret")
      #expect(LabClock.wait(upTo: 10) { MariaDBTests.status(lab, 77) == "alive" }, "\(wrong.words)")
      #expect(open.words.contains("chmod 600 \(folder.path)/open"), "\(open.words)")
      #expect(!(open.words + wrong.words).contains("secret"))
      for program in [open, wrong] { program.end() }
      #expect(wrong.process.waitForEnding(within: 10) == .exited(0))
      #expect(open.process.waitForEnding(within: 10) == .exited(1))
    }
  }
}
