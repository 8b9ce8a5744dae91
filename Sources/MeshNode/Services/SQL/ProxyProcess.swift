import EventLoop
import GameSQL
import Glibc
import KeyStore
import Wire

/// The node's `mesh-sql`. A new process listens on the same ports, so running map-servers connect again.
final class ProxyProcess: StreamClient {
  /// `nil` until a process has listened.
  private(set) var ports: ProxyPorts?
  /// From a failure until a process listens again.
  private(set) var failure: String?
  private let loop: Loop
  private let arguments: [String]
  private let hear: (ProxyReport) -> Void
  private var child: Child?
  private var reports: SizedFrames = SizedFrames(limit: ProxyOrder.sizeLimit)

  init(_ loop: Loop, arguments: [String], hear: @escaping (ProxyReport) -> Void) {
    (self.loop, self.arguments, self.hear) = (loop, arguments, hear)
  }

  /// Returns whether it has started a process.
  func startIfMissing() -> Bool {
    guard child == nil else { return false }
    let known = ports.map { ["--mysql-port=\($0.mysql)", "--script-port=\($0.scripts)"] } ?? []
    var plan = ChildPlan(ProgramFolder.path + "/mesh-sql", arguments + known)
    plan.input = .piped
    // It ends by itself, after its delayed writes.
    plan.diesWithParent = false
    do throws(UVError) {
      child = try loop.spawn(plan, pipes: self) { [weak self] child, exit in
        if child === self?.child { self?.fail("mesh-sql has ended (\(exit))") }
      }
      child?.input?.writeLimit = 256 << 20
    } catch {
      fail("cannot start \(plan.executable): \(error.message)")
    }
    return child != nil
  }

  func send(_ order: ProxyOrder) {
    if child?.input?.write(SizedFrames.framed(order.bytes)) == .refused { fail("mesh-sql does not read") }
  }

  /// Whether so much is unread that other hosts' packets are to be dropped. Their senders repeat them.
  var isBehind: Bool { child?.input?.queuedBytes ?? 0 > 16 << 20 }

  func stop() {
    child?.input?.close()
    child.take()?.close()
  }

  private func fail(_ reason: String) {
    try? child?.kill(signal: SIGKILL)
    child.take()?.input?.close()
    (failure, reports) = (reason, SizedFrames(limit: ProxyOrder.sizeLimit))
  }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    guard stream === child?.input else { return }
    guard let list = try? reports.append(bytes).map({ try ProxyReport($0) }) else {
      return fail("mesh-sql has sent a malformed message")
    }
    for report in list {
      if case .listening(let opened) = report { (ports, failure) = (opened, nil) }
      hear(report)
    }
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }
  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {}
}
