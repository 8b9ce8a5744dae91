import Control
import Foundation
import MeshLab
import RathenaTree
import Testing
import WorldData

@Suite("The demo's copy of a tree") struct LabTreeTests {
  private let tree: SampleTree
  private let scratch: TemporaryFolder

  init() throws {
    tree = try SampleTree()
    scratch = try TemporaryFolder()
  }

  private func configuredCopy() throws -> LabTree {
    let lab = try LabTree(copying: tree.root, into: scratch.path)
    try lab.useDatabase("lab", port: 7_777, tables: ["char", "my_mail"])
    try lab.admitPlayers(loginPort: 7_001, charAddress: "127.0.0.2", charPort: 7_002)
    return lab
  }

  private func value(_ key: String, of server: String, in lab: LabTree) throws -> String? {
    try ServerConfiguration("conf/\(server)_athena.conf", of: lab.root, dialect: .plain)[key]?.value
  }

  /// Writes a map cache whose maps are squares of one type of cell.
  private func cache(_ names: [String], side: Int = 200, cell: UInt8 = 0, at path: String = "db/map_cache.dat") throws {
    let size = try #require(MapSize(width: side, height: side))
    let cells = [UInt8](repeating: cell, count: side * side)
    let object: MapObject = try cells.withUnsafeBytes { try MapObject(size: size, cells: $0) }
    var maps: [(name: MapName, object: MapObject)] = []
    for text in names {
      let name = try #require(MapName(text))
      maps.append((name, object))
    }
    try tree.write(path, "")
    try Data(MapCache.bytes(of: maps)).write(to: URL(filePath: "\(tree.root)/\(path)"))
  }

  private func towns(listing names: [String]) throws -> LabTowns {
    let lines: [String] = names.map { "map: \($0)\n" }
    try tree.write("conf/import/map_conf.txt", lines.joined())
    return try LabTowns(of: tree.root)
  }

  @Test func settingsWinWithoutImportsAndOverLaterOnes() throws {
    try tree.write("conf/inter_athena.conf", "char_server_ip: 192.0.2.1")
    try tree.write("conf/login_athena.conf", "import: conf/inter_athena.conf\nimport: conf/own.txt\n")
    try tree.write("conf/own.txt", "login_server_port: 3306\nuse_MD5_passwords: yes\n")
    let lab = try configuredCopy()
    #expect(try value("char_server_ip", of: "inter", in: lab) == "127.0.0.1")
    #expect(try value("login_server_port", of: "login", in: lab) == "7777")
    #expect(try value("use_md5_passwords", of: "login", in: lab) == "no")
    #expect(try value("subnet", of: "subnet", in: lab) == nil)
  }

  @Test func aRenamedTableGetsTheNameThatTheDatabaseHas() throws {
    try tree.write("conf/inter_athena.conf", "char_db: char\nmail_db: mail\nchar_db: heroes\nmail_db: my_mail\n")
    let lab = try configuredCopy()
    #expect(try value("char_db", of: "inter", in: lab) == "char")
    #expect(try value("mail_db", of: "inter", in: lab) == "my_mail")
  }

  @Test func aLinkedFileStaysUnchanged() throws {
    let (files, link) = (FileManager.default, tree.root + "/conf/char_athena.conf")
    try tree.write("private/char.conf", "server_name: Mine\n")
    try files.removeItem(atPath: link)
    try files.createSymbolicLink(atPath: link, withDestinationPath: tree.root + "/private/char.conf")
    try files.createSymbolicLink(atPath: tree.root + "/conf/gone.txt", withDestinationPath: "nowhere")
    let lab = try configuredCopy()
    #expect(try value("server_name", of: "char", in: lab) == "Mine")
    #expect(try tree.text("private/char.conf") == "server_name: Mine\n")
  }

  @Test func aForksTablesAreFound() throws {
    for name in ["main.sql", "item_db_re.sql", "votes.sql", "README.md", "upgrades/old.sql"] {
      try tree.write("sql-files/\(name)", "")
    }
    #expect(try configuredCopy().ownSchema == ["sql-files/votes.sql"])
  }

  @Test func playersGetAGroupThatExists() throws {
    try tree.write("conf/groups.yml", "Body:\n  - Id: 0\n#  - Id: 99\n  - Id: 990\n")
    let lab = try configuredCopy()
    #expect(lab.playerGroup == 0)
    try LabFiles.write("Body:\r\n  - Id: 99\r\n", to: lab.root + "/conf/import/groups.yml")
    #expect(lab.playerGroup == 99)
  }

  @Test func townsAreMapsThatTheTreeLoads() throws {
    try cache(["1@tower", "alpha", "beta", "gamma", "delta", "geffen", "payon", "prontera"])
    try tree.write("db/map_index.txt", "1@tower\nalpha\nbeta\ngamma\ndelta\npayon\nprontera\nizlude\n")
    // Prontera is not listed, Geffen is not in the index, and Izlude is in no cache.
    let found = try towns(listing: ["1@tower", "alpha", "izlude", "geffen", "beta", "gamma", "delta", "payon"])
    #expect(found.names == ["payon", "alpha", "beta", "gamma"])
    #expect(found.start(ofPlayer: 1).x == 0)
    #expect(try towns(listing: ["delta"]).names == ["delta"])
    #expect(throws: LabError.self) { _ = try towns(listing: ["izlude"]) }
  }

  @Test func playersStartOnFreeCellsOfTheBuildsProntera() throws {
    func start() throws -> [Int] {
      let cell = try towns(listing: ["prontera"]).start(ofPlayer: 1)
      return [cell.x, cell.y]
    }
    try cache(["prontera"], at: "db/re/map_cache.dat")
    try cache(["prontera"], cell: 1, at: "db/pre-re/map_cache.dat")
    #expect(try start() == [156, 191])
    try tree.write("map-server", "npc/pre-re/scripts_main.conf")
    #expect(try start() == [0, 0])
    try cache(["prontera"], side: 50, at: "db/import/map_cache.dat")
    #expect(try start() == [0, 0])
  }

  @Test func simulatedPlayersNeedTheirOwnPackets() {
    let dates: [Int] = [2018_06_20, 2021_11_03, 2022_01_05, 2022_04_06]
    let playable: [Int] = dates.filter { LabPlay.obstacle(in: BuildProfile(clientDate: $0, isRenewal: true)) == nil }
    #expect(playable == [2021_11_03, 2022_04_06])
    var shielded = BuildProfile(clientDate: 2021_11_03, isRenewal: true)
    shielded.isOpaque = true
    #expect(LabPlay.obstacle(in: shielded) != nil)
  }
}
