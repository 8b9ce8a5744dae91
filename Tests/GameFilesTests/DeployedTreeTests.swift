import Control
import Foundation
import GameFiles
import Hashing
import RathenaTree
import Testing
import WorldData

struct DeployedTreeTests {
  private let home: Site
  private let tree: DeployedTree

  init() throws {
    home = try Site.home()
    tree = DeployedTree(home.store, workspace: home.root, interConfiguration: "")
  }

  private func follow(_ release: Release, rereads: Bool = false) throws -> String {
    let outcome = tree.follow(world: release.version, rules: release.rules, build: "a b", rereadsSettings: rereads)
    #expect(outcome.problem == nil)
    let root = try #require(outcome.root)
    #expect(try TreeFiles.rules(of: root).digest == release.rules)
    return root
  }

  private func text(_ path: String) -> String? { try? String(contentsOfFile: path, encoding: .utf8) }

  @Test func theCopyHasTheReleaseAndTheWorkspacesPasswords() throws {
    let release = try home.deploy()
    let edits = [
      "npc/a.txt": "edited", "npc/new.txt": "new", "map-server": "half linked", "conf/new.conf": "a: 1\n",
      "conf/battle_athena.conf": "base_exp_rate: 900\ndiscord_webhook: hook-secret\n", "log/map.log": "old",
      "conf/map_athena.conf": "passwd: changed\nnpc: npc/new.txt\n",
    ]
    for (path, text) in edits { try home.write(path, text) }
    let root = try follow(release)
    #expect(text(root + "/map-server") == "#!/bin/sh\n")
    #expect(text(root + "/conf/map_athena.conf")?.contains("passwd: changed") == true)
    #expect(text(root + "/conf/battle_athena.conf")?.contains("hook-secret") == true)
    #expect(text(root + "/log/map.log") == "old")
    for (path, text) in edits { #expect(home.text(path) == text) }

    try home.write("conf/import/inter_conf.txt", "log_db_pw: next\n")
    #expect(try text(follow(release) + "/conf/import/inter_conf.txt") == "log_db_pw: log-secret\n")
    #expect(try text(follow(release, rereads: true) + "/conf/import/inter_conf.txt") == "log_db_pw: next\n")
  }

  @Test func laterReleasesArriveInTheSameFolders() throws {
    let first = try home.deploy()
    let root = try follow(first)
    func folder() throws -> UInt64 {
      var status = stat()
      try #require(stat(root + "/npc", &status) == 0)
      return UInt64(status.st_ino)
    }
    let before = try folder()
    for (path, content) in [("npc/a.txt", "two"), ("map-server", "#!/bin/sh\n# two\n"), ("db/b/c.yml", "three")] {
      try home.write(path, content)
      #expect(try text("\(follow(home.deploy()))/\(path)") == content)
    }
    #expect(try text(follow(first) + "/npc/a.txt") == "mes \"one\";\n")
    #expect(try folder() == before)
  }

  @Test func aBrokenWorkspaceLeavesTheCopyInUse() throws {
    let release = try home.deploy()
    let root = try follow(release)
    try home.write("conf/map_athena.conf", "import: ../outside.conf\n")
    try home.write("../outside.conf", "enable_spy: no\n")
    let outcome = tree.follow(world: 1, rules: release.rules, build: "a b", rereadsSettings: true)
    #expect(outcome.root == root)
    #expect(outcome.problem != nil)
    #expect(home.text("../outside.conf") == "enable_spy: no\n")
  }

  @Test func aWorldThatWasPublishedByHandUsesTheWorkspace() throws {
    let release = try home.deploy()
    let root = try follow(release)
    #expect(tree.follow(world: 2, rules: release.rules, build: "a b", rereadsSettings: false).root == root)
    #expect(tree.follow(world: 3, rules: release.rules, build: "rebuilt", rereadsSettings: false).root == nil)
    #expect(tree.follow(world: 4, rules: Digest(ofFile: []), build: "a b", rereadsSettings: false).root == nil)
    #expect(DeployedTree.root(in: home.folder, workspace: home.root) == nil)
  }
}
