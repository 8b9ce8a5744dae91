import Control
import Foundation
import RathenaTree
import Testing
import WorldData

@Suite("Game rules of a tree")
struct RulesTests {
  private let home: SampleTree
  private let host: SampleTree

  init() throws {
    home = try SampleTree()
    host = try SampleTree()
    for tree in [home, host] {
      try tree.write("conf/battle_athena.conf", "base_exp_rate: 100\nimport: conf/import/battle_conf.txt // mine\n")
      try tree.write("conf/groups.yml", "Footer:\n  Imports:\n  - Path: conf/import/groups.yml\n")
      try tree.write("conf/msg_conf/map_msg.conf", "1: Hello\nimport: conf/msg_conf/import/eng.txt\n")
      try tree.write("db/item_db.yml", "Footer:\n  Imports:\n  - Path: \"own/items.yml\" # ours\n")
      try tree.write("npc/re/scripts_main.conf", "npc: ./own/a.txt\nimport: own/list.conf\n")
      try tree.write("own/list.conf", "npc: own/b.txt\n")
    }
  }

  private func differences(inter: String = "") throws -> [TreeListing.Difference] {
    try TreeFiles.rules(of: host.root, interConfiguration: inter)
      .differences(from: TreeFiles.rules(of: home.root), limit: 99)
  }

  /// Exports from home, applies on the host, and returns all exported text.
  @discardableResult
  private func copy(inter: String = "") throws -> String {
    let folder = home.root + "/export"
    _ = try RuleCopy(from: home.root, to: folder).write()
    _ = try RuleCopy(from: folder, to: host.root, interConfiguration: inter).write()
    #expect(try differences(inter: inter).isEmpty)
    #expect(try RuleCopy(from: folder, to: host.root, interConfiguration: inter).changes.isEmpty)
    return try FileManager.default.subpathsOfDirectory(atPath: folder).compactMap { try? home.text("export/" + $0) }
      .joined()
  }

  @Test(arguments: [
    "conf/import/battle_conf.txt", "conf/import/groups.yml", "conf/msg_conf/import/eng.txt", "own/items.yml",
    "own/a.txt", "own/b.txt", "conf/fork.conf", "db/import/x.txt",
  ])
  func filesCountWhereverTheyAre(path: String) throws {
    try home.write(path, "max_clients_per_ip: 2\n")
    #expect(try differences() == [.missing(path)])
    try copy()
    try host.write(path, "max_clients_per_ip: 3\n")
    #expect(try differences() == [.changed(path)])
    try home.remove(path)
    try copy()
    #expect(try host.text(".mesh-backup/1/" + path) == "max_clients_per_ip: 3\n")
  }

  @Test func lineEndsAndEmptyFilesDoNotCount() throws {
    try home.write("npc/a.txt", "a\nb\n")
    try host.write("npc/a.txt", "a\r\nb")
    try host.write("conf/import/battle_conf.txt", "")
    #expect(try differences().isEmpty)
    #expect(try TreeFiles.read(host.root).listing == TreeFiles.listing(of: host.root))
    try home.write("db/a.dat", "\0\n")
    try host.write("db/a.dat", "\0\r\n")
    #expect(try differences() == [.changed("db/a.dat")])
  }

  @Test func secretsAreNeitherHashedNorCopied() throws {
    var wishes = ImportPlan.Wishes()
    wishes.charAddress = "198.51.100.4"
    wishes.password = ("hush-hush", "/keys/link")
    wishes.script = home.root + "/npc/monitor.txt"
    try home.write("npc/monitor.txt", "// script\n")
    try ImportPlan(wishes, root: home.root).write()
    wishes = ImportPlan.Wishes()
    wishes.machine = .mapHost
    wishes.database = ImportPlan.Database(host: "127.0.0.1", port: 1, name: "ro", user: "u", password: "local")
    try ImportPlan(wishes, root: host.root).write()
    try home.write(
      "conf/import/inter_conf.txt", "// was hush\nmap_server_pw: hush\n# old: hush\nimport: conf/sql.txt\n")
    for path in ["conf/sql.txt", "conf/import/notes", "conf/inter_athena.conf.1", "conf/import.2/a", "conf/tls.key"] {
      try home.write(path, "hush\n")
    }
    try home.write("conf/bot.conf", "rate: 1\nbot_token: hush\n//password = hush\nrelay: 198.51.100.4:80\n")
    try host.write("conf/bot.conf", "rate: 1\nbot_token: local\n")
    #expect(try differences().isEmpty)
    try home.write("conf/bot.conf", "rate: 2\nbot_token: hush\n")
    try home.write("conf/sql.txt", "start_status_points: 99\nlog_db_pw: hush\n")
    let exported = try copy()
    #expect(exported.contains("start_status_points: 99") && !exported.contains("hush") && !exported.contains("198.51"))
    #expect(try host.text("conf/bot.conf") == "rate: 2\nbot_token: local\n")
    #expect(try ServerConfiguration(inter: "conf/inter_athena.conf", of: host.root)["map_server_pw"]?.value == "local")
  }

