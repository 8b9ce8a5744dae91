import Control
import Enrolment
import KeyStore
import SecureChannel
import Wire

/// The operator's side of an admission, for pasted request lines and for invitations.
struct AdmissionDesk {
  let keyring: Keyring
  let network: Network
  let console: Console

  /// Whoever was let in with a key of another host would have its sessions, and take it along when he is expelled.
  func refuseTakenKeys(_ requests: [AdmissionRequest]) throws(Fault) {
    var known = try knownCertificates().map(\.key)
    for request in requests {
      try Keyring.told(.requestDamaged) { () throws(AdmissionError) in try request.check(against: known) }
      known.append(request.key)
    }
  }

  /// Of all whom this machine has admitted and all whom its node knows, which forgets who is away for days. Where no
  /// node runs the former must do, because the first hosts are let in before it does; one that runs has to answer.
  func knownCertificates() throws(Fault) -> [Certificate] {
    let own = try keyring.files.certificate()
    let admitted = try keyring.files.renewals.admitted() + [own]
    let client: ControlClient
    do throws(Fault) {
      client = try console.connect()
    } catch {
      guard error.code == ErrorCode.noNode.rawValue else { throw error }
      return admitted
    }
    let reply: CertificatesReply = try client.ask(CertificatesRequest(hosts: []))
    return admitted + reply.certificates.compactMap(\.parsed)
  }

  /// None while no node runs.
  var members: [MemberReport] { (try? console.connect().ask(MembersRequest()) as MembersReply)?.members ?? [] }

  /// A pasted line does not tell from which machine it comes, but a clone asks for a name of its own.
  func refuseClone(_ request: AdmissionRequest) throws(Fault) {
    let id: String = request.key.hostID.description
    guard let name = members.first(where: { $0.id == id && $0.state == .alive })?.name, name != request.name else {
      return
    }
    throw Fault(
      .identityConflict, ["host": name], evidence: ["the request of \(request.name) has the keys of \(name)"],
      notes: ["To rename \(name), stop its node first."])
  }

  /// Another member with the requested name.
  func namesake(of request: AdmissionRequest) -> MemberReport? {
    let id = request.key.hostID.description
    return members.first { $0.name == request.name && $0.id != id && $0.state != .left && $0.state != .revoked }
  }

  func admit(
    _ request: AdmissionRequest, terms: Invitation.Terms, addresses: [CertifiedAddress] = [], peers: [WelcomePeer],
    signer: OperatorSigner
  ) throws(Fault) -> (certificate: Certificate, welcome: String) {
    var draft = CertificateDraft(
      key: request.key, name: request.name, roles: terms.roles, trustClass: terms.trustClass, lifetime: terms.lifetime)
    (draft.capacity, draft.contributor, draft.addresses) = (terms.capacity, terms.contributor, addresses)
    let certificate = try keyring.sign(draft, of: network, by: signer, limited: terms.isLimited, now: console.now)
    let welcome = try Keyring.told(.welcomeDamaged) { () throws(AdmissionError) in
      try Welcome.line(certificate: certificate, network: network, peers: peers, signer: signer)
    }
    return (certificate, welcome.line)
  }
}
