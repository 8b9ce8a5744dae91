/// The state that the extension keeps for a shard. `mesh-ctl map` includes it as `map_state`.
package struct MapStateReply: Reply, Hashable {
  package static let schemaName: String = "mesh.map-state/1"
  /// Stock rAthena has a few hundred.
  package static let bossLimit: Int = 2_000

  /// What the answering host is for this shard. Only the owner knows lag, restores and reports.
  package enum Source: String, Codable, Sendable, CaseIterable { case owner, replica, none }

  package var schema: String = MapStateReply.schemaName
  package var shard: String
  package var source: Source
  package var bytes: Int = 0
  package var counts: [Count] = []
  package var bosses: [Boss] = []
  /// False while the shard's log refuses the state.
  package var isLogged: Bool?
  /// How long the oldest unreplicated batch has waited, or else how long the latest batch took.
  package var lagSeconds: Double?
  package var lastRestore: Restore?
  /// The extension's latest warnings.
  package var reports: [String] = []

  package init(shard: String, source: Source) { (self.shard, self.source) = (shard, source) }

  package struct Count: Codable, Hashable, Sendable {
    package var type: String
    package var records: Int

    package init(type: String, records: Int) { (self.type, self.records) = (type, records) }
  }

  package struct Boss: Codable, Hashable, Sendable {
    package var map: String
    package var name: String
    /// `nil` while the boss lives.
    package var respawnAt: Timestamp?
    package var hp: UInt64
    package var maximumHp: UInt64
    /// The place is 0,0 until rAthena has chosen one.
    package var x: Int
    package var y: Int

    package init(map: String, name: String, respawnAt: Timestamp?, hp: UInt64, maximumHp: UInt64, x: Int, y: Int) {
      (self.map, self.name, self.respawnAt) = (map, name, respawnAt)
      (self.hp, self.maximumHp, self.x, self.y) = (hp, maximumHp, x, y)
    }
  }

  package struct Restore: Codable, Hashable, Sendable {
    package var at: Timestamp
    package var applied: Int
    package var dropped: Int
    package var seconds: Double
    /// Why only bosses and variables were restored.
    package var reduction: String?

    package init(at: Timestamp, applied: Int, dropped: Int, seconds: Double, reduction: String?) {
      (self.at, self.applied, self.dropped, self.seconds, self.reduction) = (at, applied, dropped, seconds, reduction)
    }
  }
}

/// Whether a host's map-servers have the extension.
package struct HostExtension: Codable, Hashable, Sendable {
  package enum State: String, Codable, Sendable, CaseIterable { case active, absent, mismatch }

  package var host: HostName
  package var state: State
  /// The extension's protocol version.
  package var version: Int?

  package init(host: HostName, state: State, version: Int?) {
    (self.host, self.state, self.version) = (host, state, version)
  }
}
