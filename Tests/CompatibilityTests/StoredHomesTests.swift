import MeshLab
import TestTier
import Testing

@Suite(
  "Backups and databases written by the releases", .serialized,
  .hasDeadlines,
  .enabled("needs root on x86-64") { try FixtureScript.canRun() })
struct StoredHomesTests {
  @Test(
    "backups restore, and three home candidates start with their databases and survive the loss of home",
    arguments: Release.withHomeFailover)
  func threeHomes(of release: Release) async throws { try await restoreAndOpen(.threeHomes, of: release) }

  @Test("a game without the extension keeps its `$` variables and unsent log rows when it gets the extension")
  func withoutExtension() async throws { try await restoreAndOpen(.withoutExtension, of: .fifth) }

  private func restoreAndOpen(_ script: FixtureScript, of release: Release) async throws {
    try await onOwnThread {
      if let programs = try release.recordingPrograms() { try script.run("record", of: release, with: programs) }
      for step in ["restore", "open"] { try script.run(step, of: release, with: Release.currentPrograms) }
    }
  }
}
