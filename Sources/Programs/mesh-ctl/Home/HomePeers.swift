import ArgumentParser
import Control
import HomeHost
import KeyStore
import MapShard
import SecureChannel
import Wire

/// What `home enable` and `home undo` do to the other hosts, through this host's node.
struct HomePeers {
  /// A node moves its players and shards away before it restarts.
  private static let restartTime: Duration = .seconds(300)

  private let node: LocalNode
  private let console: Console

  init(_ node: LocalNode, _ console: Console) { (self.node, self.console) = (node, console) }

  static func blocked(_ reason: String, notes: [String] = []) -> Fault {
    Fault(.failoverBlocked, ["reason": reason], notes: notes)
  }

  /// Of all hosts that are neither revoked nor unknown.
  func certificates() throws(Fault) -> [(certificate: Certificate, isAlive: Bool)] {
    let reply: CertificatesReply = try console.connect().ask(.certificates(of: []))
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

  func survey(_ host: Certificate, offers: Bool = false) throws(Fault) -> HomeSurveyReply {
    try console.connect(timeout: .seconds(30)).ask(
      .service(HomeSurveyRequest(of: host.hostID.description, offers: offers)))
  }

  /// Gives or takes the roles of a home host. A host that is away gets its certificate when it returns.
  func certify(_ host: Certificate, asHome: Bool, by signer: OperatorSigner) throws(Fault) {
    guard host.roles.contains(HomeCharter.roles) != asHome else { return }
    let network = try node.keyring.files.network()
    guard (try? Keyring.verify(host, of: network, at: Timestamp(seconds: host.notAfter))) != nil else {
      throw HomePeers.blocked("the certificate of \(host.name) is not the operator's")
    }
    var draft = CertificateDraft(renewing: host, lifetime: try console.certificateLifetime(nil))
    draft.roles = asHome ? host.roles.union(HomeCharter.roles) : host.roles.subtracting(HomeCharter.roles)
    // Of two certificates, the one that begins later counts.
    _ = Polling.wait(upTo: .seconds(2)) { console.now.seconds > host.notBefore }
    let signed = try node.keyring.sign(draft, of: network, by: signer, limited: false, now: console.now)
    let _: RenewReply = try console.connect().ask(.renew(certificates: [signed.bytes]))
  }

  /// Returns when the host's node runs with the offered charter of this stamp, or with none for nil.
  func awaitCharter(at host: Certificate, stamp: UInt64?) throws(Fault) {
    console.say("waiting for the node of \(host.name) ...")
    var reply: HomeSurveyReply?
    let isDone = Polling.wait(upTo: HomePeers.restartTime, every: .milliseconds(500)) {
      reply = try? survey(host, offers: stamp != nil)
      return reply.map { $0.charter == stamp || stamp != nil && !$0.problems.isEmpty } ?? false
    }
    if stamp != nil, let problem = reply?.problems.first {
      throw HomePeers.blocked("\(host.name): \(problem.printable(limit: 300))")
    }
    guard isDone else {
      throw HomePeers.blocked("\(host.name) has not changed; see its node's log, and repeat the command")
    }
  }

  /// Nil if these are the voters already.
  func voterChange(to hosts: [Certificate]) throws(Fault) -> VoterSetDescription? {
    let (before, ids): (VotersReply, [String]) = (
      try console.connect().ask(.word(.voters)), hosts.map(\.hostID.description)
    )
    guard Set(before.voters.map(\.host.id)) != Set(ids) || before.voters.contains(where: { $0.state == .lost }) else {
      return nil
    }
    guard let command = try? VotersSetCommand.parse(ids) else { preconditionFailure("three ids are valid voters") }
    return try command.next(before, (console.connect().ask(.members) as MembersReply).members)
  }

  func changeVoters(to set: VoterSetDescription, by signer: OperatorSigner) throws(Fault) {
    _ = try VotersSetCommand.publish(set, reason: "home enable", signer: signer, console)
    try node.wait(for: "the new voters", upTo: .seconds(120), .word(.voters)) { (reply: VotersReply) in
      reply.number >= set.number && reply.voters.allSatisfy { $0.state == .voting } ? nil : reply.verdict
    }
  }
}
