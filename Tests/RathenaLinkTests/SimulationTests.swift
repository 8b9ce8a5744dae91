import Foundation
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import TestTier
import Testing
import Wire

/// Warps, logins, logouts, dying, frozen and thawed owners, broken links and a char-server that restarts: in the end no
/// character is stuck, doubled or lost.
@Suite("Multiplexer: a world of models")
struct SimulationTests {
  /// Of each seed; more on request.
  private static let steps = ProcessInfo.processInfo.environment["MESH_LINK_STEPS"].flatMap { Int($0) } ?? 2_000

  /// Others on request: `MESH_LINK_WORLDS=7,8`.
  private static func worlds(_ usual: [UInt64]) -> [UInt64] {
    ProcessInfo.processInfo.environment["MESH_LINK_WORLDS"]?.split(separator: ",").compactMap { UInt64($0) } ?? usual
  }

  @Test("nobody is stuck, doubled or lost", arguments: worlds(tier(quick: [1], full: [1, 2, 3, 4])))
  func world(seed: UInt64) {
    var mesh = ModelMesh(seed: seed)
    let comment: Comment = "seed \(seed)"
    for _ in 0..<Self.steps { mesh.step() }
    #expect(mesh.problems() == [], comment)
    print("seed \(seed): \(mesh.warps) warps, \(mesh.deaths) dead owners, \(mesh.thaws) thawed")
    // About two warps in five steps, and one death in forty.
    #expect(mesh.warps > Self.steps / 5 && mesh.deaths > Self.steps / 80 && mesh.thaws > Self.steps / 200, comment)
    let counters = mesh.bridge.multiplexer.counters
    #expect(counters.staleFinalsAnswered > 0 && counters.keptAway > 0 && counters.setOffline > 0, comment)
    #expect(counters.outdated > 0, comment)
    #expect(counters.malformed == 0 && counters.otherBuild == 0 && counters.limitsHit == 0, comment)
  }

  /// Owners also move, stop as they should, and are out of reach; players are thrown out by a second login; the char-server is
  /// away for up to a minute (in the second world nobody dies meanwhile).
  @Test(
    "through doors: nobody is stuck, doubled or lost, and every socket is kept",
    arguments: worlds(tier(quick: [1], full: [1, 3, 4]))
  )
  func worldOfDoors(seed: UInt64) {
    var mesh = ModelMesh(seed: seed, size: ModelMesh.Size(hasDoors: true))
    let comment: Comment = "seed \(seed)"
    let steps = Self.steps / 2
    for _ in 0..<steps { mesh.step() }
    #expect(mesh.problems() == [], comment)
    let doors = mesh.doors
    print("seed \(seed): \(mesh.warps) warps, \(mesh.deaths) dead owners, \(doors.reentries), \(doors.ends)")
    let vouched = mesh.bridge.multiplexer.counters.vouched
    print("seed \(seed): \(vouched) let on while the char-server was away")
    for cause in [LimboCause.lost, .moved, .crossing, .dismissed] {
      #expect(doors.reentries[cause, default: 0] >= steps / 500, "\(cause), \(comment)")
    }
    #expect(vouched > 0, comment)
  }

  /// The host of a town dies, or stands still and thaws after the next death, each time when all are back. A thousand times with
  /// `MESH_LINK_STEPS=20000`.
  @Test("a hundred failovers under fifty players: nobody is disconnected or out for long, nothing saved is lost")
  func failovers() throws {
    var mesh = ModelMesh(seed: 5, size: ModelMesh.Size(shards: 1, players: 50, hasDoors: true))
    mesh.everybodyIn()
    let count = Self.steps / 20
    for round in 0..<count {
      let owner = try #require(mesh.processes.keys.max())
      for frozen in mesh.processes.keys.sorted() where frozen != owner {
        mesh.thaw(frozen)
        mesh.drain()
        mesh.kill(frozen)
      }
      mesh.loseHost(of: owner, next: 1 + UInt64(round) % mesh.size.hosts, freezes: round.isMultiple(of: 3))
      let start = mesh.now
      while mesh.playingCount < 50, mesh.now < start + Nanoseconds.seconds(30) {
        mesh.drain()
        mesh.pass(Nanoseconds.milliseconds(100))
      }
      try #require(mesh.playingCount == 50, "failover \(round)")
      mesh.everybodyWins()
      mesh.pass(Nanoseconds.seconds(1))
    }
    let (reentries, longest) = (mesh.doors.reentries, Double(mesh.doors.longest) / 1e9)
    print("\(mesh.deaths) failovers, \(reentries), \(longest) s at the longest")
    #expect(mesh.doors.ends == [:] && reentries[.lost] == 50 * count)
    #expect(mesh.problems() == [])
  }
}

#if MESH_PLANTED_BUGS
  @Suite("Doors and re-entry: rules that are broken on purpose")
  struct DoorBugTests {
    struct Bug: Sendable, CustomTestStringConvertible {
      let testDescription: String
      let planted: DoorBugs
    }

    static let bugs = [
      Bug(testDescription: "nobody is told of a client that has gone", planted: .goneClientNotTold),
      Bug(testDescription: "a stop is not seen", planted: .stopNotSeen),
      Bug(testDescription: "an entry is not hidden", planted: .entryNotHidden),
      Bug(testDescription: "a crossing is not hidden", planted: .crossingNotHidden),
      Bug(testDescription: "a dismissal is not held back", planted: .dismissalNotHeld),
      Bug(testDescription: "nobody is fenced", planted: .nobodyFenced),
      Bug(testDescription: "stale final saves are not answered", planted: .staleFinalsUnanswered),
      Bug(testDescription: "the lost stay online", planted: .lostStayOnline),
      Bug(testDescription: "final saves are not awaited", planted: .finalSaveNotAwaited),
    ]

    @Test("a world of models finds each, and is clean without", arguments: bugs)
    func found(bug: Bug) {
      for seed: UInt64 in 1...30 {
        guard let problem = problems(seed, bug.planted).first else { continue }
        print("'\(bug.testDescription)' found in world \(seed): \(problem)")
        #expect(problems(seed, []) == [], "without '\(bug.testDescription)' world \(seed) is not clean")
        return
      }
      Issue.record("no world finds it")
    }

    private func problems(_ seed: UInt64, _ planted: DoorBugs) -> [String] {
      var size = ModelMesh.Size(hasDoors: true)
      size.planted = planted
      var mesh = ModelMesh(seed: seed, size: size)
      for _ in 0..<200 { mesh.step() }
      return mesh.problems()
    }
  }
#endif
