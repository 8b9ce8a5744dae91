import Control
import Database
import Foundation
import Glibc
import MeshLab
import Summary
import Synchronization
import Testing

@Suite("Summaries in a file") struct SQLiteTests {
  private func withFile(_ body: (StoreChecks) throws -> Void) throws {
    let folder = try ScratchFolder()
    try body(StoreChecks { try SQLiteConnection(path: folder.path + "/summaries.sqlite") })
  }

  @Test("tables are made, brought up to date, and left alone when they are newer")
  func migration() throws { try withFile { try $0.migration() } }

  @Test("every value has its column; a shard's newest word replaces what was said of its maps")
  func writing() throws { try withFile { try $0.writing() } }

  @Test("player-hours count once")
  func playerHours() throws { try withFile { try $0.playerHours() } }

  @Test("player-hours are read back for the import, and a damaged row is named")
  func storedHours() throws {
    let folder = try ScratchFolder()
    let path = folder.path + "/summaries.sqlite"
    let file = try SQLiteConnection(path: path)
    defer { file.close() }
    #expect(try PlayerHoursTable.rows(inSQLiteFile: path).isEmpty)
    let row = SummaryLine.Hours(
      host: Samples.id(1), account: 2_000_001, day: Timestamp(seconds: 20_000 * 86_400), run: Samples.id(2),
      playerSeconds: 3_922)
    try SummaryStore(file).write([.hours(row)], now: Samples.now)
    #expect(try PlayerHoursTable.rows(inSQLiteFile: path) == [row])
    try file.execute("UPDATE p2p_player_hours SET day = 'soon'")
    let failure = #expect(throws: DatabaseFailure.self) { try PlayerHoursTable.rows(inSQLiteFile: path) }
    #expect(failure?.description.contains("2000001, soon") == true)
  }

  @Test("a day of measurements, thirty days of hours and hosts")
  func forgetting() throws { try withFile { try $0.forgetting() } }

  @Test("the committed tables are those of the program", arguments: Dialect.allCases)
  func committedTables(dialect: Dialect) throws {
    let file = "bootstrap/sql/\(dialect).sql"
    let text = Tables.page(dialect)
    if ProcessInfo.processInfo.environment["MESH_WRITE_PAGES"] == "1" { try Documented.write(text, to: file) }
    let committed = try Documented.text(file)
    #expect(committed == text, "MESH_WRITE_PAGES=1 swift test --filter SummaryTests makes it again")
    if dialect == .sqlite { try withFile { try $0.committedTables(committed) } }
  }

  @Test("the documented questions are answered")
  func questions() throws { try withFile { try $0.questions() } }

  // MARK: The program

  private static func count(_ path: String, _ condition: String = "1") -> Int {
    guard let connection = try? SQLiteConnection(path: path) else { return -1 }
    defer { connection.close() }
    let rows = try? connection.rows("SELECT COUNT(*) FROM p2p_hosts WHERE \(condition)")
    return rows?.first?.first.flatMap { $0 }.flatMap { Int($0) } ?? -1
  }

  @Test("what was told is in the file when the input ends, and strange lines do no harm")
  func program() async throws {
    try await onOwnThread {
      let folder = try ScratchFolder()
      let file = folder.path + "/summaries.sqlite"
      let program = try SummaryProgram(in: folder, ["--database", "sqlite:\(file)"])
      #expect(program.tell((0..<1_000).map { Samples.host($0) }))
      program.end()
      #expect(program.process.waitForEnding(within: 10) == .exited(0), "\(program.words)")
      #expect(SQLiteTests.count(file) == 1_000 && program.words == "")
    }
  }

  @Test("64: a database that is none")
  func usage() async throws {
    try await onOwnThread {
      let folder = try ScratchFolder()
      for arguments in [["postgres://x/y"], ["mariadb://db/mesh"], ["sqlite:"]] {
        let program = try SummaryProgram(in: folder, ["--database"] + arguments)
        #expect(program.process.waitForEnding(within: 10) == .exited(64))
        #expect(program.words.contains("is no database"), "\(program.words)")
      }
    }
  }

