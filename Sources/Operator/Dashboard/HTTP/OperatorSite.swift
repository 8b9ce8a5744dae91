import Control
import Monitoring
import NIOHTTP1
import Synchronization

/// The operator's page, the metrics and the HTTP API.
struct OperatorSite: Site {
  private static let api: String = "/api/v1/"

  let board: Board
  let node: NodeProxy
  let policy: AccessPolicy

  func respond(to request: Request) async -> Response {
    // The page's files hold no data, and the page asks for the token.
    if let asset = Assets.response(for: request.path, among: Assets.ofOperator) { return asset }
    guard policy.allows(authorization: request.headers.first(name: "Authorization")) else {
      return Response(refusing: .unauthorized, "the token is missing or wrong").with("WWW-Authenticate", "Bearer")
    }
    return await route(request)
  }

  private func route(_ request: Request) async -> Response {
    switch request.path {
    case "/healthz": return Response(health: board.monitor.verdict.health)
    case "/metrics":
      var counts = board.counts.withLock { $0 }
      counts.streams = board.feed.readers
      let text = MeshMetrics(board.monitor, counts: counts).text
      return Response(type: "text/plain; version=0.0.4; charset=utf-8", body: .bytes(Array(text.utf8)))
    case "/page/stream": return stream(SectionSource(feed: board.feed))
    case "/page/load":
      guard let points = board.monitor.recent.points(of: request.parameter("host") ?? "") else {
        return Response(refusing: .notFound, "no host has this id")
      }
      return Response(json: JSONLine.encode(points))
    case Self.api + "stream":
      let resumed = request.headers.first(name: "Last-Event-ID")
      guard let after = resumed.map({ UInt64($0) }) ?? board.monitor.journal.lastSequence else {
        return Response(refusing: .badRequest, "Last-Event-ID is not a number")
      }
      return stream(JournalSource(board: board, after: after))
    case Self.api + "forecast":
      guard let forecast = board.monitor.forecast else {
        return Response(refusing: .serviceUnavailable, "the forecast waits for the node's first reply")
      }
      return Response(json: JSONLine.encode(forecast))
    case Self.api + "failovers": return Response(json: JSONLine.encode(FailoverList(board.monitor.failovers)))
    default: return await forward(request)
    }
  }

  private func forward(_ request: Request) async -> Response {
    guard let after = UInt64(request.parameter("after") ?? "0") else {
      return Response(refusing: .badRequest, "`after` is not a number")
    }
    guard request.path.hasPrefix(Self.api),
      let query = NodeProxy.Query(path: request.path.dropFirst(Self.api.count), after: after)
    else { return Response(refusing: .notFound, "there is no such path") }
    switch await node.answer(query) {
    case .success(let line): return Response(json: line)
    case .failure(let fault):
      return Response(fault.isAboutConnection ? .serviceUnavailable : .conflict, json: fault.line())
    }
  }

  private func stream(_ source: some FrameSource) -> Response {
    guard let subscription = board.feed.subscribe() else {
      board.counts.withLock { $0.refusals += 1 }
      return Response(refusing: .serviceUnavailable, "\(Feed.readerLimit) pages or streams are already open")
    }
    // nginx would otherwise hold events back.
    return Response(type: "text/event-stream", body: .stream(source, subscription)).with("X-Accel-Buffering", "no")
  }
}
