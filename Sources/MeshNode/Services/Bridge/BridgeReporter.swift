package import Control
package import NodeCore
package import NodeRuntime
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
package import Wire

/// How the bridge, its map-servers and players stand, as people are told.
package struct BridgeReporter {
  package var now: Now
  package var own: HostID
  package var sight: RathenaSight
  package var notes: BridgeNotes
  /// Map-servers that this host runs or should run.
  package var processes: [MapServerReport] = []
  /// Where the char-server is, as it is configured.
  package var charServer: String
  /// False on a standby home, which starts its char-server only when it takes over.
  package var expectsCharServer: Bool = true
  package var hosts: (HostID) -> HostName
  package var shards: (ShardID) -> Shard

  package struct Shard {
    package var name: String
    package var maps: Int

    package init(name: String, maps: Int) {
      self.name = name
      self.maps = maps
    }
  }

  package init(
    now: Now, own: HostID, sight: RathenaSight, notes: BridgeNotes, charServer: String,
    hosts: @escaping (HostID) -> HostName, shards: @escaping (ShardID) -> Shard
  ) {
    self.now = now
    self.own = own
    self.sight = sight
    self.notes = notes
    self.charServer = charServer
    self.hosts = hosts
    self.shards = shards
  }

  var at: Timestamp { Timestamp(nanoseconds: now.wall) }

  var view: BridgeView {
    BridgeView(
      host: hosts(own), role: sight.isActive ? .active : sight.multiplexer == nil ? .none : .standby,
      bridge: sight.bridge.map(hosts))
  }

  /// That of the bridge which serves: it knows of all hosts.
  var bridge: Multiplexer? { sight.isActive ? sight.multiplexer : nil }

  // MARK: status

  package var status: BridgeReply {
    BridgeReply(
      at: at, view: view, activeSince: notes.activeSince.map(Timestamp.init(nanoseconds:)),
      charServer: expectsCharServer ? sight.multiplexer.map(link) : nil, servers: bridge.map(servers) ?? ownServers,
      maps: sight.multiplexer.map { multiplexer in
        let counts = multiplexer.mapCounts
        return BridgeReply.Maps(world: counts.world, announced: counts.announced, leftOut: counts.leftOut)
      }, rates: rates, refused: refused, waiting: waiting, outbox: outbox,
      outOfReach: sight.runsMapServers && sight.bridge != nil && !sight.isBridgeReached)
  }

  private func link(_ multiplexer: Multiplexer) -> BridgeReply.CharServer {
    BridgeReply.CharServer(
      address: charServer, linked: multiplexer.isLinked, since: Timestamp(nanoseconds: notes.charServerSince),
      heardSecondsAgo: multiplexer.charServerHeard.map { Double(now.monotonic &- min($0, now.monotonic)) / 1e9 },
      trouble: multiplexer.isLinked ? nil : notes.trouble)
  }

  private func servers(_ multiplexer: Multiplexer) -> [BridgeReply.MapServer] {
    // A map-server's own count can be ten seconds old.
    var players: [Reign: Int] = [:]
    for row in multiplexer.presence.sorted where row.state == .playing { players[row.reign, default: 0] += 1 }
    return multiplexer.mapServers.map { server in
      self.server(
        server.reign, BridgeReply.MapServer.State(server.state), players: players[server.reign] ?? 0,
        why: server.waitsFor?.words)
    }
  }

  /// What a host knows that is not the bridge.
  private var ownServers: [BridgeReply.MapServer] {
    sight.links.filter { $0.state != .gone }.map { link in
      let state: BridgeReply.MapServer.State =
        switch link.state {
        case .serving: .serving
        case .standby: link.isOwner ? .starting : .standby
        case .notLoggedIn, .gone: .starting
        }
      return server(link.reign, state, players: state == .serving ? link.users : 0)
    } + sight.unserved.map { server($0, .missing, players: 0) }
  }

  private func server(
    _ reign: Reign, _ state: BridgeReply.MapServer.State, players: Int, why: String? = nil
  ) -> BridgeReply.MapServer {
    let shard = shards(reign.shard)
    let process = reign.host == own ? processes.first { $0.shard == reign.shard }?.trouble : nil
    return BridgeReply.MapServer(
      shard: shard.name, host: hosts(reign.host), state: state, epoch: reign.epoch.rawValue, players: players,
      maps: shard.maps, why: process ?? why ?? (state == .missing ? "none is linked" : nil))
  }

  private var rates: FrameRates? {
    guard sight.multiplexer != nil else { return nil }
    return notes.rates.map {
      FrameRates(upPerSecond: $0.up, downPerSecond: $0.down, passedWithin: notes.passedWithin)
    }
  }

  private var refused: [RefusalCount] {
    let roles = sight.roleRefusals > 0 ? [RefusalCount(.missingRole, sight.roleRefusals)] : []
    guard let counters = sight.multiplexer?.counters else { return roles }
    return roles
      + [
        RefusalCount(.staleEpoch, counters.staleReign), RefusalCount(.notServing, counters.notServing),
        RefusalCount(.playerElsewhere, counters.notHere), RefusalCount(.otherBuild, counters.otherBuild),
        RefusalCount(.noRoom, counters.noRoom), RefusalCount(.malformed, counters.malformed),
        RefusalCount(.unauthorised, counters.unauthorised),
      ].filter { $0.count > 0 }
  }

  private var waiting: WaitingFrames? {
    guard let multiplexer = sight.multiplexer else { return nil }
    let frames = multiplexer.waitingFrames
    return WaitingFrames(
      frames: frames.count, bytes: frames.bytes, limitBytes: multiplexer.settings.waitingLimit,
      since: frames.since.map(Timestamp.init(nanoseconds:)))
  }

  private var outbox: BridgeReply.Outbox {
    BridgeReply.Outbox(
      saves: sight.saves.reduce(0) { $0 + $1.count }, bytes: sight.saves.reduce(0) { $0 + $1.bytes },
      full: sight.savesCounted.full)
  }

  // MARK: frames

  package var frames: BridgeFramesReply {
    let links = sight.links.map(\.counters)
    func sum(_ count: (HostLinkCounters) -> UInt64) -> UInt64 { links.reduce(0) { $0 &+ count($1) } }
    return BridgeFramesReply(
      at: at, view: view, rates: rates,
      bridge: sight.multiplexer.map { multiplexer in
        let counters = multiplexer.counters
        return BridgeFramesReply.Bridge(
          up: counters.passedUp, kept: counters.keptAway, dropped: counters.droppedAway, repeated: counters.repeated,
          down: counters.passedDown, mirrored: counters.mirrored, undelivered: counters.withoutReceiver,
          answered: counters.answeredHere, savesRefused: counters.savesRefused)
      },
      links: BridgeFramesReply.Links(
        servers: links.count, fromServers: sum(\.fromMapServer), toServers: sum(\.toMapServer), held: sum(\.held),
        dropped: sum { $0.heldFull &+ $0.droppedAway }),
      refused: refused, latest: (sight.multiplexer?.refusals.entries ?? []).reversed().map(refusal),
      commands: commands)
  }

  private var commands: [BridgeFramesReply.CommandCount]? {
    let (from, to) = (sight.frameCounts.fromMapServer, sight.frameCounts.toMapServer)
    guard !from.isEmpty || !to.isEmpty else { return nil }
    return Set(from.keys).union(to.keys).sorted().map {
      BridgeFramesReply.CommandCount(command: $0.paddedHex, fromServers: from[$0] ?? 0, toServers: to[$0] ?? 0)
    }
  }

  private func refusal(_ entry: LastRefusals.Entry) -> BridgeFramesReply.Refusal {
    BridgeFramesReply.Refusal(
      at: Timestamp(nanoseconds: entry.at), host: hosts(entry.reign.host), shard: shards(entry.reign.shard).name,
      epoch: entry.reign.epoch.rawValue, command: entry.command.paddedHex,
      reason: RefusalReason(entry.refusal), detail: entry.refusal.denial?.rawValue, count: entry.count)
  }

  func warning(_ entry: RepeatedRefusals.Entry) -> Warning {
    let purpose = FrameCatalogue.request(entry.command).map { " (\($0.name))" } ?? ""
    let reason: String =
      switch entry.refusal {
      case .notHere: "its character is on another shard, or has not entered through the char-server"
      case .otherBuild: "its size is not that of the char-server's build"
      case .malformed: "it does not fit the build profile"
      default: entry.refusal.denial?.rawValue ?? RefusalReason(entry.refusal).words
      }
    return Warning(
      .framesRefused,
      [
        "frame": entry.command.paddedHex + purpose, "shard": shards(entry.reign.shard).name,
        "host": hosts(entry.reign.host).inSentence, "reason": reason,
      ])
  }

  // MARK: queue

  package var queue: BridgeQueueReply {
    let waiting = sight.multiplexer?.waitingFrames.byReign ?? [:]
    let saves = Dictionary(sight.saves.map { ($0.reign, $0) }) { first, _ in first }
    return BridgeQueueReply(
      at: at, view: view, waiting: self.waiting, outbox: outbox,
      shards: Set(waiting.keys).union(saves.keys).map { reign in
        BridgeQueueReply.Shard(
          shard: shards(reign.shard).name, host: hosts(reign.host), epoch: reign.epoch.rawValue,
          frames: waiting[reign] ?? 0, saves: saves[reign]?.count ?? 0, bytes: saves[reign]?.bytes ?? 0)
      })
  }
}

