import Control
import Dispatch
import Synchronization

/// Answers HTTP requests with the node's own replies. However many clients ask, the node gets one request at a time and
/// at most 20 a second.
final class NodeProxy: Sendable {
  struct Query: Sendable {
    let request: any ServiceRequest
    let reply: any Reply.Type

    /// The path follows the words of the `mesh-ctl` command. `after` selects a page of players, incidents or lines.
    init?(path: Substring, after: UInt64) {
      switch path {
      case "status": (request, reply) = (StatusRequest(), StatusReply.self)
      case "members": (request, reply) = (MembersRequest(), MembersReply.self)
      case "events": (request, reply) = (EventsRequest(), EventsReply.self)
      case "ring": (request, reply) = (RingRequest(), RingReply.self)
      case "maps": (request, reply) = (MapsRequest(), MapsReply.self)
      case "voters": (request, reply) = (VotersRequest(), VotersReply.self)
      case "players": (request, reply) = (PlayersRequest(after: UInt32(clamping: after)), PlayersReply.self)
      case "bridge/status": (request, reply) = (BridgeStatusRequest(), BridgeReply.self)
      case "bridge/frames": (request, reply) = (BridgeFramesRequest(), BridgeFramesReply.self)
      case "bridge/queue": (request, reply) = (BridgeQueueRequest(), BridgeQueueReply.self)
      case "bridge/logs": (request, reply) = (GameLogsRequest(), GameLogsReply.self)
      case "bridge/calls": (request, reply) = (CallsRequest(), CallsReply.self)
      case "clients": (request, reply) = (ClientsRequest(name: nil), ClientsReply.self)
      case "crashes": (request, reply) = (CrashesRequest(), CrashesReply.self)
      case "console", "console/errors":
        let console = ConsoleRequest(errors: path != "console", after: after == 0 ? nil : after)
        (request, reply) = (console, ConsoleReply.self)
      case "drill/history": (request, reply) = (DrillHistoryRequest(), DrillsReply.self)
      case "firewall/status": (request, reply) = (FirewallStatusRequest(), FirewallReply.self)
      case "firewall/list":
        (request, reply) = (IncidentsRequest(after: after), IncidentsReply.self)
      default: return nil
      }
      precondition(!request.changesSomething)
    }
  }

  private struct Cached {
    let line: [UInt8]
    let result: Result<[UInt8], Fault>
    let at: ContinuousClock.Instant
  }

  private let socket: String
  private let queue: DispatchQueue = DispatchQueue(label: "node proxy")
  /// The last reply for each verb.
  private let cache: Mutex<[String: Cached]> = Mutex([:])

  init(socket: String) { self.socket = socket }

  func answer(_ query: Query) async -> Result<[UInt8], Fault> {
    await withCheckedContinuation { continuation in
      queue.async { [self] in
        let verb = query.request.verb
        let line: [UInt8] = query.request.line()
        if let cached = cache.withLock({ $0[verb] }), cached.line == line, .now - cached.at < .seconds(1) {
          return continuation.resume(returning: cached.result)
        }
        let result = Result { () throws(Fault) in try ask(query.request, for: query.reply) }
        cache.withLock { $0[verb] = Cached(line: line, result: result, at: .now) }
        continuation.resume(returning: result)
        pause(seconds: 0.05)
      }
    }
  }

  private func ask<Answer: Reply>(_ request: any ServiceRequest, for type: Answer.Type) throws(Fault) -> [UInt8] {
    try ControlClient(socket: socket, timeout: NodePoller.timeout).ask(request, for: type).line()
  }
}
