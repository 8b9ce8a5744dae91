/// One turn of the loop.
package struct LoopTurn: Hashable, Sendable {
  /// Nanoseconds.
  package let length: UInt64
  /// The activity that has taken longest.
  package let cause: String
}

/// Finds the longest turn, and what it was spent on. It reads the clock only when the activity changes.
struct TurnMeter {
  private static let unnamed: String = "other"

  private var start: UInt64 = 0
  private var current: (activity: String, since: UInt64) = (unnamed, 0)
  private var heaviest: LoopTurn = LoopTurn(length: 0, cause: unnamed)
  private var longest: LoopTurn?

  mutating func beginTurn(at time: UInt64) {
    (start, current, heaviest) = (time, (TurnMeter.unnamed, time), LoopTurn(length: 0, cause: TurnMeter.unnamed))
  }

  mutating func begin(_ activity: String) {
    guard activity != current.activity else { return }
    let time: UInt64 = SystemClock.monotonic
    endActivity(at: time)
    current = (activity, time)
  }

  mutating func endTurn(at time: UInt64) {
    guard time &- start > longest?.length ?? 0 else { return }
    endActivity(at: time)
    longest = LoopTurn(length: time &- start, cause: heaviest.cause)
  }

  mutating func takeLongest() -> LoopTurn? { longest.take() }

  private mutating func endActivity(at time: UInt64) {
    let length: UInt64 = time &- current.since
    if length > heaviest.length { heaviest = LoopTurn(length: length, cause: current.activity) }
  }
}
