import Glibc
import RathenaTree
import Testing

@Suite struct TreeStampTests {
  private let folder = ScratchFolder()
  private var path: String { folder.path + "/a.txt" }

  /// Waits until the files are old enough for a stamp.
  private func settledStamp(of paths: [String]) throws -> TreeStamp {
    var stamp = TreeStamp(of: paths, readSince: TreeStamp.now)
    for _ in 0..<2_000 where !stamp.isCurrent {
      usleep(5_000)
      stamp = TreeStamp(of: paths, readSince: TreeStamp.now)
    }
    try #require(stamp.isCurrent)
    return stamp
  }

  @Test func anEditDuringTheReadingIsNoticed() {
    let start = TreeStamp.now
    folder.write("a.txt", "edited")
    #expect(!TreeStamp(of: [path], readSince: start).isCurrent)
  }

  @Test func anEditWithTheSameSizeAndModificationTimeIsNoticed() throws {
    let times: [timespec] = [timespec(tv_sec: 1, tv_nsec: 0), timespec(tv_sec: 1, tv_nsec: 0)]
    folder.write("a.txt", "old")
    let descriptor = open(path, O_WRONLY)
    defer { close(descriptor) }
    let before: Int32 = futimens(descriptor, times)
    let stamp = try settledStamp(of: [path])
    let count: Int = pwrite(descriptor, "new", 3, 0)
    let after: Int32 = futimens(descriptor, times)
    #expect(count == 3)
    #expect([before, after] == [0, 0])
    #expect(!stamp.isCurrent)
  }

  @Test(arguments: [
    "npc/a.txt", "npc/new.txt", "npc/empty/blank.txt", "npc/empty/new.txt", "db/new.yml", "conf/import/map_conf.txt",
    "conf/import/battle_conf.txt", "own/script.txt", "data/re/a.yml", "data/re/new.yml",
  ])
  func theStampOfATreeCoversAllThatItsRulesDependOn(file: String) throws {
    folder.write("conf/map_athena.conf", "db_path: data\nnpc: own/script.txt\nimport: conf/import/map_conf.txt\n")
    folder.write("conf/battle_athena.conf", "import: conf/import/battle_conf.txt\n")
    for name in ["npc/a.txt", "data/re/a.yml"] { folder.write(name, "old\n") }
    for name in ["npc/empty/blank.txt", "conf/import/map_conf.txt"] { folder.write(name, "") }
    let stamp = try settledStamp(of: TreeFiles.read(folder.path).inputs)
    folder.write("log/map.log", "no rule")
    #expect(stamp.isCurrent)
    folder.write(file, "new\n")
    #expect(!stamp.isCurrent)
  }

  @Test(arguments: [true, false]) func aLaterChangeIsNoticed(isRemoval: Bool) throws {
    folder.write("a.txt", "old")
    let stamp = try settledStamp(of: [path])
    if isRemoval { unlink(path) } else { folder.write("a.txt", "edited") }
    #expect(!stamp.isCurrent)
  }
}
