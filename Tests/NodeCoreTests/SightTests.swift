import Gossip
import Hashing
import MapShard
import NodeCore
import SecureChannel
import Testing
import Wire

/// A host that is asked tells people what the steward sees (`Sight.swift`).
@Suite struct SightTests {
  private let own: Stage
  private let steward: Stage
  private let shard = ShardID(rawValue: 1)
  private let world: ActiveWorld

  init() throws {
    (own, steward) = try Stage.acquainted(TestNetwork())
    let salt = try #require([UInt8](repeating: 3, count: 16).withUnsafeBytes { ShortHash(key: $0) })
    world = ActiveWorld(
      version: 1, salt: salt, rules: PlacementRules(),
      voters: VoterSetDescription(number: 1, voters: [VoterSeat(host: steward.host, store: 1)]),
      shards: [ActiveWorld.Shard(id: shard, maps: 3)])
    let report = HostReport(
      weight: 8, resources: HostResources(cores: 8, memoryBytes: 16 << 30, uplinkBitsPerSecond: 1_000_000_000),
      isDraining: false, world: 1)
    for (stage, other) in [(own, steward), (steward, own)] {
      stage.script.lives[other.host] = Life(rawValue: other === own ? 7_001 : 7_002)
      stage.channelSays(.linkUp(other.host))
      stage.command(.steward(.activate(world)))
      stage.command(.steward(.measure(report)))
    }
    pass(seconds: 8)
    #expect(own.node.stewardship.stewardHost(seenBy: own.host) == steward.host)
  }

  private func pass(seconds: UInt64) {
    for _ in 0..<(10 * seconds) {
      for stage in [own, steward] { stage.run(milliseconds: 100) }
      Stage.exchange(own, steward)
      carry()
    }
  }

  /// Link frames, until neither has anything to say.
  private func carry() {
    for _ in 0..<10 {
      for (stage, other) in [(own, steward), (steward, own)] {
        for command in stage.script.takeCommands() {
          guard case .linkFrame(.register, let body, other.host, _) = command else { continue }
          other.channelSays(.linkFrame(stage.host, .register, body))
        }
      }
    }
  }

  @Test func aHostMayBeAheadOfTheStewardsWorldForAWhile() {
    func lacksWorld() -> Bool {
      steward.node.stewardship.obstacles[own.host]?.contains { $0.contains("active world") } == true
    }
    var newer = world
    newer.version = 2
    own.command(.steward(.activate(newer)))
    pass(seconds: 8)
    #expect(steward.node.stewardship.activeWorld(of: own.host, now: steward.now) == 2)
    #expect(!lacksWorld())
    pass(seconds: Stewardship.worldLead / Nanoseconds.seconds(1))
    #expect(lacksWorld())
  }

  @Test func whoAsksKnowsWhatTheStewardKnows() throws {
    #expect(steward.node.stewardship.isInSight && !own.node.stewardship.isInSight)
    #expect(own.node.stewardship.explanation(of: shard) == nil)
    own.events = []
    own.command(.steward(.look))
    carry()
    #expect(own.events.contains { if case .stewardSeen = $0 { true } else { false } })
    let told = try #require(own.node.stewardship.explanation(of: shard))
    let known = try #require(steward.node.stewardship.explanation(of: shard))
    #expect(told.rows == known.rows && told.rows.count == 2 && told.placed == known.placed)
    #expect(told.leastWeight == known.leastWeight && told.boundPerMille == 1_250)
    #expect(own.node.stewardship.placement.loads == steward.node.stewardship.placement.loads)
    #expect(own.node.stewardship.placement.loads.contains { $0.maps == 3 })
    let plan = own.node.stewardship.plan(draining: steward.host)
    #expect(plan != nil && plan == steward.node.stewardship.plan(draining: steward.host))
    // It is true for a moment only.
    pass(seconds: 4)
    #expect(!own.node.stewardship.isInSight && own.node.stewardship.placement.loads.isEmpty)
    #expect(steward.node.stewardship.isInSight)
  }

  @Test func aHostWithoutTheBridgeRoleIsNotPenalisedForItsQuarantines() throws {
    func penalties(for body: [UInt8]) -> Int {
      _ = steward.script.takeCommands()
      steward.channelSays(.linkFrame(own.host, .register, body))
      return steward.script.takeCommands().count { $0.words.hasPrefix("report ") }
    }
    let body = try #require(StewardMessage.quarantined([steward.host]).encoded())
    #expect(penalties(for: body) == 0)
    #expect(penalties(for: Array(body.dropLast())) == 1)
  }

  @Test func whoAsksTooOftenHearsNothing() throws {
    let look = try #require(StewardMessage.look.encoded())
    func ask() -> Int {
      _ = steward.script.takeCommands()
      steward.channelSays(.linkFrame(own.host, .register, look))
      return steward.script.takeCommands().count {
        if case .linkFrame(.register, _, own.host, _) = $0 { true } else { false }
      }
    }
    #expect(ask() == 1 && ask() == 0)
    #expect(steward.node.stewardship.counters.looksRefused == 1)
    pass(seconds: 1)
    #expect(ask() == 1)
    // Who is not the steward has nothing to show, and is not believed.
    own.channelSays(.linkFrame(steward.host, .register, look))
    #expect(own.node.stewardship.counters.looksRefused == 1)
    let before = steward.node.stewardship.counters.notFromSteward
    let sight = try #require(StewardMessage.sight(StewardSight(world: 1, hosts: [], shards: [])).encoded())
    steward.channelSays(.linkFrame(own.host, .register, sight))
    #expect(steward.node.stewardship.counters.notFromSteward == before + 1 && steward.node.stewardship.isInSight)
  }
}
