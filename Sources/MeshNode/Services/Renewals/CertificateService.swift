import Control
import EventLoop
import Gossip
import Logging
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// Lists, renews and revokes certificates at the control socket.
final class CertificateService: Service {
  unowned let shell: Shell

  init(_ shell: Shell) { self.shell = shell }

  private var now: Timestamp { Timestamp(nanoseconds: SystemClock.wall) }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? CertificatesRequest else { return nil }
    return .line(certificates(of: request.hosts).line())
  }

  func change(
    _ request: any ServiceRequest, for connection: ControlConnection, audit: @escaping (Change) -> Void
  ) throws(Fault) -> ControlAnswer? {
    let outcome: (ControlAnswer, Change)
    switch request {
    case let request as RevokeRequest: outcome = revoke(request.revocation, request.reason)
    case let request as RenewRequest: outcome = renew(request.certificates)
    default: return nil
    }
    let (answer, change) = outcome
    audit(change)
    return answer
  }

  private func revoke(_ bytes: [UInt8], _ reason: String) -> (ControlAnswer, Change) {
    func refused(_ reason: String, _ target: String? = nil) -> (ControlAnswer, Change) {
      let fault = Fault(.badRequest, ["reason": reason])
      return (.line(fault.line()), Change(fault, target: target))
    }
    guard let revocation = try? bytes.withUnsafeBytes({ try Revocation($0) }) else {
      return refused("`revocation` is not a revocation")
    }
    let host = revocation.hostID
    let shown = hostName(host)
    let target = shown.name.map { "\($0) \(host)" } ?? "\(host)"
    if identity.roster.isRevoked(host) {
      return (
        .line(RevokeReply(at: now, host: shown, state: .known).line()),
        Change(.done, target: target, detail: "was revoked already")
      )
    }
    command(.revoke(bytes))
    guard identity.roster.isRevoked(host) else {
      return refused(
        "the revocation is not signed by an operator of the mesh \(identity.network.name)", target)
    }
    tell(
      Announcement(
        name: .controlChange, level: .notice, subject: host,
        text: "\(shown.shown) is revoked" + (reason.isEmpty ? "" : ": \(reason.printable(limit: 200))")))
    return (.line(RevokeReply(at: now, host: shown, state: .adopted).line()), Change(.done, target: target))
  }

  private func certificates(of wanted: [String]) -> CertificatesReply {
    let hosts = identity.roster.hosts.filter { host in
      wanted.isEmpty || wanted.contains(host.description) || wanted.contains(name(of: host))
    }
    return CertificatesReply(
      at: now,
      certificates: hosts.compactMap { host in
        identity.roster.certificate(of: host).map {
          CertificatesReply.Entry(host: hostName(host), state: memberState(of: host), certificate: $0.bytes)
        }
      })
  }

  /// Renewed certificates go to their hosts; our own is taken at once, and in use when it is durable.
  private func renew(_ certificates: [[UInt8]]) -> (ControlAnswer, Change) {
    let wall = SystemClock.now
    var results: [RenewReply.Result] = []
    for bytes in certificates {
      let certificate: Certificate
      do {
        certificate = try bytes.withUnsafeBytes { try identity.roster.verify($0, at: wall.wallSeconds) }
      } catch {
        let fault = Fault(.badRequest, ["reason": "a certificate is not valid here: \(error)"])
        return (.line(fault.line()), Change(fault, target: names(results)))
      }
      let host = certificate.hostID
      let shown = HostName(id: host.description, name: certificate.name)
      let isUnreachable = host != identity.host && memberState(of: host) != .alive
      command(.renew(bytes))
      results.append(
        host == identity.host
          ? RenewReply.Result(host: shown, state: .delivered)
          : RenewReply.Result(
            host: shown, state: isUnreachable ? .failed : .sent,
            reason: isUnreachable ? "\(shown.shown) is \(memberState(of: host).rawValue)" : nil))
    }
    let failed = results.count { $0.state == .failed }
    return (
      .line(RenewReply(at: now, results: results).line()),
      Change(
        failed == results.count ? .failed : .done, target: names(results),
        detail: failed > 0 ? "\(failed) of \(Plural.hosts(results.count)) not reached" : nil)
    )
  }

  private func names(_ results: [RenewReply.Result]) -> String? {
    results.isEmpty ? nil : results.map(\.host.shown).joined(separator: " ")
  }
}
