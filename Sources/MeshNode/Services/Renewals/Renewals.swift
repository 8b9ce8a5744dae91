import Control
import EventLoop
import KeyStore
import NodeCore
import SecureChannel
import Wire

/// Where the operator has signed certificates ahead, this node gives them to their hosts.
extension Shell {
  /// The shortest-lived certificates are followed every 15 minutes. Who comes or goes is looked at sooner: what he has may
  /// be about to end.
  private static let renewalTicks: UInt64 = 600
  private static let newcomerTicks: UInt64 = 10

  func bringRenewals(tick: UInt64) {
    guard tick % Shell.newcomerTicks == 0 else { return }
    var starts = [identity.host: identity.certificate.notBefore]
    // Who seems dead may only have an ended certificate, with which nobody speaks to him: he is tried now and then.
    let isWanted: [MemberState] = tick % Shell.renewalTicks == 0 ? [.alive, .suspect, .dead] : [.alive]
    for host in identity.roster.hosts where host != identity.host && isWanted.contains(memberState(of: host)) {
      starts[host] = identity.roster.certificate(of: host)?.notBefore
    }
    // What was due may not have got through: other transfers go before it.
    let isCalm = renewals.due.isEmpty && Set(starts.keys) == renewals.hosts
    guard tick % Shell.renewalTicks == 0 || !isCalm else { return }
    renewalLane.run({ [files = identity.renewals, starts] in
      files.stock(for: starts, at: SystemClock.now.wallSeconds)
    }) { [weak self] stock in
      guard let self, let stock, !ending.hasBegun else { return }
      renewals = stock
      // Only so many go at once: not always the same.
      for certificate in stock.due.shuffled() { command(.renew(certificate.bytes)) }
    }
  }
}
