import Configuration
import Control
import Foundation
import GameFiles
import RathenaTree
import Testing
import WorldData

@Suite("What an update can take from a running game")
struct UpdatedTreeTests {
  private func configuredSite() throws -> Site {
    let site = try Site([:])
    for name in ["map", "inter", "packet"] {
      try site.write("conf/\(name)_athena.conf", "import: conf/import/\(name)_conf.txt\n")
    }
    var wishes = ImportPlan.Wishes()
    (wishes.machine, wishes.script, wishes.interSettings) = (.mapHost, "npc/mesh.txt", [("map_server_pw", "secret")])
    try ImportPlan(wishes, root: site.root).write()
    return site
  }

  @Test(arguments: ["map", "inter", "packet"], ["conf/NAME_athena.conf", "conf/import/NAME_conf.txt"])
  func aLostLineOrImportIsRefused(name: String, pattern: String) throws {
    let (deployed, tree, file) = try (configuredSite(), configuredSite(), pattern.replacing("NAME", with: name))
    func refusal() throws -> Fault? { try LostSettings(of: tree.root, Settings()).refusal(comparedWith: deployed.root) }
    try tree.write(file, "new_setting: 1\n" + #require(tree.text(file)))
    #expect(try refusal() == nil)
    try tree.write(file, "")
    #expect(try refusal()?.code == ErrorCode.settingsLost.rawValue)
    #expect(try refusal()?.evidence.joined().contains("secret") == false)
    try deployed.write(file, "")
    #expect(try refusal() == nil)
  }

  @Test func aRestoredSubnetLineIsNamed() throws {
    let tree = try configuredSite()
    try tree.write("conf/subnet_athena.conf", "subnet: 255.0.0.0:127.0.0.1:127.0.0.1\n")
    #expect(LostSettings(of: tree.root, Settings()).warnings.contains { $0.contains("subnet_athena.conf") })
  }

  @Test func theCharServerMustShareTheLayoutsOnly() throws {
    let tree = try Site(["src/config/packets.hpp": "#define PACKETVER 20211103\n"])
    for program in ["map-server", "char-server"] { try tree.write(program, "built") }
    var before = BuildProfile(clientDate: 2021_11_03, isRenewal: true)
    before.layout = ["MAX_LEVEL": 99, "mmo_charstatus": 80]
    var after = before
    func conflict(runsOld: Bool) throws -> String? {
      try BuildChange(from: before, to: after).conflict(
        BuildProbe(root: tree.root, cacheFolder: nil).measure(), in: tree.root, runsOldCharServer: runsOld)?.sentence
    }
    after.layout["MAX_LEVEL"] = 255
    #expect(try conflict(runsOld: true) == nil)
    after.layout["mmo_charstatus"] = 88
    #expect(try conflict(runsOld: true)?.contains("the running char-server") == true)
    #expect(try conflict(runsOld: false) == nil)
    try FileManager.default.setAttributes(
      [.modificationDate: Date(timeIntervalSince1970: 1)], ofItemAtPath: tree.root + "/char-server")
    #expect(try conflict(runsOld: false)?.contains("char-server has not been rebuilt") == true)

    after = before
    try tree.write("src/common/socket.hpp", "void gepard_init();\n")
    #expect(try conflict(runsOld: false)?.contains("client shield") == true)
    before.isOpaque = true
    #expect(try conflict(runsOld: false) == nil)
  }

  @Test func aDiscardedProgramIsKept() throws {
    let home = try Site.home()
    let release = try home.deploy()
    try home.write("map-server", "never deployed")
    #expect(try home.installer().restore(release) != nil)
    #expect(home.text(".mesh-backup/1/map-server") == "never deployed")
    #expect(try home.installer().restore(release) == nil)
  }
}
