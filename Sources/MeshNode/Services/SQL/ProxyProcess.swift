import EventLoop
import GameSQL
import KeyStore

/// The node's `mesh-sql`. A new process listens on the same ports, so running map-servers connect again.
final class ProxyProcess {
  /// `nil` until a process has listened.
  private(set) var ports: ProxyPorts?
  /// From a failure until a process listens again.
  private(set) var failure: String?
  private let arguments: [String]
  private let child: FramedChild<ProxyReport>

  init(_ loop: Loop, arguments: [String], hear: @escaping (ProxyReport) -> Void) {
    self.arguments = arguments
    child = FramedChild(loop, name: "mesh-sql", sizeLimit: ProxyOrder.sizeLimit) { try ProxyReport($0) }
    child.failed = { [weak self] in self?.failure = $0 }
    child.hear = { [weak self] report in
      if case .listening(let opened) = report, let self { (ports, failure) = (opened, nil) }
      hear(report)
    }
  }

  /// Returns whether it has started a process.
  func startIfMissing() -> Bool {
    guard !child.isRunning else { return false }
    let known = ports.map { ["--mysql-port=\($0.mysql)", "--script-port=\($0.scripts)"] } ?? []
    child.startIndependent(ProgramFolder.path + "/mesh-sql", arguments + known)
    return child.isRunning
  }

  func send(_ order: ProxyOrder) { child.send(order.bytes) }

  /// Whether so much is unread that other hosts' packets are to be dropped. Their senders repeat them.
  var isBehind: Bool { child.unreadBytes > 16 << 20 }

  func stop() { child.close() }
}
