import Foundation
import TestTier
import Testing

/// A seed must give the same run in another process, where hash seeds, addresses and the system's random numbers differ.
@Suite(.soak) struct ReplayTests {
  private static let quickWorlds: [String] = ["mesh", "gossip", "shards", "economy", "breaks", "moves"]
  /// These run the same cores as the others.
  private static let moreWorlds: [String] = ["disks", "lies", "copies", "game", "crowd"]

  @Test(arguments: tier(quick: quickWorlds, full: quickWorlds + moreWorlds))
  func twoProcessesAgree(world: String) throws {
    for seed in 1...tier(quick: 1, full: 3) {
      let (first, second) = (try summary(of: world, seed: seed), try summary(of: world, seed: seed))
      #expect(first == second, "mesh-sim soak --world \(world) --seeds 1 --first-seed \(seed)")
    }
  }

  /// The line with the number of events and the trace hash. A run that violates an invariant prints it too.
  private func summary(of world: String, seed: Int) throws -> String {
    let (process, output) = (Process(), Pipe())
    process.executableURL = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
      .appending(path: "mesh-sim")
    process.arguments = ["soak", "--world", world, "--seeds", "1", "--first-seed", "\(seed)"]
    // SWIFT_DETERMINISTIC_HASHING would hide a dependence on the order of a dictionary.
    process.environment = [:]
    (process.standardOutput, process.standardError) = (output, output)
    try process.run()
    let text = String(decoding: try output.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
    process.waitUntilExit()
    return try #require(text.components(separatedBy: "\n").first { $0.contains("trace hash") }, "\(text)")
  }
}
