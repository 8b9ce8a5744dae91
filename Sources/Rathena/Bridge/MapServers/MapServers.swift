import RathenaProtocol
import Wire

/// The char-link of one map-server, at the bridge.
struct Downstream {
  enum Phase: Comparable {
    case opened
    /// 2af8 has come; its answer waits for the char-server.
    case greeted
    /// 2af9 and 388c are sent.
    case loggedIn
    /// 2afa has come; its answer is withheld until the register names this reign. A warm standby stays here.
    case listed
    /// 2afb is sent: it plays.
    case serving
    /// It has played, and its reign is over.
    case fenced
  }

  fileprivate enum Peer: Hashable {
    case stream(StreamID)
    /// A shard of which this bridge has admitted no map-server yet.
    case shard(ShardID)
    case neighbour(LinkAddress)
  }

  let id: StreamID
  fileprivate(set) var reign: Reign
  let process: ProcessNumber
  /// Where clients of its maps are sent.
  let door: LinkAddress
  fileprivate(set) var phase: Phase = .opened
  fileprivate(set) var users: UInt16 = 0
  /// Whether the shard's log takes its map state. Nil until its host has said so, which precedes its admission.
  fileprivate var isLogged: Bool?
  /// A newer link has taken its place for good.
  fileprivate(set) var isReplaced: Bool = false
  /// From its 2af8.
  fileprivate var ownAddress: LinkAddress?
  /// Those of its 2afa. From its admission on, only those that belong to its shard.
  fileprivate(set) var maps: [LinkMapName] = []
  /// Whose maps it has been told. rAthena counts +1 for each 2b04 and -1 for each 2b20, and below 1 it disconnects players
  /// who leave for another map-server. So it gets exactly one of each per peer.
  fileprivate var told: Set<Peer> = []

  init(id: StreamID, reign: Reign, process: ProcessNumber, door: LinkAddress) {
    self.id = id
    self.reign = reign
    self.process = process
    self.door = door
  }
}

/// The links of all map-servers: their handshakes, which one serves each shard, and what they know of each other's maps.
struct MapServers {
  /// A shard without a map-server. The others know its maps all the same, so that a warp waits at the door.
  /// Otherwise a script's warp would fail after the player has paid for it.
  private struct Absence {
    let shard: ShardID
    let peer: Downstream.Peer
    let address: LinkAddress
    let maps: [LinkMapName]
  }

  /// Unroutable, and unlike the address of any stream.
  private static let unstartedAddress: LinkAddress = LinkAddress(ipv4: 0xc612_0000, port: 5122)

  private let settings: MultiplexerSettings
  private var streams: [StreamID: Downstream] = [:]
  /// The keys of `streams`, rising.
  private var order: [StreamID] = []
  /// Those that have been let in, rising.
  private(set) var serving: [StreamID] = []
  private var withdrawn: [StreamID] = []
  private var absences: [Absence] = []
  var replay: Replay = Replay()

  init(settings: MultiplexerSettings) { self.settings = settings }

  subscript(id: StreamID) -> Downstream? { streams[id] }

  var all: [Downstream] { order.compactMap { streams[$0] } }
  var users: UInt16 { UInt16(clamping: serving.reduce(0) { $0 + Int(streams[$1]?.users ?? 0) }) }

  /// `id`, if that link still exists.
  func linked(_ id: StreamID?) -> StreamID? { id.flatMap { streams[$0]?.id } }

  mutating func setUsers(_ count: UInt16, of id: StreamID) { streams[id]?.users = count }

  mutating func noteLog(of id: StreamID, isLogged: Bool, shards: inout ShardTable) {
    streams[id]?.isLogged = isLogged
    guard let stream = streams[id], shards.servingStream(of: stream.reign) == id else { return }
    shards.update(stream.reign.shard) { $0.lastServer?.isLogged = isLogged }
  }

