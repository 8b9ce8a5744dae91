import RathenaDoor
import RathenaProtocol
import Testing

@Suite struct WaitingLoginTests {
  @Test func onlyAClientThatHasNamedItsAccountAndStayedReachesTheCharServer() {
    var rig = GuardRig()
    rig.isTakingOver = true
    let (patient, gone, silent) = (rig.logIn(to: .char), rig.logIn(2_000_001, to: .char), rig.connect(to: .char))
    rig.close(gone)
    rig.pass(milliseconds: 5_000)
    #expect(rig.charServerConnections == 0 && rig.door.awaitsCharServer)
    rig.handle(.charServerReady)
    #expect(rig.charServerConnections == 1)
    rig.send([0x65, 0] + [UInt8](repeating: 1, count: 15), from: silent)
    #expect(rig.charServerConnections == 2)
    rig.pass(milliseconds: 30_000)
    #expect(rig.clients[patient].isOpen)
  }

  @Test func aClientWaitsForTwentySeconds() {
    var rig = GuardRig()
    rig.isTakingOver = true
    let client = rig.logIn(to: .char)
    rig.pass(milliseconds: 19_000)
    #expect(rig.clients[client].isOpen)
    rig.pass(milliseconds: 1_000)
    #expect(!rig.clients[client].isOpen && !rig.door.awaitsCharServer)
    let isReported = rig.door.events.contains { if case .charDoor(.noCharServer) = $0 { true } else { false } }
    #expect(isReported)
  }
}
