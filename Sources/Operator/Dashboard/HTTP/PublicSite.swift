import Control
import Monitoring
import NIOHTTP1

/// The status page for players. It has a listener of its own, so no mistake in a route can expose the operator's data.
struct PublicSite: Site {
  let board: Board

  func respond(to request: Request) -> Response {
    switch request.path {
    case "/healthz": Response(health: board.monitor.verdict.health)
    case "/status.json":
      // A game's own website may show the status.
      Response(json: JSONLine.encode(PublicStatus(board.monitor, at: .now))).with("Access-Control-Allow-Origin", "*")
    default:
      Assets.response(for: request.path, among: Assets.ofPublic)
        ?? Response(refusing: .notFound, "there is no such path")
    }
  }
}