  func mayDelaySaves(of id: StreamID, in reign: Reign, shards: ShardTable, at time: UInt64) -> Bool {
    streams[id]?.isLogged == true && shards.isCurrent(reign) && shards.servingStream(of: reign) == id
      && !shards[reign.shard].isEnding(reign, at: time)
  }

  /// Those that have stopped serving since the last call.
  mutating func takeWithdrawn() -> [StreamID] {
    defer { withdrawn.removeAll(keepingCapacity: true) }
    return withdrawn
  }

  // MARK: Links

  /// Returns the reign that the link speaks for, or nil when the link is refused.
  mutating func open(_ stream: Downstream, shards: inout ShardTable, _ step: inout Step) -> Reign? {
    let (shard, host) = (stream.reign.shard, stream.reign.host)
    let known = shards[shard].youngest
    guard streams[stream.id] == nil else { return nil }
    guard streams.count < settings.streamLimit, shards.hasRoom(for: shard),
      known[host] != nil || known.count < settings.streamLimit
    else {
      step.effects.closedStreams.append(stream.id)
      step.hitLimit(.streams)
      return nil
    }
    guard !isOutdated(stream, shards) else {
      dismissOutdated(stream.id, &step)
      return nil
    }
    // Outlives the link, so that an older process cannot slip in while the youngest reconnects. An older one that serves
    // goes on until the younger one can.
    shards.update(shard) { $0.youngest[host] = stream.process }
    for older in all where older.phase < .serving && older.reign.shard == shard && isOutdated(older, shards) {
      dismissOutdated(older.id, &step)
    }
    var stream = stream
    stream.reign = shards.reignToday(stream.reign)
    streams[stream.id] = stream
    order.insert(stream.id, at: order.firstIndex { $0 > stream.id } ?? order.count)
    return stream.reign
  }

  /// A younger process of the same host has linked for the shard. Without this rule, a thawed process and its successor
  /// would replace each other for ever.
  private func isOutdated(_ stream: Downstream, _ shards: ShardTable) -> Bool {
    shards[stream.reign.shard].youngest[stream.reign.host].map { stream.process < $0 } ?? false
  }

  private mutating func dismissOutdated(_ id: StreamID, _ step: inout Step) {
    streams[id]?.phase = .fenced
    step.counters.outdated &+= 1
    step.report(.outdated(id))
    step.effects.closedStreams.append(id)
  }

  mutating func close(_ id: StreamID, shards: inout ShardTable, _ step: inout Step) {
    if let stream = streams[id], stream.phase == .serving { withdraw(stream, shards: &shards, &step) }
    streams[id] = nil
    order.removeAll { $0 == id }
  }

  mutating func followOwners(in shards: ShardTable) {
    for stream in all { streams[stream.id]?.reign = shards.reignToday(stream.reign) }
  }

  /// Handles the handshake and keepalives. False for any other frame.
  mutating func receiveHandshake(
    _ frame: Frame, from stream: Downstream, shards: ShardTable, isCharServerAway: Bool, _ step: inout Step
  ) throws(WireError) -> Bool {
    let id = stream.id
    switch frame.command {
    case Command.login:
      streams[id]?.ownAddress = try LoginFrame(frame).address
      if stream.phase == .opened { streams[id]?.phase = .greeted }
      step.wakesMapServers = true
    case Command.mapList:
      let announced = try frame.mapNames(from: Frame.variableHeader)
      // A map-server's maps are fixed at its start, so a second list says nothing new.
      guard stream.phase == .loggedIn else { break }
      let allowed = Set(shards[stream.reign.shard].maps)
      let foreign = announced.count { !allowed.contains($0) && !shards.isTemplate($0) }
      if foreign > 0 { step.report(.foreignMaps(id, count: foreign)) }
      streams[id]?.maps = announced
      streams[id]?.phase = .listed
      step.wakesMapServers = true
    case Command.keepalive: step.answer(id, upTo: 2) { $0.command(Command.keepaliveAnswer) }
    case Command.askClans where isCharServerAway && !replay.clans.isEmpty && stream.phase >= .loggedIn:
      step.answer(id, upTo: replay.clans.count) { $0.append(replay.clans) }
    // The char-server knows only the virtual address.
    case Command.ownAddress: break
    default: return false
    }
    return true
  }

