import NodeRuntime
import Testing
import Wire

@Suite struct DetoursTests {
  private let peer: Endpoint = Endpoint(ipv4: 0xc633_6432, port: 7_000)

  private func time(_ seconds: UInt64) -> UInt64 { Nanoseconds.seconds(1_000 + seconds) }

  @Test func aSilentPeerIsTriedFromBothPortsInTurn() {
    var detours = Detours()
    #expect(
      [0, 9, 10, 19, 20, 30].map { detours.usesSpare(for: peer, at: time($0)) } == [
        false, false, true, true, false, true,
      ])
    let neighbour = Endpoint(ipv4: 0xc0a8_0109, port: 7_000)
    #expect([0, 10].map { detours.usesSpare(for: neighbour, at: time($0)) } == [false, false])
  }

  @Test(arguments: [true, false]) func whileOthersAnswerOnlyAChangedAddressCausesADetour(hasChanged: Bool) {
    var detours = Detours()
    _ = detours.usesSpare(for: peer, at: time(0))
    detours.heard(from: Endpoint(ipv4: 0xcb00_7101, port: 7_000), onSpare: false, at: time(9))
    if hasChanged { detours.addressChanged(at: time(9)) }
    let usesSpare = detours.usesSpare(for: peer, at: time(10))
    #expect(usesSpare == hasChanged)
  }

  @Test(arguments: [true, false]) func aDetourOutlastsTheOldFlowOnlyIfTheAddressHasChanged(hasChanged: Bool) {
    var detours = Detours()
    _ = detours.usesSpare(for: peer, at: time(0))
    detours.heard(from: peer, onSpare: true, at: time(10))
    if hasChanged { detours.addressChanged(at: time(12)) }
    let uses = [24, 209, 210].map { (seconds: UInt64) in
      detours.expire(at: time(seconds))
      return detours.usesSpare(for: peer, at: time(seconds))
    }
    #expect(uses == [true, hasChanged, false])
  }
}
