import Control
import GameLogs
import Wire

/// A `mesh-logs` process that reads or changes the definitions of tables now and then.
final class TableHelper {
  /// The second report with a problem in a row, so that a passing lock causes no warning.
  private(set) var trouble: TableReport?
  private let helper: LogHelper
  private var hasFailed: Bool = false
  private var ticksToWait: UInt64 = 0

  init(_ helper: LogHelper) { self.helper = helper }

  /// Once a second. Returns whether it is time to ask.
  func tick() -> Bool {
    helper.tick()
    ticksToWait -= min(1, ticksToWait)
    return ticksToWait == 0 && !helper.isBusy
  }

  /// - Parameter done: returns the ticks until the next question.
  func ask(_ message: [UInt8], done: @escaping (TableReport) -> UInt64) {
    helper.ask(message) { [weak self] result in
      guard let self else { return }
      var report = TableReport()
      do { report = try TableReport(result.get()) } catch {
        report.problem = (error as? LogHelper.Failure)?.reason ?? "malformed answer"
      }
      (trouble, hasFailed) = (hasFailed && !report.problem.isEmpty ? report : nil, !report.problem.isEmpty)
      ticksToWait = done(report)
    }
  }

  /// Ends the process. The next question is due at once.
  func reset() {
    helper.stop()
    (trouble, hasFailed, ticksToWait) = (nil, false, 0)
  }
}

extension Service {
  /// - Parameter command: empty if none is known.
  func tableWarning(_ problem: String, of host: HostID, command: String) -> Warning {
    let fix = command.isEmpty ? "mesh-ctl explain \(ErrorCode.tablesDiffer.rawValue)" : command.printable()
    return Warning(
      .tablesDiffer, ["host": name(of: host), "reason": problem.printable(limit: 300), "fix": fix],
      subject: hostName(host))
  }
}
