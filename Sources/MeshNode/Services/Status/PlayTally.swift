package import Control
package import NodeCore
package import Wire

/// Adds up the play reports of hosts for `status`.
package struct PlayTally {
  package struct Shard {
    package let id: ShardID
    package let name: String
    package let owner: HostID?
    package let members: [HostID]
    /// As far as this host can see. The owner's report may still say that it is frozen.
    package let isActing: Bool
    /// As the bridge reports them. They count for the replicas that do not report to this host.
    package let standbys: [HostID]?

    package init(id: ShardID, name: String, owner: HostID?, members: [HostID], isActing: Bool, standbys: [HostID]?) {
      self.id = id
      self.name = name
      self.owner = owner
      self.members = members
      self.isActing = isActing
      self.standbys = standbys
    }
  }

  package private(set) var counts: PlayCounts = PlayCounts()
  /// Frozen players, and those who wait for something that is missing rather than for an ordinary change of shard.
  private var stalled: Int = 0
  private var withoutStandby: [String] = []

  /// Nil if no report shows a game.
  ///
  /// - Parameters:
  ///   - reports: of live hosts.
  ///   - doors: all live hosts with the door role.
  ///   - health: the bridge's counts are newer and cover all doors, so they replace those of the reports.
  package init?(reports: [HostID: PlayReport], shards: [Shard], doors: [HostID: HostName], health: GameHealth? = nil) {
    if let health, !health.troubles.contains(.noBridge) {
      (counts.online, counts.waiting, counts.frozen) = (health.online, health.waiting, health.frozen)
      counts.doorsUnreported = min(health.unreportedDoors, doors.keys.count { health.doors[$0] == nil })
      counts.doors = health.doors.compactMap { host, players in
        doors[host].map { PlayCounts.Door(host: $0, players: players) }
      }
    } else {
      guard reports.values.contains(where: { !$0.shards.isEmpty || $0.entering > 0 }) else { return nil }
      for (host, name) in doors { add(door: name, reports[host], shards, reports) }
    }
    counts.doors.sort { $0.host.shown < $1.host.shown }
    for shard in shards { addStandby(of: shard, reports) }
  }

  package var warnings: [Warning] {
    var warnings: [Warning] = []
    if stalled > 0 {
      warnings.append(Warning(.playersStalled, ["count": "\(stalled)", "all": Plural.of(counts.online, "player")]))
    }
    if !withoutStandby.isEmpty {
      warnings.append(Warning(.standbyMissing, ["shards": Plural.named(withoutStandby) { $0 }]))
    }
    return warnings
  }

  private mutating func add(door: HostName, _ report: PlayReport?, _ shards: [Shard], _ reports: [HostID: PlayReport]) {
    guard let report else { return counts.doorsUnreported += 1 }
    let before = counts.online
    add(waiting: Int(report.entering), isStalled: report.lacksBridge)
    for shard in shards { addPlayers(of: shard, at: report, reports) }
    counts.doors.append(PlayCounts.Door(host: door, players: counts.online - before))
  }

  private mutating func addPlayers(of shard: Shard, at door: PlayReport, _ reports: [HostID: PlayReport]) {
    guard let entry = door.shards[shard.id] else { return }
    // An owner that does not report here is taken to serve.
    let server = shard.owner.flatMap { reports[$0] }.map { $0.shards[shard.id]?.server ?? .absent } ?? .serving
    counts.online += Int(entry.served)
    if !shard.isActing || server == .frozen {
      counts.frozen += Int(entry.served)
      stalled += Int(entry.served)
    }
    add(waiting: Int(entry.waiting), isStalled: door.lacksBridge || !shard.isActing || server != .serving)
  }

  private mutating func add(waiting: Int, isStalled: Bool) {
    counts.online += waiting
    counts.waiting += waiting
    if isStalled { stalled += waiting }
  }

  private mutating func addStandby(of shard: Shard, _ reports: [HostID: PlayReport]) {
    let isLoaded: [Bool?] = shard.members.filter { $0 != shard.owner }.map { heir in
      reports[heir].map { $0.shards[shard.id]?.server == .standby } ?? shard.standbys?.contains(heir)
    }
    if isLoaded.contains(true) {
      counts.shardsWithStandby += 1
    } else if isLoaded.contains(nil) {
      counts.shardsUnreported += 1
    } else {
      counts.shardsWithoutStandby += 1
      withoutStandby.append(shard.name)
    }
  }
}
