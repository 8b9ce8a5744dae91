import SimKernel
import Wire

/// Virtual time in nanoseconds, the events that are due, and the one source of random numbers.
final class Timeline {
  private(set) var now: UInt64 = 0
  /// Of everything that was noted. Two runs of a seed end with the same value.
  private(set) var hash = TraceHash(start: 0)
  /// For the message of a failure.
  private(set) var story: [String] = []
  var chance: Chance
  /// The latest first.
  private var events: [(at: UInt64, action: () -> Void)] = []

  init(seed: UInt64) { chance = Chance(seed: seed) }

  func span(_ milliseconds: ClosedRange<UInt64>) -> UInt64 {
    Nanoseconds.milliseconds(milliseconds.lowerBound + chance.below(UInt64(milliseconds.count)))
  }

  func pick<Element>(_ elements: [Element]) -> Element { elements[chance.below(elements.count)] }

  /// Events of the same time keep their order.
  func schedule(at time: UInt64, _ action: @escaping () -> Void) {
    let index = events.lastIndex { $0.at > time }.map { $0 + 1 } ?? 0
    events.insert((time, action), at: index)
  }

  func after(_ milliseconds: ClosedRange<UInt64>, _ action: @escaping () -> Void) {
    schedule(at: now + span(milliseconds), action)
  }

  /// Returns whether the condition was met in time.
  @discardableResult
  func run(forSeconds seconds: UInt64, until isMet: () -> Bool = { false }) -> Bool {
    run(for: Nanoseconds.seconds(seconds), until: isMet)
  }

  @discardableResult
  func run(for span: UInt64, until isMet: () -> Bool = { false }) -> Bool {
    let end = now + span
    while !isMet() {
      guard let next = events.last, next.at <= end else {
        now = end
        return false
      }
      events.removeLast()
      now = next.at
      next.action()
    }
    return true
  }

  /// Asks once in each period, for conditions that are costly or that a command would poll.
  func poll(forSeconds seconds: UInt64, until isMet: () -> Bool) -> Bool {
    for _ in 0..<2 * seconds {
      if isMet() { return true }
      run(for: Nanoseconds.milliseconds(500))
    }
    return isMet()
  }

  func note(_ text: String) {
    story.append("\(seconds(now)) \(text)")
    hash.absorb(now)
  }

  func noteMessage(from host: Int, to other: Int) { hash.note(kind: 0, host: host, at: now, UInt64(other), 0) }

  /// Breaks the reference cycles through pending events.
  func clear() { events = [] }
}
