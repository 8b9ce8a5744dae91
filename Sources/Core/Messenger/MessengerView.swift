package import Wire

/// What the messenger knows of its node at one moment.
package struct MessengerView: Sendable {
  package let host: HostID
  package let now: Now
  /// The serving one, which may be this host.
  package let bridge: HostID?
  /// This host has the role `host`, and its link to the bridge has room.
  package let canSendToBridge: Bool

  package init(host: HostID, now: Now, bridge: HostID?, canSendToBridge: Bool) {
    self.host = host
    self.now = now
    self.bridge = bridge
    self.canSendToBridge = canSendToBridge
  }

  /// The monotonic clock.
  var time: Duration { .nanoseconds(now.monotonic) }

  /// Nil while nothing can be sent there.
  func receiver(at destination: Destination, by route: Route) -> HostID? {
    let receiver: HostID? = if case .host(let named) = destination { named } else { bridge }
    guard receiver != host else { return host }
    switch route {
    case .toBridge: return receiver == bridge && canSendToBridge ? receiver : nil
    case .fromBridge: return bridge == host ? receiver : nil
    case .amongOperators: return receiver
    }
  }
}

/// Decides when a message is sent: at once to a new receiver or over a new link, and otherwise after a pause.
struct Repetition: Sendable {
  private let pauses: ClosedRange<Duration>
  private(set) var receiver: HostID?
  private var pause: Duration = .zero
  private var dueAt: Duration = .zero

  /// - Parameter pauses: they double within this range.
  init(pauses: ClosedRange<Duration>) { self.pauses = pauses }

  mutating func linkBegan(to host: HostID) {
    if host == receiver { (pause, dueAt) = (.zero, .zero) }
  }

  /// True also notes that the message is sent.
  mutating func isDue(to host: HostID, at time: Duration) -> Bool {
    guard host != receiver || time >= dueAt else { return false }
    pause = host == receiver ? min(max(pause * 2, pauses.lowerBound), pauses.upperBound) : pauses.lowerBound
    (receiver, dueAt) = (host, time + pause)
    return true
  }
}
