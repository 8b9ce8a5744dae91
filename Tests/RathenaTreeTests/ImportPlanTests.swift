import Control
import Foundation
import RathenaTree
import Testing

@Suite("The mesh's part of a tree's import files")
struct ImportPlanTests {
  private let tree: SampleTree

  init() throws { tree = try SampleTree() }

  private func plan(_ change: (inout ImportPlan.Wishes) -> Void = { _ in }) throws -> ImportPlan {
    var wishes = ImportPlan.Wishes()
    change(&wishes)
    return try ImportPlan(wishes, root: tree.root)
  }

  @Test("what the operator has there stays; a second run changes nothing; it can be taken out again")
  func keeps() throws {
    let before = try tree.text("conf/import/char_conf.txt")
    let first = try plan { $0.charAddress = "198.51.100.4" }
    #expect(first.files.map(\.path) == ["conf/import/char_conf.txt", "conf/import/packet_conf.txt"])
    #expect(first.files[0].difference == ["+ bind_ip: 127.0.0.1", "+ char_ip: 198.51.100.4"])
    try first.write()
    let text = try tree.text("conf/import/char_conf.txt")
    #expect(text.hasPrefix(before) && text.hasSuffix("char_ip: 198.51.100.4\n// athena-mesh: end\n"))
    #expect(try plan().files.isEmpty, "what an earlier run has set stays")

    // The operator goes on writing behind it: ours moves to the end, where it counts.
    try tree.write("conf/import/char_conf.txt", text + "char_ip: 10.0.0.1\n")
    let second = try plan { $0.charAddress = "198.51.100.5" }
    #expect(second.files[0].difference == ["- char_ip: 198.51.100.4", "+ char_ip: 198.51.100.5"])
    try second.write()
    let moved = try tree.text("conf/import/char_conf.txt")
    #expect(moved.hasPrefix(before + "char_ip: 10.0.0.1\n// athena-mesh") && moved.contains("198.51.100.5"))

    let last = try plan { $0.removes = true }
    #expect(last.files.count == 2)
    try last.write()
    #expect(try tree.text("conf/import/char_conf.txt") == before + "char_ip: 10.0.0.1\n")
    #expect(try tree.text("conf/import/packet_conf.txt") == "")
  }

  @Test("a bridge that moves to another machine finds the char-server, and a second one does too")
  func bridgeElsewhere() throws {
    try plan { $0.charAddress = "198.51.100.4" }.write()
    let moved = try plan { $0.bridge = "192.168.1.9" }
    #expect(moved.files.map(\.difference) == [["- bind_ip: 127.0.0.1"], ["+ allow: 192.168.1.9"]])
    try moved.write()
    #expect(try plan { $0.bridge = "192.168.1.10" }.files.map(\.difference) == [["+ allow: 192.168.1.10"]])
    #expect(try plan().files.isEmpty, "a later run that names no bridge leaves it reachable")
    #expect(try plan { $0.bridge = "127.0.0.1" }.files.map(\.difference) == [["+ bind_ip: 127.0.0.1"]])
    let text = try tree.text("conf/import/char_conf.txt")
    try tree.write("conf/import/char_conf.txt", text.replacing("char_ip:", with: "bind_ip: 192.168.1.4\nchar_ip:"))
    #expect(try plan().files.isEmpty, "an address that somebody has chosen stays")
    #expect(try plan { $0.bridge = "192.168.1.9" }.files.isEmpty, "a bridge elsewhere reaches it there")
  }

  @Test("passwords are written, not shown; the login table's command has the file, not the password")
  func passwords() throws {
    let plan = try plan { $0.password = ("hush-hush-hush", "/keys/char-link") }
    #expect(plan.files[0].difference.contains("+ passwd: ******"))
    #expect(!plan.steps.joined().contains("hush") && plan.steps.joined().contains("$(cat /keys/char-link)"))
    try plan.write()
    #expect(try tree.text("conf/import/char_conf.txt").contains("\npasswd: hush-hush-hush\n"))
    let removed = try self.plan { $0.removes = true }.steps.joined()
    #expect(removed.contains("user_pass = 'p1' WHERE userid = 's1'"), "\(removed)")
    try tree.write("conf/import/login_conf.txt", "use_md5_passwords: yes\n")
    let hashed = try self.plan { $0.password = ("another one", "/keys/char-link") }
    #expect(hashed.steps.joined().contains("'$(tr -d '\\n' < /keys/char-link | md5sum | cut -c1-32)'"))
  }

