/// How a drill went: a map-server was killed on purpose while people played.
package struct DrillReport: Codable, Hashable, Sendable {
  /// The time from the start of the drill until a player's client had loaded the map and was answered again.
  package struct Silence: Codable, Hashable, Sendable {
    /// Players whose door has reported that time.
    package var measured: Int
    /// Players who still had no answer at the end.
    package var unanswered: Int
    package var medianSeconds: Double?
    package var longestSeconds: Double?

    package init(seconds: [Double], unanswered: Int) {
      let sorted = seconds.sorted()
      (measured, self.unanswered) = (sorted.count, unanswered)
      (medianSeconds, longestSeconds) = (sorted.isEmpty ? nil : sorted[sorted.count / 2], sorted.last)
    }
  }

  package var at: Timestamp
  package var shard: String
  /// Whose map-server was killed.
  package var host: HostName
  /// Whose map-server plays now; `nil`: nobody's.
  package var next: HostName?
  /// In the game when it began.
  package var players: Int
  /// Of these, who plays again without having lost the connection.
  package var returned: Int
  /// Who left the game or was dropped; the others still waited at the end.
  package var lost: Int
  /// How long players had no map-server.
  package var medianSeconds: Double?
  package var longestSeconds: Double?
  /// How old the newest save of a player was at most: what he may have lost.
  package var oldestSaveSeconds: Double
  /// True unless an earlier release has stored the drill. An old save then only means that its player was idle.
  package var savesEveryChange: Bool?
  /// Nil for a drill of an earlier release.
  package var silence: Silence?

  package init(
    at: Timestamp, shard: String, host: HostName, next: HostName?, players: Int, returned: Int, lost: Int,
    medianSeconds: Double?, longestSeconds: Double?, oldestSaveSeconds: Double
  ) {
    self.at = at
    self.shard = shard
    self.host = host
    self.next = next
    self.players = players
    self.returned = returned
    self.lost = lost
    self.medianSeconds = medianSeconds
    self.longestSeconds = longestSeconds
    self.oldestSaveSeconds = oldestSaveSeconds
  }

  /// `all 12 players played on after 41 ms at most`
  package var sentence: String {
    guard next != nil else { return "the shard has no map-server after a minute" }
    guard players > 0 else { return "nobody was there; another map-server plays" }
    let seconds = [longestSeconds, silence?.longestSeconds].compactMap(\.self).max()
    let longest = seconds.map { " after \(Figures.short($0)) at most" } ?? ""
    guard playing < players else {
      return "\(players == 1 ? "the only player" : "all \(players) players") played on\(longest)"
    }
    let waiting = players - returned - lost
    return "\(playing) of \(Plural.of(players, "player")) played on\(playing > 0 ? longest : "")"
      + (lost > 0 ? "; \(lost) left the game" : "")
      + (waiting > 0 ? "; \(waiting) still had no map-server after a minute" : "")
      + (playing < returned ? "; \(returned - playing) still had no answer after a minute" : "")
  }

  /// Those who have a map-server again, without those whom it has not answered.
  var playing: Int { min(returned, max(0, players - lost - (silence?.unanswered ?? 0))) }

  package var health: Health { next == nil ? .unhealthy : playing == players ? .ok : .degraded }
}

/// `mesh-ctl drill run`.
package struct DrillReply: Reply, Hashable {
  package static let schemaName = "mesh.drill/1"
  package var schema = DrillReply.schemaName
  package var drill: DrillReport

  package init(_ drill: DrillReport) { self.drill = drill }
}

/// `mesh-ctl drill history` and `drill schedule`.
package struct DrillsReply: Reply, Hashable {
  package static let schemaName = "mesh.drills/1"
  package var schema = DrillsReply.schemaName
  package var at: Timestamp
  /// The minute of each day, by the bridge's clock, at which one begins by itself; `nil`: none does.
  package var minute: Int?
  /// The latest ones, oldest first.
  package var drills: [DrillReport]

  package init(at: Timestamp, minute: Int?, drills: [DrillReport]) {
    self.at = at
    self.minute = minute
    self.drills = drills
  }
}
