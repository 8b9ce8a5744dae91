/// `mesh-ctl deploy --status`: how far hosts are with the game's files. The serving bridge lists all hosts that run
/// map-servers; another host lists itself.
package struct GameFilesReply: Reply, Hashable {
  package struct Host: Codable, Hashable, Sendable {
    package var host: HostName
    /// The host installs deployed files by itself.
    package var receives: Bool
    /// The active world, and the installed release. 0: none.
    package var world: UInt64 = 0
    package var release: UInt64 = 0
    /// Of the current download.
    package var fetchedBytes: UInt64 = 0
    package var wantedBytes: UInt64 = 0
    /// Map-servers that serve players with older files.
    package var outdatedServers: Int = 0
    package var problem: String?
    /// Why the host keeps only replicas, and gets no files. Only that host says it.
    package var exclusion: String?

    package init(host: HostName, receives: Bool) { (self.host, self.receives) = (host, receives) }
  }

  package static let schemaName: String = "mesh.game-files/1"
  package var schema: String = GameFilesReply.schemaName
  /// This host is the serving bridge, from which the others download.
  package var isSource: Bool
  /// This host comes first.
  package var hosts: [Host]

  package init(isSource: Bool, hosts: [Host]) { (self.isSource, self.hosts) = (isSource, hosts) }
}

/// What only the serving bridge knows about the cost of a deploy.
package struct DeployCostReply: Reply, Hashable {
  package static let schemaName: String = "mesh.deploy-cost/1"
  package var schema: String = DeployCostReply.schemaName
  package var isAtWar: Bool?
  /// Always empty. The `mesh-ctl` of 0.5.0 needs the field, and later ones do not.
  private var hostsWithoutExtension: [HostName]? = []

  package init(isAtWar: Bool) { self.isAtWar = isAtWar }
}

/// What a deploy does to the running game.
package struct DeployCost: Codable, Hashable, Sendable {
  package enum Method: String, Codable, Hashable, Sendable, CaseIterable { case keep, reload, replace }

  package var method: Method
  package var reason: String
  package var mapServers: Int
  /// How many of them have no standby on another host.
  package var withoutStandby: Int
  /// How many shards are joined to others. Absent if none.
  package var joinedShards: Int?
  package var players: Int
  /// Absent if unknown.
  package var isAtWar: Bool?

  package init(_ method: Method, reason: String, mapServers: Int, withoutStandby: Int, players: Int, isAtWar: Bool?) {
    (self.method, self.reason, self.mapServers) = (method, reason, mapServers)
    (self.withoutStandby, self.players, self.isAtWar) = (withoutStandby, players, isAtWar)
  }

  package var text: String {
    let servers = Plural.of(mapServers, "map-server")
    let (action, effect): (String, String) =
      switch method {
      case .keep: ("keep \(servers) running", "they notice nothing")
      case .reload: ("reload in place on \(servers)", "dialogues with edited NPCs end")
      case .replace: ("replace \(servers)", "each sees a loading screen")
      }
    let war = isAtWar.map { $0 ? "A WAR OF EMPERIUM IS RUNNING" : "none is running" } ?? "unknown"
    return "Plan:    \(action), because \(reason)\nPlayers: \(players) online; \(effect)\n"
      + "Pause:   \(pause)\nWar:     \(war)\n"
  }

  private var pause: String {
    switch method {
    case .keep: "none"
    case .reload: "under 1 s"
    case .replace where joinedShards != nil: "a few seconds in the joined shards, while their map-servers stop in turn"
    case .replace where withoutStandby == 0: "under 1 s, because standbys load first"
    case .replace:
      "under 1 s if memory lets the new map-servers load first; otherwise a whole start, for "
        + "\(Plural.of(withoutStandby, "shard")) without a standby"
    }
  }
}

/// `mesh-ctl deploy`
package struct DeployReply: Reply, Hashable {
  package static let schemaName: String = "mesh.deploy/1"
  package var schema: String = DeployReply.schemaName
  /// False with `--dry-run`, and without changes.
  package var applied: Bool = false
  package var version: UInt64
  /// One line for each file or setting.
  package var changes: [String] = []
  /// Absent without changes, and with `--discard`.
  package var cost: DeployCost?
  package var result: String = ""
  package var notes: [String] = []

  package init(version: UInt64) { self.version = version }

  package var text: String { result + "\n" + notes.map { "  \($0)\n" }.joined() }
}
