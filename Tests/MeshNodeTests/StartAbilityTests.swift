import MeshNode
import Testing
import Wire

@Test func aHostCannotStartAfterRepeatedEndsUntilThatMapServerLoads() {
  let shard = ShardID(rawValue: 1)
  var ability = StartAbility()
  for _ in 0..<StartAbility.endLimit {
    ability.started(shard)
    ability.clear(shard)
    ability.ended(shard, isFailure: true)
  }
  for _ in 0..<StartAbility.endLimit {
    #expect(ability.failure == nil)
    ability.started(shard)
    ability.ended(shard, isFailure: true)
  }
  ability.clear(ShardID(rawValue: 2))
  let changes = [0, StartAbility.patience].map { ability.update(treeDiffers: false, now: $0) }
  #expect(changes == [false, true])
  #expect(!ability.canStart)
  ability.clear(shard)
  _ = ability.update(treeDiffers: false, now: StartAbility.patience)
  #expect(ability.canStart)
}

@Test func onlyALastingDifferenceOfTheTreeCounts() {
  var ability = StartAbility()
  let states = [true, false, true, true, false].enumerated().map { step, differs in
    _ = ability.update(treeDiffers: differs, now: UInt64(step) * StartAbility.patience)
    return ability.canStart
  }
  #expect(states == [true, true, true, false, true])
}
