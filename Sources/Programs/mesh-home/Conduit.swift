import EventLoop
import Glibc
import HomeHost
import Wire

enum ConduitEvent {
  case data([UInt8])
  /// The backlog has shrunk.
  case drained
  /// The far side sends no more.
  case ended
  /// Broken, or closed by this side.
  case closed
}

/// A stream of bytes in both directions: a socket, a child process, or a tunnel to another host.
protocol Conduit: AnyObject {
  var receive: (ConduitEvent) -> Void { get set }
  /// Written bytes that have not left yet.
  var backlog: Int { get }
  var isPaused: Bool { get set }
  func write(_ bytes: [UInt8])
  /// The far side reads an end after the backlog.
  func end()
  /// Like `end`, and reads nothing more.
  func finish()
  /// The way to the server has broken.
  func abandon()
  func reset()
}

extension Conduit {
  func abandon() { finish() }
}

final class SocketConduit: Conduit, StreamClient {
  private static let finishLimit: UInt64 = Nanoseconds.seconds(60)

  var receive: (ConduitEvent) -> Void = { _ in }
  var isPaused: Bool = false { didSet { if isPaused { stream?.pauseReading() } else { stream?.resumeReading() } } }
  private var stream: EventLoop.Stream?
  private var child: Child?
  private var endsWhenConnected: Bool = false

  init(accepted stream: EventLoop.Stream) { adopt(stream) }

  /// To a port on 127.0.0.1.
  convenience init?(_ loop: Loop, port: UInt16, from source: UInt32? = nil) {
    self.init(loop, to: .loopback(port: port), from: source)
  }

  init?(_ loop: Loop, to server: Endpoint, from source: UInt32? = nil) {
    let source = source.map { Endpoint(ipv4: $0, port: 0) }
    guard let stream = try? loop.connect(to: server, from: source, client: self) else { return nil }
    adopt(stream)
  }

  /// To the standard input of a shell script in home's folder, which is a socket. The script's messages go to the log file.
  init?(
    _ around: Surroundings, script: String, _ arguments: [String] = [], log: String,
    exited: @escaping (Bool) -> Void = { _ in }
  ) {
    var plan = ChildPlan("bash", ["-o", "pipefail", "-c", "exec >>\(log) 2>&1; " + script, "bash"] + arguments)
    (plan.directory, plan.input) = (around.site.folder.path, .piped)
    child = try? around.loop.spawn(plan, pipes: self) { _, exit in exited(exit == .code(0)) }
    guard let stream = child?.input else { return nil }
    adopt(stream)
  }

  private func adopt(_ stream: EventLoop.Stream) {
    // `Splice` limits the backlog.
    stream.writeLimit = .max
    self.stream = stream
  }

  var backlog: Int { stream?.queuedBytes ?? 0 }

  func write(_ bytes: [UInt8]) { stream?.write(bytes) }
  func end() { if stream?.isConnected == true { stream?.endWriting() } else { endsWhenConnected = true } }
  func finish() { stream?.finish(within: SocketConduit.finishLimit) }

  func reset() {
    if let child, child.exit == nil { kill(-child.processID, SIGKILL) }
    stream?.reset()
  }

  func connected(_ stream: EventLoop.Stream) { if endsWhenConnected { stream.endWriting() } }
  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) { receive(.data(Array(bytes))) }
  func drained(_ stream: EventLoop.Stream) { receive(.drained) }
  func ended(_ stream: EventLoop.Stream) { receive(.ended) }

  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
    receive(.closed)
    (self.stream, receive) = (nil, { _ in })
  }
}
