import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@Suite struct GameHealthTests {
  private let town: ShardID = ShardID(rawValue: 1)
  private let field: ShardID = ShardID(rawValue: 2)
  private let door: HostID = HostID(rawValue: 1)
  private let owner: HostID = HostID(rawValue: 2)
  /// The door serves the field, and has five players on the owner's town.
  private var evidence: HealthEvidence = HealthEvidence()

  init() {
    (evidence.shards, evidence.doors) = ([town, field], [door])
    evidence.servers = [town: owner, field: door]
    evidence.pulses[door] = HostPulse(play: PlayReport(shards: [town: .init(served: 4, waiting: 1)]))
    evidence.pulses[owner] = HostPulse(play: PlayReport(shards: [town: .init(server: .serving)]))
  }

  private var reign: Reign { Reign(shard: town, host: owner, epoch: .none) }

  @Test mutating func onlyALongWaitIsATrouble() {
    #expect(evidence.health.troubles == [])
    #expect([evidence.health.online, evidence.health.waiting] == [5, 1])
    evidence.pulses[door]?.overdue = 1
    #expect(evidence.health.troubles == [.stalled(players: 1)])
  }

  @Test mutating func aShardWithoutAMapServerIsATroubleEvenIfEmpty() {
    evidence.servers[field] = nil
    #expect(evidence.health.troubles == [.shard(field)])
    evidence.pulses[owner]?.play.shards[town]?.server = .frozen
    #expect(evidence.health.troubles == [.noShard, .stalled(players: 4), .shard(town), .shard(field)])
  }

  @Test mutating func silenceIsATrouble() {
    evidence.pulses[door] = nil
    #expect(evidence.health.troubles == [.shard(field), .silentDoor(door)])
    #expect(evidence.health.unreportedDoors == 1)
  }

  @Test mutating func aHostIsBelievedOnlyAboutItself() {
    evidence.pulses[owner]?.play.shards[field] = .init(server: .frozen, served: 900)
    evidence.pulses[owner]?.cutOff = 900
    #expect(evidence.health.troubles == [])
    #expect(evidence.health.doors == [door: 5])
  }

  @Test(arguments: [true, false]) func theMeterFindsWhatDoesNotAnswer(answers: Bool) {
    var meter = PulseMeter()
    for tick in 1...3 as ClosedRange<UInt64> {
      let guests = [(1, true), (2, answers && tick == 2)].map { (account: UInt32, isServed: Bool) in
        DoorGuest(player: PlayerKey(account: account, character: 9), reign: reign, place: nil, isServed: isServed)
      }
      let link = LinkSight(
        reign: reign, state: .serving, isOwner: true, users: 0, counters: HostLinkCounters(),
        answeredPings: answers ? tick : 0)
      let asked = meter.tick(guests: guests, links: [link]) { _ in true }
      #expect(asked == [owner])
      let (pulse, isLate) = (meter.pulse(guests: guests, links: [link]) { _ in true }, !answers && tick == 3)
      #expect([pulse.overdue, pulse.cutOff] == (isLate ? [1, 1] : [0, 0]))
      #expect(pulse.play.shards[town]?.server == (isLate ? .frozen : .serving))
      if answers { meter.noteEcho(from: owner) }
    }
  }

  @Test func aPlayerWhoseCrossingWaitsForTheBridgeCountsAsWaiting() {
    var meter = PulseMeter()
    let guests = [1, 2].map { (account: UInt32) in
      DoorGuest(
        player: PlayerKey(account: account, character: 9), reign: reign, place: nil, isServed: true,
        awaitsBridge: account == 2)
    }
    for waiting: UInt16 in [0, 0, 1] {
      _ = meter.tick(guests: guests, links: []) { _ in false }
      let pulse = meter.pulse(guests: guests, links: []) { _ in true }
      #expect(pulse.play.shards[town] == .init(served: 2 - waiting, waiting: waiting) && pulse.overdue == waiting)
    }
  }

  @Test func aReportKeepsItsTroublesAndItsFullestDoors() throws {
    var health = evidence.health
    health.troubles = [
      .noBridge, .noDoor, .noShard, .mapsLeftOut(3), .stalled(players: 7), .shard(town), .silentDoor(door),
    ]
    health.troubles += HomeServerOutage.allCases.map { .home($0) }
    for players in 1...30 { health.doors[HostID(rawValue: UInt64(players))] = players }
    let bytes = try #require(StewardMessage.health(health).encoded())
    var read: GameHealth?
    if case .health(let report) = try bytes.withUnsafeBytes({ try StewardMessage($0) }) { read = report }
    health.doors = health.doors.filter { $0.value > 6 }
    #expect(read == health)
  }
}
