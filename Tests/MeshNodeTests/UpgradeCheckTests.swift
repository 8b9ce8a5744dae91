import Configuration
import Control
import KeyStore
import MeshNode
import NodeRuntime
import Testing

@Suite struct UpgradeCheckTests {
  private let folder: ScratchFolder = ScratchFolder()

  /// The refusal of a host with these lines in its own file and in the shared one.
  private func refusal(own: String, shared: String? = nil, options assignments: [String] = []) throws -> Fault? {
    try PrivateFile.makeFolder(folder.path + "/data")
    try PrivateFile.replace(folder.path + "/p2p_athena.conf", with: Array("p2p_settings.\(own)\n".utf8))
    if let shared {
      try PrivateFile.replace(folder.path + "/data/shared.conf", with: Array("p2p_settings.\(shared)\n".utf8))
    }
    var options = RunOptions()
    (options.folder, options.assignments) = (folder.path, assignments)
    do throws(Fault) {
      try UpgradeCheck.run(options)
      return nil
    } catch {
      return error
    }
  }

  @Test func aRefusedLineIsNamed() throws {
    let fault: Fault = try #require(try refusal(own: "network.max_connections: 2.000"))
    #expect(fault.evidence.contains { $0.contains("p2p_athena.conf:1") })
  }

  @Test func aRefusedSharedSettingIsNamed() throws {
    let fault: Fault = try #require(try refusal(own: "enable: yes", shared: "map_settings.replication_factor: many"))
    #expect(fault.evidence.contains { $0.contains("shared.conf:1") })
  }

  @Test func theNodesOptionsCount() throws {
    #expect(try refusal(own: "enable: yes", options: ["network.max_connections=2.000"]) != nil)
  }

  @Test func aMissingListOfPeersIsRefused() throws {
    let fault: Fault? = try refusal(own: "network.bootstrap_peers: [\"\(folder.path)/absent\"]")
    #expect(fault?.code == ErrorCode.cannotRead.rawValue)
  }

  @Test func aWarningDoesNotStopAnUpgrade() throws {
    let own: String = "map_settings.replication_factor: 5"
    #expect(try refusal(own: own, shared: "map_settings.replication_factor: 4") == nil)
  }
}
