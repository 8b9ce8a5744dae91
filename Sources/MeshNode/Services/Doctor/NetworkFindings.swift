package import Control
import EventLoop
import SecureChannel
import Wire

/// The network checks: evidence in, findings out. Pure, so that each case is a test.
extension NetworkEvidence {
  package func findings(_ wanted: Set<DoctorCheck>) -> [Finding] {
    var findings: [Finding] = []
    if wanted.contains(.udpOut) { findings.append(udpOut()) }
    if wanted.contains(.udpIn) { findings.append(udpIn()) }
    if wanted.contains(.tcpIn) { findings.append(tcpIn()) }
    if wanted.contains(.mtu) { findings.append(mtu()) }
    if wanted.contains(.nat) { findings.append(nat()) }
    return findings
  }

  // MARK: udp-out

  private func udpOut() -> Finding {
    guard !peers.isEmpty || !surveys.isEmpty else { return Finding(.udpOut, .skip, "no other host is known yet") }
    if anyAnswer { return pairs() }
    let evidence = peers.prefix(5).map(\.sentence)
    if dropsIncoming {
      return Finding(
        .udpOut, .skip, "handshakes leave this machine; whether they arrive cannot be told while it drops answers",
        evidence: evidence)
    }
    if let refused = peers.first(where: { $0.sendError == .notPermitted }) {
      let port = refused.endpoint.port
      return Finding(
        .udpOut, .fail, "this machine's own firewall refuses outgoing UDP to port \(port) (out)", evidence: evidence,
        fix: allow(port, incoming: false))
    }
    if let failed = peers.first(where: { $0.sendError != nil }), let error = failed.sendError,
      peers.allSatisfy({ $0.sendError != nil })
    {
      return Finding(
        .udpOut, .fail, "UDP to port \(failed.endpoint.port) does not leave this machine (out): \(error.message)",
        evidence: evidence, fix: "ip route get \(failed.endpoint.addressText)")
    }
    guard let silent = peers.first(where: { $0.hellos > 0 }) else {
      return Finding(.udpOut, .skip, "no handshake was due while the check watched", evidence: evidence)
    }
    let address = silent.endpoint
    let otherLine = "mesh-ctl admit LINE --peer ADDRESS:PORT"
    if address.port == port, address.reach == .loopback || ownAddresses.contains(address.withPort(0)) {
      return Finding(
        .udpOut, .fail, "the welcome line says that \(silent.name) is at \(address), which is this host itself (out)",
        evidence: evidence, fix: "\(otherLine)      (on the operator's machine)")
    }
    var notes = [
      "the same silence comes from a host of another mesh, and from one whose clock differs by more than 120 s"
    ]
    if address.reach == .privateRange, !ownAddresses.contains(where: { $0.prefix == address.prefix }) {
      notes.append(
        "\(address.addressText) is reached from its own network only; for hosts elsewhere the operator gives its public "
          + "one: \(otherLine)")
    }
    return Finding(
      .udpOut, .fail, "UDP port \(address.port) is blocked on the way or at the peer (out): nothing comes back",
      evidence: evidence + notes, fix: "\(allow(address.port, incoming: true))      (on \(silent.name))")
  }

  /// Some peer answers, so the mesh's gossip hides a broken path to another one.
  private func pairs() -> Finding {
    if let first = cutOff.first {
      let fix =
        first.sendError == .notPermitted
        ? allow(first.endpoint.port, incoming: false) : "mesh-ctl doctor      (on \(first.name))"
      return Finding(
        .udpOut, .fail, "the path between this host and \(cutOff.names) is broken, although other hosts answer",
        evidence: cutOff.prefix(5).map(\.silence), fix: fix)
    }
    let detoured = surveys.filter { $0.answers && $0.isDetoured }
    if let first = detoured.first {
      return Finding(
        .udpOut, .warn, "the direct path between this host and \(detoured.names) is broken; a relay stands in",
        fix: "mesh-ctl doctor      (on \(first.name))")
    }
    let answering = Set(surveys.filter(\.answers).map(\.name) + peers.filter { $0.answers > 0 }.map(\.name))
    let asked = answering.union(surveys.map(\.name))
    return Finding(
      .udpOut, .ok, "\(answering.count) of \(Plural.of(asked.count, "peer")) that were asked answer",
      evidence: surveys.filter { !answering.contains($0.name) }.prefix(5).map(\.silence))
  }

