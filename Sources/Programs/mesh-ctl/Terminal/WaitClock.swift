import Glibc
import Synchronization

/// Shows on standard error how long the step that was announced last has taken.
enum WaitClock {
  struct Step {
    let isInPlace: Bool
    /// Names a step that no line has announced.
    var prefix: String = ""
    let began: ContinuousClock.Instant = .now
    /// The seconds of the next report.
    var due: Int = 3
    var needsErasing: Bool = false
  }

  private static let step: Mutex<Step?> = Mutex(nil)
  /// Starts at its first use. A `SideThread` takes no signals, so `LocalNode.uninterrupted` still holds them back.
  private static let thread: Void = {
    _ = SideThread<Void, Never> {
      while true {
        usleep(250_000)
        step.withLock { $0 = $0.map(reported) }
      }
    }
  }()

  static var current: Step? { step.withLock { $0 } }

  static func start(_ next: Step) {
    step.withLock { $0 = next }
    _ = thread
  }

  static func stop() {
    step.withLock { if $0.take()?.needsErasing == true { show("\r\u{1b}[K") } }
  }

  private static func reported(_ step: Step) -> Step {
    var step = step
    let seconds = Int((ContinuousClock.now - step.began).components.seconds)
    guard seconds >= step.due else { return step }
    // The cursor returns, so that a child's or a signal handler's output overwrites the time.
    show("  \(step.prefix)\(seconds) s so far" + (step.isInPlace ? "\u{1b}[K\r" : "\n"))
    let interval = step.isInPlace ? 1 : seconds < 60 ? 10 : 60
    (step.due, step.needsErasing) = ((seconds / interval + 1) * interval, step.isInPlace)
    return step
  }

  private static func show(_ text: String) { _ = write(STDERR_FILENO, text, text.utf8.count) }
}
