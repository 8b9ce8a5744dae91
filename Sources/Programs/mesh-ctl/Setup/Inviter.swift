import Configuration
import Control
import Enrolment
import Glibc
import HostSetup
import KeyStore
import SecureChannel
import Wire

/// Serves all invitations of a node's folder, in place of any earlier process. It forgets the operator key once no
/// invitation needs it, and keeps answering used tokens until the last one has expired.
final class Inviter: EnrolmentAuthority {
  private let keyring: Keyring
  private let console: Console
  private let desk: AdmissionDesk
  private let store: InvitationStore
  private let listener: EnrolmentListener
  private let identity: Identity
  private var signer: OperatorSigner?
  private var lastLogLine: String = ""

  init(_ signer: OperatorSigner, _ keyring: Keyring, _ console: Console) throws(Fault) {
    (self.signer, self.keyring, self.console) = (signer, keyring, console)
    let (network, settings) = (try keyring.files.network(), try console.setup().settings.network)
    desk = AdmissionDesk(keyring: keyring, network: network, console: console)
    identity = try keyring.files.identity()
    store = try InvitationStore(keyring.files.folder, operators: network.operators, now: console.now.seconds)
    guard let own = Endpoint(address: settings.listenAddress, port: settings.ports.first) else {
      preconditionFailure("the configuration has a valid listen address")
    }
    // The earlier process releases its port a moment after its lock.
    _ = Polling.wait(upTo: .seconds(1)) { (try? EnrolmentListener(on: Inviter.enrolmentPort(of: own))) != nil }
    listener = try EnrolmentListener(on: Inviter.enrolmentPort(of: own))
  }

  private static func enrolmentPort(of mesh: Endpoint) -> Endpoint {
    mesh.withPort(mesh.port &+ EnrolmentListener.portOffset)
  }

  static func cancel(_ console: Console) throws(Fault) -> ExitCode {
    let files = try Keyring(console).files
    let store = try InvitationStore(files.folder, operators: files.network().operators, now: console.now.seconds)
    let unused = store.invitations.count { !$0.isUsedUp }
    try store.removeAll()
    let reply = SetupReply(applied: true, plan: [], result: "cancelled \(Plural.of(unused, "unused invitation"))")
    console.show(reply, text: reply.text, plain: reply.text, verdict: reply.text)
    return .ok
  }

  /// Stores a new invitation and prints its token.
  func invite(_ command: InviteCommand) throws(Fault) {
    guard let signer else { preconditionFailure("the key is dropped only while serving") }
    let settings = try console.setup().settings
    let peers = try WelcomePeers(console, keyring, given: command.admission.peer?.endpoint).choose()
    guard let own = peers.first(where: { $0.key == identity.key })?.endpoint else {
      throw Fault(.invitationFailed, ["reason": "this host's address is unknown; give --peer ADDRESS:PORT"])
    }
    var secret = [UInt8](repeating: 0, count: InvitationToken.secretSize)
    secret.withUnsafeMutableBytes { keyring.entropy.fill($0) }
    let expiry = console.now.seconds + UInt64(command.validity.seconds)
    let token = InvitationToken(
      endpoint: Inviter.enrolmentPort(of: own), inviterKey: identity.key.exchange, secret: secret,
      network: desk.network.id, networkName: desk.network.name, expiry: expiry, profile: settings.network.profile)
    let terms = try command.admission.terms(console)
    try store.save(
      Invitation(secret: secret, expiry: expiry, peer: own, terms: terms, hosts: command.hosts, signer: signer))
    let hosts: String = command.hosts == 1 ? "one host" : "\(command.hosts) hosts"
    console.say(
      """
      This invitation admits \(hosts) of class \(terms.trustClass) within \(Figures.coarse(command.validity.seconds)). \
      Send it privately, and keep TCP port \(token.endpoint.port) of \(own.addressText) open.
      On the new host:  mesh-ctl join INVITATION
      """)
    let reply = InviteReply(token: token.text, expires: Timestamp(seconds: expiry), address: "\(token.endpoint)")
    console.show(reply, text: reply.token + "\n", plain: reply.token + "\n", verdict: reply.token + "\n")
  }

