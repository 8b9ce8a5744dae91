/// Which new turns a host may send to home. The others wait on their host, which knows that they have not run.
package enum Admission: Equatable {
  case open, blockingOnly, closed
}

/// Brings all turns to an end before a planned move of home. Game loops are held up only in the last step.
struct Drain {
  private enum Step { case inactive, emptying, closing, moving }

  // In milliseconds. A game loop waits for 5 s, which must also cover the move.
  private static let emptyingLimit: UInt64 = 10_000
  private static let closingLimit: UInt64 = 2_000
  /// After this time, the move is taken to have failed.
  private static let movingLimit: UInt64 = 5_000

  private var step: Step = .inactive
  private var deadline: UInt64 = 0

  var admission: Admission {
    switch step {
    case .inactive: .open
    case .emptying: .blockingOnly
    case .closing, .moving: .closed
    }
  }

  mutating func begin(now: UInt64) {
    if step == .inactive { (step, deadline) = (.emptying, now + Drain.emptyingLimit) }
    if step == .moving { (step, deadline) = (.closing, now + Drain.closingLimit) }
  }

  /// Returns the report for the node when home may move.
  mutating func advance(isIdle: Bool, haveHostsStopped: Bool, now: UInt64) -> ProxyReport? {
    let (isLate, isComplete) = (now >= deadline, isIdle && haveHostsStopped)
    switch step {
    case .emptying where isIdle || isLate: (step, deadline) = (.closing, now + Drain.closingLimit)
    case .closing where isComplete || isLate:
      (step, deadline) = (.moving, now + Drain.movingLimit)
      return .drained(isComplete: isComplete)
    case .moving where isLate: step = .inactive
    default: break
    }
    return nil
  }
}
