import Control
import Foundation
import HostSetup
import RathenaTree
import Testing

@Suite("setup.conf after edits by hand")
struct SetupFileTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  private func rewritten(_ name: String, from text: String) throws -> String {
    let path = "\(folder.path)/\(name)"
    try Data(text.utf8).write(to: URL(filePath: path))
    try NodeConfigurationFile(directory: folder.path, configuration: nil, isNamed: false).write()
    return try String(contentsOfFile: path, encoding: .utf8)
  }

  @Test func anEditedSettingIsKept() throws {
    let text = try rewritten("setup.conf", from: "  p2p_settings.node.data_dir = \"a:b\"\r\n")
    #expect(text.hasSuffix("\np2p_settings.node.data_dir: \"a:b\"\n"))
  }

  @Test func aSectionIsNotDropped() {
    let fault = #expect(throws: Fault.self) { try rewritten("setup.conf", from: "// x\np2p_settings { enable: no }\n") }
    #expect(fault?.place == folder.path + "/setup.conf:2")
  }

  @Test func anImportInACommentDoesNotCount() throws {
    let line = "import: \"\(folder.path)/setup.conf\"\n"
    #expect(try rewritten("p2p_athena.conf", from: "// " + line) == "// " + line + line)
  }
}
