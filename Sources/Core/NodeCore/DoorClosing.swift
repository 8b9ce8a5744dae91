package import Wire

/// How long a node that stops waits for its players to move to other doors.
package struct DoorClosing: Sendable {
  package static let look: UInt64 = Nanoseconds.milliseconds(50)
  /// Without progress. A map-server keeps a player who was fighting for 10 s.
  private static let patience: UInt64 = Nanoseconds.seconds(13)
  /// Half of what the service unit allows for a stop.
  private static let limit: UInt64 = Nanoseconds.seconds(60)

  private var fewest: Int = .max
  private var began: UInt64?
  private var progressed: UInt64 = 0

  package init() {}

  /// To be asked again after `look` until it is true.
  package mutating func isOver(moving count: Int, now: Now) -> Bool {
    let began = began ?? now.monotonic
    self.began = began
    if count < fewest { (fewest, progressed) = (count, now.monotonic) }
    return count == 0 || now.monotonic &- progressed >= DoorClosing.patience
      || now.monotonic &- began >= DoorClosing.limit
  }
}
