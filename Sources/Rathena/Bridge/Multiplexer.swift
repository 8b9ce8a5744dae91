package import RathenaProtocol
package import Wire

/// Makes many map-servers look like one to a char-server, and lets through only what the owner of a shard may say.
///
/// A pure value: same inputs, same effects. This file holds the state and sends each input to the extension that has
/// its rule; `docs/internals/rathena-link.md` says which file that is.
package struct Multiplexer {
  package let settings: MultiplexerSettings
  package internal(set) var counters = MultiplexerCounters()
  /// A standby logs in, keeps its slot with an equal list of maps and serves nobody.
  package internal(set) var isActive = false
  package internal(set) var presence = Presence()

  var hosts: [HostID: HostTrust] = [:]
  var dialect = LinkDialect.stock
  var upstream = UpstreamLink()
  var replay = Replay()
  var expected = ExpectedAnswers()
  /// For the char-server while it is away.
  var waiting = WaitingFrames()
  /// Saves that it has been sent, until it is sure that it has them.
  var sent = WaitingFrames()
  var entryQuestions = EntryQuestions<Asker>()
  var whispers = Whispers()
  var clans = ClanCounts()
  var holders = LastHolders()
  /// Real map-servers that share the char-server with us (its other slot).
  var neighbours: [ServerMapsFrame] = []
  /// Size of `mmo_charstatus`, read off the first frame that has one.
  var statusSize: Int?
  /// The same of `s_storage`.
  var storageSize: Int?
  var memberships = UnsavedMemberships()
  var guildStorages = GuildStorages()
  /// Where each was conquered last.
  var castles: [UInt16: ShardID] = [:]
  var announcements = RepeatedAnnouncements()

  var shards = ShardTable()
  var streams: [StreamID: Downstream] = [:]
  /// Of `streams`, rising.
  var streamOrder: [StreamID] = []
  /// Those of `streamOrder` that have been let in.
  var serving: [StreamID] = []
  /// Something has changed that lets streams in or keeps them out; most frames change nothing of that.
  var isUnsettled = true
  var doors = DoorTable()
  /// Which map the char-server has sent a player to, until he comes: the door that he comes to does not know it.
  var chosen = NewestEntries<PlayerKey, LinkMapName>(atLeast: Presence.limit / 2 + 1)
  var logins = KnownLogins()
  /// Of players in the game.
  var kept = KeptCharacters()
  /// Where the next map-server of these accounts puts them down: its question is answered here.
  var vouched: [UInt32: DoorPlace] = [:]
  /// This bridge is new: doors have not had time to say whom they hold.
  var areDoorsUnknown = false
  /// A bridge before this one has left what it knew: whom that does not name was not in the game.
  var hasInherited = false
  /// Since when it serves, monotonic.
  var activeSince: UInt64 = 0

  // For people; nothing is decided by these.
  package internal(set) var refusals = LastRefusals()
  package internal(set) var diary = PlayerDiary()
  var characters = SeenCharacters()
  /// When the input came that is being handled.
  var wall: UInt64 = 0
  var monotonic: UInt64 = 0

  package init(settings: MultiplexerSettings) { self.settings = settings }

  package mutating func handle(_ input: MultiplexerInput, now: Now, into effects: inout MultiplexerEffects) {
    wall = now.wall
    monotonic = now.monotonic
    switch input {
    case .frame, .upstream, .leftSave, .door, .chosen: break
    default: isUnsettled = true
    }
    switch input {
    case .active(let active): setActive(active, into: &effects)
    case .dialect(let dialect): self.dialect = dialect
    case .world(let world): shards.adopt(world)
    case .owner(let shard, let reign): ownerChanged(shard, to: reign, into: &effects)
    case .gone(let reign): mapServerGone(reign, into: &effects)
    case .ending(let reign): endReign(reign)
    case .restore(let rows): restore(rows, into: &effects)
    case .restoreHolder(let character, let reign):
      holders.note(character, reign)
      _ = holders.keep(character)
    case .restoreCastle(let castle, let shard): castles[castle] = shard
    case .restoreGuildStorage(let guild, let shard): guildStorages.holders[guild] = (shard, .open)
    case .restoreLogins(let known): restore(known, into: &effects)
    case .host(let host, let trust): hosts[host] = trust
    case .chosen(let player, let map, _): chosen.set(map, for: player)
    case .door(let door, let report): receive(report, of: door, now: now, into: &effects)
    case .doorsGone(let host): closeDoors(of: host, into: &effects)
    case .upstreamOpened: openUpstream(now, into: &effects)
    case .upstream(let bytes): receiveUpstream(bytes, now: now, into: &effects)
    case .upstreamClosed: closeUpstream(into: &effects)
    case .hostBegins(let host): shards.makeRoom(for: host)
    case .streamOpened(let id, let reign, let process, let door):
      openStream(Downstream(id: id, reign: reign, process: process, door: door), into: &effects)
    case .frame(let bytes, let id, let epoch, let sequence):
      receive(bytes, from: id, epoch: epoch, sequence: sequence, into: &effects)
    case .leftSave(let bytes, let reign, let sequence):
      receiveLeftSave(bytes, of: reign, sequence: sequence, into: &effects)
    case .caughtUp(let reign): caughtUp(reign)
    case .handled(let reign, let sequence):
      hasInherited = true
      shards.setHandled(sequence, of: reign)
    case .streamClosed(let id): closeStream(id, into: &effects)
    case .deadline(let timer): fire(timer, now: now, into: &effects)
    }
    settle(into: &effects)
    answerDoors(now: now, into: &effects)
  }

  /// After each input: what follows from the state as a whole.
  private mutating func settle(into effects: inout MultiplexerEffects) {
    guard isUnsettled else { return }
    isUnsettled = false
    fenceStreams(into: &effects)
    letStreamsIn(into: &effects)
    announceUnion(into: &effects)
    forgetHolders(into: &effects)
  }

  /// Whom the register names, as far as this bridge has been told.
  package func owner(of shard: ShardID) -> Reign? { shards[shard].owner }

  package func owner(of map: LinkMapName) -> Reign? { shards.owner(of: map) }

  /// The map-server that plays for a shard.
  package func server(of shard: ShardID) -> StreamID? { shards[shard].serving }

  /// Hosts with a map-server that is loaded and waits for this shard to be theirs, the one that has waited longest first.
  package func standbys(of shard: ShardID) -> [HostID] {
    let owner = shards[shard].owner
    return streamOrder.compactMap { streams[$0] }
      .filter { $0.phase == .listed && $0.reign.shard == shard && $0.reign.host != owner?.host }.map(\.reign.host)
  }

  /// Whether the account has GM powers, which only a class 0 door may see.
  package func needsTrustedDoor(account: UInt32) -> Bool { (logins[account]?.group ?? 0) != 0 }

  /// The char-server has taken the link.
  package var isLinked: Bool { upstream.phase == .ready }

  /// The char-server knows maps, of this bridge or of the other one.
  package var areMapsAnnounced: Bool { isLinked && (upstream.announced?.isEmpty == false || !neighbours.isEmpty) }

  /// The reign may speak for its shard now.
  func isCurrent(_ reign: Reign) -> Bool { isActive && shards.isCurrent(reign) }

  /// The map-server that serves a reign now.
  func servingStream(of reign: Reign) -> StreamID? {
    let entry = shards[reign.shard]
    return entry.owner == reign ? entry.serving : nil
  }

  /// Players in the game, as a count of 2afe.
  var users: UInt16 { UInt16(clamping: serving.reduce(0) { $0 + Int(streams[$1]?.users ?? 0) }) }
}

