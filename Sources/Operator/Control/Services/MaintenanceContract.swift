extension ServiceContract {
  /// The stop of the whole game.
  static let maintenance: ServiceContract = ServiceContract(
    requests: [StopGameRequest.self, StartGameRequest.self, MaintenanceRequest.self],
    replies: [ReplySchema(MaintenanceReply.self, "stop", "start")], errors: [.gameStopped])
}

/// Answered by `MaintenanceReply`.
package struct StopGameRequest: ServiceRequest {
  package static let verb: String = "game.stop"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true
  /// A client shows little more in one announcement.
  package static let messageLimit: Int = 160

  /// For which the players are warned.
  package let seconds: UInt64
  package let message: String

  package init(seconds: UInt64, message: String) { (self.seconds, self.message) = (seconds, message) }

  package func validate() throws(Fault) {
    guard seconds <= 86_400 else { throw Fault(.badRequest, ["reason": "the time is more than 24 hours"]) }
    guard message.utf8.count <= StopGameRequest.messageLimit, !message.utf8.contains(where: { $0 < 0x20 }) else {
      let reason: String = "the message is not one line of at most \(StopGameRequest.messageLimit) bytes"
      throw Fault(.badRequest, ["reason": reason])
    }
  }
}

/// Also cancels a stop that is only announced. Answered by `MaintenanceReply`.
package struct StartGameRequest: ServiceRequest {
  package static let verb: String = "game.start"
  package static let isForBridge: Bool = true
  package static let changesSomething: Bool = true

  package init() {}
}

/// Answered by `MaintenanceReply`.
package struct MaintenanceRequest: ServiceRequest {
  package static let verb: String = "game.state"
  package static let isForBridge: Bool = true

  package init() {}
}

package struct MaintenanceReply: Reply, Hashable {
  package enum State: String, Codable, Hashable, Sendable, CaseIterable {
    case running
    /// Players are warned, and play on.
    case announced
    /// Players log out, the map-servers end, and the database gets the last saves.
    case stopping
    case stopped
  }

  /// A character, or anything else that the database lacks.
  package struct Missing: Codable, Hashable, Sendable {
    package var sentence: String
    /// Present if waiting may not help.
    package var command: String?

    package init(_ sentence: String, command: String? = nil) { (self.sentence, self.command) = (sentence, command) }
  }

  /// Of `missing`. The last entry then counts the rest.
  package static let missingLimit: Int = 100
  package static let schemaName: String = "mesh.maintenance/1"
  package var schema: String = MaintenanceReply.schemaName
  package var state: State
  /// Only while the game is stopping.
  package var missing: [Missing]?

  package init(_ state: State, missing: [Missing]? = nil) { (self.state, self.missing) = (state, missing) }
}

extension ErrorCode {
  package static let gameStopped: ErrorCode = ErrorCode(
    "M421", "game stopped", "the game is stopped for maintenance", help: "mesh-ctl start", severity: .unhealthy,
    """
    After `mesh-ctl stop`, nobody can log in and no map-server runs, also after a reboot. The nodes, the database, the \
    login-server and the char-server keep running. Edit characters only after `mesh-ctl stop` has succeeded. If it has \
    failed or was interrupted, repeat it: it names those whom the database still lacks.
    """)
}
