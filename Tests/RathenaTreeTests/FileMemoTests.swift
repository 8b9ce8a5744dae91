import Control
import Foundation
import RathenaTree
import Testing
import WorldData

@Suite("Reading only the files that have changed")
struct FileMemoTests {
  private struct Outcome: Equatable {
    let listings: [TreeListing]
    let summaries: [String: FileSummary]
    let inputs: Set<String>
    let manifest: FileManifest
    let queries: [MapList.Place]
  }

  private let tree: SampleTree
  /// At this time, all files count as unchanged for a while.
  private let later: UInt64 = UInt64.max

  init() throws {
    tree = try SampleTree()
    try tree.write("npc/re/scripts_main.conf", "npc: npc/a.txt\nnpc: own/b.txt\n")
    for path in ["npc/a.txt", "own/b.txt", "own/c.txt", "own/d.yml", "db/a.yml", "src/map/a.cpp"] {
      try tree.write(path, "old\n")
    }
  }

  private func outcome(_ memo: FileMemo) throws -> Outcome {
    let reading = try TreeFiles.read(tree.root, memo: memo)
    let discovery = try FileDiscovery(of: tree.root, interConfiguration: "", memo: memo)
    let queries = try ProgramQueries.places(in: tree.root, memo: memo)
    return Outcome(
      listings: [reading.listing, reading.rules], summaries: reading.summaries, inputs: Set(reading.inputs),
      manifest: discovery.manifest, queries: queries)
  }

  private func expectNoticed(_ edit: () throws -> Void) throws {
    var memo = FileMemo(entries: [:], now: later)
    let before: Outcome = try outcome(memo)
    try edit()
    let fresh: Outcome = try outcome(.unused)
    #expect(fresh != before)
    for _ in 0..<2 {
      memo = FileMemo(entries: memo.entries, now: later)
      let remembered: Outcome = try outcome(memo)
      #expect(remembered == fresh)
    }
  }

  @Test(arguments: [
    ("npc/a.txt", ""), ("npc/a.txt", "old\r\n"), ("npc/a.txt", "atcommand \"@loadnpc own/c.txt\";\n"),
    ("npc/new.txt", "new\n"), ("own/b.txt", "edited\n"), ("db/a.yml", "- Path: own/d.yml\n"),
    ("conf/battle_athena.conf", "import: npc/a.txt\n"), ("src/map/a.cpp", "load(\"own/d.yml\");\n"),
    ("src/map/a.cpp", "Sql_Query(h, \"SELECT 1 FROM `t`\");\n"), ("map-server", "\u{7f}ELF\0own/d.yml\0"),
  ])
  func anEditIsNoticed(path: String, text: String) throws {
    try expectNoticed { try tree.write(path, text) }
  }

  @Test(arguments: ["npc/a.txt", "own/b.txt"]) func aRemovalIsNoticed(path: String) throws {
    try expectNoticed { try FileManager.default.removeItem(atPath: "\(tree.root)/\(path)") }
  }

  @Test func anEditWithTheSameSizeAndModificationTimeIsNoticed() throws {
    let descriptor: Int32 = open(tree.root + "/npc/a.txt", O_WRONLY)
    defer { close(descriptor) }
    func resetTime() throws -> [Int] {
      let times: [timespec] = [timespec(tv_sec: 1, tv_nsec: 0), timespec(tv_sec: 1, tv_nsec: 0)]
      var status = stat()
      let results: [Int32] = [futimens(descriptor, times), fstat(descriptor, &status)]
      try #require(results == [0, 0])
      return [status.st_ctim.tv_sec, status.st_ctim.tv_nsec]
    }
    let changed: [Int] = try resetTime()
    try expectNoticed {
      _ = pwrite(descriptor, "new", 3, 0)
      // The memo was told that the clock has moved on.
      while try resetTime() == changed { usleep(1_000) }
    }
  }

  @Test func aFileThatHasJustChangedIsNotRemembered() throws {
    let memo = FileMemo(entries: [:], now: TreeStamp.now)
    try tree.write("npc/a.txt", "new\n")
    _ = try outcome(memo)
    let keys: [String] = memo.entries.keys.filter { $0.hasSuffix(" a.txt") }
    #expect(keys.isEmpty)
  }

  @Test func aCopyReadsEachFileOnceThroughAllOfItsLinks() throws {
    let other = try SampleTree()
    try other.write("npc/b.txt", "other\n")
    try FileManager.default.linkItem(atPath: tree.root + "/npc/a.txt", toPath: other.root + "/npc/a.txt")
    let memo = FileMemo(entries: [:], now: later)
    _ = try RuleCopy(from: tree.root, to: other.root, memo: memo).write()
    #expect(memo.entries.keys.count { $0.hasSuffix(" a.txt") } == 1)
    #expect(try TreeFiles.rules(of: other.root) == TreeFiles.rules(of: tree.root))
  }

  @Test func anUnchangedFileIsNotRead() throws {
    let first = FileMemo(entries: [:], now: later)
    _ = try ProgramQueries.places(in: tree.root, memo: first)
    let forged = FileMemo(entries: first.entries.mapValues { _ in ["7"] }, now: later)
    let places: [MapList.Place] = try ProgramQueries.places(in: tree.root, memo: forged)
    #expect(places == [MapList.Place(file: "src/map/a.cpp", line: 7)])
  }
}
