import Configuration
import EventLoop
import GameLogs
import KeyStore
import NodeCore
import NodeRuntime
import Wire

/// A `mesh-logs` process, started on demand, that answers one message at a time.
final class LogHelper {
  struct Failure: Error {
    let reason: String
  }

  /// Above the database client's own timeouts for a failed and a repeated attempt.
  private static let answerLimit: UInt64 = 60_000_000_000

  private let loop: Loop
  private var plan: ChildPlan
  private let child: FramedChild<[UInt8]>
  private var waiting: (since: UInt64, done: (Result<[UInt8], Failure>) -> Void)?

  init(_ loop: Loop, program: String, arguments: [String]) {
    self.loop = loop
    plan = ChildPlan(program, arguments)
    plan.output = .piped
    child = FramedChild(loop, name: "mesh-logs", sizeLimit: LogDelivery.sizeLimit) { $0 }
    child.hear = { [weak self] in self?.waiting.take()?.done(.success($0)) }
    child.failed = { [weak self] in self?.waiting.take()?.done(.failure(Failure(reason: $0))) }
  }

  /// - Parameter inter: a file to read instead of the tree's inter_athena.conf, or empty.
  convenience init(_ loop: Loop, tree: String, inter: String, _ options: [String]) {
    let files = ["--rathena=\(tree.isEmpty ? "." : tree)"] + (inter.isEmpty ? [] : ["--inter-config=\(inter)"])
    self.init(loop, program: ProgramFolder.path + "/mesh-logs", arguments: files + options)
  }

  var isBusy: Bool { waiting != nil }

  func ask(_ message: [UInt8], done: @escaping (Result<[UInt8], Failure>) -> Void) {
    assert(!isBusy)
    waiting = (loop.now.monotonic, done)
    if child.isRunning || child.start(plan) { child.send(message) }
  }

  /// Once a second.
  func tick() {
    guard let waiting, loop.now.monotonic &- waiting.since > LogHelper.answerLimit else { return }
    child.fail("mesh-logs does not answer")
  }

  /// Safe at any moment: the collector recovers an interrupted batch.
  func stop() {
    waiting = nil
    child.kill()
  }
}

extension Service where ShellType == Shell {
  /// Where a bridge's `LogHelper` finds the game's database.
  var gameDatabase: (tree: String, inter: String)? {
    guard let rathena = shell.rathena, rathena.duties.bridge != nil else { return nil }
    let (tree, file) = (settings.servedTree, settings.bridge.logConfiguration)
    guard !tree.isEmpty || !file.isEmpty else { return nil }
    return (tree, !tree.isEmpty && rathena.hasOperatorDatabase ? "" : file)
  }
}
