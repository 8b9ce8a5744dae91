import Control
import KeyStore
import SecureChannel
import Wire

extension Keyring {
  /// Replaces the certificates that releases up to 0.4.0 have signed ahead for class 0 hosts, unless they have run out.
  /// A failure does not stop the command for which the key was opened.
  func replaceExpiringCertificates(of network: Network, by signer: OperatorSigner) {
    guard let members else { return }
    for held in members.certificates.filter({ $0.state != .revoked }).compactMap(\.parsed) where !held.isEndless {
      do throws(Fault) {
        try replace(held, of: network, by: signer)
      } catch {
        console.say("warning: the certificate of \(held.name) still expires: \(error.sentence)")
      }
    }
  }

  /// Nil while no node runs.
  private var members: CertificatesReply? { try? console.connect().ask(CertificatesRequest(hosts: [])) }

  private func replace(_ held: Certificate, of network: Network, by signer: OperatorSigner) throws(Fault) {
    let now: Timestamp = console.now
    // A host that was admitted with --days has none.
    guard let prepared = try files.renewals.certificates(of: held.hostID).last(where: { $0.notBefore <= now.seconds })
    else { return }
    let latest: Certificate = prepared.notBefore > held.notBefore ? prepared : held
    guard latest.trustClass == 0, !latest.isEndless, latest.notBefore + 1 < now.seconds,
      (try? Keyring.verify(latest, of: network, at: now)) != nil
    else { return }
    // The earliest start that wins, so that whatever the command signs now wins over it.
    let (draft, start) = (CertificateDraft(renewing: latest, lifetime: nil), Timestamp(seconds: latest.notBefore + 1))
    let endless: Certificate = try sign(draft, of: network, by: signer, limited: false, now: start)
    let _: RenewReply = try console.connect().ask(RenewRequest(certificates: [endless.bytes]))
  }
}
