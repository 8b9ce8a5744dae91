import RathenaBridge
import RathenaDoor
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Client checks: connections")
struct ConnectionCheckTests {
  @Test(arguments: [ClientPort.char, .map])
  func oneAddressCannotTakeAllPlaces(port: ClientPort) {
    var rig = GuardRig()
    for account in 1...60 { rig.logIn(UInt32(account), to: port) }
    #expect(rig.clients.count(where: \.isOpen) == 50 && rig.charServerConnections == (port == .char ? 50 : 0))
    let other = rig.logIn(61, from: "198.51.100.8", to: port)
    rig.close(0)
    let replacement = rig.logIn(62, to: port)
    #expect(rig.clients[other].isOpen && rig.clients[replacement].isOpen)
    #expect(rig.outcomes() == ["connections disconnect"] && rig.count(.connections) == 10)
  }

  @Test func unidentifiedConnectionsHaveALimitOfTheirOwn() {
    var rig = GuardRig()
    for account in 1...50 { rig.logIn(UInt32(account)) }
    for _ in 1...160 { rig.connect() }
    #expect(rig.clients.count(where: \.isOpen) == 200)
  }

  @Test(arguments: ["203.0.113.#", "2001:db8:0:#::1"])
  func aSubnetHasTheShareOfFourAddresses(pattern: String) {
    var rig = GuardRig()
    for host in 1...210 { rig.logIn(UInt32(host), from: pattern.replacing("#", with: "\(host)")) }
    #expect(rig.clients.count(where: \.isOpen) == 200)
  }

  @Test func aConnectionFloodBlocksTheAddressForAWhile() {
    var rig = GuardRig()
    let player = rig.logIn()
    for _ in 1...1_400 { rig.close(rig.connect()) }
    #expect(rig.outcomes() == ["connectionRate disconnect", "connectionRate block"])
    #expect(rig.blocks == [BlockSubject(GuardRig.cafe)] && rig.clients[player].isOpen)
    rig.pass(milliseconds: 590_000)
    let early = rig.connect(to: .char)
    rig.pass(milliseconds: 10_000)
    let late = rig.connect(to: .char)
    #expect(!rig.clients[early].isOpen && rig.clients[late].isOpen && rig.blocks == [])
  }

  @Test func allowedAddressesAndTheRouterHaveNoLimits() {
    var rig = GuardRig { $0.allowed = ["198.51.100.0/25", "2001:db8::1"].compactMap(AllowedRange.init) }
    for _ in 1...400 {
      rig.connect()
      rig.connect(from: "2001:db8::1")
      rig.connect(from: "192.168.0.1", isRelay: true)
    }
    #expect(rig.clients.allSatisfy { $0.isOpen })
    for _ in 1...151 { rig.connect(from: "198.51.100.128") }
    #expect(rig.clients.count { !$0.isOpen } == 1)
    #expect(["1.2.3.4/33", "::/129", "1.2.3.4/", "x"].compactMap(AllowedRange.init).isEmpty)
  }

  @Test func wrongLoginsAreClosed() {
    var rig = GuardRig()
    rig.verdict = .refused
    rig.logIn()
    rig.send(GuardRig.walk, from: rig.connect(to: .char))
    #expect(rig.outcomes() == ["login disconnect", "state disconnect"] && !rig.clients.contains { $0.isOpen })
  }

