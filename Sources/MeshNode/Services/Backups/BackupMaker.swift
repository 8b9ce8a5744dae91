import Configuration
import Control
import EventLoop
import KeyStore
import NodeCore
import NodeRuntime

/// Makes a backup for `BackupService`, and tells the node the result with a `BackupResultRequest`.
package protocol BackupMaker: AnyObject {
  /// This host has the game's tree and database.
  var isHome: Bool { get }
  var isRunning: Bool { get }

  /// - Parameter ended: gets the problem to note if no result has been told. It may run before this returns.
  func run(isExtra: Bool, ended: @escaping (_ problem: String) -> Void)
  /// The node is closing.
  func stop()
}

/// Runs `mesh-ctl backup`.
final class BackupProcess: BackupMaker {
  private unowned let shell: Shell
  private var child: Child?

  init(_ shell: Shell) { self.shell = shell }

  var isHome: Bool {
    shell.rathena?.duties.bridge != nil && !shell.settings.operatorTree.isEmpty && shell.rathena?.homeRole != .replica
  }

  var isRunning: Bool { child != nil }

  func run(isExtra: Bool, ended: @escaping (_ problem: String) -> Void) {
    let options: RunOptions = shell.options
    let words: [String] = NodeSetup.options(
      directory: options.folder, configuration: options.configuration, options.assignments)
    let cause: String = isExtra ? "--requested" : "--scheduled"
    var plan = ChildPlan(ProgramFolder.path + "/mesh-ctl", ["backup", "run", cause, "--quiet", "--no-input"] + words)
    plan.output = .null
    do throws(UVError) {
      child = try shell.loop.spawn(plan) { [weak self] _, exit in
        self?.child = nil
        ended("mesh-ctl has ended (\(exit)); see the node's log")
      }
    } catch {
      ended("cannot start \(plan.executable): \(error.message)")
    }
  }

  func stop() { child.take()?.close() }
}
