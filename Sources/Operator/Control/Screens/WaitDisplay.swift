/// Decides when and how a command shows that it is still working. Times count from the start of the command.
///
/// On a terminal, one line shows the time of any silence, and is erased before the next output. Elsewhere, lines come
/// at growing intervals, and only after other text on standard error: a command that is silent in a cron job stays silent.
package struct WaitDisplay: Sendable {
  package struct Step: Sendable {
    /// Empty if the line above has named the step.
    fileprivate let prefix: String
    fileprivate let began: Duration
  }

  package static let erasure: String = "\r\u{1b}[K"
  private static let patience: Duration = .seconds(3)
  private static let logIntervals: ClosedRange<Duration> = .seconds(10)...(.seconds(300))

  /// False for a command that runs until Ctrl-C, in which only named steps are waits.
  package var showsUnnamedWaits: Bool = true
  /// It lasts until the next output.
  package private(set) var step: Step?
  private let isInPlace: Bool
  private var hasWrittenErrors: Bool = false
  private var lastOutput: Duration = .zero
  /// Nil during a pause.
  private var due: Duration? = WaitDisplay.patience
  private var needsErasing: Bool = false

  package init(isInPlace: Bool) { self.isInPlace = isInPlace }

  /// Before output or a question. Returns the text that removes the time from the terminal.
  package mutating func pause() -> String {
    defer { (step, due, needsErasing) = (nil, nil, false) }
    return needsErasing ? WaitDisplay.erasure : ""
  }

  /// - Parameter step: one that was interrupted by other output.
  package mutating func resume(_ step: Step? = nil, at now: Duration) {
    (self.step, lastOutput, due) = (step, now, now + WaitDisplay.patience)
  }

  /// After output. An unfinished line, such as a question or a counter, keeps the display paused.
  package mutating func note(_ text: String, isOnStandardError: Bool, at now: Duration) {
    if isOnStandardError, !text.isEmpty { hasWrittenErrors = true }
    if text.isEmpty || text.utf8.last == 0x0a || text.hasSuffix(WaitDisplay.erasure) { resume(at: now) }
  }

  /// - Parameter name: nil if the last line has named the step.
  package mutating func beginStep(_ name: String?, at now: Duration) {
    guard step == nil else { return }
    step = Step(prefix: name.map { $0 + ": " } ?? "", began: now)
    // The silence before the step counts too, if it is a wait.
    if due == nil || !showsUnnamedWaits { due = now + WaitDisplay.patience }
  }

  /// The text to write now, if any.
  package mutating func report(at now: Duration) -> String? {
    guard let due, now >= due, step != nil || showsUnnamedWaits, isInPlace || hasWrittenErrors else { return nil }
    let time = now - (step?.began ?? lastOutput)
    let intervals = WaitDisplay.logIntervals
    self.due = now + (isInPlace ? .seconds(1) : min(max(time, intervals.lowerBound), intervals.upperBound))
    needsErasing = isInPlace
    // The cursor returns, so that a child's or a signal handler's output overwrites the time.
    return "  \(step?.prefix ?? "working: ")\(time.components.seconds) s so far" + (isInPlace ? "\u{1b}[K\r" : "\n")
  }
}
