import MeshSim
import RathenaBridge
import RathenaProtocol
import TestTier
import Testing
import Wire

/// Scripted faults on class 1 map hosts. No player may be stuck, doubled, lost or refused as unauthorised.
@Suite(.soak) struct GameScenarioTests {
  private static let outage: UInt64 = Nanoseconds.seconds(8)
  private static let seeds: [UInt64] = tier(quick: [1], full: [1, 2, 3, 4])

  /// Every kind of fault on a random shard, in random order, mixed with logouts and second logins.
  private func churn(seed: UInt64) -> GameScenario {
    var chance = Chance(seed: seed)
    var scenario = GameScenario(seed: seed, rounds: [])
    scenario.players = tier(quick: 12, full: 40)
    scenario.shards = tier(quick: 3, full: 6)
    for _ in 0..<tier(quick: 1, full: 3) {
      func shard() -> Int { chance.below(scenario.shards) }
      var rounds: [[GameFault]] = [
        [.killMapServer(shard: shard())], [.stopMapServer(shard: shard())],
        [.freezeMapServer(shard: shard(), for: Self.outage)], [.killOwner(shard: shard(), for: Self.outage)],
        [.freezeOwner(shard: shard(), for: Self.outage)], [.cutOffOwner(shard: shard(), for: Self.outage)],
        [.breakLinksOfOwner(shard: shard())], [.move(shard: shard(), for: Self.outage)],
        [.killCharServer(for: Self.outage), .killMapServer(shard: shard())],
      ]
      while !rounds.isEmpty {
        let visitors: [GameFault] = [
          .logOut(player: chance.below(scenario.players)), .secondLogin(player: chance.below(scenario.players)),
        ]
        scenario.rounds.append(rounds.remove(at: chance.below(rounds.count)) + visitors)
      }
    }
    return scenario
  }

  @discardableResult
  private func expectClean(_ scenario: GameScenario) -> GameScenario.Outcome {
    let outcome = scenario.run()
    #expect(outcome.violation == nil, "\(outcome.violation.map { "\($0)" } ?? "")")
    let bridge = outcome.bridge
    #expect(bridge.malformed == 0 && bridge.otherBuild == 0 && bridge.limitsHit == 0, "seed \(scenario.seed)")
    return outcome
  }

  @Test(arguments: seeds) func theDoorKeepsEveryConnection(seed: UInt64) {
    let outcome = expectClean(churn(seed: seed))
    for cause in [LimboCause.lost, .crossing] {
      #expect(outcome.reentries[cause, default: 0] > 0, "no re-entry after \(cause), seed \(seed)")
    }
    // A stop or a move logs nobody out.
    #expect(outcome.reentries[.moved] == nil && outcome.reentries[.dismissed] == nil, "seed \(seed)")
    #expect(outcome.bridge.vouched > 0, "seed \(seed)")
  }

  @Test(arguments: seeds) func clientsOfAnUnknownVersionCrossAndLogInAgain(seed: UInt64) {
    var scenario = churn(seed: seed)
    scenario.doorKnowsClient = false
    let outcome = expectClean(scenario)
    #expect(outcome.reentries.isEmpty && outcome.disconnects > 0, "seed \(seed)")
    #expect(outcome.redirects > scenario.players && outcome.mapChanges > outcome.redirects, "seed \(seed)")
    #expect(outcome.bridge.keptAway > 0, "seed \(seed)")
  }

  @Test func repeatedFailoversDisconnectNoPlayer() {
    let span = Nanoseconds.seconds(6)
    let rounds: [[GameFault]] = (0..<tier(quick: 4, full: 100)).map {
      [$0.isMultiple(of: 3) ? .freezeOwner(shard: 0, for: span) : .killOwner(shard: 0, for: span)]
    }
    var scenario = GameScenario(seed: 5, rounds: rounds)
    scenario.shards = 1
    scenario.players = tier(quick: 20, full: 50)
    let outcome = expectClean(scenario)
    #expect(outcome.disconnects == 0)
    #expect(outcome.reentries[.lost] == scenario.players * rounds.count)
  }

  @Test(arguments: [true, false]) func playersWhoLeaveWithoutAMapServerGoOffline(doorKnowsClient: Bool) {
    var scenario = GameScenario(seed: 1, rounds: [])
    scenario.doorKnowsClient = doorKnowsClient
    scenario.endsInLimbo = true
    // Their shards log them out, with their logout events. Only as a last resort does the bridge set a player offline.
    #expect(expectClean(scenario).bridge.setOffline == 0)
  }

