import Control
import Foundation
import MeshLab
import RathenaTree
import Testing
import WorldData

@Suite("The files of a fork")
struct FileDiscoveryTests {
  private let tree: SampleTree

  init() throws {
    tree = try SampleTree()
    try tree.write("npc/re/scripts_main.conf", "npc: npc/stock.txt\n")
    try tree.write("npc/stock.txt", "-\tscript\tStock\t-1,{ end; }\n")
  }

  private func compile(_ strings: String...) throws {
    // The first string straddles two reads.
    let padding = String(repeating: "\0", count: (1 << 20) - 10)
    try tree.write("map-server", "\u{7f}ELF" + padding + strings.map { $0 + "\0" }.joined())
  }

  private func addRealm() throws {
    try tree.write("realm/main.conf", "import: realm/towns.conf\n")
    try tree.write("realm/towns.conf", "npc: realm/bank.npc\n")
    try tree.write("realm/bank.npc", "-\tscript\tBank\t-1,{ atcommand \"@loadnpc realm/event.npc\"; }\n")
    try tree.write("realm/event.npc", "-\tscript\tEvent\t-1,{ mes \"The password?\"; }\n")
    try tree.write("realm/unused.npc", "// nothing\n")
  }

  @discardableResult
  private func record(opened: Set<String> = []) throws -> FileManifest {
    var discovery = try FileDiscovery(of: tree.root, interConfiguration: "")
    try discovery.add(opened: opened)
    try tree.write(FileManifest.path, String(decoding: discovery.manifest.content, as: UTF8.self))
    return discovery.manifest
  }

  private func exported() throws -> [String: String] {
    let export = try RuleExport(of: tree.root, interConfiguration: "")
    var texts: [String: String] = export.contents.mapValues { String(decoding: $0, as: UTF8.self) }
    for path in export.summaries.keys { texts[path] = try tree.text(path) }
    return texts
  }

  @Test(arguments: [
    "db/ragnarok.sql", "db/accounts (2).SQL.gz", "npc/stock.zip", "conf/start.sh", "conf/my passwords.txt",
    "npc/old/inter_athena.conf", "db/old/inter_conf.txt", "conf/id_ed25519",
  ])
  func aStrayFileStaysAtHomeAndMayBeDeleted(path: String) throws {
    try tree.write(path, "root hunter2\n")
    try record()
    #expect(try exported()[path] == nil && exported()["npc/stock.txt"] != nil)
    try FileManager.default.removeItem(atPath: "\(tree.root)/\(path)")
    #expect(try FileDiscovery(of: tree.root, interConfiguration: "").warnings == [])
  }

  @Test func aFileThatOnlyLooksStrayIsDistributed() throws {
    let paths: [String] = ["npc/password.txt", "db/secrets.yml", "db/maps.zip"]
    for path in paths { try tree.write(path, "// content\n") }
    try tree.write("npc/re/scripts_main.conf", "npc: npc/password.txt\n")
    try compile("npc/re/scripts_main.conf", "db/secrets.yml")
    try tree.write(FileManifest.path, "file: db/maps.zip\n")
    try record()
    #expect(try Set(exported().keys).isSuperset(of: paths))
  }

  @Test func aLogFileIsNoDataOfTheGame() throws {
    try tree.write("conf/log_athena.conf", "log_chat_db: records/chat.txt\nlog_words: records/words.txt\n")
    for name in ["chat", "words"] { try tree.write("records/\(name).txt", "hello\n") }
    try record()
    #expect(try exported().keys.filter { $0.hasPrefix("records/") } == ["records/words.txt"])
  }

  @Test(arguments: ["npc/stock.txt", "npc/new.txt", "db/map_cache.dat", FileManifest.path])
  func oneReadingServesUntilTheTreeChanges(path: String) throws {
    // The files must be older than a tick of the clock.
    _ = LabClock.wait(upTo: 10) { (try? RuleExport(of: tree.root, interConfiguration: "").currentReading()) != nil }
    let discovery = try FileDiscovery(of: tree.root, interConfiguration: "")
    let export: RuleExport = try discovery.export()
    let fresh: TreeFiles.Reading = try TreeFiles.read(tree.root)
    let reused: TreeFiles.Reading? = try export.currentReading()
    #expect(reused?.rules == fresh.rules)
    #expect(reused?.listing == fresh.listing)

    try tree.write(path, "// edited\n")
    let outdated: TreeFiles.Reading? = try export.currentReading()
    let edited: TreeListing = try TreeFiles.rules(of: tree.root)
    let again: TreeListing = try discovery.export().rules
    #expect(outdated == nil)
    #expect(again == edited)
  }

