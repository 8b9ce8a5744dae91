import Foundation
import MeshSim
import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import TestTier
import Testing
import Wire

/// Whole nodes that serve a game, with all faults together. `mesh-sim soak --world game` plays as many worlds as one
/// likes, and its help describes them. `MESH_GAME_WORLDS=7,8,9` chooses the seeds of these tests.
@Suite(.soak) struct GameTests {
  @Test func everybodyPlaysOn() {
    for seed in seeds {
      let result = GameSoak.run(seed: seed)
      print("world \(seed) of \(result.hosts) hosts: \(result.figures), \(result.events) events")
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    }
  }

  @Test func newFilesReachAllMapServersUnderPlay() {
    for seed in 1...tier(quick: 1, full: 3) as ClosedRange<UInt64> {
      let result = GameSoak.run(seed: seed, faults: [.newFiles])
      print("world \(seed) of \(result.hosts) hosts: \(result.figures)")
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "")")
    }
  }

  /// In each of them saves were lost once, or a player stood still.
  @Test(arguments: [69, 109, 215, 227] as [UInt64]) func brokenLinksLoseNothing(seed: UInt64) {
    let result = GameSoak.run(seed: seed, kind: .breaks)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
  }

  /// 880016: the bridge dies during an entry. 910264: a replica stops while the only voter is down.
  /// 910583: a door loses power during a crossing. 1200308: a map-server freezes, and then its node.
  /// 1300431: four links deliver their backlog after a long partition.
  @Test(arguments: [880_016, 910_264, 910_583, 1_200_308, 1_300_431] as [UInt64])
  func overlappingFaultsAreSurvived(seed: UInt64) {
    let result = GameSoak.run(seed: seed)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
  }

  /// 920031: home is killed while a host stops. 930101: the last open door stops. 940286: players leave without a bridge.
  @Test(arguments: [920_031, 930_101, 940_286] as [UInt64]) func overlappingStopsEndEverySession(seed: UInt64) {
    let result = GameSoak.run(seed: seed, kind: .economy)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
  }

  @Test(arguments: [GameSoak.Kind.economy, .moves, .mail]) func valueIsNeitherDuplicatedNorTorn(kind: GameSoak.Kind) {
    for seed in 1...tier(quick: 4, full: 40) as ClosedRange<UInt64> {
      let result = GameSoak.run(seed: seed, kind: kind)
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    }
  }

  @Test(arguments: [GameSoak.Kind.breaks, .economy, .moves]) func mailSurvivesTheFaultsOfOtherWorlds(kind: GameSoak.Kind) {
    for seed in 1...tier(quick: 2, full: 40) as ClosedRange<UInt64> {
      let result = GameSoak.run(seed: seed, kind: kind, addsMail: true)
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    }
  }

  @Test(arguments: 1...tier(quick: 2, full: 12) as ClosedRange<UInt64>)
  func aChangeOfDoorsLogsNobodyOut(seed: UInt64) {
    let span = Nanoseconds.seconds(20)
    let result = GameSoak.run(
      seed: seed, kind: .moves, faults: [seed.isMultiple(of: 2) ? .drain(2, for: span) : .stopHost(2, for: span)])
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    #expect(result.redirects > 0 && result.logouts == 0, "seed \(seed)")
  }

  @Test(arguments: 0..<3) func aStalledHostKeepsItsShards(host: Int) {
    for seed in 1...tier(quick: 1, full: 20) as ClosedRange<UInt64> {
      let result = GameSoak.run(seed: seed, kind: .mail, faults: [.stallHost(host, for: Nanoseconds.seconds(4))])
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
      #expect(result.takeovers == 0, "seed \(seed)")
      #expect(result.reEntries == 0, "seed \(seed)")
    }
  }

  @Test func aFullTownLosesNothing() {
    let stop = GameFault.stopMapServer(shard: 0)
    let result = GameSoak.run(
      seed: 1, kind: .crowd, faults: [stop, stop, .killCharServer(for: Nanoseconds.seconds(10))])
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "")")
  }

  /// Rules of the bridge, each broken on purpose, and a world in which it is seen. `GameScenarioTests` breaks more.
  @Test(
    .plantsBugs,
    arguments: [
      (DoorBugs.rejectionIgnored, [GameFault.rejectSaves(player: 0, for: Nanoseconds.seconds(20))]),
      (DoorBugs.takenToldToMaker, nil), (.leftoversArrive, [GameFault.cutOff(0, for: Nanoseconds.seconds(10))]),
    ] as [(DoorBugs, [GameFault]?)])
  func brokenRulesAreSeen(bug: DoorBugs, faults: [GameFault]?) {
    // What one world does changes with the product.
    let found = (UInt64(1)...40).first { GameSoak.run(seed: $0, planted: bug, faults: faults).violation != nil }
    #expect(found != nil)
  }

  /// The hosts send their saves before their disks have them. Hosts that wait for their disks rarely show this bug.
  @Test(.plantsBugs) func anEntryThatIsNotStoredFirstLosesSaves() {
    func fails(_ seed: UInt64, _ bugs: DoorBugs) -> Bool {
      let sabotage = Sabotage(joints: .savesAheadOfDisks)
      return GameSoak.run(seed: seed, kind: .economy, planted: bugs, sabotage: sabotage).violation != nil
    }
    #expect((UInt64(85)...300).contains { fails($0, .entryNotCommitted) && !fails($0, []) })
  }

  @Test(.plantsBugs) func savesAheadOfTheDisksDoubleValue() throws {
    func play(_ seed: UInt64, _ bugs: JointBugs) -> Violation? {
      let faults: [GameFault] = [.blackout(after: Nanoseconds.seconds(2))]
      return GameSoak.run(seed: seed, kind: .economy, sabotage: Sabotage(joints: bugs), faults: faults).violation
    }
    let seed = try #require((UInt64(1)...40).first { play($0, .savesAheadOfDisks)?.check == 51 })
    #expect(play(seed, []) == nil)
  }

  /// 85: all replicas of `@bridge` end before their disks have an entry. 6026: a host stops while its shards are paused.
  /// 60078: the bridge stops before it has heard of the end of its map-servers. 60392: a map-server with players makes a new link.
  /// 61043: a host stops while it has no link to the next owner of its shards.
  /// 61818: a player crosses into an emptied shard whose move waits for a link.
  /// 991005: a player re-enters from the cache with a save that the database then rejects, and the bridge stops.
  /// 176: a crossing is answered after a pause of the bridge, while its repetition waits in the backlog.
  /// 1062004: a move gets another target, and the first one has the shard's only standby.
  /// 1062041: a bridge with delayed saves is frozen until another one has written newer ones.
  /// 1120025: the char-server admits a second login while the bridge restarts.
  /// 1120185: a crossing player's host dies with the bridge, and has only a copy of an earlier save.
  /// 1120004: an owner that cannot serve refutes each suspicion, and the standby is cut off too.
  /// 1120186: the bridge asks a voter that is cut off about a new owner.
  @Test(
    arguments: [
      (.economy, 85), (.moves, 6_026), (.moves, 60_078), (.breaks, 60_392), (.breaks, 61_043), (.breaks, 61_818),
      (.moves, 991_005), (.mail, 176), (.breaks, 1_062_004), (.game, 1_062_041), (.game, 1_120_025),
      (.mail, 1_120_185), (.cuts, 1_120_004), (.cuts, 1_120_186),
    ] as [(GameSoak.Kind, UInt64)])
  func rareRacesPassAllChecks(kind: GameSoak.Kind, seed: UInt64) {
    let result = GameSoak.run(seed: seed, kind: kind)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
  }

  @Test(arguments: [GameSoak.Kind.breaks, .moves]) func rejectedSavesOutliveTheirBridge(kind: GameSoak.Kind) {
    let faults: [GameFault] = [
      .rejectSaves(player: 0, for: Nanoseconds.seconds(40)), .endBridge(for: Nanoseconds.seconds(3), isKilled: false),
      .stopMapServer(shard: 1),
    ]
    for seed in 1...tier(quick: 2, full: 12) as ClosedRange<UInt64> {
      let result = GameSoak.run(seed: seed, kind: kind, faults: faults)
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    }
  }

  @Test(arguments: [GameSoak.Kind.game, .moves], [false, true])
  func aBridgePausesWhileItsShardMoves(kind: GameSoak.Kind, isCancelled: Bool) {
    for seed in 1...tier(quick: 1, full: 6) as ClosedRange<UInt64> {
      let result = GameSoak.run(seed: seed, kind: kind, faults: [.moveBridge(isCancelled: isCancelled)])
      #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
    }
  }

  @Test func aPausedBridgeGoesOnWhileItsWritesAreSlow() {
    for seed in 1...tier(quick: 2, full: 6) as ClosedRange<UInt64> {
      let result = GameSoak.run(seed: seed, faults: [.holdBridgeDuringWrite])
      #expect(result.violation == nil, "seed \(seed): \(result.violation.map { "\($0)" } ?? "")")
    }
  }

  /// The last host stops, so only its own log has its last entries.
  @Test(arguments: [(.moves, 5_000), (.breaks, 5_001)] as [(GameSoak.Kind, UInt64)])
  func aCleanStopWritesTheWholeLog(kind: GameSoak.Kind, seed: UInt64) {
    let result = GameSoak.run(seed: seed, kind: kind)
    #expect(result.violation == nil, "\(result.violation.map { "\($0)" } ?? "") after \(result.faults)")
  }

  private var seeds: [UInt64] {
    // In all but the first one saves were lost once, or players stood still.
    let wanted = ProcessInfo.processInfo.environment["MESH_GAME_WORLDS"] ?? "1,10,30047,33011,34006,35066,37074,70002"
    return wanted.split(separator: ",").compactMap { UInt64($0) }
  }
}
