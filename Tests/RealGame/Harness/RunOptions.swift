import ArgumentParser
import MeshLab
import RathenaTree
import WorldData

/// What the runner and each suite's process are told.
struct RunOptions: ParsableArguments {
  @Option(help: "The folder into which the mesh's tarball was unpacked.") var release: String
  @Option(help: "A folder in which the previous release is unpacked, under the name of its commit.")
  var earlierReleases: String?
  @Option(help: "A built rAthena tree. Nothing in it changes.") var tree: String
  @Option(help: "A folder in which OpenKore is built. Nothing in it changes.") var openkore: String?
  @Option(help: "A folder for the tree's build with the extension, which later runs reuse.") var cache: String
  @Flag(name: .customLong("full"), help: "Add the long runs.") var isFull: Bool = false
  @Option(help: "Decides keys, salts, samples and random play.") var seed: UInt64 = 1
  @Option(
    parsing: .upToNextOption,
    help: ArgumentHelp(
      "Only these suites, parts such as shards:scripts, or tests that start like this, such as shards/calls.",
      valueName: "name"))
  var only: [String] = []
  @Flag(help: "Keep the machines' folders after a suite has passed too.") var keep: Bool = false

  func validate() throws {
    for path in [release, tree, cache] where !path.hasPrefix("/") {
      throw ValidationError("\(path) is not an absolute path")
    }
    for path in [release + "/bin/mesh-ctl"] + Rathena.Server.allCases.map({ "\(tree)/\($0.rawValue)" })
    where !Files.exists(path) {
      throw ValidationError("\(path) is missing")
    }
    let suites = Suite.all.filter { isFull || $0.tier != .extra }
    for word in only where !suites.contains(where: { $0.isNamed(by: word) }) {
      throw ValidationError("\(word) is in none of the suites \(suites.map(\.id).joined(separator: ", "))")
    }
  }

  /// The folder into which it is unpacked.
  func previousRelease() throws -> String {
    let commit: String = PreviousRelease.commit
    guard let folder = earlierReleases.map({ "\($0)/\(commit)" }), Files.exists(folder + "/bin/mesh-ctl")
    else { throw LabError("this suite needs the release \(commit) in the folder of --earlier-releases") }
    return folder
  }

  /// Compiles for some seconds at the first call for a tree.
  func measureTree() throws -> BuildProfile {
    guard let profile = try BuildProbe(root: tree).measure().profile else {
      throw LabError("the build of \(tree) cannot be measured")
    }
    return profile
  }

  /// - Parameter name: of a test with its suite, or the start of such names.
  func wants(_ name: String) -> Bool { only.isEmpty || only.contains { name.hasPrefix($0) || $0.hasPrefix(name) } }

  var arguments: [String] {
    ["--release", release, "--tree", tree, "--cache", cache, "--seed", "\(seed)"] + (isFull ? ["--full"] : [])
      + (earlierReleases.map { ["--earlier-releases", $0] } ?? []) + (keep ? ["--keep"] : [])
      + (openkore.map { ["--openkore", $0] } ?? [])
      + (only.isEmpty ? [] : ["--only"] + only)
  }
}
