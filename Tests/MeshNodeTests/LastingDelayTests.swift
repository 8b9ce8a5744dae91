import MeshNode
import Testing

@Suite struct LastingDelayTests {
  @Test(
    arguments: [
      ([900, 900, 900, 900, 900, 0, 0, 0, 0, 0], nil),
      ([100, 0, 300, 200, 0, 150, 400, 120, 0, 500], 200),
      ([900, 900, 900, 900, 900, 900, 900, 0, 0, 0, 99], nil),
    ] as [([UInt64], UInt64?)])
  func onlyMostOfTheLastTenSamplesCount(samples: [UInt64], expected: UInt64?) {
    var delay = LastingDelay(limit: 100)
    for sample in samples { delay.note(sample) }
    #expect(delay.value == expected && !delay.isCalm)
  }
}
