import Control

/// The body of `/metrics`. A figure that the node does not know has no sample.
package struct MeshMetrics {
  private var out: MetricsText = MetricsText()

  package var text: String { out.text }

  package init(_ monitor: Monitor, counts: DashboardCounts) {
    addVerdict(monitor)
    addMesh(monitor.observation?.status, ring: monitor.details.ring)
    addNode(monitor.observation?.status)
    addHome(monitor.observation?.status.home)
    addHosts(monitor.observation?.members.members ?? [])
    addShards(monitor.shards, monitor.failoverCounts)
    addBridge(monitor.observation?.bridge, monitor.details.firewall)
    addClients(monitor.details.clients.flatMap { $0.view.role == .active ? $0 : nil })
    addDashboard(monitor.forecast, counts)
  }

  private mutating func addVerdict(_ monitor: Monitor) {
    out.gauge("mesh_node_up", "1 if the node answers the dashboard.", (monitor.observation != nil).metric)
    let health = Health.allCases.firstIndex(of: monitor.verdict.health)
    out.gauge("mesh_health", "The verdict: 0 OK, 1 degraded, 2 unhealthy.", health?.metric)
    let codes = Dictionary(grouping: monitor.warnings, by: \.code).sorted { $0.key < $1.key }
    out.gauge(
      "mesh_warnings", "Current warnings by error code.", codes.map { ([("code", $0.key)], $0.value.count.metric) })
  }

  private mutating func addMesh(_ status: StatusReply?, ring: RingReply?) {
    let (hosts, shards, play) = (status?.hosts, status?.shards, status?.play)
    out.gauge(
      "mesh_members", "Hosts by state.",
      Self.by(
        "state",
        [
          "alive": hosts?.alive, "suspect": hosts?.suspect, "dead": hosts?.dead, "left": hosts?.left,
          "revoked": hosts?.revoked,
        ]))
    out.gauge(
      "mesh_view_differing_seconds", "How long hosts have disagreed about the members.", status?.view.differingSeconds)
    out.gauge("mesh_maps", "Maps of the active world.", shards?.maps.metric)
    out.gauge(
      "mesh_maps_unserved", "Maps without an owner, or paused.",
      shards.map { $0.maps.metric - $0.mapsOwned.metric + $0.mapsHeld.metric })
    out.gauge("mesh_shards_under_replicated", "Shards with fewer replicas than wanted.", shards?.shardsShort.metric)
    out.gauge("mesh_shards_without_standby", "Shards without a loaded standby.", play?.shardsWithoutStandby.metric)
    out.gauge("mesh_ring_imbalance_ratio", "The highest load per weight, over the mean.", ring?.maxOverMean)
    out.gauge("mesh_players", "Players connected to any door.", play?.online.metric)
    out.gauge(
      "mesh_players_stalled", "Players without a running map-server.",
      Self.by("state", ["waiting": play?.waiting, "frozen": play?.frozen]))
  }

  private mutating func addNode(_ status: StatusReply?) {
    let own = status?.own
    out.gauge(
      "mesh_node_info", "Always 1; the labels describe the node.",
      status.map { [([("network", $0.network.name), ("host", $0.own.name), ("version", $0.own.version)], 1)] } ?? [])
    out.gauge("mesh_node_uptime_seconds", "Time since the node started.", own?.uptimeSeconds)
    out.gauge("mesh_node_resident_bytes", "The node's resident memory.", own?.residentBytes.metric)
    out.gauge(
      "mesh_node_longest_turn_seconds", "The longest turn of the node's event loop in a minute.",
      own?.longestTurnCause.map { [([("cause", $0)], own?.longestTurnSeconds)] } ?? [])
    out.counter(
      "mesh_node_network_bytes_total", "The node's traffic with other hosts.",
      Self.by("direction", ["received": own?.receivedBytes, "sent": own?.sentBytes]))
    let door = status?.connections
    out.gauge(
      "mesh_door_connections", "Players at this host's door, by connection quality.",
      status == nil
        ? [] : Self.by("quality", ["good": door?.good ?? 0, "fair": door?.fair ?? 0, "poor": door?.poor ?? 0]))
    out.gauge("mesh_door_rtt_median_seconds", "The median round trip of this door's players.", door?.rttMedianSeconds)
    out.gauge("mesh_door_rtt_high_seconds", "The 95th percentile of those round trips.", door?.rttHighSeconds)
    out.gauge("mesh_door_resent_ratio", "The share of TCP segments resent to this door's players.", door?.resentRatio)
  }

  private mutating func addHome(_ home: HomeStatus?) {
    let hosts = home?.hosts ?? []
    func label(_ entry: HomeStatus.Host) -> (String, String) { ("host", entry.host.shown) }
    out.gauge(
      "mesh_home_role", "Always 1; the labels name a home candidate and its role.",
      hosts.map { ([label($0), ("role", $0.role.rawValue)], 1) })
    out.gauge("mesh_home_term", "Rises with each change of home.", home.map { Double($0.term) })
    out.gauge(
      "mesh_home_replica_lag_seconds", "The age of the oldest write that a replica lacks.",
      hosts.map { ([label($0)], $0.lagSeconds) })
    out.gauge(
      "mesh_home_replica_lag_writes", "The transactions that a replica lacks.",
      hosts.map { ([label($0)], $0.lagWrites?.metric) })
  }

  private mutating func addHosts(_ members: [MemberReport]) {
    // Names need not be unique.
    let expected = members.filter { $0.isLive || $0.state == .dead }.map {
      ([("host", $0.host.shown), ("id", $0.id)], $0)
    }
    func live(_ figure: (MemberReport) -> Double?) -> [MetricsText.Sample] {
      expected.map { ($0.0, $0.1.isLive ? figure($0.1) : nil) }
    }
    out.gauge(
      "mesh_host_up", "1 if the host is alive or suspect, 0 if it is dead.", expected.map { ($0.0, $0.1.isLive.metric) }
    )
    out.gauge("mesh_host_cpu_ratio", "CPU use of the machine.", live(\.cpuRatio))
    out.gauge("mesh_host_memory_ratio", "Memory use of the machine.", live(\.memoryRatio))
    out.gauge("mesh_host_loop_lag_seconds", "The worst delay of the host's event loop in 5 s.", live(\.loopLagSeconds))
    out.gauge("mesh_host_rtt_seconds", "The round trip from this node.", live(\.rttSeconds))
    out.gauge("mesh_host_loss_ratio", "The share of recent probes from this node that were lost.", live(\.lossRatio))
    out.gauge(
      "mesh_host_rating", "The score that home gives the host, 0 to 100.", live { $0.rating?.score.metric })
    out.gauge("mesh_host_maps", "Maps that the host owns.", live { $0.maps?.metric })
    out.gauge(
      "mesh_host_certificate_expiry_timestamp_seconds", "When the host's certificate expires.",
      live { $0.certificateNotAfter?.seconds.metric })
  }

  private mutating func addShards(_ shards: [ShardRow], _ failovers: FailoverCounts) {
    func each(_ figure: (ShardRow) -> Double?) -> [MetricsText.Sample] {
      shards.map { ([("shard", $0.name)], figure($0)) }
    }
    out.gauge("mesh_shard_served", "1 if the shard is served.", each(\.isServed.metric))
    out.gauge("mesh_shard_players", "Players on the shard.", each { $0.players?.metric })
    out.gauge("mesh_shard_replicas", "In-sync replicas, including the owner.", each(\.replicas.metric))
    out.gauge("mesh_shard_standbys", "Loaded standby map-servers.", each { $0.standbys?.count.metric })
    out.counter(
      "mesh_failovers_total", "Failovers, planned moves and other outages of shards.",
      Failover.Kind.allCases.map { ([("kind", $0.rawValue)], failovers.byKind[$0, default: 0].metric) })
    out.histogram(
      "mesh_outage_seconds", "How long shards were seen without service, except in planned moves.", failovers.outages)
  }

  private mutating func addBridge(_ bridge: BridgeReply?, _ firewall: FirewallReply?) {
    out.gauge(
      "mesh_bridge_char_server_up", "1 if this bridge is linked to the char-server.", bridge?.charServer?.linked.metric)
    out.gauge(
      "mesh_bridge_waiting_frames", "Frames that this bridge keeps for the char-server.",
      bridge?.charServer.map { _ in (bridge?.waiting?.frames ?? 0).metric })
    out.gauge(
      "mesh_bridge_outbox_saves", "Saves of this host that the char-server has not confirmed.",
      bridge?.outbox.saves.metric)
    out.counter(
      "mesh_bridge_refused_frames_total", "Frames of map-servers that were refused.",
      RefusalReason.allCases.map { reason in
        ([("reason", reason.rawValue)], bridge.map { ($0.refused.first { $0.reason == reason }?.count ?? 0).metric })
      })
    out.counter(
      "mesh_firewall_checks_total", "Saves, mails, auctions and bids checked.", [([], firewall?.checked.metric)])
    out.gauge("mesh_firewall_held_saves", "Saves that wait for the operator.", firewall?.held.metric)
    out.gauge(
      "mesh_firewall_quarantined_hosts", "Hosts in quarantine.", firewall?.hosts.count(where: \.quarantined).metric)
  }

  private mutating func addClients(_ clients: ClientsReply?) {
    let kinds = clients?.kinds ?? []
    out.counter(
      "mesh_client_packets_total", "Packets from clients at all map doors.",
      kinds.map { ([("kind", $0.kind)], $0.packets.metric) })
    out.counter(
      "mesh_client_bytes_total", "Bytes from clients at all map doors.",
      kinds.map { ([("kind", $0.kind)], $0.bytes.metric) })
    out.counter(
      "mesh_client_failed_checks_total", "Failed client checks at all doors.",
      (clients?.counts ?? []).map { ([("check", $0.check)], $0.count.metric) })
    out.gauge("mesh_client_blocks", "Blocked accounts and addresses.", clients?.blocked.metric)
  }

  private mutating func addDashboard(_ forecast: ForecastReply?, _ counts: DashboardCounts) {
    out.gauge("mesh_forecast_ready", "1 if there is enough history for a forecast.", (forecast?.ready ?? false).metric)
    out.gauge(
      "mesh_forecast_findings", "Expected shortages, and unusual figures of hosts.",
      Self.by(
        "kind",
        [
          "shortage": forecast?.outlooks.count { $0.reachesLimitAt != nil } ?? 0,
          "anomaly": forecast?.anomalies.count ?? 0,
        ]))
    out.gauge("mesh_dashboard_streams", "Open pages and event streams.", counts.streams.metric)
    out.counter(
      "mesh_dashboard_refusals_total", "Connections and streams refused at a limit.", [([], counts.refusals.metric)])
    out.counter(
      "mesh_dashboard_notices_total", "Notices for hooks, counted once for each hook.",
      Self.by("result", ["delivered": counts.noticesDelivered, "dropped": counts.noticesDropped]))
  }

  private static func by<Count: BinaryInteger>(_ label: String, _ counts: KeyValuePairs<String, Count?>) -> [MetricsText
    .Sample]
  {
    counts.map { ([(label, $0.key)], $0.value?.metric) }
  }
}

extension BinaryInteger {
  fileprivate var metric: Double { Double(self) }
}

extension Bool {
  fileprivate var metric: Double { self ? 1 : 0 }
}