  // MARK: Serving

  /// Fences the map-servers whose reign is over, and lets in those whose reign has begun.
  ///
  /// `beforeWelcome` sends what a map-server's host must know before it resumes.
  mutating func settle(
    shards: inout ShardTable, upstream: Upstream, quarantined: [HostID: UInt64], _ step: inout Step,
    beforeWelcome: (Downstream, _ joined: [ShardID], inout Step) -> Void
  ) {
    for id in serving {
      guard let stream = streams[id], !shards.isCurrent(stream.reign) else { continue }
      withdraw(stream, shards: &shards, &step)
      streams[id]?.phase = .fenced
      step.report(.fenced(id, stream.reign))
    }
    // The char-server refuses a crossing to a map that the bridge has withdrawn, and the player would be disconnected.
    endAbsences(&step) { [shards] in !shards[$0.shard].takesPlayers }
    for id in order {
      guard var stream = streams[id] else { continue }
      switch stream.phase {
      case .greeted where replay.isComplete && (upstream.isReady || !replay.clans.isEmpty):
        streams[id]?.phase = .loggedIn
        step.send(to: id, upTo: 3) {
          $0.command(Command.loginAnswer)
          $0.u8(0)
        }
        step.send(replay.storageTable, to: id)
      case .listed
      where stream.isLogged != nil && replay.isComplete && shards.awaitsMapServer(of: stream.reign, at: step.time):
        stream.maps = stream.maps.filter(Set(shards[stream.reign.shard].maps).contains)
        streams[id] = stream
        let joined: [ShardID] = shards.predecessors(of: stream)
        let authors = ([stream.reign.shard] + joined).compactMap { [shards] in shards[$0].lastServer }
        if authors.contains(where: { $0.host != stream.reign.host && (!$0.isLogged || quarantined[$0.host] != nil) }) {
          step.effects.distrusted.append(id)
        }
        for shard in joined { shards.passMapsToHeir(of: shard) }
        letIn(stream, shards: &shards, &step)
        beforeWelcome(stream, joined, &step)
        welcome(stream, shards: shards, neighbours: upstream.link.neighbours, &step)
      case .fenced where shards.isCurrent(stream.reign) && !stream.isReplaced && !isOutdated(stream, shards):
        // It holds players that others have had since, so it must start over.
        streams[id]?.phase = .opened
        step.effects.closedStreams.append(id)
      default: break
      }
    }
  }

  private mutating func letIn(_ stream: Downstream, shards: inout ShardTable, _ step: inout Step) {
    if let older = shards[stream.reign.shard].serving, older != stream.id, let old = streams[older] {
      // The same process has a newer link, or its host a younger process.
      withdraw(old, shards: &shards, &step)
      streams[older]?.phase = .fenced
      streams[older]?.isReplaced = true
      step.effects.closedStreams.append(older)
    }
    shards.update(stream.reign.shard) {
      $0.isGone = false
      $0.isStopping = false
      $0.serving = stream.id
      $0.servingSince = step.time
      if let last = $0.lastProcess, last != stream.process { $0.isUnlisted = true }
      if $0.lastProcess != stream.process || $0.lastServer?.host != stream.reign.host {
        $0.formerHost = $0.lastServer?.host
      }
      $0.lastProcess = stream.process
      $0.lastServer = ShardTable.LastServer(host: stream.reign.host, isLogged: true)
      $0.ending = nil
    }
    step.wakesDoors = true
    streams[stream.id]?.phase = .serving
    step.invariant(!serving.contains(stream.id), "a listed map-server does not serve")
    serving.insert(stream.id, at: serving.firstIndex { $0 > stream.id } ?? serving.count)
  }

