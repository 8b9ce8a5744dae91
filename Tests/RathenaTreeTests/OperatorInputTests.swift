import Configuration
import Control
import Foundation
import MeshLab
import RathenaTree
import Testing

@Suite("Trees and files as operators have them")
struct OperatorInputTests {
  private let tree: SampleTree
  private var settings = Settings()

  init() throws { tree = try SampleTree() }

  private func finding(_ name: TreeCheckName) throws -> Finding {
    let findings = TreeCheck(root: tree.root, machine: .home, bridge: nil, settings: settings).findings()
    return try #require(findings.first { $0.name == name.rawValue })
  }

  @Test func eachReaderEndsValuesDifferently() {
    let line = Array("Key:\ta b \t// c\r\n".utf8)
    let values = [ConfigurationDialect.map, .plain, .char, .battle].map { $0.pairs(in: line).first?.text }
    #expect(values == ["a b", "a b \t// c", "a b _// c", "a"])
    let long = Array((String(repeating: "/", count: 1_023) + "key: x\n").utf8)
    #expect(ConfigurationDialect.plain.pairs(in: long).map(\.key) == ["key"])
  }

  @Test(arguments: [("re", "new"), ("pre-re", "old")])
  func renewalLinesFollowTheProgram(mode: String, expected: String) throws {
    try tree.write("map-server", "\0npc/\(mode)/scripts_main.conf\0")
    try tree.write("conf/a.conf", "a: old\nb: old\nrenewal-a: new\nrenewal-import: conf/b.conf\n")
    try tree.write("conf/b.conf", "b: new\n")
    let conf = try ServerConfiguration(inter: "conf/a.conf", of: tree.root)
    #expect(conf["a"]?.value == expected && conf["b"]?.value == expected)
  }

  @Test func theModeFollowsARebuiltProgram() throws {
    try tree.write("map-server", "\0npc/re/scripts_main.conf\0\0\0\0\0")
    // Only the mode of a program that has not just changed is remembered.
    while !TreeStamp(of: [tree.root + "/map-server"], readSince: TreeStamp.now).isCurrent { usleep(5_000) }
    #expect(RenewalMode.isRenewal(tree.root) && RenewalMode.isRenewal(tree.root))
    try tree.write("map-server", "\0npc/pre-re/scripts_main.conf\0")
    #expect(!RenewalMode.isRenewal(tree.root))
  }

  @Test(arguments: [
    "passwd: hush // mine\n", "import: conf/map_athena.conf \n", "pincode_enabled: yes\t// on\n",
    "\u{feff}passwd: hush\n", "// mine\rpasswd: hush\r",
  ])
  func misreadLinesAreNamed(text: String) throws {
    #expect(try finding(.syntax).status == .ok)
    try tree.write("conf/import/char_conf.txt", text)
    let evidence = try #require(try finding(.syntax).evidence.first)
    #expect(evidence.hasPrefix("conf/import/char_conf.txt") && !evidence.contains("hush"))
  }

  @Test(arguments: ["\n", "\r\n", "\r"], [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian])
  func savedTextIsDecoded(end: String, encoding: String.Encoding) throws {
    let bytes = Array(try #require("\u{feff}# grüß\(end)wrong\(end)".data(using: encoding)))
    #expect(SavedText.normalized(bytes) == Array("# grüß\nwrong\n".utf8))
    #expect(try bytes.withUnsafeBytes { try LinkPassword.text($0, of: "char-link") } == "# grüß")
    #expect(BootstrapList.read(bytes, name: "peers").messages.errors.first?.place?.line == 2)
  }

  /// Half a code unit, and half a surrogate pair.
  @Test(arguments: [[0xff, 0xfe, 0x61, 0, 0x0a], [0xfe, 0xff, 0xd8, 0x3d, 0, 0x61]] as [[UInt8]])
  func damagedTextIsRefusedByName(bytes: [UInt8]) throws {
    let faults: [Fault?] = [
      #expect(throws: Fault.self) { try bytes.withUnsafeBytes { try LinkPassword.text($0, of: "char-link") } },
      #expect(throws: Fault.self) { try CarriedFields(bytes) },
      #expect(throws: Fault.self) { try LengthOverrides(bytes) },
      #expect(throws: Fault.self) { try TypedManifest(bytes, of: "tree") },
    ]
    #expect(
      faults.map { $0?.place } == ["char-link", CarriedFields.path, LengthOverrides.path, "tree/" + FileManifest.path])
    #expect(faults.allSatisfy { $0?.sentence.contains("damaged UTF-16") == true })
    #expect(IgnoredMapLines.warnings(for: bytes, file: "maps") == ["maps: it is damaged UTF-16; save it as UTF-8"])
  }

