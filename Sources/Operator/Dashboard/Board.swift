import Control
import Monitoring
import Synchronization

/// The state that the dashboard's threads share.
final class Board: Sendable {
  let feed: Feed = Feed()
  let counts: Mutex<DashboardCounts> = Mutex(DashboardCounts())
  let log: @Sendable (String) -> Void
  private let state: Mutex<Monitor>
  private let pace: Mutex<PollPace> = Mutex(PollPace())
  private let problems: Mutex<[String: Warning]> = Mutex([:])

  init(_ monitor: Monitor, log: @escaping @Sendable (String) -> Void) {
    state = Mutex(monitor)
    self.log = log
  }

  /// A copy, so that slow work holds no lock.
  var monitor: Monitor { state.withLock { $0 } }

  func update<Value: Sendable>(_ change: (inout Monitor) -> Value) -> Value { state.withLock { change(&$0) } }

  func noteActivity() { pace.withLock { $0.noteActivity() } }

  /// Blocks until the node is to be asked again.
  func awaitPoll() {
    repeat {
      pause(seconds: PollPace.step)
      if feed.readers > 0 { noteActivity() }
    } while !pace.withLock({ $0.takeTurn() })
  }

  /// Shows a problem of the dashboard itself among the warnings, until `source` reports nil.
  func setProblem(_ fault: Fault?, of source: String) {
    problems.withLock { problems in
      if let fault, problems[source]?.sentence != fault.sentence { log("\(fault.code): \(fault.sentence)") }
      problems[source] = fault.map { Warning($0) }
      let warnings = problems.sorted { $0.key < $1.key }.map(\.value)
      update { $0.ownWarnings = warnings }
    }
  }
}
