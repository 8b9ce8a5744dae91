import MeshNode
import Testing
import Wire

@Test func aStandbyThatHasGoneIsExpectedUntilItReturnsOrTheTimeIsUp() {
  let (shard, withoutStandby) = (ShardID(rawValue: 1), ShardID(rawValue: 2))
  let patience = StandbySightings.patience
  let steps: [(time: UInt64, isReady: Bool, isExpected: Bool)] = [
    (1, true, false), (2, false, true), (3, true, false), (2 + patience, false, true), (3 + patience, false, false),
  ]
  var sightings = StandbySightings()
  for step in steps {
    sightings.note(ready: step.isReady ? [shard] : [], at: step.time)
    #expect(sightings.expectsStandby(of: shard) == step.isExpected, "at \(step.time)")
    #expect(!sightings.expectsStandby(of: withoutStandby))
  }
}
