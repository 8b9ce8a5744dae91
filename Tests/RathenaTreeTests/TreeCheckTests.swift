import Configuration
import Control
import Foundation
import MeshLab
import RathenaTree
import Testing

@Suite("Check of a rAthena tree")
struct TreeCheckTests {
  private let tree: SampleTree
  private var settings = Settings()

  init() throws { tree = try SampleTree() }

  private func finding(
    _ name: TreeCheckName, _ machine: TreeCheck.Machine = .home, bridge: String? = nil
  ) throws -> Finding {
    let findings = TreeCheck(root: tree.root, machine: machine, bridge: bridge, settings: settings).findings()
    return try #require(findings.first { $0.name == name.rawValue })
  }

  @Test("a stock tree has these faults, each with what mends it")
  func stock() throws {
    let findings = TreeCheck(root: tree.root, machine: .home, bridge: nil, settings: settings).findings()
    #expect(
      findings.map(\.name) == [
        "account", "address", "answer", "bridge", "extension", "password", "public", "shops", "sockets", "subnet",
        "syntax", "tables", "version", "web",
      ])
    let failed = findings.filter { $0.status == .fail }
    #expect(failed.map(\.name) == ["address", "password", "sockets", "subnet"])
    #expect(failed.allSatisfy { $0.fix != nil && $0.recheck == "mesh-ctl rathena check \(tree.root)" })
    #expect(
      findings.map(\.code) == [
        "M137", "M142", "M147", "M146", "M136", "M141", "M138", "M145", "M144", "M143", "M139", "M148", "M140",
        "M149",
      ])
    #expect(try finding(.password).evidence == ["conf/char_athena.conf:2", "conf/char_athena.conf:3"])
    #expect(try finding(.subnet).evidence[0].hasPrefix("conf/subnet_athena.conf:2"))
    // A map host has no char-server, and may not be told about one.
    let host = TreeCheck(root: tree.root, machine: .mapHost, bridge: nil, settings: settings).findings()
    #expect(host.map(\.name) == ["extension", "public", "shops", "sockets", "syntax", "tables", "version"])
  }

  @Test("what `write` writes mends what it can mend")
  func written() throws {
    var wishes = ImportPlan.Wishes()
    wishes.charAddress = "198.51.100.4"
    wishes.password = ("long and new", "/keys/char-link")
    try ImportPlan(wishes, root: tree.root).write()
    try tree.write("conf/subnet_athena.conf", "//subnet: 255.0.0.0:127.0.0.1:127.0.0.1\n")
    let findings = TreeCheck(root: tree.root, machine: .home, bridge: nil, settings: settings).findings()
    #expect(findings.filter { $0.status == .fail }.isEmpty, "\(findings)")
    #expect(try finding(.address).sentence.contains("198.51.100.4:6121"))
  }

  @Test("addresses: players must not be told where the char-server itself listens")
  func address() throws {
    try tree.write("conf/import/char_conf.txt", "bind_ip: 127.0.0.1\n")
    #expect(try finding(.address).sentence.contains("char_ip is not set"))
    try tree.write("conf/import/char_conf.txt", "bind_ip: 127.0.0.1\nchar_ip: 127.0.0.1\n")
    #expect(try finding(.address).status == .fail)
    try tree.write("conf/import/char_conf.txt", "bind_ip: 127.0.0.2\nchar_ip: 127.0.0.1\n")
    #expect(try finding(.address).status == .ok && finding(.address, bridge: "127.0.0.1").status == .ok)
  }

  @Test("a bridge on another machine: the char-server listens for it, and for nobody else")
  func bridgeElsewhere() throws {
    try tree.write("conf/import/char_conf.txt", "bind_ip: 127.0.0.1\nchar_ip: 198.51.100.4\n")
    let closed = try finding(.address, bridge: "192.168.1.9")
    #expect(closed.status == .fail && closed.sentence.contains("the bridge cannot reach it"))
    try tree.write("conf/import/char_conf.txt", "char_ip: 198.51.100.4\n")
    let open = try finding(.address, bridge: "192.168.1.9")
    #expect(open.status == .warn && open.evidence[0].contains("only 192.168.1.9"))
    #expect(open.evidence[1].hasSuffix("before any login."))
    try tree.write("conf/import/char_conf.txt", "char_ip: 198.51.100.4\npincode_enabled: no\n")
    let pincodes = try finding(.address, bridge: "192.168.1.9").evidence[1]
    #expect(pincodes.hasSuffix("(conf/import/char_conf.txt:2  pincode_enabled: no)."))
    #expect(open.recheck.hasSuffix(" --bridge 192.168.1.9"))
    // The stock range is that of the machine itself.
    #expect(try finding(.subnet, bridge: "192.168.1.9").status == .ok)
    try tree.write("conf/subnet_athena.conf", "subnet: 255.255.255.0:192.168.1.2:192.168.1.2\n")
    #expect(try finding(.subnet, bridge: "192.168.1.9").status == .fail)
    #expect(try finding(.subnet).status == .ok)
    try tree.write("conf/import/packet_conf.txt", "allow: 127.0.0.1\n")
    #expect(try finding(.sockets, bridge: "192.168.1.9").status == .fail)
    try tree.write("conf/import/packet_conf.txt", "allow: 192.168.0.0/16\n")
    #expect(try finding(.sockets, bridge: "192.168.1.9").status == .ok)
  }

  @Test("rules about addresses are read as rAthena reads them")
  func sockets() throws {
    func status(_ text: String) throws -> Finding.Status {
      try tree.write("conf/import/packet_conf.txt", text)
      return try finding(.sockets, .mapHost).status
    }
    #expect(try status("allow: 127.0.0.0/255.0.0.0") == .ok)
    #expect(try status("allow: all") == .ok)
    #expect(try status("allow: 10.0.0.1") == .fail)
    #expect(try status("allow: all\ndeny: 127.0.0.1") == .fail)
    #expect(try status("allow: all\ndeny: 127.0.0.1\norder: allow,deny") == .ok)
    #expect(try status("enable_ip_rules: no") == .ok)
    #expect(try status("allow: all\nstall_time: 120") == .warn)
    #expect(try status("stall_time: 120") == .fail)
    #expect(try status("allow: 127.0.0.1") == .warn && !TreeFiles.allowsLoopbackRange(tree.root))
    #expect(try status("allow: all\ndeny: 127.9.0.0/16") == .warn && !TreeFiles.allowsLoopbackRange(tree.root))
    #expect(try status("allow: 127.0.0.0/8 // doors") == .ok && TreeFiles.allowsLoopbackRange(tree.root))
    try tree.write("conf/subnet_athena.conf", "subnet: 255.255.0.0:127.9.0.1:127.9.0.1\n")
    #expect(try finding(.subnet).status == .fail)
  }

  @Test("a volunteer's map-servers do not write into the operator's database")
  func shops() throws {
    #expect(try finding(.shops, .mapHost).sentence.contains("cannot connect"))
    // An address for documentation: no machine has it.
    try tree.write("conf/import/inter_conf.txt", "log_db_ip: 192.0.2.5\n")
    let remote = try finding(.shops, .mapHost)
    #expect(remote.status == .warn && remote.evidence[0] == "conf/import/inter_conf.txt:1  log_db_ip: 192.0.2.5")
    #expect(try finding(.shops).sentence.contains("cannot connect"))
    #expect(try finding(.shops, bridge: "192.168.1.9").status == .skip)
  }

  @Test(
    "map-servers may make tables for their shops",
    .enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
  func shopTables() throws {
    try tree.write("database/.keep", "")
    let stock = "SELECT, INSERT, UPDATE, DELETE"
    let database = try LabDatabase(
      folder: tree.root + "/database",
      statements: "CREATE DATABASE ragnarok;\n"
        + [("stock", stock), ("whole", stock + ", CREATE")].map { user, rights in
          "CREATE USER '\(user)'@'127.0.0.1' IDENTIFIED BY 'secret';\n"
            + "GRANT \(rights) ON ragnarok.* TO '\(user)'@'127.0.0.1';\n"
        }.joined())
    defer { database.stop() }
    func finding(as user: String) throws -> Finding {
      try tree.write(
        "conf/import/inter_conf.txt",
        "map_server_port: \(database.port)\nmap_server_id: \(user)\nmap_server_pw: secret\nvending_db: stalls\n")
      return try self.finding(.shops)
    }
    #expect(try finding(as: "whole").sentence.hasSuffix("has no table `stalls`"))
    let tables = ["stalls", "vending_items", "buyingstores", "buyingstore_items"]
    try database.rows(tables.map { "CREATE TABLE \($0) (id INT)" }.joined(separator: ";"), in: "ragnarok")
    let refused = try finding(as: "stock")
    #expect(refused.status == .fail && refused.sentence.contains("`stock` lacks the CREATE privilege"), "\(refused)")
    #expect(refused.fix == "mariadb -e \"GRANT CREATE ON ragnarok.* TO 'stock'@'127.0.0.1'\"")
    #expect(try finding(as: "whole").status == .ok)
    #expect(try Set(database.rows("SHOW TABLES", in: "ragnarok").map(String.init)) == Set(tables))
  }

  @Test(
    "the printed grants make a user that cannot read passwords",
    .enabled(if: LabDatabase.isInstalled, "MariaDB is not installed"))
  func narrowAccount() throws {
    try tree.write("database/.keep", "")
    let database = try LabDatabase(folder: tree.root + "/database", statements: "CREATE DATABASE ragnarok;\n")
    defer { database.stop() }
    let tables = ["login", "mapreg", "picklog", "vendings", "vending_items", "buyingstores", "buyingstore_items"]
    try database.rows(tables.map { "CREATE TABLE \($0) (user_pass INT)" }.joined(separator: ";"), in: "ragnarok")
    try tree.write("conf/log_athena.conf", "sql_logs: yes\nlog_gm_db: picklog\n")
    func use(map: String, log: String) throws {
      let lines = [("map_server", map), ("log_db", log)].map { prefix, user in
        "\(prefix)_ip: 127.0.0.1\n\(prefix)_port: \(database.port)\n\(prefix)_id: \(user)\n"
          + "\(prefix)_pw: \(user == LabDatabase.user ? LabDatabase.password : "PASSWORD")\n"
      }
      try tree.write("conf/import/inter_conf.txt", lines.joined())
    }
    func apply(_ finding: Finding) throws {
      #expect(finding.status == .warn, "\(finding)")
      try database.rows(finding.evidence.filter { $0.hasSuffix(";") }.joined())
    }
    try use(map: LabDatabase.user, log: LabDatabase.user)
    try apply(finding(.account))
    try use(map: "ragnarok_map", log: LabDatabase.user)
    #expect(try finding(.account).sentence.contains("`\(LabDatabase.user)`, which can read the `login` table"))
    try use(map: "ragnarok_map", log: "ragnarok_map")
    #expect(try finding(.account).status == .ok && finding(.shops).status == .ok)
    try database.rows("CREATE TABLE vendings_00000000000000ab (id INT)", in: "ragnarok")
    try apply(finding(.account))
    #expect(try finding(.account).status == .ok)
  }

  @Test("the bridge's settings are held against those of the char-server")
  mutating func bridge() throws {
    #expect(try finding(.bridge).status == .skip)
    let secret = tree.root + "/secret"
    try tree.write("secret", "p2\n")
    chmod(secret, 0o600)
    try tree.write("conf/import/char_conf.txt", "passwd: p2\nchar_ip: 198.51.100.4\n")
    chmod(tree.root, 0o700)
    settings.bridge.isEnabled = true
    settings.bridge.passwordFile = secret
    settings.bridge.charDoor = HostAndPort(host: "198.51.100.4", port: 6_121)
    #expect(try finding(.bridge).status == .ok)
    // Behind a router the door listens at another address than players know.
    settings.bridge.charDoor = HostAndPort(host: "192.168.1.4", port: 6_122)
    #expect(try finding(.bridge).status == .ok)
    settings.bridge.charDoor = HostAndPort(host: "198.51.100.4", port: 6_122)
    settings.bridge.charServer.port = 6_123
    settings.bridge.userID = "s2"
    try tree.write("conf/import/char_conf.txt", "passwd: p3\nchar_ip: 198.51.100.4\n")
    let different = try finding(.bridge)
    #expect(different.status == .fail && different.evidence.count == 4, "\(different.evidence)")
    settings.bridge.charDoor = nil
    #expect(try finding(.bridge).evidence.contains("bridge.char_door is empty: players cannot log in"))
  }

  @Test("a missing file is a finding of its own check, not the end of all")
  func missingFile() throws {
    try tree.remove("conf/packet_athena.conf")
    let finding = try finding(.sockets)
    #expect(finding.status == .fail && finding.sentence.contains("packet_athena.conf"))
    #expect(try self.finding(.version).status == .ok)
  }
}
