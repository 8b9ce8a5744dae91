/// When the dashboard asks the node. Each round costs both of them milliseconds, so it is rare while nothing happens.
package struct PollPace: Sendable {
  /// Seconds between two calls of `takeTurn`. A failure must reach an open page within a second.
  package static let step: Double = 0.3
  /// Often enough for `RecentLoad`.
  private static let calmSteps: Int = Int(RecentLoad.interval / step)
  /// Long enough for a new warning to become an alert.
  private static let busySteps: Int = Int(2 * AlertTracker.raiseAfter / step)

  private var stepsSinceActivity: Int = 0
  private var stepsSinceTurn: Int = 0

  package init() {}

  /// The node has had an event, its replies have changed, or somebody watches.
  package mutating func noteActivity() { stepsSinceActivity = 0 }

  /// Whether the node is to be asked now.
  package mutating func takeTurn() -> Bool {
    stepsSinceActivity += 1
    stepsSinceTurn += 1
    guard stepsSinceActivity <= PollPace.busySteps || stepsSinceTurn >= PollPace.calmSteps else { return false }
    stepsSinceTurn = 0
    return true
  }
}
