import Control

/// A cut that is ready. Saves wait until it ends.
struct OpenCut {
  /// For the connection. Above the node's own limit.
  static let timeout: Duration = .seconds(60)

  private let client: ControlClient
  private let reply: CutReply

  init(on client: ControlClient) throws(Fault) {
    self.client = client
    reply = try client.ask(BeginCutRequest(), for: CutReply.self)
  }

  var isComplete: Bool { reply.isComplete }

  func end() throws(Fault) {
    _ = try client.ask(EndCutRequest(cut: reply.cut, collects: false), for: CutStateReply.self)
  }

  /// The client's next reply has the map state.
  func endAndCollect() throws(Fault) { try client.send(EndCutRequest(cut: reply.cut, collects: true)) }
}
