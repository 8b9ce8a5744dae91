package import RathenaProtocol
package import Wire

/// Everything that can happen to one player's connection at a map door. Bytes are valid during the call only.
///
/// After `closesServer`, `serverClosed` or a new `opensServer` nothing of the stream before may come any more.
package enum MapDoorInput {
  case client(UnsafeRawBufferPointer)
  case clientClosed
  /// Instead of the first packet. If the session is served, `opensServer` asks for its stream to be taken over.
  case resume(ResumedSession)
  /// The stream has been taken over.
  case serverTakenOver
  /// Another door has taken the stream over.
  case serverPassedOn
  /// What the bridge says to this door.
  case verdict(DoorVerdict)
  /// The stream to a map-server that `opensServer` asked for is there.
  case serverOpened
  case server(UnsafeRawBufferPointer)
  /// It is gone, could not be made, or its reign is over.
  case serverClosed
  /// Instead of `serverClosed`: the map-server has closed it, and goes on running.
  case forcedOut
  /// Another bridge serves, or the same one again after a break: it is told what it must know.
  case bridgeOpened
  /// No bridge serves, or none can be reached: who has no map-server waits for one however long that takes.
  case bridgeClosed
  /// The client's account is blocked.
  case expel
  case deadline(Timer)
}

/// What a call into a map door wants done. The caller empties it after each call.
package struct MapDoorEffects {
  package private(set) var buffer: MessageBuffer
  /// For the bridge, with the door's id, in order.
  package var reports: [DoorReport] = []
  package var toClient: [MessageRange] = []
  package var toServer: [MessageRange] = []
  /// The stream to the map-server, when `toServer` is written. Comes before `opensServer`.
  package var closesServer = false
  /// A stream to the map-server of this reign, for this player alone.
  package var opensServer: Reign?
  /// The client's socket, when `toClient` is written. Nothing follows.
  package var closesClient: MapDoorEnd?
  /// `toClient` has a packet of the door's own, although the map-server's stream goes on.
  var answersForServer: Bool = false
  package var deadlines: [Deadline] = []
  package var events: [MapDoorEvent] = []

  package init(buffer: MessageBuffer) { self.buffer = buffer }

  package mutating func removeAll() {
    buffer.removeAll()
    reuse(with: buffer)
  }

  /// Empties the lists and keeps their memory.
  mutating func reuse(with buffer: MessageBuffer) {
    self.buffer = buffer
    reports.clear()
    toClient.clear()
    toServer.clear()
    closesServer = false
    opensServer = nil
    closesClient = nil
    answersForServer = false
    deadlines.clear()
    events.clear()
  }
}

package enum MapDoorEvent: Hashable, Sendable {
  /// The player has no map-server; his socket stays. `silence`: nanoseconds since that one said something.
  case limbo(LimboCause, silence: UInt64)
  /// He is served again, after so many nanoseconds.
  case reentered(LimboCause, after: UInt64)
  /// After a re-entry, the client has loaded the map and the new map-server has answered it.
  case answered
  /// A packet that the client's version does not have: from here on bytes pass as they come, and he cannot be re-entered.
  case opaque(FrameFault)
  /// He fights: his map-server would keep him, so he leaves it later.
  case movePostponed
  /// The client has been sent to this door.
  case redirected(LinkAddress)
  /// A session of another door continues here, on its old stream or by a re-entry.
  case resumed(keptStream: Bool)
}

/// Why a client's connection ends.
package enum MapDoorEnd: Hashable, Sendable {
  case clientClosed
  /// The bridge does not let him in, or wants him out.
  case refused
  /// The map-server has closed, and he has asked to leave, or was sent away.
  case left
  /// The map-server has closed, and he cannot be re-entered: not in the game yet, or of an unknown version.
  case serverLost
  /// He was silent for longer than a stock map-server waits.
  case silent
  /// His map-servers closed too often in a short time.
  case lostTooOften
  /// Nobody has served his map for too long.
  case limboTooLong
  /// More than is kept while he waits.
  case tooMuch
  /// The client has resumed the session at another door.
  case passedOn
  /// The client wanted to resume a session that its old door still has.
  case heldElsewhere
  /// The client has failed a check, or its account is blocked.
  case expelled
}

/// Settings of a map door. Times in nanoseconds.
package struct MapDoorSettings: Sendable {
  /// Longest time without a map-server while bridge and char-server are there; a cold start on another host takes seconds.
  package var limboLimit = LinkLimits.limbo
  /// The same for a client that is not in the game yet: it gives up by itself after half a minute.
  package var enterLimit = Nanoseconds.seconds(30)
  /// Stock map-servers drop a client that was silent for so long (`stall_time`).
  package var silence = Nanoseconds.seconds(60)
  /// Stock map-servers keep a player who has fought for so long after his client is gone (`prevent_logout`).
  package var quiet = Nanoseconds.seconds(10)
  /// Longest time that a change of doors waits for a player who goes on fighting.
  package var moveLimit = Nanoseconds.seconds(30)
  /// How long a client that was sent to another door may keep its connection.
  package var redirectLimit: UInt64 = Nanoseconds.seconds(30)
  /// A client that still sends packets after this time may not know the packet that has sent it away.
  package var redirectPatience: UInt64 = Nanoseconds.seconds(3)
  /// How long a resuming client waits for the bridge to notice the loss of its old door, before it tries anew.
  package var claimLimit: UInt64 = Nanoseconds.seconds(3)
  /// After this time without an answer to a claim, no bridge serves. The link to a host without power stays open for longer
  /// than the client waits.
  package var claimSilence: UInt64 = Nanoseconds.seconds(10)
  /// First pause before the bridge is asked again; it doubles up to sixteen times that.
  package var pause = Nanoseconds.milliseconds(100)
  /// Map-servers that a player may lose in `lossSpan`. More: it is he who makes them close.
  package var lossLimit = 8
  package var lossSpan = Nanoseconds.seconds(60)
  /// After so long without an answer from the map-server, the door answers the client's ticks. Clients ask every ten
  /// seconds or so, and give up after half a minute.
  package var tickPatience: UInt64 = Nanoseconds.seconds(5)
  /// After so long, the map-server is left. Its host ends one that hangs much sooner.
  package var serverSilence = LinkLimits.limbo
  /// Nil: packets are not checked.
  package var checks: PacketRules?

  #if MESH_PLANTED_BUGS
    package var planted: DoorBugs = []
  #endif

  package init() {}
}

package struct MapDoorCounters: Hashable, Sendable {
  /// Bytes.
  package var toClient: UInt64 = 0
  package var toServer: UInt64 = 0
  package var limbos: UInt64 = 0
  package var reentries: UInt64 = 0
  /// Of the client, about a world that is gone.
  package var packetsDropped: UInt64 = 0
  /// Answered here while there was no map-server.
  package var ticksAnswered: UInt64 = 0
  package var unknownPackets: UInt64 = 0
  /// Not reported, because the client sent too many.
  package var intentsDropped: UInt64 = 0

  package init() {}
}

extension MapDoorSettings {
  @inline(__always)
  func breaks(_ bug: DoorBugs) -> Bool {
    #if MESH_PLANTED_BUGS
      planted.contains(bug)
    #else
      false
    #endif
  }
}
