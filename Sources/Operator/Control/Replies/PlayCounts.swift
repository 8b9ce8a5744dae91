/// What players experience, according to the serving bridge. Without one, according to the hosts that report to this one.
package struct PlayCounts: Codable, Hashable, Sendable {
  /// Connected to a door, including the waiting and the frozen.
  package var online: Int = 0
  /// Without a map-server, for example during a change of shard or a failover.
  package var waiting: Int = 0
  /// On a map-server that is paused or whose host is down.
  package var frozen: Int = 0
  /// The doors whose players are counted, by name.
  package var doors: [Door] = []
  /// Live doors whose players are not counted, because they do not report to this host.
  package var doorsUnreported: Int = 0
  /// Shards with a loaded standby, without one, and with replicas that do not report to this host.
  package var shardsWithStandby: Int = 0
  package var shardsWithoutStandby: Int = 0
  package var shardsUnreported: Int = 0

  package struct Door: Codable, Hashable, Sendable {
    package var host: HostName
    package var players: Int

    package init(host: HostName, players: Int) {
      self.host = host
      self.players = players
    }
  }

  package init() {}

  var plain: [(String, String)] {
    [
      ("players_online", online), ("players_waiting", waiting), ("players_frozen", frozen), ("doors", doors.count),
      ("doors_unreported", doorsUnreported), ("shards_with_standby", shardsWithStandby),
      ("shards_without_standby", shardsWithoutStandby), ("shards_unreported", shardsUnreported),
    ].map { ($0.0, "\($0.1)") }
  }

  package func lines(for terminal: Terminal) -> String {
    let counts = [(online, "online"), (waiting, "waiting"), (frozen, "frozen")]
    let named = Plural.named(doors) { "\($0.host.shown.printable(limit: 31)) \(terminal.number($0.players))" }
    let shards = Plural.of(shardsWithStandby + shardsWithoutStandby + shardsUnreported, "shard")
    return terminal.field("players", [counts.map { "\(terminal.number($0.0)) \($0.1)" }.joined(separator: "  ")])
      + terminal.field(
        "doors",
        [
          doors.isEmpty && doorsUnreported == 0 ? "none" : named,
          doorsUnreported > 0 ? "\(doorsUnreported) not reporting here" : "",
        ])
      + terminal.field(
        "standbys",
        ["for \(shardsWithStandby) of \(shards)", shardsUnreported > 0 ? "\(shardsUnreported) unknown" : ""])
  }
}
