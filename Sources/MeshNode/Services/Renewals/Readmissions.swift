import Control
import EventLoop
import KeyStore
import Logging
import NodeCore
import SecureChannel
import Wire

/// Limits how often an expired host's HELLO is acted on, because a recorded one can be replayed from any address.
struct Readmissions {
  private static let pause: UInt64 = Nanoseconds.seconds(15)

  /// Only hosts that the operator has signed for get an entry, and only for `pause`.
  private var lastAttempts: [HostID: UInt64] = [:]

  func isDue(_ host: HostID, at monotonic: UInt64) -> Bool {
    lastAttempts[host].map { monotonic &- $0 >= Readmissions.pause } ?? true
  }

  mutating func noteAttempt(_ host: HostID, at monotonic: UInt64) {
    lastAttempts = lastAttempts.filter { monotonic &- $0.value < Readmissions.pause }
    lastAttempts[host] = monotonic
  }
}

extension Shell {
  /// Brings a pre-signed certificate to a host that has come back with an expired one.
  func readmit(_ expired: Certificate, at endpoint: Endpoint) {
    let host = expired.hostID
    let held = identity.roster.certificate(of: host)
    let isMember = memberState(of: host) == .alive && (held?.notBefore ?? 0) > expired.notBefore
    guard !isMember, readmissions.isDue(host, at: loop.now.monotonic) else { return }
    let (files, starts) = (identity.renewals, [host: expired.notBefore])
    // If the lane is busy, the host's next HELLO tries again.
    let hasBegun = renewalLane.run({ files.stock(for: starts, at: SystemClock.now.wallSeconds) }) { [weak self] stock in
      guard let self, let stock, !ending.hasBegun else { return }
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

extension EventName {
  static let peerExpired: EventName = EventName(rawValue: "peer.certificate.expired")
}
