import Control
import Testing

@Suite("The screen of clients")
struct ClientsScreenTests {
  static let reply: ClientsReply = {
    let (home, volunteer) = (HostName(id: "01", name: "home"), HostName(id: "02", name: "prt-2"))
    var reply = ClientsReply(at: Samples.now, view: BridgeSamples.frames.view)
    reply.kinds = [
      .init(kind: "move", packetsPerSecond: 412.5, bytesPerSecond: 2_062.5, packets: 91_000, bytes: 455_000)
    ]
    reply.sources = [
      .init(address: "192.0.2.7", door: home, connections: 20, packetsPerSecond: 61, bytesPerSecond: 400)
    ]
    reply.counts = [.init(check: "packet_rate", count: 2), .init(check: "clock", count: 0)]
    var flood = ClientsReply.Finding(
      id: 2, at: Samples.now, door: home, check: "packet_rate", response: .block, evidence: "over 240 packets a second")
    (flood.account, flood.address) = (2_000_001, "192.0.2.7")
    flood.packets = [
      .init(id: "035f", length: 5, millisecondsBefore: 3), .init(id: "035f", length: 5, millisecondsBefore: 0),
    ]
    var rumour = ClientsReply.Finding(
      id: 1, at: Samples.now, door: volunteer, check: "state", response: .throttle, evidence: "a second login packet")
    rumour.trusted = false
    reply.findings = [flood, rumour]
    reply.blocks = [.init(subject: "2000001", until: Samples.now, cause: "packet_rate", door: nil)]
    reply.blocked = 1
    return reply
  }()

  @Test func showsTheMeshAndOneClient() {
    var reply = ClientsScreenTests.reply
    Golden.expect(ClientsScreen(reply, for: Terminal(isTerminal: true)).text, is: "clients")
    (reply.subject, reply.sources, reply.findings) = ("2000001", [], [reply.findings[0]])
    Golden.expect(ClientsScreen(reply, for: Terminal(isTerminal: true)).text, is: "clients-subject")
  }

  @Test func anotherHostNamesTheBridge() {
    let reply = ClientsReply(at: Samples.now, view: BridgeSamples.framesElsewhere.view)
    #expect(ClientsScreen(reply, for: Terminal(isTerminal: false)).text.contains("is the bridge"))
  }
}