// Messages. A frame that does not fit into the buffer of the call is counted and lost: the caller let it run full.
extension Multiplexer {
  mutating func send(
    upTo maximum: Int, into effects: inout MultiplexerEffects, _ body: (inout Writer) -> Void
  ) {
    guard let message = effects.buffer.append(maximum: maximum, body) else {
      return hitLimit(.buffer, into: &effects)
    }
    counters.passedUp &+= 1
    effects.upstream.append(message)
  }

  mutating func send(
    to stream: StreamID, upTo maximum: Int, into effects: inout MultiplexerEffects, _ body: (inout Writer) -> Void
  ) {
    send(to: CollectionOfOne(stream), upTo: maximum, into: &effects, body)
  }

  /// One copy for all.
  mutating func send(
    to receivers: some Collection<StreamID>, upTo maximum: Int, into effects: inout MultiplexerEffects,
    _ body: (inout Writer) -> Void
  ) {
    guard !receivers.isEmpty else { return }
    guard let message = effects.buffer.append(maximum: maximum, body) else {
      return hitLimit(.buffer, into: &effects)
    }
    for stream in receivers {
      counters.passedDown &+= 1
      effects.downstream.append(MultiplexerEffects.Downstream(stream: stream, message: message))
    }
  }

  mutating func hitLimit(_ limit: MultiplexerLimit, into effects: inout MultiplexerEffects) {
    counters.limitsHit &+= 1
    effects.events.append(.limitHit(limit))
  }
}
