/// What a host is to the char-server.
package enum BridgeRole: String, Codable, Hashable, Sendable, CaseIterable {
  /// It serves.
  case active
  /// It holds its place at the char-server and would take over.
  case standby
  case none
}

/// Who answers, and who serves. Only the bridge that serves knows everything; others tell what they have.
package struct BridgeView: Codable, Hashable, Sendable {
  /// The host that answers.
  package var host: HostName
  package var role: BridgeRole
  /// Who serves, as far as that host knows; `nil`: nobody.
  package var bridge: HostName?

  package init(host: HostName, role: BridgeRole, bridge: HostName?) {
    self.host = host
    self.role = role
    self.bridge = bridge
  }
}

/// `mesh-ctl bridge status`
package struct BridgeReply: Reply, Hashable {
  package static let schemaName = "mesh.bridge/1"
  package var schema = BridgeReply.schemaName
  package var at: Timestamp
  package var verdict: Verdict
  package var view: BridgeView
  /// Since when the host that answers serves.
  package var activeSince: Timestamp?
  /// Only a host that is a bridge has a link to it.
  package var charServer: CharServer?
  /// Worst first. At the bridge those of all hosts, elsewhere those of the host that answers.
  package var servers: [MapServer]
  /// The bridge alone knows.
  package var maps: Maps?
  /// Of `servers`.
  package var players: Int
  package var rates: FrameRates?
  /// Frames of map-servers that were refused, by reason; without those that are 0.
  package var refused: [RefusalCount]
  package var waiting: WaitingFrames?
  package var outbox: Outbox
  /// The map-servers of the host that answers cannot speak to the bridge now.
  package var outOfReach: Bool

  package struct CharServer: Codable, Hashable, Sendable {
    package var address: String
    package var linked: Bool
    /// Since when it is so.
    package var since: Timestamp
    package var heardSecondsAgo: Double?
    /// What a person has to mend; `nil` also while it is merely away.
    package var trouble: String?

    package init(address: String, linked: Bool, since: Timestamp, heardSecondsAgo: Double?, trouble: String?) {
      self.address = address
      self.linked = linked
      self.since = since
      self.heardSecondsAgo = heardSecondsAgo
      self.trouble = trouble
    }
  }

  package struct MapServer: Codable, Hashable, Sendable {
    package enum State: String, Codable, Hashable, Sendable, CaseIterable {
      /// The shard has an owner, and no map-server is linked for it.
      case missing
      case starting
      /// Its reign is over: it may say nothing.
      case fenced
      case serving
      /// Loaded, and withheld until its host owns the shard.
      case standby
    }

    package var shard: String
    package var host: HostName
    package var state: State
    /// 0: its host does not own the shard.
    package var epoch: UInt64
    package var players: Int
    /// Maps of its shard.
    package var maps: Int
    /// What it waits for, in words.
    package var why: String?

    package init(
      shard: String, host: HostName, state: State, epoch: UInt64, players: Int, maps: Int, why: String? = nil
    ) {
      self.shard = shard
      self.host = host
      self.state = state
      self.epoch = epoch
      self.players = players
      self.maps = maps
      self.why = why
    }
  }

  package struct Maps: Codable, Hashable, Sendable {
    /// Of the active world.
    package var world: Int
    /// Those that the char-server has been told.
    package var announced: Int
    /// Owned, and left out because the char-server's list has no room.
    package var leftOut: Int

    package init(world: Int, announced: Int, leftOut: Int) {
      self.world = world
      self.announced = announced
      self.leftOut = leftOut
    }
  }

  package struct Outbox: Codable, Hashable, Sendable {
    /// Saves of this host that the char-server is not known to have.
    package var saves: Int
    package var bytes: Int
    /// Saves that had no room and were not kept, since the node began.
    package var full: UInt64

    package init(saves: Int, bytes: Int, full: UInt64) {
      self.saves = saves
      self.bytes = bytes
      self.full = full
    }
  }

  /// The verdict follows from the rest.
  package init(
    at: Timestamp, view: BridgeView, activeSince: Timestamp? = nil, charServer: CharServer? = nil,
    servers: [MapServer], maps: Maps? = nil, rates: FrameRates? = nil, refused: [RefusalCount] = [],
    waiting: WaitingFrames? = nil, outbox: Outbox, outOfReach: Bool = false
  ) {
    self.at = at
    self.view = view
    self.activeSince = activeSince
    self.charServer = charServer
    self.servers = servers.sorted { ($0.rank, $0.shard, $0.host.id) < ($1.rank, $1.shard, $1.host.id) }
    self.maps = maps
    players = servers.reduce(0) { $0 + $1.players }
    self.rates = rates
    self.refused = refused
    self.waiting = waiting
    self.outbox = outbox
    self.outOfReach = outOfReach
    verdict = Verdict(health: .ok, sentence: "")
    verdict = judged
  }
}