  // MARK: udp-in

  private func udpIn() -> Finding {
    if dropsIncoming {
      let sent = peers.reduce(0) { $0 + $1.hellos }
      return Finding(
        .udpIn, .fail, "this machine's own firewall drops incoming UDP to port \(port) (in)",
        evidence: [
          "\(Plural.of(sent, "handshake")) left, no answer was delivered",
          "\(droppedAfterArrival ?? 0) packets reached this machine meanwhile and were not handed on (/proc/net/snmp)",
        ], fix: allow(port, incoming: true))
    }
    guard anyAnswer else { return Finding(.udpIn, .skip, "cannot be told before a peer answers (see udp-out)") }
    let unheard = cutOff.filter { !$0.isHeard }
    if !unheard.isEmpty {
      return Finding(.udpIn, .warn, "nothing comes from \(unheard.names), while other hosts are heard (see udp-out)")
    }
    if isReachable == false {
      return Finding(.udpIn, .skip, "answers come in; new sessions may only follow this host's own (see nat)")
    }
    if sessionsFromOutside > 0 {
      return Finding(
        .udpIn, .ok,
        "peers have opened \(Plural.of(Int(clamping: sessionsFromOutside), "session")) to this host by themselves")
    }
    return Finding(
      .udpIn, .skip, "no peer has opened a session by itself yet; answers come in",
      evidence: ["a NAT or system firewall that lets only answers in would look the same"])
  }

  // MARK: tcp-in

  private func tcpIn() -> Finding {
    let (reached, missed) = (surveys.filter(\.hasDialled), surveys.filter { $0.answersSmall && !$0.hasDialled })
    guard !missed.isEmpty else {
      return reached.isEmpty
        ? Finding(.tcpIn, .skip, "not proved: no peer could be asked to connect to TCP port \(port)")
        : Finding(.tcpIn, .ok, "\(Plural.hosts(reached.count)) connected to TCP port \(port) on request")
    }
    let sentence = "\(missed.names) tried to connect to TCP port \(port), and did not get through"
    let evidence = reached.isEmpty ? [] : ["\(reached.names) got through, so check the way from \(missed.names)"]
    let fix = reached.isEmpty ? forwarding : "mesh-ctl doctor      (on \(missed[0].name))"
    // The mesh still counts on this port.
    if isReachable == true { return Finding(.tcpIn, .fail, sentence, evidence: evidence, fix: fix) }
    return expectsForwarding
      ? Finding(.tcpIn, .warn, sentence, evidence: evidence, fix: fix)
      : Finding(.tcpIn, .skip, sentence + " (see nat)", evidence: evidence)
  }

  // MARK: mtu

  /// Longest datagram of the mesh.
  static let longest = DatagramSize.maximum

  private func mtu() -> Finding {
    let size = "full size (\(NetworkEvidence.longest) bytes)"
    if let first = tooLong.first {
      return Finding(
        .mtu, .fail, "the path to \(first) takes no datagrams of \(size)",
        evidence: tooLong.prefix(5).map { "\($0): message too long" }, fix: "ip route get \(first.addressText)")
    }
    let passed = surveys.filter { $0.ahead != nil }
    let stuck = surveys.filter { $0.ahead == nil && $0.answersSmall }
    let words = { (survey: SurveyEvidence) in
      "\(survey.name) \(survey.endpoint): \(Plural.of(survey.questions, "question")), no answer"
    }
    if let first = stuck.first {
      return Finding(
        .mtu, .fail,
        "datagrams of \(size) do not come back from \(stuck.count) of \(Plural.hosts(surveys.count)), small ones do",
        evidence: stuck.prefix(5).map(words), fix: "ping -M do -s 1232 \(first.endpoint.addressText)")
    }
    let silent = surveys.filter { $0.ahead == nil }.prefix(5).map(words)
    guard !passed.isEmpty else {
      return surveys.isEmpty
        ? Finding(.mtu, .skip, "not proved: no other host is alive")
        : Finding(.mtu, .skip, "not proved: the hosts that were asked are silent", evidence: silent)
    }
    return Finding(
      .mtu, .ok, "datagrams of \(size) pass both ways with \(passed.count) of \(Plural.hosts(surveys.count))",
      evidence: silent)
  }

