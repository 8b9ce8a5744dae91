package import RathenaBridge
package import RathenaDoor
package import RathenaMapHost
package import RathenaProtocol
package import Wire

/// A TCP connection in the clear: of a map-server, the char-server or a player. Never used twice in a life of a node.
package struct PlainConnectionID: Hashable, Comparable, Sendable {
  /// Of those that the shell has accepted and numbered; the node numbers the ones that it wants opened.
  package static let acceptedBit: UInt64 = 1 << 63

  package let rawValue: UInt64

  package init(_ rawValue: UInt64) { self.rawValue = rawValue }

  package static func < (left: PlainConnectionID, right: PlainConnectionID) -> Bool { left.rawValue < right.rawValue }
}

/// What one turn wants done towards the rAthena of this host, in order.
package struct RathenaEffects {
  package enum Action: Sendable {
    /// `opened` or `closed` follows.
    case open(PlainConnectionID, Target)
    case write(PlainConnectionID, [UInt8])
    /// A client's first packet is whole, and that of somebody who comes to play.
    case greeted(PlainConnectionID)
    /// Whether the shell reads from it; a new one is read.
    case read(PlainConnectionID, Bool)
    /// After what was written has gone; `closed` follows.
    case close(PlainConnectionID)
    /// At once, and what was written and has not arrived is lost; `closed` follows.
    case reset(PlainConnectionID)
    /// A younger map-server of this host has its place: the process is to be stopped.
    case outdated(PlainConnectionID)
    /// The map-server of a shard, as a crash would: the bridge holds a drill.
    case kill(ShardID)
    /// The map-server of a shard, as it should: the shard moves, and those who are still there have no client.
    case stop(ShardID)
  }

  package enum Target: Hashable, Sendable {
    /// As the configuration names it.
    case charServer(from: AddressAlias?)
    /// A map-server of this host, for a player.
    case mapServer(ShardID, from: AddressAlias?)
  }

  package var actions: [Action] = []
  /// Saves that were refused, to be kept for people.
  package var journal: [RefusedSave] = []

  /// Messages of this host's map-servers for the bridge that serves.
  var toBridge: [[UInt8]] = []
  /// Messages of this host's bridge for hosts; this one too.
  var toHosts: [(host: HostID, body: [UInt8])] = []
  /// 2b06, which name a door.
  var changeAnswers: [(BridgeStreams.Origin, ChangeAnswer)] = []
  /// Between doors and those who serve their players; also within this host.
  var playerMessages: [(host: HostID, body: [UInt8])] = []
  /// Which the register has begun, for hosts with doors.
  var newReigns: [Reign] = []
  /// Of this host's bridge, for the char-server.
  var toCharServer: [[UInt8]] = []
  var closesCharServer = false
  /// The outbox has more to send than fits into one turn.
  var wantsMoreSaves = false
  /// Of players, for the bridge after this one.
  var logins: [MultiplexerEffects.LoginChange] = []
  /// Changes of shards' states, class *normal*; no value: erased.
  var writes: [(shard: ShardID, key: [UInt8], value: [UInt8]?)] = []
  var deadlines: [Deadline] = []
  var events: [RathenaEvent] = []

  // Of one call into a core, emptied after it.
  var link = HostLinkEffects(buffer: MessageBuffer(capacity: 4 << 10))
  var outbox = SaveOutboxEffects(buffer: MessageBuffer(capacity: 4 << 10))
  var multiplexer = MultiplexerEffects(buffer: MessageBuffer(capacity: 4 << 10))

  package init() {}

  var hasMessages: Bool { !toBridge.isEmpty || !toHosts.isEmpty || !playerMessages.isEmpty }

  package mutating func removeAll() {
    actions.clear()
    journal.clear()
  }
}

/// A save that came from where its player is not.
package struct RefusedSave: Sendable {
  package var reign: Reign
  package var refusal: FrameRefusal
  /// Whose it is, as far as the frame says.
  package var account: UInt32?
  package var character: UInt32?
  /// As the map-server sent it.
  package var frame: [UInt8]
}

package enum RathenaEvent: Sendable {
  /// Of a map-server of this host.
  case mapServer(ShardID, HostLinkEvent)
  /// Of the bridge on this host.
  case bridge(MultiplexerEvent)
  /// This host's bridge serves, or does no more.
  case bridgeActive(Bool)
  /// A client was turned away at the char door.
  case charDoor(CharDoorEnd)
  /// Of a player at the map door of this host, by account.
  case mapDoor(UInt32, MapDoorEvent)
  case mapDoorEnded(UInt32, MapDoorEnd)
  /// Shards of a host that seems to be gone are among `mapServerSeats` now.
  case mayInherit
  /// Saves that the outbox has no room for.
  case outboxFull
  /// `RathenaJoint.notKept` has reached another power of two.
  case notKept(UInt64)
  /// A host does not take what is said to it: its char-links begin anew.
  case hostTooSlow(HostID)
  /// Players reach the map door of a host no more, or again.
  case doorPort(HostID, isOpen: Bool)
  /// Everybody plays again, or the time is up.
  case drilled(Drill)
}