  @Test(arguments: seeds) func stoppingOrDrainingEachDoorDisconnectsNobody(seed: UInt64) {
    let stops: [[GameFault]] = (1...3).map { [.stopHost($0, for: Self.outage)] }
    let drains: [[GameFault]] = (1...3).map { [.drain($0, for: Self.outage)] }
    var scenario = GameScenario(seed: seed, rounds: seed.isMultiple(of: 2) ? drains + stops : stops + drains)
    (scenario.hasDoorsEverywhere, scenario.players) = (true, 16)
    let outcome = expectClean(scenario)
    #expect(outcome.disconnects == 0 && outcome.logins == scenario.players, "seed \(seed)")
    #expect(outcome.redirects >= scenario.players / 2, "seed \(seed)")
  }

  @Test(arguments: [(40, true), (40, false), (2, true)] as [(UInt64, Bool)])
  func playersFollowTheirMapOnlyWhereThatIsShorter(milliseconds: UInt64, prefersNearDoors: Bool) {
    var scenario = GameScenario(seed: 1, rounds: [[], [.move(shard: 0, for: Self.outage)], []])
    (scenario.hasDoorsEverywhere, scenario.prefersNearDoors, scenario.shards) = (true, prefersNearDoors, 3)
    scenario.roundTrip = Nanoseconds.milliseconds(milliseconds)
    let outcome = expectClean(scenario)
    #expect(outcome.disconnects == 0 && outcome.logins == scenario.players)
    if milliseconds > 5, prefersNearDoors {
      // Somebody may be crossing at that moment.
      #expect(outcome.redirects > scenario.players && outcome.playersAtOwner >= scenario.players - 2)
    } else {
      #expect(outcome.redirects == 0)
    }
  }

  /// The move takes a quarter of an hour, although simulated hosts report no players and so need no hour of rest.
  @Test(arguments: tier(quick: [2], full: [1, 2])) func theStewardLearnsWherePlayersAreAndMovesTheirShard(machine: Int)
    throws
  {
    var scenario = GameScenario(seed: 1, rounds: [])
    (scenario.hasDoorsEverywhere, scenario.playersBeside, scenario.players, scenario.shards) = (true, machine, 16, 1)
    (scenario.roundTrip, scenario.lead) = (
      Nanoseconds.milliseconds(100), Nanoseconds.seconds(tier(quick: 130, full: 900))
    )
    let outcome = expectClean(scenario)
    let gain = try #require(outcome.pingGains[machine])
    #expect(outcome.pingGains.values.count { $0 < gain } == 3, "\(outcome.pingGains)")
    #expect(tier(quick: gain >= 0, full: gain == 0 && outcome.playersAtOwner >= scenario.players - 2))
    #expect(outcome.disconnects == 0 && outcome.logins == scenario.players)
  }

  @Test func aBannedPlayerIsDisconnected() {
    var scenario = GameScenario(seed: 1, rounds: [[.ban(player: 0)]])
    scenario.shards = 1
    #expect(expectClean(scenario).disconnects == 1)
  }

  struct Bug: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let planted: DoorBugs
    var faults: [GameFault] = []
    var endsInLimbo: Bool = false
  }

  /// `PlantedBridgeBugTests` and `GameTests` cover the other `DoorBugs`.
  private static let bugs: [Bug] = [
    Bug(testDescription: "a closed client is not reported", planted: .goneClientNotTold, endsInLimbo: true),
    Bug(testDescription: "lost players stay online", planted: .lostStayOnline, endsInLimbo: true),
    Bug(testDescription: "a lost session gets no logout", planted: .logoutNotRun, endsInLimbo: true),
    Bug(testDescription: "a re-entry is not hidden", planted: .entryNotHidden),
    Bug(testDescription: "a crossing is not hidden", planted: .crossingNotHidden),
  ]

  @Test(.plantsBugs, arguments: bugs) func plantedBugIsCaught(bug: Bug) {
    for seed: UInt64 in 1...2 {
      var scenario = GameScenario(seed: seed, rounds: [bug.faults])
      scenario.endsInLimbo = bug.endsInLimbo
      scenario.planted = bug.planted
      guard let violation = scenario.run().violation else { continue }
      print("'\(bug.testDescription)' was caught with seed \(seed): \("\(violation)".prefix(200))")
      scenario.planted = []
      expectClean(scenario)
      return
    }
    Issue.record("no seed catches the bug")
  }
}
