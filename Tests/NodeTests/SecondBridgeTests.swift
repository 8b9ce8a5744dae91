import Control
import MeshLab
import SeededDraws
import Testing

extension NodeTests {
  @Suite struct SecondBridgeTests {
    @Test("admit refuses a second bridge, and status names one that was admitted before a node ran")
    func secondBridge() async throws {
      try await onOwnThread {
        let lab = try Lab(Lab.Options.seeded(binaries: binaries()))
        defer { lab.stop() }
        let terms = ["--class", "0", "--roles", "host,door,bridge"]
        let spare = try lab.admit(count: 1, with: terms)[0]
        for member in lab.members { try lab.start(member) }
        try #require(lab.agree(on: 2, among: lab.members, within: 60).agreed)
        let isNamed = LabClock.wait(upTo: 30) {
          lab.status(of: lab.members[0])?.warnings.contains { $0.code == "M037" && $0.subject?.name == spare.name }
            == true
        }
        #expect(isNamed)
        let refusal = #expect(throws: LabError.self) { try lab.admit(count: 1, with: terms) }
        #expect("\(String(describing: refusal))".contains("M037"))
      }
    }
  }
}