  @Test("a full disk: said once, and everything comes when there is room")
  func full() async throws {
    try await onOwnThread {
      let folder = try ScratchFolder()
      let file = folder.path + "/summaries.sqlite"
      let program = try SummaryProgram(in: folder, ["--database", "sqlite:\(file)"], fileSizeLimit: 200)
      // Far more than the file may take.
      for status in ["alive", "suspect"] { #expect(program.tell((0..<1_000).map { Samples.host($0, status) })) }
      #expect(LabClock.wait(upTo: 10) { program.words.contains("summaries are not written: \(file): ") })
      let room = try LabProcess(
        name: "prlimit", executable: "/usr/bin/prlimit",
        arguments: ["--pid", "\(program.process.identifier)", "--fsize=unlimited"], logPath: folder.path + "/prlimit")
      #expect(room.waitForEnding(within: 10) == .exited(0), "\(room.logTail())")
      #expect(LabClock.wait(upTo: 15) { SQLiteTests.count(file, "status = 'suspect'") == 1_000 }, "\(program.words)")
      #expect(LabClock.wait(upTo: 5) { program.words.contains("written again after") })
    }
  }

  @Test("a file that was removed is noticed and made anew")
  func removed() async throws {
    try await onOwnThread {
      let folder = try ScratchFolder()
      let file = folder.path + "/summaries.sqlite"
      let program = try SummaryProgram(in: folder, ["--database", "sqlite:\(file)"])
      #expect(program.tell([Samples.host(1)]))
      #expect(LabClock.wait(upTo: 10) { SQLiteTests.count(file) == 1 })
      for end in ["", "-wal", "-shm"] { unlink(file + end) }
      #expect(program.tell([Samples.host(2)]))
      #expect(LabClock.wait(upTo: 10) { access(file, F_OK) == 0 && SQLiteTests.count(file, "name = 'host-2'") == 1 })
      #expect(program.words.contains("moved or removed"), "\(program.words)")
    }
  }

  /// A database that never answers, until it is let go.
  private final class FrozenDatabase: DatabaseConnection, Sendable {
    let dialect = Dialect.sqlite
    let isFrozen = Mutex(true)
    func begin() throws(DatabaseFailure) { while isFrozen.withLock({ $0 }) { usleep(1_000) } }
    func execute(_ statement: String) throws(DatabaseFailure) {}
    func execute(_ statement: String, _ values: [String?]) throws(DatabaseFailure) {}
    func rows(_ query: String) throws(DatabaseFailure) -> [[String?]] { [["1"]] }
    func close() {}
  }

  @Test("a database that does not answer keeps nobody from reading, nor the program from ending")
  func frozen() async throws {
    try await onOwnThread {
      let database = FrozenDatabase()
      defer { database.isFrozen.withLock { $0 = false } }
      var ends: [Int32] = [0, 0]
      precondition(pipe(&ends) == 0)
      // Programs that other tests start meanwhile must not keep it open.
      for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
      let (reading, writing) = (ends[0], ends[1])
      let done = DoneFlag()
      Thread.detachNewThread {
        let isComplete = SummaryRun.run(input: reading, connect: { database }, say: { _, _ in })
        done.outcome.withLock { $0 = isComplete }
      }
      _ = fcntl(writing, F_SETFL, O_NONBLOCK)
      let bytes = (0..<5_000).flatMap { JSONLine.encode(Samples.host($0)) }
      var sent = 0
      let isRead = LabClock.wait(upTo: 20, every: 0.001) {
        while sent < bytes.count {
          let count = bytes[sent...].withUnsafeBytes { write(writing, $0.baseAddress, $0.count) }
          guard count > 0 else { return false }
          sent += count
        }
        return true
      }
      #expect(isRead, "\(sent) of \(bytes.count) bytes were read")
      close(writing)
      #expect(LabClock.wait(upTo: 10) { done.outcome.withLock { $0 } == false })
    }
  }

  private final class DoneFlag: Sendable {
    let outcome = Mutex<Bool?>(nil)
  }
}
