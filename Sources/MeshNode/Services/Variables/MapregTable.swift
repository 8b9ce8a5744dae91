import Configuration
import Control
import EventLoop
import GameLogs
import NodeRuntime
import Wire

/// The operator's `mapreg` table, reached through a `mesh-logs` process that starts with the first message.
final class MapregTable {
  private static let pauseAfterFailure: UInt64 = Nanoseconds.seconds(30)

  private unowned let node: VariableService
  private let loop: Loop
  private let helper: LogHelper
  private var pausedUntil: UInt64 = 0
  private var warnedAt: UInt64?

  init(_ loop: Loop, _ helper: LogHelper, node: VariableService) {
    (self.loop, self.helper, self.node) = (loop, helper, node)
  }

  /// No answer is outstanding, and nothing has failed recently.
  var isReady: Bool { !helper.isBusy && loop.now.monotonic >= pausedUntil }

  var isBusy: Bool { helper.isBusy }

  /// Once a second.
  func tick() { helper.tick() }

  func stop() { helper.stop() }

  /// `done` gets nil after a failure, which ends the process.
  func ask(_ message: [UInt8], done: @escaping (VariableAnswer?) -> Void) {
    helper.ask(message) { [weak self] result in
      guard let self else { return }
      let answer: VariableAnswer =
        switch result {
        case .success(let bytes): (try? VariableAnswer(bytes)) ?? VariableAnswer(.failed, problem: "malformed answer")
        case .failure(let failure): VariableAnswer(.failed, problem: failure.reason)
        }
      if !answer.problem.isEmpty { warn(answer.problem) }
      if answer.state == .current { return done(answer) }
      pausedUntil = loop.now.monotonic &+ MapregTable.pauseAfterFailure
      stop()
      done(nil)
    }
  }

  /// At most once in ten minutes.
  func warn(_ problem: String) {
    let now = loop.now.monotonic
    guard warnedAt.map({ now &- $0 >= Nanoseconds.seconds(600) }) ?? true else { return }
    warnedAt = now
    node.warn("`$` variables may be outdated in mapreg: \(problem.printable(limit: 300))")
  }
}
