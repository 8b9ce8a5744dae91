extension ServiceContract {
  /// Volunteers' hours, and their rewards.
  static let rewards: ServiceContract = ServiceContract(replies: [], errors: [.hoursUnwritten])
}

extension ErrorCode {
  package static let hoursUnwritten: ErrorCode = ErrorCode(
    "M588", "volunteers' hours wait", "volunteers' hours do not reach the game's database: {reason}",
    help: "mesh-ctl explain M588", severity: .notice,
    """
    Home writes the table p2p_player_hours with the tree's `map_server_` account, which needs SELECT, INSERT, UPDATE \
    and CREATE on that database. No hour is lost: they wait on your class 0 hosts, and home tries again every 5 s.
    """)
}

/// The time that players have spent on a host's map-servers, as the game's database has it.
package struct HostHours: Codable, Hashable, Sendable {
  package var playerSeconds: UInt64
  /// On all hosts that the contributor has ever had. Rewards are paid for these.
  package var contributorSeconds: UInt64

  package init(playerSeconds: UInt64, contributorSeconds: UInt64) {
    (self.playerSeconds, self.contributorSeconds) = (playerSeconds, contributorSeconds)
  }

  /// Rounded down, so that no hour shows before it is due.
  package static func figure(_ seconds: UInt64) -> String { Figures.decimal(Double(seconds / 36) / 100, 2) }

  var parts: [String] {
    [HostHours.figure(playerSeconds) + " player-hours"]
      + (contributorSeconds > playerSeconds ? [HostHours.figure(contributorSeconds) + " with the other hosts"] : [])
  }
}