extension BridgeReply.MapServer.State {
  init(_ state: MapServerSight.State) {
    self =
      switch state {
      case .missing: .missing
      case .starting: .starting
      case .standby: .standby
      case .serving: .serving
      case .fenced: .fenced
      }
  }
}

extension MapServerReport {
  /// Why it does not play, as far as its process tells.
  fileprivate var trouble: String? {
    if let refusal { return refusal.sentence }
    switch state {
    case .waiting(let nanoseconds):
      let start = nanoseconds > 0 ? "it starts in \(Figures.short(nanoseconds: nanoseconds))" : "it is about to start"
      return lastEnd.map { "\(start) again; it has ended: \($0)" } ?? start
    case .loading: return "it loads its maps"
    case .frozen: return "frozen while its shard is paused"
    case .ending: return "it is being stopped"
    case .standby, .serving: return nil
    }
  }
}

extension MapServerSight.Lack {
  fileprivate var words: String {
    switch self {
    case .charServer: "waits for the char-server"
    case .leftSaves: "waits for saves that the host before has left"
    }
  }
}

extension RefusalReason {
  init(_ refusal: FrameRefusal) {
    self =
      switch refusal {
      case .staleReign: .staleEpoch
      case .notServing: .notServing
      case .notHere: .playerElsewhere
      case .otherBuild: .otherBuild
      case .noRoom: .noRoom
      case .malformed: .malformed
      case .unauthorised: .unauthorised
      }
  }
}
