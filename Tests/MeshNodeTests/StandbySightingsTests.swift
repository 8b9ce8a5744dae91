import MeshNode
import Testing
import Wire

@Suite struct StandbySightingsTests {
  private let shard: ShardID = ShardID(rawValue: 1)
  private let host: HostID = HostID(rawValue: 1)
  private let other: HostID = HostID(rawValue: 2)
  private var sightings: StandbySightings = StandbySightings()

  private var isExpected: Bool { sightings.expectsStandby(of: shard) }

  @Test mutating func aSilentHostsStandbyIsExpectedUntilItReturnsOrTheTimeIsUp() {
    let patience = StandbySightings.patience
    let steps: [(time: UInt64, isReady: Bool, isExpected: Bool)] = [
      (1, true, false), (2, false, true), (3, true, false), (2 + patience, false, true), (3 + patience, false, false),
    ]
    for step in steps {
      sightings.note(ready: [host: step.isReady ? [shard] : []], at: step.time)
      #expect(isExpected == step.isExpected, "at \(step.time)")
      #expect(sightings.hostsToAsk(about: shard) == (step.isExpected ? [host] : []))
      #expect(!sightings.expectsStandby(of: ShardID(rawValue: 2)))
    }
  }

  @Test mutating func theWaitLastsOnlyWhileSomeHostLoadsTheStandby() {
    sightings.note(ready: [host: [shard], other: [shard]], at: 1)
    sightings.note(ready: [host: [], other: []], at: 2)
    sightings.note(isComing: false, shard, at: host)
    #expect(isExpected)
    sightings.note(isComing: false, shard, at: other)
    sightings.note(ready: [host: [], other: []], at: 3)
    #expect(!isExpected, "neither has room")
    #expect(sightings.hostsToAsk(about: shard) == [host, other])
    sightings.note(isComing: true, shard, at: host)
    #expect(isExpected, "the successor loads at the owner's request")
    sightings.note(ready: [other: []], at: 4)
    #expect(!isExpected, "the successor has died")
  }

  @Test mutating func anAnswerNeitherBeginsNorExtendsAWait() {
    sightings.note(ready: [host: [shard], other: []], at: 0)
    sightings.note(ready: [host: [], other: []], at: StandbySightings.patience - 1)
    for answering in [host, other] { sightings.note(isComing: true, shard, at: answering) }
    #expect(sightings.hostsToAsk(about: shard) == [host])
    sightings.note(ready: [host: [], other: []], at: StandbySightings.patience)
    #expect(!isExpected)
  }
}
