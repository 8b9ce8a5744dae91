import Control
import Foundation
import HomeHost
import KeyStore
import MeshLab
import Testing

@Suite("The trees of two home candidates")
final class HomeTreesTests {
  private let folder: String
  private let first: HomeTrees
  private let second: HomeTrees
  private var clock: UInt64 = 0

  init() throws {
    let folder: String = try Lab.scratchFolder()
    func trees(_ name: String, workspace: String) throws -> HomeTrees {
      let home = HomeFolder(dataFolder: "\(folder)/\(name)/data")
      for path in [home.path, workspace] {
        try FileManager.default.createDirectory(
          atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
      }
      let node: String = "\(folder)/\(name)"
      return HomeTrees(workspace: workspace, folder: home, nodeFolder: node, keysFolder: node + "/keys")
    }
    self.folder = folder
    first = try trees("tree/node", workspace: folder + "/tree")
    second = try trees("second", workspace: HomeFolder.copiedTree(inNodeFolder: folder + "/second"))
    try run(
      "mkdir npc .git; seq 9 >list; echo old >npc/a; echo old >npc/b; echo x >../far; ln -s ../far far", in: first)
    try first.prepare()
  }

  deinit { Lab.removeScratch(folder) }

  private func run(_ script: String, in trees: HomeTrees) throws {
    try Subprocess(["sh", "-ec", script], in: trees.workspace, output: .standardError).finish(within: .seconds(120))
  }

  private func text(_ path: String, in tree: String) -> String? {
    try? String(contentsOfFile: "\(tree)/\(path)", encoding: .utf8)
  }

  /// As `mesh-home` does.
  private func mirror(from home: HomeTrees, to other: HomeTrees) throws {
    home.trustBase()
    try other.folder.run(#"rsync "$@""#, HomeTrees.copyOptions + [home.served + "/", other.served + "/"])
    try other.noteCopy()
  }

  /// Returns the plan.
  @discardableResult
  private func deploy(at home: HomeTrees, to other: HomeTrees?) throws -> [String] {
    let update = try TreeUpdate(home)
    _ = try update.apply()
    clock += 1
    try home.share(at: Timestamp(seconds: clock))
    if let other { try mirror(from: home, to: other) }
    return update.lines + update.collisions.map { "keep " + $0 }
  }

  @Test func aNewCandidateGetsATreeWithoutTheNodesFiles() throws {
    try mirror(from: first, to: second)
    try run("mkdir ../data/home/served/.~tmp~; touch ../data/home/served/.~tmp~/list", in: second)
    #expect(try Paths.names(in: second.workspace).sorted() == ["far", "list", "npc"])
    #expect(try TreeUpdate(second).isEmpty && text("far", in: second.workspace) == "x\n")
  }

  @Test func editsStayWhileAnotherHostIsHome() throws {
    try mirror(from: first, to: second)
    try run("echo new >npc/new", in: second)
    try deploy(at: first, to: second)
    #expect(text("npc/new", in: second.workspace) == "new\n")
    try run("rm npc/a; echo put back >npc/b; touch -d 2001-01-01 npc/b", in: first)
    #expect(try deploy(at: second, to: first).isEmpty)
    #expect(text("npc/new", in: first.workspace) == nil)
    #expect(try deploy(at: first, to: second) == ["add npc/new"])
    for tree in [first.workspace, second.served] {
      #expect(["npc/a", "npc/b", "npc/new"].map { text($0, in: tree) } == [nil, "put back\n", "new\n"])
    }
    #expect(try deploy(at: second, to: first) == ["remove npc/a", "update npc/b"])
  }

  @Test func editsOfBothHostsAreMergedOrKept() throws {
    try mirror(from: first, to: second)
    try run("sed -i s/1/one/ list; echo first >npc/a; rm npc/b; mkdir npc/b; touch npc/b/c; chmod +x far", in: first)
    try run("ln -s npc scripts", in: first)
    try deploy(at: first, to: second)
    try run("sed -i s/9/nine/ list; echo second >npc/a", in: second)
    let update = try TreeUpdate(second)
    #expect(update.lines == ["update far", "merge with your edit: list", "remove npc/b", "add npc/b/c", "add scripts"])
    #expect(update.collisions == ["npc/a"])
    let kept: String = try #require(try update.apply())
    try run("test -x far; test -L scripts; test -f npc/b/c; grep -qx one list; grep -qx nine list", in: second)
    #expect(text("npc/a", in: second.workspace) == "second\n" && text("deployed/npc/a", in: kept) == "first\n")
    #expect(try text("replaced/npc/b", in: kept) == "old\n" && TreeUpdate(second).isEmpty)
  }

  @Test func anEditAfterThePlanIsNotOverwritten() throws {
    try mirror(from: first, to: second)
    try run("echo first >npc/a", in: first)
    try deploy(at: first, to: second)
    let update = try TreeUpdate(second)
    try run("echo late >npc/a", in: second)
    #expect(throws: Fault.self) { try update.apply() }
    #expect(text("npc/a", in: second.workspace) == "late\n")
  }

  @Test func aDeployThatNoOtherHostHasFetchedIsNotUndone() throws {
    try mirror(from: first, to: second)
    try run("echo new >npc/new", in: first)
    try deploy(at: first, to: nil)
    try mirror(from: second, to: first)
    #expect(try deploy(at: first, to: second).isEmpty && text("npc/new", in: second.served) == "new\n")
  }

  @Test func aRepairThatHomeNeverGotStaysAnOwnEdit() throws {
    try mirror(from: first, to: second)
    try run("echo rebuilt >npc/a", in: second)
    try second.serveWorkspace(at: Timestamp(seconds: 0))
    #expect(try text("npc/a", in: second.served) == "rebuilt\n" && TreeUpdate(second).isEmpty)
    try deploy(at: first, to: second)
    #expect(try text("npc/a", in: second.served) == "old\n" && TreeUpdate(second).isEmpty)
  }

  @Test func aTreeOfThePreviousReleaseServesAtOnceAndKeepsItsEdits() throws {
    try run("cp -aL ../../tree/npc ../../tree/list ../../tree/far .; touch ../data/home/tree-copied", in: second)
    try run("echo own >npc/own; echo edited >npc/a; echo stale >npc/b; touch -d 2001-01-01 npc/b", in: second)
    try run("touch -d tomorrow npc/a", in: second)
    try second.prepare()
    #expect(second.isReady && text("list", in: second.served) != nil)
    try mirror(from: first, to: second)
    #expect(try deploy(at: second, to: first) == ["update npc/b"])
    #expect(["npc/own", "npc/a", "npc/b"].map { text($0, in: first.served) } == ["own\n", "edited\n", "old\n"])
  }
}
