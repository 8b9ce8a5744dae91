import Glibc
import MeshNode
import SimKernel
import TestTier
import Testing

@Suite("Services in the simulator", .soak)
struct ServiceWorldTests {
  /// `MESH_SEED=N` runs only that seed.
  private static var seeds: [UInt64] {
    getenv("MESH_SEED").flatMap { UInt64(String(cString: $0)) }.map { [$0] } ?? Array(0..<tier(quick: 6, full: 300))
  }

  private func violation(in world: ServiceWorld, only: (any Activity.Type)? = nil) throws -> Violation? {
    do {
      try world.run(only: only)
      return nil
    } catch let violation as Violation {
      return violation
    }
  }

  @Test func hostsAgreeAndCommandsReportTheTruth() throws {
    var counts: [String: Int] = [:]
    for seed in ServiceWorldTests.seeds {
      let world = try ServiceWorld(seed: seed)
      if let violation = try violation(in: world) {
        Issue.record("MESH_SEED=\(seed): \(violation)\n\(world.time.story.joined(separator: "\n"))")
      }
      counts.merge(world.counts, uniquingKeysWith: +)
    }
    print("simulated services: \(counts.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" })")
    guard ServiceWorldTests.seeds.count > 1 else { return }
    for name in ["cut", "crash", "change of home", "stop", "start", "config set", "backup", "deploy"] {
      #expect(counts[name] ?? 0 >= ServiceWorldTests.seeds.count, "too few of: \(name)")
    }
  }

  @Test func aSeedReplaysExactly() throws {
    let hashes = try (0..<2).map { _ in
      let world = try ServiceWorld(seed: 1)
      try world.run()
      return world.time.hash.value
    }
    #expect(hashes[0] == hashes[1])
  }

  @Test(
    .plantsBugs,
    arguments: [
      (ServiceBugs.bookSpreadsOnlyOnChange, Violation.Kind.differentBooks), (.answersBeforeStored, .falseSetting),
      (.volunteersIgnoreSettings, .differentSettings), (.clientRulesGoToAll, .leak), (.anyHostTakesOrders, .falseStop),
      (.repeatedOrderIsIgnored, .falseStart), (.stopIgnoresSaves, .falseStop), (.variablesStayFinished, .falseStart),
      (.flawsAreNotNoted, .falseBackup), (.backupsAreNotRepaired, .missingCopy), (.waitingIsNotPassedOn, .falseStatus),
      (.volunteersIgnoreStop, .differentPhases),
      (.reportsBeforeInstalling, .falseDeploy), (.onlyFirstReleaseArrives, .differentFiles),
    ])
  func catchesPlantedBug(bug: ServiceBugs, kind: Violation.Kind) throws {
    let commands: any Activity.Type =
      switch kind {
      case .differentBooks, .differentSettings, .falseSetting, .falseStatus, .leak: SettingCommands.self
      case .differentPhases, .falseStop, .falseStart, .stuck: StopCommands.self
      case .falseBackup, .missingCopy: BackupCommands.self
      case .differentFiles, .falseDeploy: DeployCommands.self
      }
    var seen: [String] = []
    let seed = try (0..<300).first { seed in
      let found = try violation(in: ServiceWorld(seed: UInt64(seed), planted: bug), only: commands)?.kind
      if let found { seen.append("\(seed) \(found)") }
      return found == kind
    }
    print("planted \(bug.rawValue): \(seen)")
    #expect(seed != nil)
  }
}
