import Configuration
import Control
import Glibc
import HomeHost
import KeyStore
import MapShard
import SecureChannel
import Wire

/// What `home enable` and `home undo` do to the other hosts, through this host's node.
struct HomePeers {
  /// A node moves its players and shards away before it restarts.
  private static let restartTime: Duration = .seconds(300)
  /// For map-servers to load on a busy host. One that lacks the memory never gets its standbys.
  private static let standbyTime: Duration = .seconds(180)
  /// Several times as long as a takeover.
  private static let electionTime: Duration = .seconds(30)
  /// Without a change of the hosts' roles.
  private static let (patience, cloneTime): (Duration, Duration) = (.seconds(600), .seconds(12 * 3_600))

  private let node: LocalNode
  private let console: Console

  init(_ node: LocalNode, _ console: Console) { (self.node, self.console) = (node, console) }

  static func blocked(_ reason: String, notes: [String] = []) -> Fault {
    Fault(.failoverBlocked, ["reason": reason], notes: notes)
  }

  /// Of all hosts that are neither revoked nor unknown.
  func certificates() throws(Fault) -> [(certificate: Certificate, isAlive: Bool)] {
    let reply: CertificatesReply = try console.connect().ask(CertificatesRequest(hosts: []))
    return reply.certificates.filter { $0.state != .revoked }.compactMap { entry in
      entry.parsed.map { ($0, entry.state == .alive) }
    }
  }

  /// The other hosts that have the roles of a home host.
  func holders() throws(Fault) -> [(certificate: Certificate, isAlive: Bool)] {
    let own = try node.keyring.files.certificate().hostID
    return try certificates().filter {
      $0.certificate.hostID != own && $0.certificate.roles.contains(HomeCharter.roles)
    }
  }

  func survey(_ host: HostName, offers: Bool = false) throws(Fault) -> HomeSurveyReply {
    try console.connect(timeout: .seconds(30)).ask(
      HomeSurveyRequest(of: host.id, offers: offers))
  }

  /// Gives or takes the roles of a home host. A host that is away gets its certificate when it returns.
  func certify(_ host: Certificate, asHome: Bool, by signer: OperatorSigner) throws(Fault) {
    guard host.roles.contains(HomeCharter.roles) != asHome else { return }
    try send(sign(host, asHome: asHome, at: console.now.seconds, by: signer))
  }

  /// - Parameter store: for a certificate that is not to be used yet.
  @discardableResult
  func sign(
    _ host: Certificate, asHome: Bool, at seconds: UInt64, by signer: OperatorSigner,
    into store: PreparedRenewals? = nil
  ) throws(Fault) -> Certificate {
    let network = try node.keyring.files.network()
    guard (try? Keyring.verify(host, of: network, at: Timestamp(seconds: host.notAfter))) != nil else {
      throw HomePeers.blocked("the certificate of \(host.name) is not the operator's")
    }
    var draft = CertificateDraft(renewing: host, lifetime: try console.certificateLifetime(nil))
    draft.roles = asHome ? host.roles.union(HomeCharter.roles) : host.roles.subtracting(HomeCharter.roles)
    // Of two certificates, the one that begins later counts.
    let start = Timestamp(seconds: max(seconds, host.notBefore + 1))
    return try node.keyring.sign(draft, of: network, by: signer, limited: false, now: start, into: store)
  }

  func send(_ certificate: Certificate) throws(Fault) {
    _ = Polling.wait(upTo: .seconds(3)) { console.now.seconds >= certificate.notBefore }
    let _: RenewReply = try console.connect().ask(RenewRequest(certificates: [certificate.bytes]))
  }

  /// Makes home hosts of those that only replicate. Their nodes restart one at a time, so that home keeps a replica.
  func admit(with store: PreparedRenewals) throws(Fault) {
    let stamp = try HomeFolder(dataFolder: node.settings.node.dataDirectory).charter()?.stamp
    for (host, isAlive) in try certificates() {
      let signed = try store.certificates(of: host.hostID)
      guard let first = signed.first else { continue }
      if isAlive { try awaitReplication(before: host, unless: staysWithoutPrimary) }
      if isAlive, !host.roles.contains(HomeCharter.roles) { awaitStandbys(before: host) }
      try node.keyring.files.renewals.save(signed, of: host.hostID)
      try send(signed.last { $0.notBefore <= console.now.seconds } ?? first)
      if isAlive { try awaitCharter(at: host.shown, stamp: stamp) }
    }
  }

  /// Home can fail during a change. Only a host that still lacks its roles may then have the newest database.
  func staysWithoutPrimary() -> Bool {
    var status: HomeStatus?
    let hasPrimary: Bool = Polling.wait(upTo: HomePeers.electionTime, every: .milliseconds(300)) {
      status = try? console.homeStatus().home
      return status?.primary != nil
    }
    return status != nil && !hasPrimary
  }

