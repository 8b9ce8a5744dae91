import EventLoop
import GameLogs
import Glibc
import KeyStore
import Wire

/// A `mesh-logs` process, started on demand, that answers one message at a time.
final class LogHelper: StreamClient {
  struct Failure: Error {
    let reason: String
  }

  /// Above the database client's own timeouts for a failed and a repeated attempt.
  private static let answerLimit: UInt64 = 60_000_000_000

  private let loop: Loop
  private var plan: ChildPlan
  private var child: Child?
  private var messages: SizedFrames = SizedFrames(limit: LogDelivery.sizeLimit)
  private var waiting: (since: UInt64, done: (Result<[UInt8], Failure>) -> Void)?

  init(_ loop: Loop, program: String, arguments: [String]) {
    self.loop = loop
    plan = ChildPlan(program, arguments)
    plan.input = .piped
    plan.output = .piped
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
    do throws(UVError) {
      if child == nil {
        child = try loop.spawn(plan, pipes: self) { [weak self] child, exit in
          if child === self?.child { self?.fail("mesh-logs has ended (\(exit))") }
        }
      }
      if child?.input?.write(SizedFrames.framed(message)) ?? .refused == .refused { fail("mesh-logs does not read") }
    } catch {
      fail("cannot start \(plan.executable): \(error.message)")
    }
  }

  /// Once a second.
  func tick() {
    if let waiting, loop.now.monotonic &- waiting.since > LogHelper.answerLimit { fail("mesh-logs does not answer") }
  }

  /// Safe at any moment: the collector recovers an interrupted batch.
  func stop() {
    try? child?.kill(signal: SIGKILL)
    child?.input?.close()
    child?.output?.close()
    (child, messages, waiting) = (nil, SizedFrames(limit: LogDelivery.sizeLimit), nil)
  }

  private func fail(_ reason: String) {
    let done = waiting?.done
    stop()
    done?(.failure(Failure(reason: reason)))
  }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    guard stream === child?.output else { return }
    guard let answers = try? messages.append(bytes) else { return fail("mesh-logs has sent a malformed answer") }
    guard let answer = answers.first, let done = waiting?.done else { return }
    waiting = nil
    done(.success(answer))
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }

  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {}
}
