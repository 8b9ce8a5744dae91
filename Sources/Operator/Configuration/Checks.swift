/// What single values cannot tell: settings that do not go together, or not with this machine.
struct Checks {
  /// The settings of each error that a shared value can cause. If either of two values could wait, the first does:
  /// a wrong alarm or a spare replica does less harm than a wrong failover or a write with too few copies.
  static let sharedCauses: [MessageCode: [String]] = [
    .encryptionOff: ["network.encryption"],
    .failoverTooShort: ["map_settings.failover_timeout", "network.profile"],
    .moreMinimumThanCopies: ["map_settings.replication_factor", "map_settings.min_replication"],
  ].mapValues { $0.map { Schema.root + "." + $0 } }

  let layers: Layers
  let settings: Settings
  let surroundings: Surroundings

  func run() -> [Message] {
    encryption() + ports() + failover() + copies() + database() + connections() + strayEnds()
  }

  /// Only a warning, because a node may already keep its data under such a name.
  private func strayEnds() -> [Message] {
    Schema.settings.enumerated().compactMap { index, setting -> Message? in
      let texts: [String] =
        switch layers.assigned[index]?.value {
        case .text(let text)?: [text]
        case .texts(let texts)?: texts
        default: []
        }
      guard texts.contains(where: TypedLine.hasStrayEnds) else { return nil }
      return message(
        .warning, .badPath, setting.path, "the quote or space at the start or end is part of this path",
        help: "remove it; only straight double quotes enclose a value")
    }
  }

  private func encryption() -> [Message] {
    guard !settings.network.encrypts else { return [] }
    return [
      message(
        .error, .encryptionOff, "network.encryption", "encryption cannot be switched off",
        help: "write `encryption: yes`, or leave it out")
    ]
  }

  private func ports() -> [Message] {
    let count = settings.network.ports.count
    let runsMapServers = !settings.supervisor.rathenaDirectory.isEmpty
    let needed = runsMapServers ? 3 : 2
    if count < needed {
      return [
        message(
          .error, .tooFewPorts, "network.port_range",
          "\(count == 1 ? "one port is" : "\(count) ports are") too few: the first is for the mesh, the second for the door"
            + (runsMapServers ? ", and map-servers use the others plus 10,000" : ""),
          help: "write a range of \(needed) or more, as in `7000-7999`")
      ]
    }
    if let servers = surroundings.mapServers, servers > count - 2 {
      return [
        message(
          .warning, .fewerPortsThanServers, "network.port_range",
          "\(servers) map-servers need a port each, and the range leaves \(count - 2) for them",
          help: "make the range larger by \(servers - count + 2)")
      ]
    }
    return []
  }

  private func failover() -> [Message] {
    let profile = settings.network.profile
    let bound = profile.takeoverBound
    guard settings.maps.failoverTimeout < bound else { return [] }
    let figure = Quantity.time.text(Int(clamping: bound.nanoseconds))
    // Rounded up to whole seconds, as people write it.
    let seconds = bound.seconds + (bound.nanoseconds % 1_000_000_000 == 0 ? 0 : 1)
    return [
      message(
        .error, .failoverTooShort, "map_settings.failover_timeout",
        "with profile `\(profile.rawValue)` a failover may last \(figure), and the alarm would ring before",
        help: "write `failover_timeout: \(seconds)` or more")
    ]
  }

  private func copies() -> [Message] {
    let maps = settings.maps
    if maps.minimumReplication > maps.replicationFactor {
      return [
        message(
          .error, .moreMinimumThanCopies, "map_settings.min_replication", or: "map_settings.replication_factor",
          "min_replication is \(maps.minimumReplication), but only \(maps.replicationFactor) replicas are wanted (replication_factor)",
          help: "raise replication_factor or lower min_replication")
      ]
    }
    if let hosts = surroundings.admittedHosts, hosts < maps.minimumReplication {
      let copies = hosts == 1 ? "1 replica" : "\(hosts) replicas"
      return [
        message(
          .warning, .copyMissing, "map_settings.min_replication",
          "\(copies) until \(hosts == 1 ? "a second host joins" : "more hosts join"): min_replication is \(maps.minimumReplication)",
          help: "nothing to do for one host alone; `mesh-ctl invite` lets another in")
      ]
    }
    return []
  }

  private func database() -> [Message] {
    guard case .mariadb = settings.bridge.database, settings.bridge.databaseUser.isEmpty else { return [] }
    return [
      message(
        .error, .incomplete, "bridge.database", "a MariaDB server needs `database_user`, which is not set",
        help: "write `database_user: NAME` in section `bridge`")
    ]
  }

  /// Open files that a node needs besides players' connections: links, transfers, logs, sockets.
  private static var otherFiles: Int { 256 }

  private func connections() -> [Message] {
    guard let limit = surroundings.openFileLimit else { return [] }
    let needed = settings.network.maximumConnections + Checks.otherFiles
    guard needed > limit else { return [] }
    return [
      message(
        .warning, .moreConnectionsThanFiles, "network.max_connections",
        "\(settings.network.maximumConnections) connections need about \(needed) open files, and this process may have \(limit)",
        help: "raise the limit (`LimitNOFILE=\(needed)` in the unit, `ulimit -n \(needed)`), or lower max_connections")
    ]
  }

  /// Where the setting was set; of two that belong together where the one that was set is.
  private func message(
    _ severity: Message.Severity, _ code: MessageCode, _ path: String, or second: String? = nil, _ text: String,
    help: String
  ) -> Message {
    var message = Message(severity: severity, code: code, text: text, help: help)
    let spots = [path, second].compactMap { path -> Layers.Spot? in
      guard let path, let setting = Schema.setting(path), let index = Schema.indices[setting.path] else { return nil }
      return layers.assigned[index]?.spots.last
    }
    if let spot = spots.first {
      let source = layers.texts[spot.text]
      message.place = source.place(of: spot.span.lowerBound)
      message.excerpt = source.excerpt(of: spot.span)
    }
    return message
  }
}