  @Test mutating func addressesThatPlayersCannotUse() throws {
    let cases: [(String, String, Finding.Status)] = [
      ("198.51.100.4", "198.51.100.4", .ok), ("198.51.100.4", "0.0.0.0", .warn), ("192.168.1.4", "192.168.1.4", .warn),
      ("localhost", "127.0.0.1", .warn), ("198.51.100.4", "172.17.0.2", .fail), ("100.64.0.1", "198.51.100.4", .fail),
      ("10.0.0.1", "2001:db8::1", .fail), ("0.0.0.0", "0.0.0.0", .fail), ("198.51.100.4 // wan", "0.0.0.0", .fail),
    ]
    for (char, node, status) in cases {
      try tree.write("conf/import/char_conf.txt", "char_ip: \(char)\n")
      settings.network.listenAddress = node
      #expect(try finding(.public).status == status, "\(char) \(node)")
    }
  }

  @Test func printedCommandsNameTheConfiguredDatabase() throws {
    try tree.write("conf/import/inter_conf.txt", "login_server_db: moon main\nlogin_server_account_db: a-b\n")
    try tree.write("link", "it's hush\r\n")
    var wishes = ImportPlan.Wishes()
    wishes.password = ("it's hush", tree.root + "/link")
    let steps = try ImportPlan(wishes, root: tree.root).steps.joined()
    #expect(steps.contains("mariadb 'moon main' -e \"UPDATE \\`a-b\\` SET user_pass = UNHEX("))
    #expect(!steps.contains("hush"))
  }

  @Test func aLinkedImportFileStaysALink() throws {
    try tree.write("mine.txt", "")
    #expect(symlink("../../mine.txt", tree.root + "/conf/import/packet_conf.txt") == 0)
    try ImportPlan(ImportPlan.Wishes(), root: tree.root).write()
    #expect(try tree.text("mine.txt").contains("allow: 127.0.0.0/8"))
  }

  @Test(.enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
  func staticTablesAndWebServer() throws {
    try tree.write("database/.keep", "")
    let database = try LabDatabase(
      folder: tree.root + "/database",
      statements: "CREATE DATABASE ragnarok;\nCREATE USER 'u'@'127.0.0.1' IDENTIFIED BY 'secret';\n"
        + "GRANT ALL ON ragnarok.* TO 'u'@'127.0.0.1';\n")
    defer { database.stop() }
    try tree.write("conf/battle_athena.conf", "feature.roulette: on\n")
    try tree.write("src/custom/defines_pre.hpp", "#define PRERE\r\n")
    try tree.write(
      "conf/import/inter_conf.txt",
      "map_server_port: \(database.port)\nmap_server_id: u\nmap_server_pw: secret\nuse_sql_db: yes\n")
    #expect(try finding(.tables).sentence.hasPrefix("table `item_db` cannot be read"))
    let filled = ["item_db", "mob_db", "mob_skill_db"]
    for table in filled + filled.map({ $0 + "2" }) + ["db_roulette"] {
      try database.rows("CREATE TABLE \(table) (id INT)", in: "ragnarok")
    }
    #expect(try finding(.tables).status == .fail && finding(.tables).sentence.hasSuffix("there are no items"))
    for table in filled { try database.rows("INSERT INTO \(table) VALUES (1)", in: "ragnarok") }
    #expect(try finding(.tables).fix?.hasSuffix("roulette_default_data.sql") == true)
    try database.rows("INSERT INTO db_roulette VALUES (1)", in: "ragnarok")
    #expect(try finding(.tables).status == .ok)

    // The database's port stands in for a listening web-server.
    try tree.write("conf/web_athena.conf", "web_port: \(database.port)\n")
    #expect(try finding(.web).status == .ok)
    try tree.write("conf/web_athena.conf", "web_port: \(database.port)\nbind_ip: 127.0.0.1\n")
    #expect(try finding(.web).sentence.contains("reverse proxy"))
    try tree.write("conf/web_athena.conf", "web_port: 1\n")
    #expect(try finding(.web).fix?.hasSuffix("make web && ./web-server") == true)
  }
}
