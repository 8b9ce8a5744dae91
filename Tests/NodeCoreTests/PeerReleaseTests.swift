import NodeCore
import RathenaProtocol
import SecureChannel
import Testing
import Wire

@Suite struct PeerReleaseTests {
  private func meet(_ own: Stage, version: String, number: UInt16) throws -> Stage {
    let peer = try Stage(own.network, number: number, version: version)
    peer.start(through: [own.known])
    Stage.exchange(peer, own)
    own.script.lives[peer.host] = Life(rawValue: 9)
    return peer
  }

  @Test(arguments: ["0.1.0", "0.2.0", "0.4.0", "0.4.9", "0.5.0", "0.6.0", "1.0.0"])
  func onlyThePreviousReleaseAndLaterOnesGetALink(version: String) throws {
    let own = try Stage(TestNetwork(), number: 7_001)
    own.start()
    let peer = try meet(own, version: version, number: 7_002)
    let isRefused = version < "0.5.0"
    #expect(own.node.refusedHosts == (isRefused ? [peer.host] : []))
    #expect(
      own.script.takeCommands().contains { if case .breakLink(peer.host) = $0 { true } else { false } } == isRefused)
    own.channelSays(.linkUp(peer.host), .linkFrame(peer.host, .charLink, [13, 15, 0]))
    #expect(own.node.linkedHosts(now: own.now) == (isRefused ? [] : [peer.host]))
    #expect(own.script.takeCommands().isEmpty == isRefused)
  }

  @Test func theLevelIsThatOfTheOldestAcceptedMember() throws {
    let own = try Stage(TestNetwork(), number: 7_001, version: "0.6.1")
    own.start()
    var levels = [own.node.protocolLevel.release]
    for (index, version) in ["0.7.0", "0.4.0", "0.5.2"].enumerated() {
      _ = try meet(own, version: version, number: 7_002 + UInt16(index))
      levels.append(own.node.protocolLevel.release)
    }
    #expect(levels == ["0.6.0", "0.6.0", "0.6.0", "0.5.0"])
  }
}
