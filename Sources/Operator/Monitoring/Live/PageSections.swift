package import Control

/// The top of the page.
package struct Overview: Encodable, Hashable, Sendable {
  let network: String?
  /// Nil while the node does not answer, like all that follows the warnings.
  let host: String?
  let verdict: Verdict
  let warnings: [Warning]
  let hosts: HostCounts?
  let shards: ShardCounts?
  let play: PlayCounts?
  let connections: PlayerConnections?
  let bridge: Verdict?
  let home: HomeStatus?

  package init(_ monitor: Monitor) {
    let status = monitor.observation?.status
    network = monitor.network
    host = status?.own.name
    verdict = monitor.verdict
    warnings = monitor.warnings
    hosts = status?.hosts
    shards = status?.shards
    play = status?.play
    connections = status?.connections
    bridge = monitor.observation?.bridge?.verdict
    home = status?.home
  }
}

package struct FirewallSummary: Encodable, Hashable, Sendable {
  /// False unless the observed host is the active bridge.
  let isActive: Bool
  let checked: UInt64
  let held: Int
  let quarantined: [String]
  let incidents: [Incident]

  package init(_ details: Details) {
    isActive = details.firewall?.active ?? false
    checked = details.firewall?.checked ?? 0
    held = details.firewall?.held ?? 0
    quarantined = (details.firewall?.hosts ?? []).filter(\.quarantined).map(\.host.shown)
    incidents = details.incidents
  }
}

package struct ClientsSummary: Encodable, Hashable, Sendable {
  /// False unless the observed host is the active bridge.
  let isActive: Bool
  let kinds: [ClientsReply.Kind]
  let sources: [ClientsReply.Source]
  let connect: [ClientsReply.ConnectUsers]
  let counts: [ClientsReply.Count]
  let blocked: Int
  let blocks: [ClientsReply.Block]
  let findings: [ClientsReply.Finding]

  package init(_ reply: ClientsReply?) {
    isActive = reply?.view.role == .active
    (kinds, sources, counts) = (reply?.kinds ?? [], reply?.sources ?? [], reply?.counts ?? [])
    (blocked, blocks, connect) = (reply?.blocked ?? 0, reply?.blocks ?? [], reply?.connect ?? [])
    findings = (reply?.findings ?? []).map {
      var finding = $0
      finding.packets = []
      return finding
    }
  }
}

/// What anyone may see. It has no sentence from the node, because sentences can name addresses, hosts and players.
package struct PublicStatus: Encodable, Sendable {
  package enum State: String, Encodable, Sendable {
    case up
    /// Some maps or the bridge cannot be used.
    case partial
    case down
    /// The node does not answer; the game may still run on other hosts.
    case unknown
  }

  package struct Shard: Encodable, Sendable {
    let name: String
    let up: Bool
    let players: Int?
  }

  private static let outages: [ErrorCode] = ErrorCode.homeOutages + [.shardDown, .doorsClosed]

  let schema: String = "mesh.public-status/1"
  let at: Timestamp
  let network: String?
  package let state: State
  let players: Int?
  let shards: [Shard]
  let lastInterruptionAt: Timestamp?

  package init(_ monitor: Monitor, at now: Timestamp) {
    at = now
    network = monitor.network
    players = monitor.observation?.status.play?.online
    shards = monitor.shards.map { Shard(name: $0.name, up: $0.isServed, players: $0.players) }
    lastInterruptionAt = monitor.failovers.all.first { $0.kind != .move }?.startedAt
    let served = shards.count(where: \.up)
    let isBridgeWell =
      (monitor.observation?.bridge?.verdict.health ?? .ok) == .ok
      && !monitor.warnings.contains { $0.isOne(of: PublicStatus.outages) }
    state =
      monitor.observation == nil
      ? .unknown : served == 0 ? .down : served == shards.count && isBridgeWell ? .up : .partial
  }
}