  @Test func settingsAreComparedByEffectiveValue() throws {
    try home.write("conf/import/inter_conf.txt", "start_status_points: 1\nstart_status_points: 99\n")
    try host.write("conf/own.conf", "import: conf/inter_athena.conf\nstart_status_points: 99\n")
    let inter = host.root + "/conf/own.conf"
    #expect(try differences(inter: inter).isEmpty)
    try home.write("conf/import/inter_conf.txt", "start_status_points: 98\n")
    #expect(
      try differences(inter: inter).map(\.sentence) == [
        "the setting `start_status_points` (conf/inter_athena.conf and its imports) has a different value"
      ])
    try home.write("conf/import/map_conf.txt", "npc: own/c.txt\nnpc: own/d.txt\ndelnpc: own/d.txt\ndb_path: data\n")
    try host.write("conf/import/map_conf.txt", "npc: own/e.txt\nconsole_silent: 1\n")
    for path in ["own/c.txt", "data/x.yml"] { try home.write(path, "x\n") }
    try copy(inter: inter)
    #expect(try host.text("own/c.txt") == "x\n" && host.text("data/x.yml") == "x\n")
    #expect(try host.text("conf/import/map_conf.txt") == "console_silent: 1\n")
  }

  @Test func copiesStayInsideATree() throws {
    let outside = try SampleTree()
    let path = "../\(URL(filePath: outside.root).lastPathComponent)/x.txt"
    try outside.write("x.txt", "x\n")
    try home.write("own/list.conf", "npc: \(path)\n")
    #expect(try differences().contains(.missing(path)))
    let copy = try RuleCopy(from: home.root, to: home.root + "/export")
    #expect(!copy.changes.contains { $0.path == path } && copy.steps.contains { $0.hasSuffix(path) })
    #expect(throws: Fault.self) { try RuleCopy(from: home.root, to: host.root + "/npc") }
    #expect(throws: Fault.self) { try RuleCopy(from: home.root + "/npc", to: host.root) }
  }

  @Test func aViewAddsScriptsToTheListThatReloadsRead() throws {
    let sibling = "../\(URL(filePath: host.root).lastPathComponent)/own/list.conf"
    try home.write("own/list.conf", "import: \(sibling)\n")
    var wishes = ImportPlan.Wishes()
    wishes.script = "/mesh/mesh.txt"
    try ImportPlan(wishes, root: home.root).write()
    let before = try TreeFiles.listing(of: home.root)
    for script in ["/first.txt", "/second.txt"] {
      let view = try TreeView.make(of: home.root, in: host.root + "/view", scripts: [script])
      let loaded = try ServerConfiguration("npc/re/scripts_main.conf", of: view).all("npc").map(\.value)
      #expect(loaded == ["./own/a.txt", "own/b.txt", script, "/mesh/mesh.txt"])
    }
    #expect(try TreeFiles.listing(of: home.root) == before)
  }

  @Test func aRefreshedViewFollowsTheTreeAndKeepsTheLinksInUse() throws {
    let (files, folder) = (FileManager.default, host.root + "/view")
    try home.write("old.txt", "old")
    let view = try TreeView.make(of: home.root, in: folder, scripts: [])
    // The second name shows whether the link is still the same one.
    try #require(link(view + "/conf", host.root + "/conf-link") == 0)
    try files.removeItem(atPath: home.root + "/old.txt")
    try home.write("new.txt", "new")
    _ = try TreeView.make(of: home.root, in: folder, scripts: [])
    #expect(try files.attributesOfItem(atPath: view + "/conf")[.referenceCount] as? Int == 2)
    #expect(
      try files.contentsOfDirectory(atPath: view).sorted() == files.contentsOfDirectory(atPath: home.root).sorted())
  }

  @Test func aFolderOfAnEarlierViewGetsTheTreesNewFiles() throws {
    let folder = host.root + "/view"
    _ = try TreeView.make(of: home.root, in: folder, without: ["own/list.conf"], interConfiguration: "")
    try home.write("own/new.txt", "new")
    let view = try TreeView.make(of: home.root, in: folder, scripts: [])
    #expect(try FileManager.default.contentsOfDirectory(atPath: view + "/own").sorted() == ["list.conf", "new.txt"])
  }
}