  // MARK: nat

  private var forwarding: String { "open UDP and TCP port \(port), or forward them to this machine" }

  private func closedPort() -> Finding {
    let sentence = "behind a NAT or system firewall that lets no connection in"
    guard !relays.isEmpty else {
      return Finding(
        .nat, .warn, sentence + ", and no linked host can relay: hosts like this one cannot reach it",
        evidence: ["a relay must be reachable and run this version"], fix: forwarding)
    }
    let evidence = ["relays: " + relays.joined(separator: ", "), "it can hold replicas and own shards, but is no door"]
    return expectsForwarding
      ? Finding(.nat, .warn, sentence + ", although network.advertise is set", evidence: evidence, fix: forwarding)
      : Finding(.nat, .ok, sentence + ": this host opens its connections itself", evidence: evidence)
  }

  private func nat() -> Finding {
    if isReachable == false { return closedPort() }
    if observed.isEmpty, isReachable ?? (sessionsFromOutside > 0), let advertised {
      return ownAddresses.contains(advertised.withPort(0))
        ? Finding(.nat, .ok, "no NAT: peers open sessions to \(advertised), an address of this machine")
        : Finding(.nat, .ok, "behind a NAT that forwards: peers reach this host, which advertises \(advertised)")
    }
    guard let latest = observed.last else {
      return Finding(.nat, .skip, "no peer has told yet where it sees this host")
    }
    let ports = Set(observed.filter { $0.withPort(0) == latest.withPort(0) }.map(\.port))
    if ports.count > 1, isReachable == nil {
      return Finding(
        .nat, .warn, "peers see this host at several ports of one address: the NAT before it gives each peer another",
        evidence: observed.map { "\($0)" }, fix: "mesh-ctl explain network.advertise")
    }
    if ownAddresses.contains(latest.withPort(0)) {
      return Finding(.nat, .ok, "no NAT: peers see this host at \(latest), an address of this machine")
    }
    if isReachable == true {
      return Finding(.nat, .ok, "behind a NAT that forwards: peers see this host at \(latest), and have connected to it")
    }
    return Finding(
      .nat, .warn, "behind a NAT: peers see this host at \(latest)",
      evidence: ownAddresses.map { "this machine has \($0.addressText)" },
      fix: "forward UDP and TCP port \(port) to this machine and set network.advertise to \(latest.addressText)")
  }

  private func allow(_ port: UInt16, incoming: Bool) -> String {
    if hasUFW { return "sudo ufw allow \(incoming ? "" : "out ")\(port)/udp" }
    return "sudo nft insert rule inet filter \(incoming ? "input" : "output") udp dport \(port) accept"
  }
}

extension PeerEvidence {
  fileprivate var sentence: String {
    var words = "\(name) \(endpoint): \(Plural.of(hellos, "handshake")), \(Plural.of(answers, "answer"))"
    if let sendError { words += "; sending failed: \(sendError.message)" }
    switch tcp {
    case .notTried: break
    case .accepted: words += "; TCP \(endpoint.port) is accepted, so the host is up"
    case .refused: words += "; TCP \(endpoint.port) is refused: the host is up, but no node listens there"
    case .silent: words += "; TCP \(endpoint.port) is not answered either"
    case .failed(let reason): words += "; TCP \(endpoint.port): \(reason)"
    }
    return words
  }
}

extension SurveyEvidence {
  /// For a host that has not answered: what is known of the direction.
  fileprivate var silence: String {
    let cause =
      sendError.map { "this machine does not send there: \($0.message)" }
      ?? (isHeard ? "its datagrams arrive here, so ours are lost on the way to it" : "nothing comes from it")
    return "\(name) \(endpoint): \(Plural.of(questions, "question")), no answer; \(cause)"
  }
}

extension [SurveyEvidence] {
  var names: String { prefix(5).map(\.name).joined(separator: ", ") + (count > 5 ? " and \(count - 5) more" : "") }
}