  private mutating func welcome(
    _ newcomer: Downstream, shards: ShardTable, neighbours: [ServerMapsFrame], _ step: inout Step
  ) {
    step.send(replay.welcome, to: newcomer.id)
    step.send(replay.fameLists, to: newcomer.id)
    for id in serving where id != newcomer.id {
      guard let other = streams[id] else { continue }
      tell(newcomer.id, of: .stream(id), at: other.door, other.maps, &step)
      tell(id, of: .stream(newcomer.id), at: newcomer.door, newcomer.maps, &step)
    }
    // A 2b20 removes only the maps that still have its address, so in this order no map is unknown for a moment.
    let maps = Set(newcomer.maps)
    endAbsences(&step) { $0.shard == newcomer.reign.shard || !maps.isDisjoint(with: $0.maps) }
    announceAbsences(in: shards, &step)
    for neighbour in neighbours {
      tell(newcomer.id, of: .neighbour(neighbour.address), at: neighbour.address, neighbour.maps, &step)
    }
    step.report(.serving(newcomer.id, newcomer.reign))
  }

  private mutating func withdraw(_ stream: Downstream, shards: inout ShardTable, _ step: inout Step) {
    serving.removeAll { $0 == stream.id }
    withdrawn.append(stream.id)
    streams[stream.id]?.users = 0
    streams[stream.id]?.told = []
    shards.update(stream.reign.shard) { if $0.serving == stream.id { $0.serving = nil } }
    step.wakesDoors = true
    absences.append(
      Absence(shard: stream.reign.shard, peer: .stream(stream.id), address: stream.door, maps: stream.maps))
  }

  private mutating func announceAbsences(in shards: ShardTable, _ step: inout Step) {
    let known = Set(absences.map(\.shard))
    let unstarted = shards.entries.filter { $1.takesPlayers && $1.serving == nil && !known.contains($0) }
    absences += unstarted.sorted { $0.key < $1.key }.map {
      Absence(shard: $0, peer: .shard($0), address: MapServers.unstartedAddress, maps: $1.maps)
    }
    for absence in absences {
      for id in serving { tell(id, of: absence.peer, at: absence.address, absence.maps, &step) }
    }
  }

  private mutating func endAbsences(_ step: inout Step, where hasEnded: (Absence) -> Bool) {
    for absence in absences.filter(hasEnded) { untell(absence.peer, at: absence.address, absence.maps, &step) }
    absences.removeAll(where: hasEnded)
  }

  // MARK: Maps of others

  mutating func introduce(_ neighbour: ServerMapsFrame, _ step: inout Step) {
    for id in serving {
      tell(id, of: .neighbour(neighbour.address), at: neighbour.address, neighbour.maps, isUpdate: true, &step)
    }
  }

  mutating func forget(_ neighbour: ServerMapsFrame, _ step: inout Step) {
    untell(.neighbour(neighbour.address), at: neighbour.address, neighbour.maps, &step)
  }

  private mutating func tell(
    _ id: StreamID, of peer: Downstream.Peer, at address: LinkAddress, _ maps: [LinkMapName], isUpdate: Bool = false,
    _ step: inout Step
  ) {
    guard !maps.isEmpty, isUpdate || streams[id]?.told.contains(peer) == false else { return }
    // A map-server exits when its own address comes with a map that it has not loaded.
    guard streams[id]?.ownAddress != address else { return step.report(.ownAddress(id, address)) }
    streams[id]?.told.insert(peer)
    step.send(to: id, upTo: 10 + maps.count * LinkMapName.size) { $0.othersMapsFrame(address, maps) }
  }

  private mutating func untell(
    _ peer: Downstream.Peer, at address: LinkAddress, _ maps: [LinkMapName], _ step: inout Step
  ) {
    let receivers = serving.filter { streams[$0]?.told.remove(peer) != nil }
    step.send(to: receivers, upTo: 10 + maps.count * LinkMapName.size) { $0.serverGoneFrame(address, maps) }
  }
}
