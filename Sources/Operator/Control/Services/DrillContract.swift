extension ServiceContract {
  /// Drills: planned crashes of a map-server.
  static let drills: ServiceContract = ServiceContract(
    requests: [DrillRequest.self, DrillHistoryRequest.self, DrillScheduleRequest.self],
    replies: [
      ReplySchema(DrillReply.self, "drill run"), ReplySchema(DrillsReply.self, "drill history", "drill schedule"),
    ],
    errors: [.drillRefused])
}

/// Kills the map-server of a shard. Answered by `DrillReply`, when all players are back or a minute is over.
package struct DrillRequest: ServiceRequest {
  package static let verb: String = "drill.run"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  /// A shard or one of its maps. Without a name, the node chooses the shard.
  package let name: String?

  package init(name: String?) { self.name = name }

  package func validate() throws(Fault) { try validate(name: name) }
}

/// Answered by `DrillsReply`.
package struct DrillHistoryRequest: ServiceRequest {
  package static let verb: String = "drill.history"
  package static let isForBridge: Bool = true

  package init() {}
}

/// Sets the time of the daily drill. Answered by `DrillsReply`.
package struct DrillScheduleRequest: ServiceRequest {
  package static let verb: String = "drill.schedule"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  /// Of the day, by the bridge's clock. `nil` ends the daily drill.
  package let minute: Int?

  package init(minute: Int?) { self.minute = minute }

  package func validate() throws(Fault) {
    guard (0..<1_440).contains(minute ?? 0) else {
      throw Fault(.badRequest, ["reason": "`minute` is no minute of a day"])
    }
  }
}

extension ErrorCode {
  package static let drillRefused: ErrorCode = ErrorCode(
    "M151", "drill refused", "the drill did not run: {reason}", help: "mesh-ctl bridge status",
    """
    Drills run one at a time, and need a standby map-server for the shard on another host. \
    `supervisor.warm_standby` controls standbys; `mesh-ctl bridge status` lists them.
    """)
}
