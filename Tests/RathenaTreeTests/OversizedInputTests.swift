import Control
import RathenaTree
import Testing

@Suite struct OversizedInputTests {
  private func refusal(_ file: String, _ line: String, times count: Int) throws -> String? {
    let tree = try SampleTree()
    try tree.write(file, (0..<count).map { line.replacing("%", with: "\($0)") + "\n" }.joined())
    do throws(Fault) {
      _ = try FileDiscovery(of: tree.root, interConfiguration: "")
      return nil
    } catch {
      return error.sentence
    }
  }

  @Test(arguments: [
    ("conf/import/map_conf.txt", "key%: 1", "map_conf.txt: the configuration has more than 16384"),
    ("conf/import/map_conf.txt", "npc: s%", "map_conf.txt: the configuration has more than 16384"),
    ("npc/re/scripts_main.conf", "npc: s%", "refers to more than 16384 files"),
    ("conf/mesh_files.txt", "file: s%", "mesh_files.txt:16385: more than 16384 files"),
  ])
  func theFirstReadingRefuses(file: String, line: String, reason: String) throws {
    #expect(try refusal(file, line, times: 17_000)?.contains(reason) == true)
  }

  @Test func onlySoManyMissingPrivateFilesAreComparedWithAllOthers() throws {
    #expect(try refusal("conf/mesh_files.txt", "private: gone/%.json", times: 32) == nil)
    #expect(
      try refusal("conf/mesh_files.txt", "private: gone/%.json", times: 33)?.contains(":33: more than 32") == true)
  }
}
