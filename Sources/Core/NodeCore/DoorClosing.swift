package import Wire

/// How long a node that stops waits for its players to move to other doors, and then for the others to log out.
package struct DoorClosing: Sendable {
  package enum Step {
    /// Ask again after `look`.
    case wait
    /// Give `RathenaInput.dismissPlayers`, and ask again after `look`.
    case dismiss
    /// Stop the map-servers.
    case stop
  }

  package static let look: UInt64 = Nanoseconds.milliseconds(50)
  /// Without progress. A map-server keeps a player who was fighting for 10 s.
  private static let patience: UInt64 = Nanoseconds.seconds(13)
  /// Half of what the service unit allows for a stop.
  private static let limit: UInt64 = Nanoseconds.seconds(60)

  private var fewest: Int = .max
  private var began: UInt64?
  private var progressed: UInt64 = 0

  /// Nobody moves any more.
  package private(set) var isDismissing: Bool = false

  package init() {}

  /// - Parameters:
  ///   - moving: `Node.playersToMove`.
  ///   - leaving: `Node.playersToLogOut`.
  package mutating func next(moving: Int, leaving: Int, now: Now) -> Step {
    if !isDismissing {
      guard isOver(moving, limit: DoorClosing.limit, now: now) else { return .wait }
      self = DoorClosing()
      isDismissing = true
    }
    return isOver(leaving, limit: DoorClosing.patience, now: now) ? .stop : .dismiss
  }

  private mutating func isOver(_ count: Int, limit: UInt64, now: Now) -> Bool {
    let began = began ?? now.monotonic
    self.began = began
    if count < fewest { (fewest, progressed) = (count, now.monotonic) }
    return count == 0 || now.monotonic &- progressed >= DoorClosing.patience
      || now.monotonic &- began >= limit
  }
}
