import Foundation
import MeshLab

/// Runs the script `three-homes`, which describes its fixture and its steps.
enum ThreeHomes {
  private static let script: String = URL(filePath: #filePath).deletingLastPathComponent().path + "/three-homes"

  /// Says why a test is skipped.
  static func canRun() throws -> Bool {
    #if arch(x86_64)
      let folder = try Lab.scratchFolder()
      defer { Lab.removeScratch(folder) }
      if LabNamespace.isPossible(folder: folder) { return true }
      print("skipped: no network namespaces here")
    #else
      print("skipped: the recorded map-server is for another processor")
    #endif
    return false
  }

  static func run(_ step: String, of release: Release, with programs: String...) throws {
    let space = try Workspace(programs: programs[0], minutesAfterRecording: step == "record" ? 0 : 30)
    try space.run("setpriv --pdeathsig KILL", [script, release.rawValue, step] + programs, within: 1_200)
  }
}
