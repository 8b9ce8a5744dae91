import Control
import Foundation
import RathenaTree
import Testing

@Suite("Lists of files and maps as operators type them")
struct TypedManifestTests {
  private let tree: SampleTree

  init() throws {
    tree = try SampleTree()
    try tree.write("db/bot.json", "{}\n")
    try tree.write("realm/prizes.csv", "501,1\n")
  }

  private func discover(_ text: String, encoding: String.Encoding = .utf8) throws -> FileDiscovery {
    let data = try #require(text.replacing("ROOT", with: tree.root).data(using: encoding))
    try data.write(to: URL(filePath: tree.root + "/" + FileManifest.path))
    return try FileDiscovery(of: tree.root, interConfiguration: "")
  }

  private func expectOnlyThePrizesShared(_ discovery: FileDiscovery) throws {
    try Data(discovery.manifest.content).write(to: URL(filePath: tree.root + "/" + FileManifest.path))
    let export = try RuleExport(of: tree.root, interConfiguration: "")
    let files: Set<String> = Set(export.contents.keys).union(export.summaries.keys)
    #expect(!files.contains("db/bot.json") && files.contains("realm/prizes.csv") && discovery.warnings.isEmpty)
    let again = try FileDiscovery(of: tree.root, interConfiguration: "")
    #expect(again.manifest == discovery.manifest && again.notes.isEmpty)
  }

  @Test(arguments: [
    "\u{feff}private: db/bot.json", "private: db\\bot.json", "private: \"db/bot.json\"", "private: “db/bot.json” # x",
    " PRIVATE : ./db/bot.json", "private = db//bot.json", "private:\u{a0}db/bot.json\u{200b}",
    "private: db/bot.json # mine", "private: ROOT/db/bot.json", "// mine\rprivate: db/bot.json",
    "private：'.\\db\\bot.json'", "// mine\u{2028}private: db/bot.json",
  ])
  func spellingsAreUnderstood(line: String) throws {
    try expectOnlyThePrizesShared(discover(line + "\nfile: realm/prizes.csv"))
  }

  @Test(arguments: [String.Encoding.utf16LittleEndian, .utf16BigEndian, .isoLatin1])
  func encodingsAreUnderstood(encoding: String.Encoding) throws {
    let text = "// grüß\r\nprivate: db/bot.json\r\nFile: realm\\prizes.csv\r\n"
    try expectOnlyThePrizesShared(discover((encoding == .isoLatin1 ? "" : "\u{feff}") + text, encoding: encoding))
  }

  @Test func onlyMisreadLinesAreRewritten() throws {
    try tree.write("realm/a #1.csv", "1\n")
    let text = "\u{feff}// mine\r\nPrivate:\t./db/bot.json// bot\r\nfile: realm/a #1.csv\r\nstock_scripts: off"
    #expect(try discover(text).manifest.content == Array(text.utf8))
    let corrected = try discover("# mine\n\nstock-scripts: true # all\n").manifest.content
    #expect(corrected == Array("# mine\n\nstock_scripts: yes // all\n".utf8))
  }

  @Test(arguments: [
    ("privat: db/bot.json", "`private:`?"), ("private db/bot.json", "`private:`?"), ("db/bot.json", "Start the line"),
    ("secret: db", "Start the line"), ("private: db/", "one file"), ("private: db/*.json", "wildcards"),
    ("private:", "one file"), ("private: realm/prizes.csv\tdb/bot.json", "one file"), ("p\0r\0", "UTF-8"),
    ("private: C:\\ro\\db\\bot.json", "relative"), ("private: \"db/bot.json", "one file"),
    ("stock_scripts: yse", "`yes`"),
  ])
  func doubtfulLinesAreRefused(line: String, advice: String) throws {
    let fault = try #require(throws: Fault.self) { try discover("// mine\n\(line)\n") }
    #expect(fault.place == "conf/mesh_files.txt:2" && fault.notes.joined().contains(advice))
    #expect(try FileDiscovery(of: tree.root, interConfiguration: "", isRestored: true).notes.isEmpty)
  }

  @Test(arguments: ["DB/Bot.json", "db/bto.json", "bot.json", "/db/bot.json", "rathena/db/bot.json", "db/bot"])
  func aMisspeltPrivatePathIsRefused(path: String) throws {
    let fault = try #require(throws: Fault.self) { try discover("private: \(path)\n") }
    #expect(fault.notes.joined().contains("`private: db/bot.json`?"))
  }

  @Test func aTrialDoesNotAdoptAMisspeltPrivateFile() throws {
    var discovery = try discover("private: realm/prize.csv\n")
    #expect(throws: Fault.self) { try discovery.add(opened: ["realm/prizes.csv"]) }
  }

  @Test(arguments: ["private: realm/deleted.json", "file: realm/prize.csv", "scripts: realm", "My own files"])
  func harmlessLinesAreWarnings(line: String) throws {
    #expect(try discover(line).warnings.map { $0.hasPrefix("conf/mesh_files.txt:1: ") } == [true])
  }

  @Test func aHostsOwnFileIsNotShared() throws {
    #expect(try discover("file: conf/char_athena.conf").warnings.first?.hasSuffix("each host has its own") == true)
  }

  @Test(arguments: ["npc/gm.txt", "realm/prizes.csv"])
  func aPrivateFileThatTheRulesIncludeIsRefused(path: String) throws {
    try tree.write("npc/re/scripts_main.conf", "npc: npc/gm.txt\n")
    try tree.write("npc/gm.txt", "// hush\n")
    #expect(symlink("../realm/prizes.csv", tree.root + "/db/link.csv") == 0)
    let fault = try #require(throws: Fault.self) { try discover("private: \(path)\n") }
    #expect(fault.sentence.contains("cannot stay private"))
  }

  @Test(arguments: ["conf/mesh_files.txt.txt", "conf/Mesh_Files.TXT", "conf/import/mesh_files.txt"])
  func aMisnamedManifestIsRefused(path: String) throws {
    try tree.write(path, "private: db/bot.json\n")
    #expect(#expect(throws: Fault.self) { try discover("") }?.place == path)
  }

  @Test(arguments: ["private: db\\bot.json", "privat: db/bot.json", "private: db/bto.json"])
  func copyingRulesNeedsAnExactManifest(line: String) throws {
    try tree.write(FileManifest.path, "private: db/bot.json\n")
    #expect(try TypedManifest.requireExact(in: tree.root, interConfiguration: "").isEmpty)
    try tree.write(FileManifest.path, line)
    #expect(throws: Fault.self) { try TypedManifest.requireExact(in: tree.root, interConfiguration: "") }
  }

  @Test func ignoredMapLinesAreNamed() {
    let text = "\u{feff}map: a\nmap: b // x\n map: c\nmpa: d\ne\n#map: f\nmap_ip: g\nnpc: h\ndelnpc: h\nMAP: i\r\n"
    let warnings = IgnoredMapLines.warnings(for: Array(text.utf8), file: "m")
    #expect(warnings.map { String($0.prefix(4)) } == ["m:1:", "m:3:", "m:4:", "m:5:"])
  }
}
