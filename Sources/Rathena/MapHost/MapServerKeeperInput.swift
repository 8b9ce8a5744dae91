package import RathenaProtocol
package import Wire

/// A map-server that this host is to have.
package struct MapServerWish: Hashable, Sendable {
  package var shard: ShardID
  /// Of the shard, for folders and for people.
  package var name: String
  /// A map-server cannot take up maps while it runs: with another list it is replaced.
  package var maps: [String]
  /// Rises when rAthena's files change. What was started before is replaced too.
  package var edition: UInt32
  /// False: a warm standby, which has everything loaded and lets nobody in.
  package var isOwner: Bool
  /// Nobody may play there just now, and nothing is to be lost: the process is frozen.
  package var isHeld: Bool
  /// Map-servers with more players are started first.
  package var players: Int = 0
  /// Another host has loaded a standby with the newest files.
  package var hasSuccessor: Bool = false
  /// No other host loads one, and this host has the memory to load the next map-server beside an outdated one.
  package var mayLoadSuccessor: Bool = false
  /// The shard's owner is silent, and the takeover waits for this standby.
  package var isAwaited: Bool = false
  /// The shard has left the world. Its map-server plays on until it is stopped, and has no successor.
  package var isLeaving: Bool = false

  package init(shard: ShardID, name: String, maps: [String], edition: UInt32 = 0, isOwner: Bool, isHeld: Bool) {
    self.shard = shard
    self.name = name
    self.maps = maps
    self.edition = edition
    self.isOwner = isOwner
    self.isHeld = isHeld
  }
}

/// One start of a map-server.
package struct MapServer: Hashable, Sendable {
  package let shard: ShardID
  package let process: ProcessNumber
  /// On which it listens, at 127.0.0.1.
  package let port: UInt16

  package init(shard: ShardID, process: ProcessNumber, port: UInt16) {
    self.shard = shard
    self.process = process
    self.port = port
  }

  /// Whether the other is an earlier start for the same shard.
  package func succeeds(_ other: MapServer) -> Bool { other.shard == shard && other.process < process }
}

/// What its char-link says of a map-server, and what it prints.
package enum MapServerNews: Hashable, Sendable {
  /// It has printed something: a sign of life while it loads, and none later.
  case printed
  /// It has begun a link (2af8): everything is loaded.
  case linked
  /// Anything has come from it.
  case heard
  /// It has waited so many nanoseconds for a processor or the disk, which count against none of its limits.
  case waited(UInt64)
  /// It has been let in (2afb): players may be there from now on.
  case serving
  case unlinked
  /// Its players have left it, because its shard moves or because it is replaced; those who are still there have no client.
  case moving
  /// A bridge has had a younger process of this host for the shard, and will never let this one in.
  case outdated
  /// The game's files are about to be replaced, so one that still loads must start again.
  case filesChange
}

package enum MapServerExit: Hashable, Sendable {
  case code(Int32)
  case signal(Int32)

  /// Whether the process has failed by itself or hung, rather than being stopped or killed.
  ///
  /// - Parameter stop: why this node has stopped the process, if it has.
  package func isCrash(after stop: MapServerStop?) -> Bool {
    guard stop == nil else { return stop == .silent }
    // SIGHUP, SIGINT, SIGKILL and SIGTERM come from outside.
    return self != .code(0) && ![1, 2, 9, 15].map(MapServerExit.signal).contains(self)
  }
}

package enum MapServerObstacle: Hashable, Sendable {
  /// Another program listens on its port.
  case portTaken
  /// Something that a person has to mend.
  case refused
  /// The game's files are being replaced, and the next try waits for that.
  case filesChange
}

/// Everything that can happen to the map-servers of a host.
package enum MapServerKeeperInput: Sendable {
  /// The complete list. Replaces what was wished before.
  case wishes([MapServerWish])
  /// What `start` has asked for is there, or is not.
  case started(MapServer)
  case notStarted(MapServer, MapServerObstacle)
  case exited(MapServer, MapServerExit)
  case news(MapServerNews, of: MapServer)
  /// The node has stood still for so many nanoseconds, and so could not hear anybody.
  case stall(UInt64)
  /// The node ends: nothing is started any more.
  case stopAll
  case deadline(Timer)
}

package enum MapServerSignal: Hashable, Sendable {
  /// SIGSTOP and SIGCONT.
  case freeze, thaw
  /// SIGTERM: a stock map-server saves its players, says goodbye and ends. SIGKILL.
  case terminate, kill
}

/// What a call into the keeper wants done, in order. The caller empties it after each call.
package struct MapServerKeeperEffects: Sendable {
  package enum Action: Hashable, Sendable {
    /// Make the process number durable, write the configuration, start it; then say `started` or `notStarted`.
    case start(MapServer, MapServerWish)
    case signal(MapServer, MapServerSignal)
    /// Its players are to leave it, and then it is to be stopped (`moving`).
    case empty(MapServer)
  }

  package var actions: [Action] = []
  package var deadlines: [Deadline] = []
  package var events: [MapServerKeeperEvent] = []

  package init() {}

  package mutating func removeAll() {
    actions.clear()
    deadlines.clear()
    events.clear()
  }
}

package enum MapServerKeeperEvent: Hashable, Sendable {
  case started(MapServer)
  /// Why it is being stopped.
  case stopping(MapServer, MapServerStop)
  /// `stop`: why we have stopped it; `nil`: it has ended by itself. `restart`: nanoseconds until the next start; `nil`:
  /// there will be none.
  case exited(MapServer, MapServerExit, stop: MapServerStop?, restart: UInt64?)
  /// Wishes beyond `MapServerKeeper.limit` are not served.
  case tooMany(Int)
  /// No port is left for this one.
  case noPort(ShardID)
  /// After `stopAll`: no process is left.
  case allStopped
}

package enum MapServerStop: Hashable, Sendable {
  case notWished
  /// Its shard has other maps now, or rAthena other files.
  case otherFiles
  /// It has served and is to stand by: it still has the state of its players.
  case demoted
  /// Its shard is about to go, and somebody without a client is still there.
  case moving
  case outdated
  /// It has neither begun a char-link nor printed anything for `MapServerKeeper.linkLimit`.
  case notLinked
  /// Its main loop stands still: nothing has come over its char-link for `MapServerKeeper.silenceLimit`, though it was asked.
  case silent
  case nodeEnds

  /// Something was wrong with the process.
  package var isFailure: Bool {
    switch self {
    case .outdated, .notLinked, .silent: true
    case .notWished, .otherFiles, .demoted, .moving, .nodeEnds: false
    }
  }
}
