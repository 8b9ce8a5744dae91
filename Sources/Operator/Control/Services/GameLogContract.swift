extension ServiceContract {
  /// Forwarding of game logs.
  static let gameLogs: ServiceContract = ServiceContract(
    requests: [GameLogsRequest.self],
    replies: [ReplySchema(GameLogsReply.self, "bridge logs")])
}

/// Answered by `GameLogsReply`.
package struct GameLogsRequest: ServiceRequest {
  package static let verb: String = "bridge.logs"

  package init() {}
}
