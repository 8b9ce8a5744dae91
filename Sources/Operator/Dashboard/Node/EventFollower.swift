import Control
import Monitoring

/// Hurries `NodePoller` when the node has an event, or ends.
enum EventFollower {
  static func run(socket: String, board: Board) -> Never {
    while true {
      // `NodePoller` reports a node that does not answer.
      try? follow(socket, board)
      board.noteActivity()
      pause(seconds: 1)
    }
  }

  private static func follow(_ socket: String, _ board: Board) throws(Fault) {
    let client = try ControlClient(socket: socket, timeout: NodePoller.timeout)
    try client.send(EventsRequest(limit: 1, follow: true))
    while try client.next(EventsReply.self, within: nil) != nil { board.noteActivity() }
  }
}
