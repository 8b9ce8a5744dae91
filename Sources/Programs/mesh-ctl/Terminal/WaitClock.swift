import Control
import Glibc
import Synchronization

/// Writes a `WaitDisplay` to standard error, from a thread of its own. Until `start`, it does nothing.
enum WaitClock {
  private static let display: Mutex<WaitDisplay?> = Mutex(nil)
  private static let origin: ContinuousClock.Instant = .now
  private static var now: Duration { ContinuousClock.now - origin }

  static var step: WaitDisplay.Step? { display.withLock { $0?.step } }

  static func start(isInPlace: Bool) {
    display.withLock { $0 = WaitDisplay(isInPlace: isInPlace) }
    // A `SideThread` takes no signals, so `LocalNode.uninterrupted` still holds them back.
    _ = SideThread<Void, Never> {
      while true {
        display.withLock { if !isInBackground, let text = $0?.report(at: now) { show(text) } }
        usleep(250_000)
      }
    }
  }

  static func pause() { display.withLock { show($0?.pause() ?? "") } }
  static func resume(_ step: WaitDisplay.Step? = nil) { display.withLock { $0?.resume(step, at: now) } }
  static func beginStep(_ name: String?) { display.withLock { $0?.beginStep(name, at: now) } }

  static func note(_ text: String, to descriptor: Int32) {
    display.withLock { $0?.note(text, isOnStandardError: descriptor == STDERR_FILENO, at: now) }
  }

  /// For a command that runs until it is stopped.
  static func showOnlyNamedSteps() { display.withLock { $0?.showsUnnamedWaits = false } }

  /// The terminal then belongs to another job.
  private static var isInBackground: Bool { ![-1, getpgrp()].contains(tcgetpgrp(STDERR_FILENO)) }

  private static func show(_ text: String) {
    if !text.isEmpty { _ = write(STDERR_FILENO, text, text.utf8.count) }
  }
}