  func serve() {
    let responder = EnrolmentResponder(identity: identity, arena: keyring.arena, entropy: keyring.entropy)
    var lastReview: UInt64 = 0
    while store.invitations.contains(where: { console.now.seconds < $0.expiry }) {
      listener.serve { responder.respond(to: $0, for: self, now: console.now.seconds) }
      guard console.now.seconds != lastReview else { continue }
      lastReview = console.now.seconds
      reviewKey()
    }
    log("all invitations have expired")
  }

  var invitations: [Invitation] { store.invitations }

  func save(_ invitation: Invitation) throws(Fault) { try store.save(invitation) }

  func member(with key: HostKey) -> (name: String, state: MemberState)? {
    desk.members.first { $0.id == key.hostID.description }.map { ($0.name ?? $0.id, $0.state) }
  }

  func admit(_ request: AdmissionRequest, _ invitation: Invitation) throws(Fault) -> String {
    guard let signer else { throw Fault(.invitationFailed, ["reason": "the operator key is locked"]) }
    try desk.refuseTakenKeys([request])
    guard desk.namesake(of: request) == nil else {
      let reason = "another host is called \(request.name); choose another --name"
      throw Fault(.invitationFailed, ["reason": reason], evidence: [reason])
    }
    let peers = try WelcomePeers(console, keyring, given: invitation.peer).choose()
    let welcome = try desk.admit(request, terms: invitation.terms, peers: peers, signer: signer).welcome
    log("admitted \(request.name) (\(request.key.hostID)) in class \(invitation.terms.trustClass)")
    return welcome
  }

  /// Drops the key unless a token can admit a further host, or a new host is still to become a voter.
  private func reviewKey() {
    guard let signer else { return }
    let valid = store.invitations.filter { console.now.seconds < $0.expiry }
    var awaitsVoters = false
    if valid.contains(where: { !$0.redemptions.isEmpty && $0.terms.trustClass == 0 }) {
      do throws(Fault) {
        awaitsVoters = try addVoters(signer)
      } catch {
        log("cannot add voters: \(error.sentence)")
      }
    }
    guard !awaitsVoters, valid.allSatisfy(\.isUsedUp) else { return }
    self.signer = nil
    log("the operator key is locked")
  }

  /// Replaces a single voter with three, once three class 0 hosts run. Returns whether it is still waiting for one.
  private func addVoters(_ signer: OperatorSigner) throws(Fault) -> Bool {
    let before: VotersReply = try console.connect().ask(VotersRequest())
    guard before.voters.count == 1, let first = before.voters.first?.host.id else { return false }
    let members = (try console.connect().ask(MembersRequest()) as MembersReply).members
    let running = Set(members.filter { $0.trustClass == 0 && $0.state == .alive }.map(\.id))
    // Only a host that has the world can vote. Such a host may own shards or holds copies.
    let ready = (try console.connect().ask(RingRequest()) as RingReply).hosts.filter {
      $0.weight ?? 0 > 0 || $0.copies > 0
    }.map(
      \.host.id)
    let others = before.candidates.map(\.host.id).filter { running.contains($0) && ready.contains($0) && $0 != first }
      .prefix(2)
    guard others.count == 2 else {
      let invited = store.invitations.filter { $0.terms.trustClass == 0 && console.now.seconds < $0.expiry }
      return running.union(invited.flatMap(\.redemptions).map(\.host.hostID.description)).count >= 3
    }
    let set = try VoterChoice(hosts: [first] + others).next(before, members)
    let reply = try VotersSetCommand.publish(set, reason: "a third class 0 host has joined", signer: signer, console)
    log("voters: \(reply.voters.map(\.host.shown).joined(separator: " "))")
    return false
  }

  /// Leaves out repetitions.
  private func log(_ text: String) {
    if text != lastLogLine { Console.write("\(console.now) \(text)\n", to: STDERR_FILENO) }
    lastLogLine = text
  }
}