  @Test func aStockTreeNeedsNoManifest() throws {
    try compile("npc/re/scripts_main.conf", "conf/char_athena.conf", "conf/import/char_conf.txt", "hash_dump.txt")
    try tree.write("hash_dump.txt", "1\n")
    try tree.write("doc/permissions.txt", "1\n")
    let discovery = try FileDiscovery(of: tree.root, interConfiguration: "")
    #expect(try discovery.manifest.content.isEmpty && discovery.unexplainedFiles().isEmpty)
    #expect(discovery.manifest.scriptLists(isRenewal: false) == ["npc/pre-re/scripts_main.conf"])
  }

  @Test(arguments: [true, false])
  func theOwnScriptListReplacesTheStockOne(isBuilt: Bool) throws {
    try addRealm()
    if isBuilt {
      try compile("realm/main.conf")
    } else {
      try tree.write("src/map/map.cpp", "// load(\"npc/re/scripts_main.conf\");\nload(\"realm/main.conf\");\n")
    }
    let manifest = try record()
    #expect(manifest.scriptLists(isRenewal: true) == ["realm/main.conf"])
    #expect(
      try exported().keys.filter { $0.hasPrefix("realm/") }.sorted()
        == ["bank.npc", "event.npc", "main.conf", "towns.conf"].map { "realm/" + $0 })
    #expect(try record() == manifest)

