import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire
import WorldData

@Suite struct GameProtocolsTests {
  @Test func profileDecidesUnlessAnotherDateIsSet() {
    var profile = BuildProfile(clientDate: 2024_01_01, isRenewal: true)
    profile.fromClient = [0x0436: 27]
    profile.toClient = [0x0f00: -1]
    func entryLength(_ profile: BuildProfile?, _ date: Int?) -> FrameLength? {
      GameProtocols(profile: profile, clientDate: date).client?.received.length(of: 0x0436)
    }
    #expect(entryLength(profile, nil) == .fixed(27))
    #expect(entryLength(profile, 2024_01_01) == .fixed(27))
    #expect(entryLength(profile, 2021_11_03) == .fixed(23))
    #expect(entryLength(nil, nil) == .fixed(23))
    profile.isOpaque = true
    #expect(entryLength(profile, nil) == nil)
  }
}
