import EventLoop
import Glibc
import MeshNode
import Testing

@Suite struct TreeStampTests {
  private let folder = ScratchFolder()
  private var path: String { folder.path + "/a.txt" }

  @Test func anEditDuringTheReadingIsNoticed() {
    let start = SystemClock.wall
    // Files take their time from a clock that can be late on a busy machine.
    usleep(200_000)
    folder.write("a.txt", "edited")
    #expect(!TreeStamp(of: [path], readSince: start).isCurrent)
  }

  @Test func aFoldersStampNoticesANewFile() {
    usleep(30_000)
    let stamp = TreeStamp(of: [folder.path], readSince: SystemClock.wall)
    #expect(stamp.isCurrent)
    folder.write("new.txt", "new")
    #expect(!stamp.isCurrent)
  }

  @Test(arguments: [true, false]) func aLaterChangeIsNoticed(isRemoval: Bool) {
    folder.write("a.txt", "old")
    usleep(30_000)
    let stamp = TreeStamp(of: [path], readSince: SystemClock.wall)
    #expect(stamp.isCurrent)
    if isRemoval { unlink(path) } else { folder.write("a.txt", "edited") }
    #expect(!stamp.isCurrent)
  }
}