  @Test func aSilentClientIsNotBroughtBack() throws {
    var rig = GuardRig()
    rig.logIn()
    rig.pass(milliseconds: 61_000)
    rig.handle(.stream(.ended(try #require(rig.clients[0].stream)), from: GuardRig.owner))
    #expect(rig.outcomes() == [] && rig.count(.idle) == 1 && !rig.clients[0].isOpen)
  }
}

@Suite("Client checks: packets")
struct PacketCheckTests {
  private func playing(isReadable: Bool = true, _ change: (inout ClientRules) -> Void = { _ in }) -> GuardRig {
    var rig = GuardRig(isReadable: isReadable, change)
    rig.welcome += Array(repeatElement(MapDoorRig.inventorySize, count: 100).joined())
    rig.logIn()
    rig.pass(milliseconds: 1_000)
    return rig
  }

  @Test func packetsOutOfStateAreDropped() {
    var rig = playing()
    rig.send(MapDoorRig.first + GuardRig.walk)
    let eager = rig.connect()
    rig.send(MapDoorRig.first, from: eager)
    rig.send(GuardRig.walk, times: 30, from: eager)
    rig.serve(MapDoorRig.accountID, to: eager)
    #expect(rig.clients[0].toServer == GuardRig.walk && rig.clients[eager].toServer.count == 23 + 16 * 5)
    #expect(rig.outcomes() == ["state throttle", "state throttle"])
  }

  @Test(arguments: [[0xf3, 0, 3, 0], GuardRig.chat(Array(repeating: 65, count: 33_000))], [true, false])
  func aBadLengthEndsTheSessionIfTheTableWasMeasured(packet: [UInt8], isMeasured: Bool) {
    var rig = GuardRig(isMeasured: isMeasured)
    rig.logIn()
    rig.send(packet)
    #expect(rig.outcomes() == [isMeasured ? "length disconnect" : "length log"])
    #expect(rig.clients[0].toServer.count == (isMeasured ? 0 : packet.count))
    #expect(rig.clients[0].toClient == (isMeasured ? [0x81, 0, 15] : []))
  }

  @Test func textWithAnEscapeIsDroppedAndOnlyHeadersAreKept() throws {
    var rig = playing()
    rig.send(GuardRig.walk)
    rig.pass(milliseconds: 250)
    rig.send(GuardRig.chat(Array("A : \u{1b}[2J".utf8)))
    let finding = try #require(rig.findings().first)
    #expect(finding.check == .text && finding.account == 2_000_000 && finding.address?.description == GuardRig.cafe)
    #expect(
      finding.headers.suffix(2) == [
        PacketHeader(id: 0x035f, length: 5, milliseconds: 250), PacketHeader(id: 0x00f3, length: 12, milliseconds: 0),
      ])
    #expect(rig.clients[0].toServer == GuardRig.walk)
  }

  @Test func aFastClientIsThrottledAndCanStillQuit() {
    var rig = playing()
    for _ in 1...4_000 {
      rig.send(GuardRig.walk)
      rig.pass(milliseconds: 5)
    }
    rig.pass(milliseconds: 100)
    let passed = rig.clients[0].toServer.count / 5
    // The burst lasts 4.3 s, and then 13 of 200 packets a second pass.
    #expect((1_000...1_120).contains(passed) && rig.clients[0].pauses > 0, "\(passed)")
    rig.pass(milliseconds: 200)
    rig.send(Array(repeatElement(GuardRig.walk, count: 50).joined()) + [0x8a, 0x01, 0, 0])
    #expect(rig.clients[0].toServer.suffix(4) == [0x8a, 0x01, 0, 0] && rig.clients[0].isOpen)
    #expect(rig.outcomes() == ["kindRate log", "packetRate throttle"])
  }

  @Test(arguments: ClientResponse.allCases)
  func aFloodGetsTheConfiguredResponse(response: ClientResponse) {
    var rig = playing { $0.onFlood = response }
    rig.send(GuardRig.walk, times: 5_000)
    #expect(rig.findings().last?.response == response)
    #expect(rig.clients[0].toServer.count / 5 == [5_000, 600, 0, 0][Int(response.rawValue)])
    #expect(rig.clients[0].isOpen == (response <= .throttle))
    let again = [rig.logIn(), rig.logIn(to: .char)].map { rig.clients[$0].isOpen }
    #expect(again == [response != .block, response != .block])
    let neighbour = rig.logIn(2_000_001)
    #expect(rig.clients[neighbour].isOpen)
  }

  @Test func anUnreadableClientHasAByteLimitOnly() {
    var rig = playing(isReadable: false)
    rig.send(MapDoorRig.first + GuardRig.chat([0x1b]), times: 1_000)
    #expect(rig.outcomes() == [] && rig.clients[0].toServer.count == 28_000)
    for _ in 1...4 {
      rig.send([1], times: 60_000)
      rig.pass(milliseconds: 200)
    }
    #expect(rig.outcomes() == ["byteRate throttle", "byteRate block"] && rig.blocks == [.account(2_000_000)])
  }

  @Test func aClaimedAccountIsNeverBlocked() {
    var rig = GuardRig()
    rig.welcome = []
    for _ in 1...12 { rig.send(MapDoorRig.askTick, times: 5_000, from: rig.logIn()) }
    #expect(rig.findings().allSatisfy { $0.account == nil } && rig.blocks == [BlockSubject(GuardRig.cafe)])
  }

  @Test(arguments: [ClientResponse.log, .throttle])
  func kindRatesObserveUntilTheyAreTurnedOn(response: ClientResponse) {
    var rig = playing { if response != .log { $0.onKindRate = response } }
    let line = GuardRig.chat(Array("A : buy".utf8))
    rig.send(line, times: 100)
    #expect(rig.clients[0].toServer.count / line.count == (response == .log ? 100 : 40))
    #expect(rig.findings().map { "\($0.kind) \($0.response)" } == ["chat \(response)"])
    #expect(rig.ledger.traffic[Int(PacketKind.chat.rawValue)] == ClientTraffic(packets: 100, bytes: 1_100))
  }

  @Test(arguments: [(101, []), (105, ["clock log"]), (130, ["clock disconnect"])] as [(UInt32, [String])])
  func aFastClockIsFoundThroughLag(percent: UInt32, expected: [String]) {
    var (rig, chance) = (playing { $0.onClock = .disconnect }, Chance(seed: UInt64(percent)))
    for step in 0..<UInt32(30) {
      let lag = UInt64.random(in: 0...400, using: &chance)
      rig.pass(milliseconds: lag)
      rig.send(GuardRig.tick(UInt32.max - 99_000 &+ step * 120 * percent))
      rig.serve(MapDoorRig.tick(1))
      rig.pass(milliseconds: 12_000 - lag)
    }
    #expect(rig.outcomes() == expected)
  }

  @Test(arguments: [(10, ["regularity log"]), (600, [])] as [(UInt64, [String])])
  func aBotIsFoundUnlessItAddsJitter(jitter: UInt64, expected: [String]) {
    var (rig, chance) = (playing(), Chance(seed: 1))
    for _ in 1...2_000 {
      rig.send(GuardRig.skill)
      rig.pass(milliseconds: 1_000 + .random(in: 0...jitter, using: &chance))
    }
    #expect(rig.outcomes() == expected && rig.clients[0].isOpen)
  }

  @Test(arguments: [0, 1] as [UInt8])
  func aVolunteersMapServerIsWatched(trustClass: UInt8) {
    var rig = GuardRig(ownerClass: trustClass)
    rig.mesh.endpoints[rig.mesh.ownHost] = Endpoint("192.0.2.1:7000")
    rig.pass(milliseconds: 6_000)
    rig.logIn()
    func transfer(to address: [UInt8]) -> [UInt8] {
      [0x92, 0] + MapDoorRig.mapChange("geffen", 1, 1)[2...] + address + [1, 2]
    }
    rig.serve(transfer(to: [192, 0, 2, 1]) + transfer(to: [203, 0, 113, 9]))
    #expect(rig.clients[0].toClient.count == (trustClass == 0 ? 56 : 28))
    for _ in 1...100 { rig.serve([0xff, 0xff] + Array(repeating: 0, count: 60_000)) }
    let findings = rig.findings()
    #expect(findings.map(\.check) == (trustClass == 0 ? [] : [.hostTransfer, .hostPacket, .hostRate]))
    #expect(findings.allSatisfy { $0.host == GuardRig.owner })
  }
}

@Suite("Client checks: blocks")
struct BlockTests {
  private func flooded(doorClass: UInt8) -> GuardRig {
    var rig = GuardRig(doorClass: doorClass)
    rig.send(GuardRig.walk, times: 5_000, from: rig.logIn())
    rig.pass(milliseconds: 3_000)
    return rig
  }

  private func mayLogIn(_ rig: inout GuardRig) -> Bool {
    rig.pass(milliseconds: 3_000)
    let index = rig.logIn()
    return rig.clients[index].isOpen
  }

  @Test(arguments: [0, 1] as [UInt8])
  func onlyATrustedDoorBlocksAtOtherDoors(doorClass: UInt8) {
    var rig = flooded(doorClass: doorClass)
    var (mesh, effects) = (rig.mesh, RathenaEffects())
    mesh.admit(3, .door, class: 0)
    mesh.unlinked = [mesh.admit(4, .door, class: 0)]
    rig.ledger.distribute(mesh, &effects)
    #expect(effects.toHosts.map(\.host.rawValue) == [3])
    let lists = effects.takeToHosts().compactMap { bytes in
      if case .blocks(let list)? = bytes.withUnsafeBytes({ try? CharLinkMessage.FromBridge($0) }) { list } else { nil }
    }
    #expect(lists.flatMap(\.blocks).map(\.subject) == (doorClass == 0 ? [.account(2_000_000)] : []))
    #expect(!mayLogIn(&rig))
  }

  @Test(arguments: [0, 1] as [UInt8])
  func aLiftedBlockStaysLiftedWhenADoorReportsItAgain(doorClass: UInt8) {
    var rig = flooded(doorClass: doorClass)
    let lifts = [1, 2].map { _ in rig.ledger.obey(.lift(.account(2_000_000)), at: rig.now) }
    #expect(lifts == [true, false])
    rig.ledger.linkDown(rig.mesh.ownHost)
    rig.handle(.bridgeOpened)
    #expect(mayLogIn(&rig))
    rig.pass(milliseconds: 20_000)
    rig.send(GuardRig.walk, times: 5_000, from: rig.clients.count - 1)
    #expect(!mayLogIn(&rig))
  }

  @Test func theOperatorsBlockDisconnectsAndOutlivesTheBridge() {
    var rig = GuardRig()
    rig.logIn()
    _ = rig.ledger.obey(.add(.account(2_000_000), seconds: 60), at: rig.now)
    #expect(!mayLogIn(&rig) && rig.clients[0].toClient == [0x81, 0, 15] && !rig.clients[0].isOpen)
    rig.ledger = ClientLedger()
    rig.handle(.bridgeOpened)
    #expect(!mayLogIn(&rig) && rig.blocks == [.account(2_000_000)])
    rig.pass(milliseconds: 60_000)
    #expect(mayLogIn(&rig))
  }

  @Test func aLyingDoorCannotCrowdOutAnother() {
    var rig = flooded(doorClass: 0)
    let liar = rig.mesh.host(rig.mesh.admit(3, .door, class: 2))
    for round in 0..<UInt32(10) {
      var report = CheckReport()
      report.findings = Array(repeating: ClientFinding(.text, .log), count: CheckReport.findingLimit)
      report.blocks = (0..<1_000).map { ClientBlock(.account(round * 1_000 + $0), seconds: 600, cause: .text) }
      rig.ledger.note(report, of: liar, now: rig.mesh.now)
    }
    #expect(rig.ledger.findings.count { !$0.isTrusted } == 100 && rig.ledger.findings.contains { $0.isTrusted })
    let blocks = rig.ledger.blocks(at: rig.now)
    #expect(blocks.count == 1 + ClientBlock.listLimit && blocks.count { $0.door == nil } == 1)
  }
}
