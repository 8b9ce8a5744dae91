import Control
import EventLoop
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// Where the operator has signed certificates ahead, this node gives them to their hosts.
final class RenewalService: Service {
  unowned let shell: Shell
  private let renewalLane: Lane
  private var renewals = PreparedRenewals.Stock()
  private var readmissions = Readmissions()
  /// A certificate may not have reached its host.
  private var needsReading: Bool = false

  init(_ shell: Shell) {
    self.shell = shell
    renewalLane = shell.loop.lane(waiting: 0)
  }

  func follow(_ event: NodeEvent) {
    if case .channel(.expiredHello(let certificate, let endpoint)) = event { readmit(certificate, at: endpoint) }
    if case .transferEnded(.certificate, _, .some) = event { needsReading = true }
  }

  var warnings: [Warning] {
    let (now, own) = (SystemClock.now, hostName(identity.host))
    var warnings = renewals.fault.map { [Warning($0, subject: own)] } ?? []
    if renewals.isRunningOut(at: now.wallSeconds), let end = renewals.times?.upperBound {
      let left = Double(end - min(end, now.wallSeconds))
      warnings.append(Warning(.renewalsEnding, ["time": Figures.coarse(left)], subject: own))
    }
    return warnings
  }

  /// The shortest-lived certificates are followed every 15 minutes. Who comes or goes is looked at sooner: what he has may
  /// be about to end.
  private static let renewalTicks: UInt64 = 600
  private static let newcomerTicks: UInt64 = 10

  func tick(_ tick: UInt64) {
    guard tick % RenewalService.newcomerTicks == 0 else { return }
    var starts = [identity.host: identity.certificate.notBefore]
    // Who seems dead may only have an ended certificate, with which nobody speaks to him: he is tried now and then.
    let isWanted: [MemberState] = tick % RenewalService.renewalTicks == 0 ? [.alive, .suspect, .dead] : [.alive]
    for host in identity.roster.hosts where host != identity.host && isWanted.contains(memberState(of: host)) {
      starts[host] = identity.roster.certificate(of: host)?.notBefore
    }
    guard needsReading || tick % RenewalService.renewalTicks == 0 || Set(starts.keys) != renewals.hosts else { return }
    needsReading = !renewalLane.run({ [files = identity.renewals, starts] in
      files.stock(for: starts, at: SystemClock.now.wallSeconds)
    }) { [weak self] stock in
      guard let self, let stock, !shell.ending.hasBegun else { return }
      renewals = stock
      // What is due may not get through: other transfers go before it.
      if !stock.due.isEmpty { needsReading = true }
      // Only so many go at once: not always the same.
      for certificate in stock.due.shuffled() { command(.renew(certificate.bytes)) }
    }
  }

  /// Brings a pre-signed certificate to a host that has come back with an expired one.
  private func readmit(_ expired: Certificate, at endpoint: Endpoint) {
    let host = expired.hostID
    let held = identity.roster.certificate(of: host)
    let isMember = memberState(of: host) == .alive && (held?.notBefore ?? 0) > expired.notBefore
    guard !isMember, readmissions.isDue(host, at: loop.now.monotonic) else { return }
    let (files, starts) = (identity.renewals, [host: expired.notBefore])
    // If the lane is busy, the host's next HELLO tries again.
    let hasBegun = renewalLane.run({ files.stock(for: starts, at: SystemClock.now.wallSeconds) }) { [weak self] stock in
      guard let self, let stock, !shell.ending.hasBegun else { return }
      let renewal = stock.due.first { $0.notAfter > loop.now.wallSeconds }
      let outcome = renewal == nil ? stock.fault?.sentence ?? "this node has no renewal for it" : "sending a renewal"
      tell(
        Announcement(
          name: .peerExpired, level: renewal == nil ? .info : .notice, subject: host,
          text: "\(expired.name) is back with an expired certificate; \(outcome)"))
      guard let renewal else { return }
      command(.readmit(renewal.bytes, KnownPeer(key: expired.key, host: host, endpoint: endpoint)))
    }
    if hasBegun { readmissions.noteAttempt(host, at: loop.now.monotonic) }
  }
}
