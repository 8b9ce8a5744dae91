import EventLoop
import Glibc
import Wire

/// A helper program that exchanges sized messages with the node over its standard input.
///
/// The program outlives the node, and ends by itself once that stream is closed and its own work is done.
final class FramedChild<Message>: StreamClient {
  var hear: (Message) -> Void = { _ in }
  var failed: (_ reason: String) -> Void = { _ in }
  private let loop: Loop
  private let name: String
  private let sizeLimit: Int
  private let decode: ([UInt8]) throws -> Message
  private var child: Child?
  /// Earlier processes that have not ended yet.
  private var ending: [Child] = []
  private var frames: SizedFrames

  init(_ loop: Loop, name: String, sizeLimit: Int, decode: @escaping ([UInt8]) throws -> Message) {
    (self.loop, self.name, self.sizeLimit, self.decode) = (loop, name, sizeLimit, decode)
    frames = SizedFrames(limit: sizeLimit)
  }

  var isRunning: Bool { child != nil }
  var unreadBytes: Int { child?.input?.queuedBytes ?? 0 }

  func start(_ program: String, _ arguments: [String]) {
    var plan = ChildPlan(program, arguments)
    (plan.input, plan.diesWithParent) = (.piped, false)
    frames = SizedFrames(limit: sizeLimit)
    do throws(UVError) {
      child = try loop.spawn(plan, pipes: self) { [weak self, name] child, exit in
        if child === self?.child { self?.fail("\(name) has ended (\(exit))") }
      }
      child?.input?.writeLimit = 256 << 20
    } catch {
      fail("cannot start \(program): \(error.message)")
    }
  }

  func send(_ message: [UInt8]) {
    if child?.input?.write(SizedFrames.framed(message)) == .refused { fail("\(name) does not read") }
  }

  /// Asks the process to end. Another one may be started at once.
  func stop() {
    child?.input?.close()
    ending = ending.filter(\.isOpen) + (child.take().map { [$0] } ?? [])
  }

  /// The node's loop stops, and waits for no process. Returns those that have not ended yet.
  @discardableResult
  func close() -> [pid_t] {
    stop()
    let processes = ending.filter(\.isOpen).map(\.processID)
    for child in ending { child.close() }
    ending = []
    return processes
  }

  func fail(_ reason: String) {
    try? child?.kill(signal: SIGKILL)
    child.take()?.input?.close()
    failed(reason)
  }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    guard stream === child?.input else { return }
    guard let messages = try? frames.append(bytes).map(decode) else {
      return fail("\(name) has sent a malformed message")
    }
    messages.forEach(hear)
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }
  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {}
}
