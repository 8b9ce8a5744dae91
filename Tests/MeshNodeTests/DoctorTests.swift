import Control
import EventLoop
import MeshNode
import NodeRuntime
import Testing
import Wire

@Suite("Doctor's network findings")
struct DoctorTests {
  private let home = Endpoint(ipv4: 0x0a4d_0001, port: 7000)

  private func evidence(_ change: (inout NetworkEvidence) -> Void = { _ in }, peer: (inout PeerEvidence) -> Void)
    -> NetworkEvidence
  {
    var found = PeerEvidence(name: "home", endpoint: home)
    found.hellos = 3
    peer(&found)
    var evidence = NetworkEvidence(port: 7200)
    evidence.peers = [found]
    evidence.droppedAfterArrival = 0
    change(&evidence)
    return evidence
  }

  private func finding(_ check: DoctorCheck, _ evidence: NetworkEvidence) throws -> Finding {
    try #require(evidence.findings([check]).first { $0.name == check.rawValue })
  }

  @Test("a peer that answers")
  func answered() throws {
    let evidence = evidence { $0.answers = 1 }
    #expect(try finding(.udpOut, evidence).status == .ok)
    #expect(try finding(.udpIn, evidence).status == .skip)
  }

  @Test("our own firewall refuses to send: out, and the peer's port")
  func refusedHere() throws {
    let evidence = evidence { $0.sendError = .notPermitted }
    let out = try finding(.udpOut, evidence)
    #expect(out.status == .fail)
    #expect(out.sentence.contains("(out)") && out.sentence.contains("7000"))
    #expect(out.fix == "sudo nft insert rule inet filter output udp dport 7000 accept")
    #expect(try finding(.udpIn, evidence).status == .skip)
  }

  @Test("a welcome line with an address that leads nowhere from here")
  func wrongAddress() throws {
    let own = try finding(.udpOut, evidence { $0.endpoint = Endpoint(ipv4: 0x7f00_0001, port: 7200) })
    #expect(own.status == .fail && own.sentence.contains("this host itself"))
    #expect(own.fix?.hasPrefix("mesh-ctl admit LINE --peer") == true)
    let note = "reached from its own network only"
    let far = evidence({ $0.ownAddresses = [Endpoint(ipv4: 0xc0a8_0107, port: 0)] }) { _ in }
    #expect(try finding(.udpOut, far).evidence.contains { $0.contains(note) })
    let near = evidence({ $0.ownAddresses = [Endpoint(ipv4: 0x0a4d_0009, port: 0)] }) { _ in }
    #expect(try !finding(.udpOut, near).evidence.contains { $0.contains(note) })
  }

  @Test("our own firewall drops what comes: in, and our port")
  func droppedHere() throws {
    let evidence = evidence({
      $0.droppedAfterArrival = 2
      $0.hasUFW = true
    }) { _ in }
    #expect(try finding(.udpOut, evidence).status == .skip)
    let incoming = try finding(.udpIn, evidence)
    #expect(incoming.status == .fail)
    #expect(incoming.sentence.contains("(in)") && incoming.sentence.contains("7200"))
    #expect(incoming.fix == "sudo ufw allow 7200/udp")
  }

  @Test("packets that are dropped while peers answer are somebody else's")
  func foreignDrops() throws {
    let evidence = evidence({ $0.droppedAfterArrival = 9 }) { $0.answers = 3 }
    #expect(try finding(.udpOut, evidence).status == .ok)
    #expect(try finding(.udpIn, evidence).status != .fail)
  }

  @Test(
    "silence: on the way or at the peer, and what TCP says about the host",
    arguments: [
      (PeerEvidence.TCP.accepted, "so the host is up"), (.refused, "no node listens there"),
      (.silent, "not answered either"), (.failed("no route"), "no route"),
    ])
  func silence(tcp: PeerEvidence.TCP, words: String) throws {
    let out = try finding(.udpOut, evidence { $0.tcp = tcp })
    #expect(out.status == .fail)
    #expect(out.sentence == "UDP port 7000 is blocked on the way or at the peer (out): nothing comes back")
    #expect(out.evidence.first?.contains(words) == true, "\(out.evidence)")
    #expect(out.fix?.contains("7000") == true && out.fix?.contains("on home") == true)
    #expect(out.recheck == "mesh-ctl doctor udp-out")
  }

  @Test("no way there is not a firewall")
  func noRoute() throws {
    let out = try finding(.udpOut, evidence { $0.sendError = UVError(code: -101) })
    #expect(out.status == .fail && out.sentence.contains("does not leave this machine"))
    #expect(out.fix == "ip route get 10.77.0.1")
  }

