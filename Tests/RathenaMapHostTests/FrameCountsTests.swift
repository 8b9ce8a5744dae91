import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct FrameCountsTests {
  @Test func framesAreCountedByCommandBeyondTheEndOfTheirLink() {
    let mesh = FakeMesh()
    var (host, effects) = (MapHost(host: mesh.ownHost), RathenaEffects())
    func handle(_ input: MapHostInput) { host.handle(input, in: mesh, into: &effects) }
    handle(.begin)
    for number in 1...2 {
      let link = PlainConnectionID(PlainConnectionID.acceptedBit | UInt64(number))
      handle(.mapServer(link, ShardID(rawValue: 1), ProcessNumber(1)))
      (Made.hostLogin() + Made.batch([UInt8](hex: "232b 232b fe2a0000"))).withUnsafeBytes {
        _ = host.handle(.received($0), on: link, in: mesh, into: &effects)
      }
      if number == 1 { _ = host.handle(.closed, on: link, in: mesh, into: &effects) }
    }
    #expect(host.links.frameCounts.fromMapServer == [0x2af8: 2, 0x2b23: 4, 0x2afe: 2])
    #expect(host.links.frameCounts.toMapServer == [0x2b24: 4])
  }
}
