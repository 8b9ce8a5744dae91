package import Control
package import Logging
package import Wire

/// Something that happened, ready to be told: to the event log, to the log, and, where it matters, to the exit code.
package struct Announcement {
  package var name: EventName
  var level: Logger.Level
  package var health: Health = .ok
  /// The host that it is about.
  package var subject: HostID?
  /// One sentence for people. Peers' addresses stand in `address` instead.
  package var text: String
  /// Shown in logs at level debug only.
  package var address: Endpoint?
  package var code: ErrorCode?

  package init(
    name: EventName, level: Logger.Level, health: Health = .ok, subject: HostID? = nil, text: String,
    address: Endpoint? = nil, code: ErrorCode? = nil
  ) {
    (self.name, self.level, self.health, self.subject) = (name, level, health, subject)
    (self.text, self.address, self.code) = (text, address, code)
  }
}

extension EventName {
  static let nodeStopped: EventName = EventName(rawValue: "node.stopped")
  static let nodeNameUnresolved: EventName = EventName(rawValue: "node.name.unresolved")
  package static let bridgeLimit: EventName = EventName(rawValue: "bridge.limit")
  package static let doorRefused: EventName = EventName(rawValue: "door.refused")
  package static let playerLost: EventName = EventName(rawValue: "player.lost")
}
