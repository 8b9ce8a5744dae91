import Control
import MeshNode
import Testing

@Suite struct BackupBookTests {
  private func hour(_ count: UInt64) -> Timestamp { Timestamp(seconds: 1_800_000_000 + 3_600 * count) }

  @Test func onlyAScheduleWarnsAndOnlyACompleteBackupEndsTheWarning() {
    var book = BackupBook()
    book.note(BackupResult(at: hour(0), path: nil, problem: "an earlier mistake"))
    #expect(book.problem(at: hour(100)) == nil)
    book.set(BackupSchedule(minute: 0, folder: "/b", keep: 7, logs: true, options: nil), at: hour(1))
    #expect(book.problem(at: hour(26)) == nil && book.problem(at: hour(28))?.hasPrefix("has not run") == true)
    book.note(BackupResult(at: hour(30), path: nil, problem: "the disk is full"))
    #expect(book.problem(at: hour(30)) == "has failed: the disk is full")
    book.note(BackupResult(at: hour(31), path: "/b/1", problem: "lacks a shard"))
    #expect(book.problem(at: hour(31)) == "lacks a shard")
    book.note(BackupResult(at: hour(32), path: "/b/2", problem: nil))
    #expect(book.problem(at: hour(57)) == nil && book.problem(at: hour(59)) != nil)
  }
}
