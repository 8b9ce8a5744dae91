import Configuration
import Control
import GameFiles
import KeyStore
import MeshNode
import NodeRuntime
import Testing

@Suite struct UpgradeCheckTests {
  private static let plain: String = "\u{7f}ELF"
  private static let extended: String = "\u{7f}ELF athena-mesh-extension/1\0template\0"
  private static let outdated: String = "\u{7f}ELF athena-mesh-extension/1\0"

  private let folder: ScratchFolder = ScratchFolder()
  private var settings: Settings = Settings()

  init() throws {
    (settings.node.dataDirectory, settings.supervisor.rathenaDirectory) = (folder.path + "/data", folder.path + "/ra")
    try PrivateFile.makeFolder(folder.path + "/data/map-servers")
    try build(UpgradeCheckTests.plain)
  }

  private func build(_ program: String, in root: String? = nil) throws {
    let root: String = root ?? settings.supervisor.rathenaDirectory
    try PrivateFile.makeFolder(root)
    try PrivateFile.replace(root + "/map-server", with: Array(program.utf8))
  }

  @Test func aGameWithoutTheExtensionIsRefusedWithTheStep() throws {
    let fault = try #require(throws: Fault.self) { try UpgradeCheck(settings).run() }
    #expect(fault.nodeExitCode == .configuration && fault.notes[0].contains("sudo mesh-ctl setup --extension"))
  }

  @Test(arguments: [extended, outdated, "#!/bin/sh\n"]) func anyOtherProgramPasses(program: String) throws {
    try build(program)
    #expect(throws: Never.self) { try UpgradeCheck(settings).run() }
  }

  @Test(arguments: [plain, extended], [plain, extended])
  func homeNeedsItInItsWorkspaceOrItsDeployedFiles(workspace: String, deployed: String) throws {
    let live: String = DeployedTree.folder(in: settings.node.dataDirectory)
    try build(workspace)
    try build(deployed, in: live + PrivateFile.whole(settings.supervisor.rathenaDirectory))
    try PrivateFile.replace(live + "-version", with: [])
    let passes: Bool = (try? UpgradeCheck(settings).run()) != nil
    #expect(passes == [workspace, deployed].contains(UpgradeCheckTests.extended))
  }

  @Test func onlyTheFirstStartOfAHostWithMapServersIsChecked() throws {
    var (fresh, voter) = (settings, settings)
    (fresh.node.dataDirectory, voter.supervisor.rathenaDirectory) = (folder.path + "/new", "")
    #expect(throws: Never.self) { for other in [fresh, voter] { try UpgradeCheck(other).run() } }
    try UpgradeCheck(settings).notePassed()
    #expect(throws: Never.self) { try UpgradeCheck(settings).run() }
  }
}