  @Test("nothing is claimed about what was not seen")
  func nothingSeen() throws {
    #expect(try finding(.udpOut, NetworkEvidence(port: 1)).status == .skip)
    #expect(try finding(.udpOut, evidence { $0.hellos = 0 }).status == .skip)
    for check in [DoctorCheck.udpIn, .tcpIn, .mtu, .nat] {
      #expect(try finding(check, NetworkEvidence(port: 1)).status == .skip)
    }
  }

  @Test("only what happens while the doctor watches proves that peers reach us")
  func fromOutside() throws {
    var evidence = evidence({ $0.sessionsFromOutside = 2 }) { _ in }
    #expect(try finding(.udpIn, evidence).status == .skip && finding(.tcpIn, evidence).status == .skip)
    evidence.surveys = [survey("a", ahead: 0, hasDialled: true)]
    #expect(try finding(.udpIn, evidence).status == .ok && finding(.tcpIn, evidence).status == .ok)
  }

  @Test("a peer that cannot connect is named")
  func closedToOne() throws {
    var evidence = NetworkEvidence(port: 7200)
    evidence.surveys = [survey("a", ahead: 0, hasDialled: true), survey("b", ahead: 0, answersSmall: true)]
    evidence.isReachable = true
    let closed = try finding(.tcpIn, evidence)
    #expect(closed.status == .fail && closed.sentence.hasPrefix("b tried to connect to TCP port 7200"))
    evidence.isReachable = false
    #expect(try finding(.tcpIn, evidence).status == .skip, "a host behind NAT expects no connections")
    evidence.expectsForwarding = true
    #expect(try finding(.tcpIn, evidence).status == .warn)
  }

  @Test("a living peer that does not answer this host is named, with the direction", arguments: [true, false])
  func brokenPair(isHeard: Bool) throws {
    var evidence = NetworkEvidence(port: 7200)
    evidence.surveys = [survey("a", ahead: 0), survey("b")]
    evidence.surveys[1].isHeard = isHeard
    let out = try finding(.udpOut, evidence)
    #expect(out.status == .fail && out.sentence.hasPrefix("the path between this host and b is broken"))
    #expect(out.evidence.first?.hasSuffix(isHeard ? "lost on the way to it" : "nothing comes from it") == true)
    #expect(try finding(.udpIn, evidence).status == (isHeard ? .skip : .warn))
    #expect(try finding(.mtu, evidence).status == .ok, "the size is not the cause")
    evidence.surveys[1].isAlive = false
    #expect(try finding(.udpOut, evidence).sentence == "1 of 2 peers that were asked answer")
    evidence.surveys[0].isDetoured = true
    #expect(try finding(.udpOut, evidence).status == .warn)
  }

  @Test("dropped packets are not the answers of a host on which no node runs")
  func stoppedPeer() throws {
    #expect(try finding(.udpIn, evidence({ $0.droppedAfterArrival = 9 }) { $0.tcp = .refused }).status == .skip)
  }

  private func survey(_ name: String, ahead: Double? = nil, answersSmall: Bool = false, hasDialled: Bool = false)
    -> SurveyEvidence
  {
    var survey = SurveyEvidence(name: name, endpoint: home)
    survey.questions = 4
    survey.ahead = ahead
    survey.precision = 0.0004
    (survey.answersSmall, survey.hasDialled) = (answersSmall, hasDialled)
    return survey
  }

  @Test("full size: proved only by an answer, refuted only by silence beside small datagrams that pass")
  func mtu() throws {
    func status(_ surveys: SurveyEvidence...) throws -> Finding {
      try finding(.mtu, evidence({ $0.surveys = surveys }) { _ in })
    }
    let tooLong = evidence({
      $0.surveys = [survey("a", ahead: 0)]
      $0.tooLong = [home]
    }) { _ in }
    #expect(try finding(.mtu, tooLong).status == .fail)
    #expect(try status(survey("a", ahead: 0), survey("b", ahead: 0)).status == .ok)
    let unproved = try status(survey("a"))
    #expect(unproved.status == .skip && unproved.sentence.hasPrefix("not proved"))
    #expect(try status().sentence.hasPrefix("not proved"))
    let stuck = try status(survey("a", ahead: 0), survey("b", answersSmall: true))
    #expect(stuck.status == .fail && stuck.sentence.contains("1 of 2 hosts"))
    #expect(stuck.evidence == ["b \(home): 4 questions, no answer"])
    let partly = try status(survey("a", ahead: 0), survey("b"))
    #expect(partly.status == .ok && partly.sentence.contains("1 of 2 hosts"))
  }

