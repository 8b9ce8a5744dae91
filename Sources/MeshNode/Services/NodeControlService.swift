import Control
import EventLoop
import NodeRuntime

/// Answers the requests about the node's own process: its events, a reload and its leaving.
final class NodeControlService: Service {
  unowned let shell: Shell

  init(_ shell: Shell) { self.shell = shell }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? EventsRequest else { return nil }
    if request.follow { return .follow(request) }
    return .line(shell.output.events.reply(to: request, at: Timestamp(nanoseconds: SystemClock.wall)).line())
  }

  func change(
    _ request: any ServiceRequest, for connection: ControlConnection, audit: @escaping (Change) -> Void
  ) throws(Fault) -> ControlAnswer? {
    switch request {
    case is LeaveRequest:
      leave(for: connection)
      audit(Change(.begun))
      return .later
    case is ReloadSettingsRequest:
      let reply = try shell.reload()
      audit(Change(.done, detail: reply.summary))
      return .line(reply.line())
    default: return nil
    }
  }

  private func leave(for connection: ControlConnection) {
    shell.answerLeave(connection, .leaving)
    if shell.ending.phase == .closing {
      shell.answerLeave(connection, .left)
    } else {
      shell.ending.waiting.append(connection)
      shell.leave()
    }
  }
}
