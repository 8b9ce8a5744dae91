import Control
import Monitoring
import NIOHTTP1

/// Answers GET requests. The server handles HEAD and refuses other methods.
protocol Site: Sendable {
  func respond(to request: Request) async -> Response
}

struct Request: Sendable {
  let path: String
  let headers: HTTPHeaders
  private let query: Substring

  init(_ head: HTTPRequestHead) {
    path = String(head.uri.prefix { $0 != "?" })
    query = head.uri.dropFirst(path.count + 1)
    headers = head.headers
  }

  /// All parameters are numbers, so none is percent-decoded.
  func parameter(_ name: String) -> String? {
    query.split(separator: "&").first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
  }
}

struct Response: Sendable {
  enum Body: Sendable {
    case bytes([UInt8])
    /// The source is asked again whenever the feed is updated.
    case stream(any FrameSource, Feed.Subscription)
  }

  /// The page may load only its own files, and Trusted Types make the browser refuse to parse any string as HTML.
  private static let policy: String =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
    + "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

  private(set) var head: HTTPResponseHead
  let body: Body

  init(_ status: HTTPResponseStatus = .ok, type: String, body: Body) {
    head = HTTPResponseHead(
      version: .http1_1, status: status,
      headers: [
        "Content-Type": type, "Connection": "close", "Cache-Control": "no-store",
        "Content-Security-Policy": Self.policy, "X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer",
      ])
    if case .bytes(let bytes) = body { head.headers.add(name: "Content-Length", value: "\(bytes.count)") }
    self.body = body
  }

  init(_ status: HTTPResponseStatus = .ok, json: [UInt8]) {
    self.init(status, type: "application/json", body: .bytes(json))
  }

  init(refusing status: HTTPResponseStatus, _ reason: String) {
    self.init(status, json: Fault(.httpRefused, ["reason": reason]).line())
  }

  /// `/healthz`. A degraded mesh still serves players, so it passes.
  init(health: Health) {
    let word = Array("\(health.rawValue)\n".utf8)
    self.init(health == .unhealthy ? .serviceUnavailable : .ok, type: "text/plain", body: .bytes(word))
  }

  func with(_ header: String, _ value: String) -> Response {
    var response = self
    response.head.headers.add(name: header, value: value)
    return response
  }
}
