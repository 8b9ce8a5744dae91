import Configuration
import Control
import EventLoop
import GameLogs
import Logging
import NodeRuntime
import Wire

/// A `mesh-logs` process that reads or writes shop tables. It pauses after a problem, and announces one that lasts.
final class ShopHelper {
  /// Problems in a row before a warning, so that a restart of the database causes none.
  private static let patience: Int = 6

  private unowned let shell: Shell
  private let helper: LogHelper
  private var pausedUntil: UInt64 = 0
  private var problems: Int = 0

  init(_ shell: Shell, tree: String, inter: String, option: String) {
    self.shell = shell
    helper = LogHelper(shell.loop, tree: tree, inter: inter, [option])
  }

  var isReady: Bool { !helper.isBusy && shell.loop.now.monotonic >= pausedUntil }

  /// Once a second.
  func tick() { helper.tick() }

  func stop() { helper.stop() }

  func ask(_ message: [UInt8], done: @escaping (ShopReport) -> Void) {
    helper.ask(message) { [weak self] result in
      let report: ShopReport =
        switch result {
        case .success(let bytes): (try? ShopReport(bytes)) ?? ShopReport(problem: "malformed answer")
        case .failure(let failure): ShopReport(problem: failure.reason)
        }
      self?.note(report)
      done(report)
    }
  }

  private func note(_ report: ShopReport) {
    if report.isOff { stop() }
    if report.isOff || !report.problem.isEmpty {
      pausedUntil = shell.loop.now.monotonic &+ Nanoseconds.seconds(report.isOff ? 60 : 5)
    }
    if report.problem.isEmpty, problems >= ShopHelper.patience { announce("current", .notice, "are current again") }
    problems = report.problem.isEmpty ? 0 : problems + 1
    if problems == ShopHelper.patience {
      announce("outdated", .warning, "are outdated: \(report.problem.printable(limit: 300))")
    }
  }

  private func announce(_ name: String, _ level: Logger.Level, _ text: String) {
    shell.tell(
      Announcement(
        name: EventName(rawValue: "shops." + name), level: level, subject: shell.identity.host,
        text: "the shop tables for websites " + text))
  }
}
