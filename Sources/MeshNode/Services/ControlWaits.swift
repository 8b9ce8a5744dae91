import Control
import EventLoop
import NodeCore
import NodeRuntime
import Wire

/// A client that waits for something that comes by itself; looked at once a second.
struct ControlWait {
  static let limit: Int = 32

  var connection: ControlConnection
  /// Monotonic.
  var until: UInt64
  /// The answer, once there is one; with `true` there has to be one now.
  var answer: (_ isLast: Bool) -> [UInt8]?
}

/// Answers that have to wait for the mesh.
final class ControlWaits: Service {
  unowned let shell: Shell
  private var controlWaits: [ControlWait] = []

  init(_ shell: Shell) { self.shell = shell }

  func tick(_ count: UInt64) { tellWaits() }

  func follow(_ event: NodeEvent) {
    if case .stewardSeen = event { tellWaits() }
  }

  private func tellWaits() {
    guard !controlWaits.isEmpty else { return }
    let now = loop.now.monotonic
    var open: [ControlWait] = []
    let waits = controlWaits
    controlWaits = []
    for wait in waits where wait.connection.isOpen {
      if let line = wait.answer(now >= wait.until) {
        wait.connection.send(line)
      } else {
        open.append(wait)
      }
    }
    controlWaits += open
  }

  func wait(
    _ connection: ControlConnection, _ time: UInt64, for answer: @escaping (Bool) -> [UInt8]?
  ) -> ControlAnswer {
    guard controlWaits.count < ControlWait.limit else {
      return .line(Fault(.badRequest, ["reason": "this node is busy with other orders; ask again"]).line())
    }
    controlWaits.append(
      ControlWait(connection: connection, until: loop.now.monotonic &+ time, answer: answer))
    return .later
  }
}
