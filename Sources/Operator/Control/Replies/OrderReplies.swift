/// `mesh-ctl drain --dry-run`, and what `drain` shows before it begins.
package struct DrainPlanReply: Reply, Hashable {
  package static let schemaName = "mesh.drain-plan/1"
  package var schema = DrainPlanReply.schemaName
  package var at: Timestamp
  package var host: HostName
  /// What it owns and holds now.
  package var shards: Int
  package var maps: Int
  package var copies: Int
  /// As the steward sees it; `nil`: it did not answer.
  package var forecast: Forecast?
  /// Why the drain cannot come to its end, in words.
  package var obstacle: String?
  package var steward: HostName?

  package struct Forecast: Codable, Hashable, Sendable {
    /// Whoever gets most maps first.
    package var takers: [Taker]
    /// Who play on what moves.
    package var players: Int
    /// To be copied to others.
    package var bytes: UInt64
    package var seconds: Double
    /// The fullest host's load over its fair share, now and afterwards.
    package var loadBefore: Double
    package var loadAfter: Double
    /// Shards that no other host may own: they stay until one may.
    package var staying: [String]
    /// Shards that have fewer copies afterwards, or copies less far apart.
    package var degraded: [String]

    package init(
      takers: [Taker], players: Int, bytes: UInt64, seconds: Double, loadBefore: Double, loadAfter: Double,
      staying: [String], degraded: [String]
    ) {
      self.takers = takers
      self.players = players
      self.bytes = bytes
      self.seconds = seconds
      self.loadBefore = loadBefore
      self.loadAfter = loadAfter
      self.staying = staying
      self.degraded = degraded
    }
  }

  package struct Taker: Codable, Hashable, Sendable {
    package var host: HostName
    package var shards: Int
    package var maps: Int
    /// That it is sent.
    package var copies: Int
    /// Of its fair share, afterwards; `nil`: it may not own shards.
    package var load: Double?

    package init(host: HostName, shards: Int, maps: Int, copies: Int, load: Double?) {
      self.host = host
      self.shards = shards
      self.maps = maps
      self.copies = copies
      self.load = load
    }
  }

  package init(
    at: Timestamp, host: HostName, shards: Int, maps: Int, copies: Int, forecast: Forecast?, obstacle: String?,
    steward: HostName?
  ) {
    self.at = at
    self.host = host
    self.shards = shards
    self.maps = maps
    self.copies = copies
    self.forecast = forecast
    self.obstacle = obstacle
    self.steward = steward
  }

  /// What no other host can take, a sentence each. Empty if the drain is expected to empty the host.
  package var limits: [String] {
    let staying: [String] = forecast?.staying ?? []
    var sentences: [String] = []
    if !staying.isEmpty {
      let names: String = Plural.named(staying) { $0.printable(limit: 31) }
      sentences.append("no other host may own \(names)")
    }
    if let obstacle { sentences.append(obstacle.printable(limit: 200)) }
    return sentences
  }

  /// Whether the host has nothing left but what `limits` names. An owner also holds a replica of its shard.
  package var hasReachedLimits: Bool {
    guard let forecast, !limits.isEmpty, copies > 0, shards <= forecast.staying.count else { return false }
    return obstacle != nil || copies <= shards
  }
}

/// `mesh-ctl drain`, `undrain`: how far it is. One line each time something changes, the last with `done`.
package struct DrainReply: Reply, Hashable {
  package static let schemaName = "mesh.drain/1"
  package var schema = DrainReply.schemaName
  package var at: Timestamp
  package var host: HostName
  package var draining: Bool
  /// Still there.
  package var shards: Int
  package var copies: Int
  /// At the beginning.
  package var shardsBefore: Int
  package var copiesBefore: Int
  package var done: Bool
  /// Why it does not go on, in words.
  package var waitsFor: String?
  /// Still at its door, if there are any. Once the drain is done, these cannot be moved.
  package var players: Int?

  package init(
    at: Timestamp, host: HostName, draining: Bool, shards: Int, copies: Int, shardsBefore: Int, copiesBefore: Int,
    done: Bool, waitsFor: String? = nil
  ) {
    self.at = at
    self.host = host
    self.draining = draining
    self.shards = shards
    self.copies = copies
    self.shardsBefore = shardsBefore
    self.copiesBefore = copiesBefore
    self.done = done
    self.waitsFor = waitsFor
  }

  /// Tab-separated: host, draining or not, shards and copies that are still there, those at the beginning, what is waited
  /// for.
  package var plain: String {
    let words: [String] = [
      host.shown, draining ? "draining" : "open", "\(shards)", "\(copies)", "\(shardsBefore)", "\(copiesBefore)",
      waitsFor?.printable(limit: 200) ?? "-",
    ]
    return words.joined(separator: "\t") + "\n"
  }
}

/// `mesh-ctl pin`, `unpin`
package struct PinReply: Reply, Hashable {
  package static let schemaName = "mesh.pin/1"
  package var schema = PinReply.schemaName
  package var at: Timestamp
  package var shard: String
  /// Maps that come along.
  package var maps: [String]
  /// `nil`: no longer pinned.
  package var host: HostName?

  package init(at: Timestamp, shard: String, maps: [String], host: HostName?) {
    self.at = at
    self.shard = shard
    self.maps = maps
    self.host = host
  }

  /// Tab-separated: shard, host, maps.
  package var plain: String {
    let names = maps.map { $0.printable(limit: 31) }.joined(separator: ",")
    return "\(shard.printable(limit: 31))\t\(host?.shown ?? "-")\t\(names)\n"
  }
}
