import Configuration
import Control
import EventLoop
import Glibc
import Gossip
import HostSetup
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// Runs the checks of `mesh-ctl doctor` that need the node.
final class DoctorService: Service {
  /// Two at a time: each watches the same handshakes.
  private static let doctorLimit: Int = 2

  unowned let shell: Shell
  weak var status: StatusService?
  private let machine: HostFindings
  private var doctors: [DoctorRun] = []

  init(_ shell: Shell, machine: HostFindings) {
    self.shell = shell
    self.machine = machine
  }

  func follow(_ event: NodeEvent) {
    guard case .channel(.surveyed(let host, let wall, let roundTrip)) = event else { return }
    for run in doctors { run.surveyed(host, wall: wall, roundTrip: roundTrip, at: SystemClock.wall) }
  }

  func stop() { for doctor in doctors { doctor.cancel() } }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? DoctorRequest else { return nil }
    var wanted: [DoctorCheck] = []
    for name in request.checks {
      guard let check = DoctorCheck(rawValue: name) else {
        return .line(Fault(.badRequest, ["reason": "no check is called `\(name.printable(limit: 32))`"]).line())
      }
      wanted.append(check)
    }
    if wanted.isEmpty { wanted = DoctorCheck.allCases }
    guard doctors.count < DoctorService.doctorLimit else {
      return .line(Fault(.limitHit, ["what": "doctor", "limit": "\(DoctorService.doctorLimit)", "count": "1"]).line())
    }
    let run = DoctorRun(connection, wanted: wanted, peers: doctorPeers(), at: loop.now.monotonic)
    doctors.append(run)
    if wanted.contains(where: { [.clock, .udpOut, .udpIn, .tcpIn, .mtu].contains($0) }) {
      run.surveys = doctorSurveys()
    }
    shell.schedule(ShellTimer.doctor, in: 0)
    return .later
  }

  private func doctorPeers() -> [DoctorRun.Peer] {
    var known = shell.addresses.lookup.known
    for peer in shell.addresses.lookup.listed {
      guard let endpoint = shell.addresses.lookup.resolved[peer.key.hostID] else { continue }
      known.append(KnownPeer(key: peer.key, host: peer.key.hostID, endpoint: endpoint))
    }
    // The first host has no list.
    let listed = Set(known.map(\.host))
    for view in otherMembers where !listed.contains(view.host) {
      guard let key = shell.channel.key(of: view.host) else { continue }
      known.append(KnownPeer(key: key, host: view.host, endpoint: view.endpoint))
    }
    return known.prefix(DoctorRun.peerLimit).map { peer in
      let listed = shell.addresses.lookup.listed.first { $0.key.hostID == peer.host }?.name
      return DoctorRun.Peer(
        name: listed ?? name(of: peer.host), known: peer, before: shell.addresses.hellos[peer.endpoint])
    }
  }

  /// Those that have not left for good.
  private var otherMembers: [MemberView] {
    memberViews.filter { $0.host != identity.host && $0.status <= .dead && !$0.isBuried }
  }

  func doctorIsDue(now: Now) {
    for run in doctors where !run.isCancelled && isFinished(run, now: now) {
      doctors.removeAll { $0 === run }
      run.connection.send(DoctorReply(at: Timestamp(nanoseconds: now.wall), checks: findings(of: run)).line())
      run.cancel()
    }
    doctors.removeAll { $0.isCancelled }
    if !doctors.isEmpty { shell.schedule(ShellTimer.doctor, in: DoctorRun.step) }
  }

  /// Enough is known, or it took too long.
  private func isFinished(_ run: DoctorRun, now: Now) -> Bool {
    // Before it lives it asks nobody, so its silence says nothing.
    guard let liveAt = shell.life.liveAt else { return shell.ending.hasBegun }
    if now.monotonic >= max(run.startedAt, liveAt) &+ DoctorRun.limit { return true }
    guard continueSurveys(run, now: now) else { return false }
    guard run.wanted.contains(where: { [.udpOut, .udpIn].contains($0) }) else { return true }
    if run.peers.isEmpty || run.surveys.contains(where: \.evidence.answers) { return true }
    run.tryTCP(loop)
    if run.isTryingTCP { return false }
    return run.peers.contains { peer in
      let entry = shell.addresses.hellos[peer.known.endpoint]
      let sent = entry.sent - min(entry.sent, peer.before.sent)
      return entry.answered > peer.before.answered
        || (sent >= DoctorRun.handshakesWanted && now.monotonic >= entry.lastSent &+ DoctorRun.answerLimit)
    }
  }

  private func findings(of run: DoctorRun) -> [Finding] {
    let verdict = run.wanted == DoctorCheck.allCases ? status.map { [Finding($0.statusReply())] } : nil
    return evidence(of: run).findings(Set(run.wanted)) + machine.hostFindings(run) + (verdict ?? [])
  }

  private func evidence(of run: DoctorRun) -> NetworkEvidence {
    var evidence = NetworkEvidence(port: shell.ports.endpoint.port)
    let failures = shell.ports.datagrams.sendFailures.filter { $0.last >= run.startedAt }
    evidence.peers = run.peers.map { peer in
      var found = PeerEvidence(name: peer.name, endpoint: peer.known.endpoint)
      let entry = shell.addresses.hellos[peer.known.endpoint]
      found.hellos = entry.sent - min(entry.sent, peer.before.sent)
      found.answers = entry.answered - min(entry.answered, peer.before.answered)
      found.sendError = failures.first { $0.to == peer.known.endpoint }?.error
      found.tcp = peer.tcp
      return found
    }
    if let before = run.packetsBefore, let after = PacketCounters() {
      evidence.droppedAfterArrival = after.dropped(since: before)
    }
    evidence.sessionsFromOutside = shell.addresses.sightings.sessionsFromOutside
    evidence.surveys = run.surveys.map { survey in
      var (found, member) = (survey.evidence, shell.membership.member(survey.host))
      found.isHeard = member?.silence ?? .max < loop.now.monotonic &- run.startedAt
      found.isAlive = member?.status == .alive
      found.isDetoured = shell.channel.pathFault(to: survey.host).map { $0 != .cut } ?? false
      found.sendError = failures.first { $0.to == found.endpoint }?.error
      return found
    }
    evidence.tooLong = failures.filter { $0.error == UVError(code: -EMSGSIZE) }.map(\.to)
    evidence.observed = shell.addresses.sightings.ownEndpoints
    evidence.ownAddresses = HostAddresses.all()
    evidence.advertised = shell.ownAddress
    evidence.expectsForwarding = settings.network.advertised != nil
    evidence.isReachable = shell.channel.acceptsConnections
    evidence.relays = shell.channel.relays(now: loop.now).map { name(of: $0) }
    evidence.hasUFW = access("/usr/sbin/ufw", X_OK) == 0
    return evidence
  }

  /// Living hosts, and first those of class 0 and those that have not answered gossip's direct probes.
  private func doctorSurveys() -> [DoctorRun.Survey] {
    func rank(_ view: MemberView) -> (UInt8, Double) {
      (min(1, identity.roster.certificate(of: view.host)?.trustClass ?? 1), -(view.loss ?? 0))
    }
    return otherMembers.filter(\.status.isLive).sorted { rank($0) < rank($1) }.prefix(DoctorRun.surveyLimit).map {
      DoctorRun.Survey(host: $0.host, evidence: SurveyEvidence(name: name(of: $0.host), endpoint: $0.endpoint))
    }
  }

  /// Asks those that have not answered again. True when no more is to be learned.
  private func continueSurveys(_ run: DoctorRun, now: Now) -> Bool {
    var isOver = true
    for index in run.surveys.indices {
      let contact = shell.channel.contact(with: run.surveys[index].host)
      run.surveys[index].evidence.answersSmall = contact.answeredAt >= run.startedAt
      run.surveys[index].evidence.hasDialled = contact.dialledAt >= run.startedAt
      let survey = run.surveys[index]
      if survey.evidence.ahead != nil, survey.evidence.hasDialled || !run.wanted.contains(.tcpIn) { continue }
      if now.monotonic < survey.lastAsked &+ DoctorRun.questionPause {
        isOver = false
      } else if survey.evidence.questions < DoctorRun.questions {
        run.surveys[index].evidence.questions += 1
        run.surveys[index].lastAsked = now.monotonic
        isOver = false
        command(.survey(survey.host))
      }
    }
    return isOver
  }
}
