import Control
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

extension EventName {
  static let peerExpired: EventName = EventName(rawValue: "peer.certificate.expired")
}
