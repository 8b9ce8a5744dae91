import Foundation
import MeshLab

/// A script of the folder `Scripts`. Each describes its fixture and its steps.
enum FixtureScript: String {
  case threeHomes = "three-homes"
  case withoutExtension = "without-extension"

  private static let folder: String = URL(filePath: #filePath).deletingLastPathComponent().path + "/Scripts"

  /// The scripts need root, and the recorded map-servers are programs for x86-64.
  static func canRun() throws -> Bool {
    #if arch(x86_64)
      let folder = try Lab.scratchFolder()
      defer { Lab.removeScratch(folder) }
      return LabNamespace.isPossible(folder: folder)
    #else
      return false
    #endif
  }

  func run(_ step: String, of release: Release, with programs: String...) throws {
    let space = try Workspace(programs: programs[0], minutesAfterRecording: step == "record" ? 0 : 30)
    let script: String = "\(FixtureScript.folder)/\(rawValue)"
    try space.run("setpriv --pdeathsig KILL", [script, release.rawValue, step] + programs, within: 1_200)
  }
}