  /// Until each running host of the three has the primary's database.
  func awaitReplication(before host: Certificate, unless isFutile: () -> Bool = { false }) throws(Fault) {
    let living = try certificates().filter(\.isAlive).map(\.certificate.hostID.description)
    try awaitHosts("checking the secondary databases before \(host.name) restarts ...") { reply in
      reply.home?.hosts.allSatisfy { [.primary, .replica].contains($0.role) || !living.contains($0.host.id) } == true
        || isFutile()
    }
  }

  /// Until other hosts can serve this one's shards at once. Their map-servers may be loading after their own restart.
  func awaitStandbys(before host: Certificate) {
    guard node.settings.supervisor.warmStandbys > 0 else { return }
    let (id, goal): (String, String) = (host.hostID.description, "standbys for the shards of \(host.name)")
    do throws(Fault) {
      try node.wait(for: goal, upTo: HomePeers.standbyTime, BridgeStatusRequest()) { (reply: BridgeReply) in
        // Otherwise nothing is known, and the game may need this restart.
        guard reply.view.role == .active, reply.charServer?.linked == true else { return nil }
        let covered = Set(reply.servers.filter { $0.state == .standby && $0.host.id != id }.map(\.shard))
        return reply.servers.first { $0.host.id == id && $0.state == .serving && !covered.contains($0.shard) }?.shard
      }
    } catch {
      console.say("warning: there are not enough \(goal), so some players must wait for a map-server to load")
    }
  }

  /// Shows each change of the three hosts until they are ready.
  func awaitHosts(_ title: String, isReady: (HomeReply) -> Bool) throws(Fault) {
    console.say(title)
    var (shown, since) = ("", ContinuousClock.now)
    while true {
      let reply = try? console.homeStatus()
      if let reply, isReady(reply) { return }
      let hosts = reply?.home?.hosts ?? []
      let state = hosts.map { "\($0.host.shown) \($0.role.rawValue)" }.joined(separator: ", ")
      if state != shown, !state.isEmpty {
        console.say("  \(state) ...")
        (shown, since) = (state, .now)
      }
      guard .now - since < (hosts.contains { $0.role == .cloning } ? HomePeers.cloneTime : HomePeers.patience) else {
        throw Fault(
          .failoverBlocked, ["reason": "the three hosts are not ready"],
          evidence: reply?.warnings.map(\.sentence) ?? [],
          notes: ["The log of each node shows its problem."])
      }
      usleep(300_000)
    }
  }

  /// The host stores the charter, and then replicates for as long as this one asks.
  func offerCharter(to host: Certificate) throws(Fault) {
    try HomePeers.requireAcceptance(survey(host.shown, offers: true), by: host.shown)
  }

  /// Makes all three hosts run with the offered charter, which one other host has already.
  ///
  /// Home is next, because its scripts need a replica with the old charter to finish their SQL. Logins then wait for the third.
  func spread(_ charter: HomeCharter) throws(Fault) {
    let own = try node.keyring.files.certificate().shown
    let others = charter.hosts.filter { $0.id != own.id }
    try awaitCharter(at: own, stamp: charter.stamp)
    // A host that has failed must not hold up the other one.
    for host in others { _ = try? survey(host, offers: true) }
    for host in others { try awaitCharter(at: host, stamp: charter.stamp) }
  }

  private static func requireAcceptance(_ reply: HomeSurveyReply, by host: HostName) throws(Fault) {
    if let problem = reply.problems.first { throw blocked("\(host.shown) \(problem.printable(limit: 300))") }
  }

  /// Returns when the host's node runs with the offered charter of this stamp, or with none for nil.
  func awaitCharter(at host: HostName, stamp: UInt64?) throws(Fault) {
    console.say("waiting for the node of \(host.shown) ...")
    var reply: HomeSurveyReply?
    let isDone = Polling.wait(upTo: HomePeers.restartTime, every: .milliseconds(500)) {
      reply = try? survey(host, offers: stamp != nil)
      return reply.map { $0.charter == stamp || stamp != nil && !$0.problems.isEmpty } ?? false
    }
    if stamp != nil, let reply { try HomePeers.requireAcceptance(reply, by: host) }
    guard isDone else {
      throw HomePeers.blocked("\(host.shown) has not changed; see its node's log, and repeat the command")
    }
  }

  /// Nil if these are the voters already.
  func voterChange(to ids: [String]) throws(Fault) -> VoterSetDescription? {
    let before: VotersReply = try console.connect().ask(VotersRequest())
    guard Set(before.voters.map(\.host.id)) != Set(ids) || before.voters.contains(where: { $0.state == .lost }) else {
      return nil
    }
    return try VoterChoice(hosts: ids).next(before, (console.connect().ask(MembersRequest()) as MembersReply).members)
  }

  func changeVoters(to set: VoterSetDescription, for command: String, by signer: OperatorSigner) throws(Fault) {
    console.say("changing the voters ...")
    _ = try VotersSetCommand.publish(set, reason: command, signer: signer, console)
    try node.wait(for: "the new voters", upTo: .seconds(120), VotersRequest()) { (reply: VotersReply) in
      reply.number >= set.number && reply.voters.allSatisfy { $0.state == .voting } ? nil : reply.verdict
    }
  }
}