    let view = try TreeView.make(of: tree.root, in: tree.root + "/.view", scripts: ["/start.txt"])
    #expect(try String(contentsOfFile: view + "/realm/main.conf", encoding: .utf8).hasSuffix("npc: /start.txt\n"))
  }

  @Test func aListThatWasNotCompiledInIsNotLoaded() throws {
    try addRealm()
    try tree.write("src/map/map.cpp", "#ifdef REALM\nload(\"realm/main.conf\");\n#endif\n")
    try compile("npc/re/scripts_main.conf")
    #expect(try record().scriptLists(isRenewal: true) == ["npc/re/scripts_main.conf"])
    try compile("realm/main.conf", "npc/re/scripts_main.conf")
    #expect(try record().scriptLists(isRenewal: true) == ["npc/re/scripts_main.conf", "realm/main.conf"])
  }

  @Test func secretsAndLogsStayAtHome() throws {
    let files = [
      "realm/barters.yml": "Header:\n  Type: BARTER_DB\nBody:\n  - Item: Token_Of_Siegfried\n",
      "realm/bot.ini": "rate = 5\npassword = hush\n", "conf/import/shield.txt": "level: 2\nshield_key: hush\n",
      "realm/bot.json": "{\"token\": \"hush\"}\n", "discord_token.txt": "hush\n", "logs/chat.txt": "hush\n",
      "realm/gm_log.txt": "hush\n", "conf/import/char_conf.txt": "passwd: hush\n", ".env.txt": "hush\n",
    ]
    for (path, text) in files { try tree.write(path, text) }
    try tree.write("src/custom/bot.hpp", files.keys.map { "open(\"\($0)\");\n" }.joined())
    try tree.write("conf/import/map_conf.txt", "prizes_file: realm/prizes.csv\n")
    try tree.write("realm/prizes.csv", "501,1\n")
    try record()
    let shipped = try exported()
    #expect(shipped["realm/bot.ini"] == "rate = 5\n" && shipped["conf/import/shield.txt"] == "level: 2\n")
    #expect(shipped["realm/barters.yml"] != nil && shipped["realm/prizes.csv"] != nil)
    #expect(shipped.filter { $0.value.contains("hush") }.isEmpty)

    // The operator decides otherwise.
    let manifest = try tree.text(FileManifest.path).replacing("private: realm/bot.json", with: "file: realm/bot.json")
    try tree.write(FileManifest.path, manifest + "private: realm/prizes.csv\n")
    try record()
    #expect(try exported()["realm/bot.json"] != nil && exported()["realm/prizes.csv"] == nil)
  }

  @Test func filesWithComputedNamesAreObserved() throws {
    try addRealm()
    for name in ["season_1.txt", "season_2.txt", "online.txt"] { try tree.write("realm/" + name, "1\n") }
    let files = try FileDiscovery(of: tree.root, interConfiguration: "").unexplainedFiles()
    let observer = try OpenedFiles(among: files, of: tree.root, interConfiguration: "")
    let program = "cd \(observer.view)/realm && cat main.conf towns.conf season_1.txt online.txt > /dev/null"
    let process = try Process.run(URL(filePath: "/bin/sh"), arguments: ["-c", program + " && echo 2 > online.txt"])
    process.waitUntilExit()
    _ = try tree.text("realm/season_2.txt")
    let opened = observer.collect()
    #expect(opened == ["realm/main.conf", "realm/towns.conf", "realm/season_1.txt"])
    #expect(try tree.text("realm/online.txt") == "1\n")
    #expect(try record(opened: opened).scriptLists(isRenewal: true) == ["npc/re/scripts_main.conf", "realm/main.conf"])
    #expect(try exported()["realm/season_1.txt"] != nil && exported()["realm/bank.npc"] != nil)
  }

  @Test func theSandboxAdmitsLinkedScriptsOfTheOwnList() throws {
    try addRealm()
    let other = try SampleTree()
    try other.write("bank.npc", "")
    try tree.remove("realm/bank.npc")
    symlink(other.root + "/bank.npc", tree.root + "/realm/bank.npc")
    try compile("realm/main.conf")
    try record()
    #expect(try MapServerInputs(of: tree.root, interConfiguration: "").readable.contains(other.root + "/bank.npc"))
  }

  @Test func filesThatRathenaNeverNoticesAreWarnings() throws {
    let before = try TreeFiles.rules(of: tree.root)
    symlink("nowhere", tree.root + "/npc/dangling.txt")
    symlink(".", tree.root + "/npc/loop")
    try tree.write("db/backup.tar", "")
    truncate(tree.root + "/db/backup.tar", 65 << 20)
    let legacy = Array((tree.root + "/npc/").utf8) + [0xb0, 0xa1]
    close(creat(legacy.map { CChar(truncatingIfNeeded: $0) } + [0], 0o644))
    defer { unlink(legacy.map { CChar(truncatingIfNeeded: $0) } + [0]) }
    #expect(try TreeFiles.rules(of: tree.root) == before)
    #expect(try FileDiscovery(of: tree.root, interConfiguration: "").warnings.count == 4)
    // Hosts would lack this script.
    try Data("npc: npc/".utf8 + [0xb0, 0xa1]).write(to: URL(filePath: tree.root + "/npc/re/scripts_main.conf"))
    #expect(#expect(throws: Fault.self) { try TreeFiles.rules(of: tree.root) }?.sentence.contains("not UTF-8") == true)
  }

  @Test func theMapIndexIsReadInBothForms() throws {
    #expect(try MapIndex(of: tree.root).has("any"))
    try tree.write("db/map_index.txt", "//gone\nprontera\t1\r\nizlude.gat\n")
    try tree.write("db/map_index.yml", "Body:\n  - Map: geffen\nFooter:\n  Imports:\n  - Path: db/more.yml\n")
    try tree.write("db/more.yml", "Body:\n  - Map: \"payon\"\n")
    let index = try MapIndex(of: tree.root)
    #expect(["prontera", "izlude", "geffen", "payon"].allSatisfy(index.has) && !index.has("gone"))
  }

  @Test(.enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
  func itemTablesSurviveTheDumpByteForByte() throws {
    try tree.write("database/.keep", "")
    let database = try LabDatabase(folder: tree.root + "/database", statements: "CREATE DATABASE ragnarok;\n")
    defer { database.stop() }
    let rows = ["(0, x'e7e30d0a27005c', NULL)"] + (1...200).map { "(\($0), 'NULL', 1.5)" }
    try database.rows(
      "CREATE TABLE item_db_re (id INT PRIMARY KEY, name TEXT CHARSET latin1, weight FLOAT);"
        + "INSERT INTO item_db_re VALUES \(rows.joined(separator: ","))", in: "ragnarok")
    #expect(try StaticTableDump.content(of: tree.root, interConfiguration: "") == nil)
    try tree.write(
      "conf/import/inter_conf.txt",
      "use_sql_db: yes\nmap_server_port: \(database.port)\nmap_server_id: \(LabDatabase.user)\n"
        + "map_server_pw: \(LabDatabase.password)\n")
    let dump = try #require(try StaticTableDump.content(of: tree.root, interConfiguration: ""))
    let query = "SELECT id, HEX(name), weight FROM item_db_re"
    let original = try database.rows(query, in: "ragnarok")
    try Data(dump).write(to: URL(filePath: tree.root + "/dump.sql"))
    try database.rows("DELETE FROM item_db_re", in: "ragnarok")
    try database.rows("source \(tree.root)/dump.sql", in: "ragnarok")
    #expect(try original.count == 201 && database.rows(query, in: "ragnarok") == original)
    try tree.write(StaticTableDump.path, "-- the operator's\n")
    #expect(try StaticTableDump.content(of: tree.root, interConfiguration: "") == nil)
  }
}