extension BridgeReply.MapServer {
  /// Worst first.
  fileprivate var rank: Int { State.allCases.firstIndex(of: state) ?? 0 }
}

/// Towards the char-server and from it, over the last seconds.
package struct FrameRates: Codable, Hashable, Sendable {
  package var upPerSecond: Double
  package var downPerSecond: Double
  /// Seconds that a frame spends in the bridge's process, and 99 of 100 no longer.
  package var passedWithin: Double?

  package init(upPerSecond: Double, downPerSecond: Double, passedWithin: Double? = nil) {
    self.upPerSecond = upPerSecond
    self.downPerSecond = downPerSecond
    self.passedWithin = passedWithin
  }
}

/// Why a frame of a map-server does not reach the char-server.
package enum RefusalReason: String, Codable, Hashable, Sendable, CaseIterable {
  /// Another host owns the shard since, or the map-server was given up.
  case staleEpoch = "stale_epoch"
  /// The map-server has not been let in yet.
  case notServing = "not_serving"
  /// Another map-server has the player.
  case playerElsewhere = "player_elsewhere"
  /// A character's data have another size than the char-server's rAthena makes them.
  case otherBuild = "other_build"
  /// Too much waits for the char-server.
  case noRoom = "no_room"
  /// The sender's certificate lacks the role for the message.
  case missingRole = "missing_role"
  /// It is no frame of rAthena.
  case malformed
  /// The host has no right to send it.
  case unauthorised

  /// For people.
  package var words: String { rawValue.replacing("_", with: " ") }
}

package struct RefusalCount: Codable, Hashable, Sendable {
  package var reason: RefusalReason
  package var count: UInt64

  package init(_ reason: RefusalReason, _ count: UInt64) {
    self.reason = reason
    self.count = count
  }
}

/// Frames that are kept while the char-server is away.
package struct WaitingFrames: Codable, Hashable, Sendable {
  package var frames: Int
  package var bytes: Int
  /// As much as is kept.
  package var limitBytes: Int
  /// When the oldest of them came.
  package var since: Timestamp?

  package init(frames: Int, bytes: Int, limitBytes: Int, since: Timestamp?) {
    self.frames = frames
    self.bytes = bytes
    self.limitBytes = limitBytes
    self.since = since
  }
}

