import Configuration
import Control
import Database
import RathenaTree
import Testing

@Suite struct RewardScriptTests {
  private let list: String = "conf/import/map_conf.txt"

  @Test func theLineIsAddedOnceAndRemovedAgain() throws {
    let tree = try SampleTree()
    try tree.write(list, "npc: own.txt\r\nmap: geffen")
    try tree.write(RewardScript.path, "edited")
    for _ in 0..<2 {
      let script = try RewardScript(in: tree.root)
      try script.writeScript()
      try script.load(true)
    }
    #expect(try tree.text(list) == "npc: own.txt\r\nmap: geffen\nnpc: npc/mesh_rewards.txt\n")
    try RewardScript(in: tree.root).load(false)
    #expect(try [list, RewardScript.path].map(tree.text) == ["npc: own.txt\r\nmap: geffen\n", "edited"])
  }

  @Test func aTreeWithoutTheImportGetsItInItsMainFileUntilThatIsRestored() throws {
    let tree = try SampleTree()
    try tree.write("conf/map_athena.conf", "map: prontera\n")
    let script = try RewardScript(in: tree.root)
    try script.writeScript()
    try script.load(true)
    #expect(try tree.text("conf/map_athena.conf") == "map: prontera\nnpc: npc/mesh_rewards.txt\n")
    #expect(try tree.text(RewardScript.path) == RewardScript.text)
    try script.restore()
    #expect(try tree.text("conf/map_athena.conf") == "map: prontera\n" && (try? tree.text(RewardScript.path)) == nil)
  }

  @Test func statusTablesInTheGamesDatabaseFollowItToTheReplicatedServer() throws {
    let tree = try SampleTree()
    var file = try ImportFile("conf/import/inter_conf.txt", of: tree.root)
    for prefix in GameDatabase.prefixes { file.set(prefix + "_port", "16990") }
    try file.write()
    func port(for setting: String) throws -> UInt16? {
      try GameDatabase.login(for: #require(SummaryDatabase(text: setting)), in: tree.root)?.server.port
    }
    #expect(try port(for: "mariadb://127.0.0.1:1/ragnarok") == 16_990)
    for other in ["sqlite", "mariadb://127.0.0.1:1/website", "mariadb://127.0.0.1:2/ragnarok"] {
      #expect(try port(for: other) == nil)
    }
  }
}