  @Test("a map host gets a database and nothing about the char-server")
  func mapHost() throws {
    let plan = try plan {
      $0.machine = .mapHost
      $0.database = ImportPlan.Database(host: "127.0.0.1", port: 3_307, name: "ro", user: "u", password: "x//y")
      $0.script = "/mesh/npc/mesh.txt"
    }
    #expect(
      plan.files.map(\.path) == [
        "conf/import/packet_conf.txt", "conf/import/inter_conf.txt", "conf/import/map_conf.txt",
      ])
    try plan.write()
    let conf = try ServerConfiguration("conf/inter_athena.conf", of: tree.root, dialect: .plain)
    #expect(conf["map_server_port"]?.value == "3307" && conf["log_db_pw"]?.value == "x//y")
    #expect(try ServerConfiguration("conf/map_athena.conf", of: tree.root)["npc"]?.value == "/mesh/npc/mesh.txt")
    #expect(plan.steps.contains { $0.hasSuffix("/logs.sql | mariadb -h 127.0.0.1 -P 3307 -u u -p ro") })
    // Root of a stock Debian has no password, and comes in through the socket only.
    let stock = try self.plan {
      $0.machine = .mapHost
      $0.database = ImportPlan.Database(host: "127.0.0.1", port: 3_306, name: "ro", user: "u", password: "x//y")
    }
    #expect(stock.steps.contains { $0.hasSuffix("/logs.sql | mariadb ro") })
  }

  @Test("a part without an end, and a folder that is no tree, are refused")
  func refusals() throws {
    try plan().write()
    let text = try tree.text("conf/import/packet_conf.txt")
    try tree.write("conf/import/packet_conf.txt", text.replacing("// athena-mesh: end\n", with: ""))
    #expect(throws: Fault.self) { try plan() }
    #expect(throws: Fault.self) { try ImportPlan(ImportPlan.Wishes(), root: tree.root + "/conf") }
  }

  @Test("mode and owner of a file stay")
  func mode() throws {
    let path = tree.root + "/conf/import/char_conf.txt"
    chmod(path, 0o604)
    try plan().write()
    let attributes = try FileManager.default.attributesOfItem(atPath: path)
    #expect((attributes[.posixPermissions] as? NSNumber)?.intValue == 0o604)
  }
}

@Suite("rAthena's configuration dialect")
struct ServerConfigurationTests {
  @Test("later lines win, imports stand where they are, comments end a line")
  func reading() throws {
    let tree = try SampleTree()
    try tree.write("conf/a.conf", "Key: one // two\nimport: conf/b.conf\nother :x\n: none\nimport: conf/gone.conf\r\n")
    try tree.write("conf/b.conf", "key:\ttwo  \r\n//key: three\nempty:\n")
    let conf = try ServerConfiguration("conf/a.conf", of: tree.root)
    #expect(conf["key"]?.value == "two" && conf["key"]?.place == "conf/b.conf:1")
    #expect(conf.all("key").map(\.value) == ["one", "two"] && conf["empty"] == nil)
    #expect(conf.missing.map(\.value) == ["conf/gone.conf"])
    let strict = try ServerConfiguration("conf/a.conf", of: tree.root, dialect: .plain)
    #expect(strict.all("key").map(\.value) == ["one // two", "two  "])
    try tree.write("conf/b.conf", "import: conf/a.conf\n")
    #expect(throws: Fault.self) { try ServerConfiguration("conf/a.conf", of: tree.root) }
    #expect(throws: Fault.self) { try ServerConfiguration("conf/none.conf", of: tree.root) }
  }

  @Test("ranges of addresses")
  func ranges() throws {
    let address = try #require(IPv4Range.number("10.1.2.3"))
    for text in ["all", "10.1.2.3", "10.0.0.0/8", "10.1.0.0/255.255.0.0", "0.0.0.0/0", "10.1.2.3/32"] {
      #expect(try #require(IPv4Range(text)).contains(address), "\(text)")
    }
    for text in ["10.1.2.4", "11.0.0.0/8"] { #expect(try !#require(IPv4Range(text)).contains(address), "\(text)") }
    for text in ["", "10.1.2", "10.1.2.256", "10.0.0.0/33", "10.0.0.0/8/8", "a.b.c.d", "10.0.0.0/x"] {
      #expect(IPv4Range(text) == nil, "\(text)")
    }
  }
}