/// `mesh-ctl bridge frames`. All counts are since the node began.
package struct BridgeFramesReply: Reply, Hashable {
  package static let schemaName = "mesh.bridge_frames/1"
  package var schema = BridgeFramesReply.schemaName
  package var at: Timestamp
  package var view: BridgeView
  package var rates: FrameRates?
  /// Of the bridge on the host that answers.
  package var bridge: Bridge?
  /// Of the map-servers of the host that answers.
  package var links: Links
  package var refused: [RefusalCount]
  /// The latest one first. Equal ones of one map-server are one entry.
  package var latest: [Refusal]
  /// Of all map-servers that have run on the host that answers, by rising command. Absent if there are none.
  package var commands: [CommandCount]?

  package struct CommandCount: Codable, Hashable, Sendable {
    /// Four hexadecimal digits: `2b01`.
    package var command: String
    package var fromServers: UInt64
    package var toServers: UInt64

    package init(command: String, fromServers: UInt64, toServers: UInt64) {
      self.command = command
      self.fromServers = fromServers
      self.toServers = toServers
    }
  }

  package struct Bridge: Codable, Hashable, Sendable {
    /// To the char-server, and those that were kept while it was away, or dropped because nobody could use the answer.
    package var up: UInt64
    package var kept: UInt64
    package var dropped: UInt64
    /// Came twice after a change of links, and went on once.
    package var repeated: UInt64
    /// To map-servers, those among them that repeat what other map-servers said, and those for nobody.
    package var down: UInt64
    package var mirrored: UInt64
    package var undelivered: UInt64
    /// The bridge's own answers.
    package var answered: UInt64
    /// Saves among the refused frames.
    package var savesRefused: UInt64

    package init(
      up: UInt64, kept: UInt64, dropped: UInt64, repeated: UInt64, down: UInt64, mirrored: UInt64,
      undelivered: UInt64, answered: UInt64, savesRefused: UInt64
    ) {
      self.up = up
      self.kept = kept
      self.dropped = dropped
      self.repeated = repeated
      self.down = down
      self.mirrored = mirrored
      self.undelivered = undelivered
      self.answered = answered
      self.savesRefused = savesRefused
    }
  }

  package struct Links: Codable, Hashable, Sendable {
    package var servers: Int
    package var fromServers: UInt64
    package var toServers: UInt64
    /// Kept while the bridge was away, and dropped.
    package var held: UInt64
    package var dropped: UInt64

    package init(servers: Int, fromServers: UInt64, toServers: UInt64, held: UInt64, dropped: UInt64) {
      self.servers = servers
      self.fromServers = fromServers
      self.toServers = toServers
      self.held = held
      self.dropped = dropped
    }
  }

  package struct Refusal: Codable, Hashable, Sendable {
    /// The last time.
    package var at: Timestamp
    package var host: HostName
    package var shard: String
    package var epoch: UInt64
    /// Four hexadecimal digits: `2b01`.
    package var command: String
    package var reason: RefusalReason
    /// Which rule an unauthorised frame has broken.
    package var detail: String?
    package var count: UInt64

    package init(
      at: Timestamp, host: HostName, shard: String, epoch: UInt64, command: String, reason: RefusalReason,
      detail: String? = nil, count: UInt64
    ) {
      self.detail = detail
      self.at = at
      self.host = host
      self.shard = shard
      self.epoch = epoch
      self.command = command
      self.reason = reason
      self.count = count
    }
  }

  package init(
    at: Timestamp, view: BridgeView, rates: FrameRates?, bridge: Bridge?, links: Links, refused: [RefusalCount],
    latest: [Refusal], commands: [CommandCount]? = nil
  ) {
    self.commands = commands
    self.at = at
    self.view = view
    self.rates = rates
    self.bridge = bridge
    self.links = links
    self.refused = refused
    self.latest = latest
  }
}

/// `mesh-ctl bridge queue`: what the char-server has not got yet.
package struct BridgeQueueReply: Reply, Hashable {
  package static let schemaName = "mesh.bridge_queue/1"
  package var schema = BridgeQueueReply.schemaName
  package var at: Timestamp
  package var view: BridgeView
  /// At a bridge.
  package var waiting: WaitingFrames?
  package var outbox: BridgeReply.Outbox
  /// By shard and epoch.
  package var shards: [Shard]

  package struct Shard: Codable, Hashable, Sendable {
    package var shard: String
    package var host: HostName
    package var epoch: UInt64
    /// Frames at the bridge.
    package var frames: Int
    /// Saves in the outbox of the host that answers, and their size.
    package var saves: Int
    package var bytes: Int

    package init(shard: String, host: HostName, epoch: UInt64, frames: Int, saves: Int, bytes: Int) {
      self.shard = shard
      self.host = host
      self.epoch = epoch
      self.frames = frames
      self.saves = saves
      self.bytes = bytes
    }
  }

  package init(
    at: Timestamp, view: BridgeView, waiting: WaitingFrames?, outbox: BridgeReply.Outbox, shards: [Shard]
  ) {
    self.at = at
    self.view = view
    self.waiting = waiting
    self.outbox = outbox
    self.shards = shards.sorted { ($0.shard, $0.epoch, $0.host.id) < ($1.shard, $1.epoch, $1.host.id) }
  }
}
