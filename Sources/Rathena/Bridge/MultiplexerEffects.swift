package import RathenaFirewall
package import RathenaProtocol
package import Wire

/// What a call into the multiplexer wants done, in order. Reused from call to call.
///
/// The caller carries the messages on and empties the effects after each call: the buffer has a limit.
package struct MultiplexerEffects {
  package struct Downstream: Sendable {
    package var stream: StreamID
    /// Shared by all streams that get the same frame.
    package var message: MessageRange
  }

  /// Everything up to this sequence of the reign has reached the char-server or needed not to.
  package struct Taken: Hashable, Sendable {
    package var reign: Reign
    package var sequence: UInt64

    package init(reign: Reign, sequence: UInt64) {
      self.reign = reign
      self.sequence = sequence
    }
  }

  package let buffer: MessageBuffer
  /// Bytes for the char-server.
  package var upstream: [MessageRange] = []
  /// Frames for map-servers.
  package var downstream: [Downstream] = []
  /// Saves that a player has come with: for the outbox of that host, as if his map-server there had made them.
  package var comeAlong: [(stream: StreamID, save: PackedFrame)] = []
  /// For extensions. Each goes ahead of the frame with this index in `downstream`.
  package var relays: [(stream: StreamID, message: RelayMessage, before: Int)] = []
  /// To be kept where the next bridge finds them.
  package var variables: [VariableEntry] = []
  package var taken: [Taken] = []
  package var journal: [RefusedSave] = []
  /// To be kept where the next bridge finds them, after `variables`.
  package var entries: [StateEntry] = []
  /// The `RequestLabel` of each request whose record is to be withdrawn, if it has one.
  package var succeeded: [String] = []
  /// Hosts that must hear nothing more until the replicas have these changes.
  package var awaitingCommit: [HostID] = []
  /// The same for these shards' owners, also on a new link or after a change of owner.
  package var shardsAwaitingCommit: [ShardID] = []
  /// To be answered with `MultiplexerInput.committed` when the replicas have these changes.
  package var commitTicket: UInt64?
  /// For map doors.
  package var doors: [DoorAnswer] = []
  /// Each is to be answered with `MultiplexerInput.nextDoor`.
  package var doorQuestions: [DoorQuestion] = []
  /// The char-link's TCP connection is to be reset, so that nothing that was said on it arrives any more, and opened anew
  /// with backoff.
  package var closesUpstream = false
  /// Streams whose map-server is to be cut off, so that it begins its char-link anew.
  package var closedStreams: [StreamID] = []
  /// Map-servers that are about to be admitted, and must restore only bosses and variables.
  package var distrusted: [StreamID] = []
  /// Hosts whose saves had no room, and have it now: they are to begin anew (`hostBegins`).
  package var calledAnew: [HostID] = []
  package var firewall: [FirewallEffect] = []
  package var deadlines: [Deadline] = []
  package var events: [MultiplexerEvent] = []

  package init(buffer: MessageBuffer) { self.buffer = buffer }

  package mutating func removeAll() {
    buffer.removeAll()
    upstream.clear()
    downstream.clear()
    comeAlong.clear()
    distrusted.clear()
    relays.clear()
    variables.clear()
    taken.clear()
    journal.clear()
    entries.clear()
    succeeded.clear()
    awaitingCommit.clear()
    shardsAwaitingCommit.clear()
    commitTicket = nil
    doors.clear()
    doorQuestions.clear()
    closesUpstream = false
    closedStreams.clear()
    calledAnew.clear()
    firewall.clear()
    deadlines.clear()
    events.clear()
  }
}

/// Why a frame of a map-server does not pass.
package enum FrameRefusal: Hashable, Sendable {
  /// Its reign is not the register's current one, or its map-server was given up.
  case staleReign
  /// The map-server has not been let in yet.
  case notServing
  /// By the presence table the player is not there.
  case notHere
  /// A character's data of another size than the char-server's build has.
  case otherBuild
  /// No room to keep it while the char-server is away. One that is numbered comes again.
  case noRoom
  /// It is not a frame, or one whose fields do not fit.
  case malformed
  /// The host has no right to send it.
  case unauthorised(Denial)

  package var denial: Denial? { if case .unauthorised(let denial) = self { denial } else { nil } }
}

package enum MultiplexerEvent: Hashable, Sendable {
  case upstreamReady
  case upstreamLost
  /// 2af9 or 2afb with this result.
  case upstreamRefused(UInt8)
  case upstreamFault(FrameFault)
  /// The char-server did not answer the keepalive.
  case upstreamSilent
  /// The map-server is in; others know its maps.
  case serving(StreamID, Reign)
  case fenced(StreamID, Reign)
  /// Its host has a younger map-server for the shard: the process is to be stopped, it is never let in again.
  case outdated(StreamID)
  /// Maps that the register gives an owner and that are not announced: the list is at its limit.
  case mapsLeftOut(Int)
  /// Its 2afa has maps that its shard does not have.
  case foreignMaps(StreamID, count: Int)
  /// Not told of another map-server's maps: the address would be its own, and it would exit.
  case ownAddress(StreamID, LinkAddress)
  case refused(StreamID, FrameRefusal, command: UInt16)
  /// A save that was left of an earlier reign does not pass.
  case leftSaveRefused(Reign, FrameRefusal, sequence: UInt64)
  /// The char-server wants an account kicked whose map-server has no link now.
  case kickWithoutServer(account: UInt32, reason: UInt8)
  /// No map-server has run the logout events of a session that has lost its client and its map-server.
  case logoutLost(account: UInt32)
  /// An account has arrived at one map-server while another one held it.
  case takenOver(account: UInt32, from: Reign)
  /// A GM has entered without powers, because a volunteer's host may be using the login.
  case gmPowersWithheld(account: UInt32)
  /// A volunteer serves, and the world's profile does not describe the members of structs.
  case fieldsNotMeasured
  case limitHit(MultiplexerLimit)
  /// A rule of the bridge's own state does not hold, which is a bug. The text names the rule and its place.
  case brokenInvariant(String)
}

package enum MultiplexerLimit: Hashable, Sendable {
  case players, streams, expectedAnswers, waitingFrames, buffer, doors, castles, guildStorages, keptAnswers
}
