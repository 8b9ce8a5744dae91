import EventLoop
import Glibc
import Wire

/// A helper program that reads from the node on its standard input, and whose output is cut into messages.
final class FramedChild<Message>: StreamClient {
  /// Returns the messages that these bytes complete.
  typealias Decoder = (UnsafeRawBufferPointer) throws -> [Message]

  var hear: (Message) -> Void = { _ in }
  var failed: (_ reason: String) -> Void = { _ in }
  private let loop: Loop
  private let name: String
  private let makeDecoder: () -> Decoder
  private var child: Child?
  /// The output of the latest process, whose last words may come after its exit.
  private var reading: (stream: EventLoop.Stream, decode: Decoder)?
  /// Earlier processes that have not ended yet.
  private var ending: [Child] = []
  private var isFinishing: Bool = false

  init(_ loop: Loop, name: String, makeDecoder: @escaping () -> Decoder) {
    (self.loop, self.name, self.makeDecoder) = (loop, name, makeDecoder)
  }

  /// For sized messages.
  convenience init(_ loop: Loop, name: String, sizeLimit: Int, decode: @escaping ([UInt8]) throws -> Message) {
    self.init(loop, name: name) {
      var frames = SizedFrames(limit: sizeLimit)
      return { try frames.append($0).map(decode) }
    }
  }

  var isRunning: Bool { child != nil }
  var unreadBytes: Int { child?.input?.queuedBytes ?? 0 }

  /// Messages come from the plan's piped output or error stream, and otherwise back through the standard input.
  @discardableResult
  func start(_ plan: ChildPlan) -> Bool {
    var plan = plan
    plan.input = .piped
    do throws(UVError) {
      let started = try loop.spawn(plan, pipes: self) { [weak self, name] child, exit in
        guard child === self?.child else { return }
        switch exit {
        case .code(let code): self?.fail("\(name) has ended with code \(code)")
        case .signal(let signal): self?.fail("\(name) has ended by signal \(signal)")
        }
      }
      (child, reading) = (started, (started.output ?? started.errors ?? started.input).map { ($0, makeDecoder()) })
      return true
    } catch {
      fail("\(plan.executable) cannot be started: \(error.message)")
      return false
    }
  }

  /// The program outlives the node, and ends by itself once its input is closed and its own work is done.
  func startIndependent(_ program: String, _ arguments: [String]) {
    var plan = ChildPlan(program, arguments)
    plan.diesWithParent = false
    if start(plan) { child?.input?.writeLimit = 256 << 20 }
  }

  /// Returns false if there is no process, or it does not read.
  func write(_ bytes: [UInt8]) -> Bool { child?.input?.write(bytes) ?? .refused != .refused }

  /// Sends a sized message.
  func send(_ message: [UInt8]) {
    if isRunning, !write(SizedFrames.framed(message)) { fail("\(name) does not read") }
  }

  /// Ends the input after what was written, and kills a process that has not ended in time.
  func finish(within nanoseconds: UInt64) {
    isFinishing = true
    child?.input?.finish(within: nanoseconds)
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

  func kill() {
    guard let child = child.take() else { return }
    try? child.kill(signal: SIGKILL)
    child.input?.close()
    child.output?.close()
  }

  func fail(_ reason: String) {
    kill()
    failed(reason)
  }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    guard let reading, stream === reading.stream else { return }
    guard let messages = try? reading.decode(bytes) else { return fail("\(name) has sent a malformed message") }
    messages.forEach(hear)
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }

  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
    if stream === reading?.stream { reading = nil }
    if isFinishing, stream === child?.input { try? child?.kill(signal: SIGKILL) }
  }
}