  @Test("the clock: the majority decides, two hosts cannot know, certificates of the future")
  func clock() {
    func finding(_ ahead: [Double], newest: UInt64? = nil) -> Finding {
      var evidence = ClockEvidence(now: 1_790_000_000)
      evidence.surveys = ahead.enumerated().map { survey("n\($0.offset)", ahead: $0.element) } + [survey("silent")]
      evidence.newest = newest.map { ("new", $0) }
      return evidence.finding
    }
    #expect(finding([]).status == .skip && finding([]).sentence.hasPrefix("not proved"))
    let good = finding([0.03, -0.002, 0.01])
    #expect(good.status == .ok && good.sentence.hasPrefix("10 ms from the clocks of 3 other hosts"), "\(good)")
    for (others, words) in [([0.01, 200], "ahead of"), ([-200, 0.01], "behind")] {
      let wrong = finding(others)
      #expect(wrong.status == .warn && wrong.sentence.hasSuffix("is 00:03:20 \(words) those of 2 hosts"), "\(wrong)")
      #expect(wrong.sentence.hasPrefix(others[0] < 0 ? "the clock of n0" : "the clock of n1"))
    }
    let behind = finding([130, 131])
    #expect(behind.status == .fail && behind.sentence == "this clock is 00:02:11 behind the clocks of 2 other hosts")
    let ahead = finding([-6, -7, -8])
    #expect(ahead.status == .warn && ahead.sentence == "this clock is 7.0 s ahead of the clocks of 3 other hosts")
    for others in [[-125], [130, 131, 0], [200, -200]] as [[Double]] {
      let open = finding(others)
      #expect(open.status == .fail && open.sentence.hasSuffix("no majority tells which is right"), "\(open)")
    }
    #expect(finding([0], newest: 1_790_000_120).status == .ok)
    #expect(finding([0], newest: 1_790_000_121).sentence.contains("signed by one that was 121 s or more ahead"))
    let future = finding([], newest: 1_790_000_121)
    #expect(future.status == .fail && future.sentence == "this clock is behind by at least 121 s")
  }

  @Test("NAT: none, forwarded, one port, a port for each peer")
  func nat() throws {
    let here = Endpoint(ipv4: 0xc0a8_0105, port: 7200)
    let outside = Endpoint(ipv4: 0xcb00_7109, port: 7200)
    func status(_ observed: [Endpoint], advertised: Endpoint? = nil, _ change: (inout NetworkEvidence) -> Void = { _ in })
      throws -> Finding
    {
      try finding(
        .nat,
        evidence({
          $0.observed = observed
          $0.ownAddresses = [here.withPort(0)]
          $0.advertised = advertised
          change(&$0)
        }) { _ in })
    }
    #expect(try status([here]).status == .ok)
    #expect(try status([outside]).status == .warn)
    #expect(try status([outside], advertised: outside).status == .warn, "a host advertises whatever peers see")
    let forwarded = try status([outside], advertised: outside) { $0.isReachable = true }
    #expect(forwarded.status == .ok && forwarded.sentence.contains("that forwards"))
    let closed = try status([outside], advertised: outside) { ($0.isReachable, $0.relays) = (false, ["home"]) }
    #expect(closed.status == .ok && closed.sentence.contains("lets no connection in"))
    #expect(closed.evidence.first == "relays: home")
    #expect(try status([outside]) { $0.isReachable = false }.status == .warn, "without a relay")
    let unexpected = try status([outside]) { ($0.isReachable, $0.relays, $0.expectsForwarding) = (false, ["home"], true) }
    #expect(unexpected.status == .warn && unexpected.sentence.contains("network.advertise"))
    let symmetric = try status([outside, outside.withPort(40_211)])
    #expect(symmetric.status == .warn && symmetric.sentence.contains("gives each peer another"))
  }

  @Test("handshakes are counted by address, and the table is bounded")
  func ledger() {
    var ledger = HelloLedger()
    ledger.answered(by: home)
    #expect(ledger[home].answered == 0, "nobody asked it")
    ledger.sent(to: home, at: 1)
    ledger.sent(to: home, at: 2)
    ledger.answered(by: home)
    #expect(ledger[home].sent == 2 && ledger[home].answered == 1)
    #expect(ledger.hasAsked(home, at: 89_000_000_000))
    #expect(!ledger.hasAsked(home, at: 91_000_000_000))
    for port in 1...1_000 { ledger.sent(to: Endpoint(ipv4: 1, port: UInt16(port)), at: UInt64(10 + port)) }
    #expect(ledger.entries.count == HelloLedger.limit)
    #expect(ledger[home].sent == 0, "the one that was sent to longest ago made room")
  }
}
