import RathenaProtocol
import Wire

/// Carries players' packets between their doors and this host's map-servers (`docs/design/bridge.md`).
struct PlayerStreams {
  /// A play link has no queue of connections. This only keeps a crowd from overtaking `MapServerLinks.isCrowded`.
  private static let enteringOverLink: Int = 16

  private var players: PlayerServers = PlayerServers()
  private var playLinks: PlayLinks = PlayLinks()
  private var kept: KeptStreams = KeptStreams()
  private var output: PlayerOutput = PlayerOutput()
  private(set) var closedSockets: ClosedSockets = ClosedSockets()
  private var held: HeldInput = HeldInput()
  private var meters: InputMeters = InputMeters()
  /// Shards that may have players to admit. One stays here until its map-server has loaded the players before them.
  private var admitting: Set<ShardID> = []
  private var isTicking: Bool = false
  private var lastConnection: UInt64 = RathenaRole.mapHost.connectionBase

  func hasStream(to shard: ShardID) -> Bool { players.hasStream(to: shard) }
  func shard(of stream: PlayerStream) -> ShardID? { players.shard(of: stream) }
  func waits(at now: UInt64) -> [HostID: UInt64] { output.waits(at: now) }

  mutating func use(_ table: FrameTable?, fromClients: FrameTable?) {
    (output.table, held.table) = (table, fromClients)
  }

  /// Call after each input.
  mutating func advance(_ links: MapServerLinks, _ mesh: any MeshView, _ effects: inout RathenaEffects)
    -> [MapHostEvent]
  {
    var events: [MapHostEvent] = []
    while let shard = playLinks.takeMalformed() { events.append(.malformedPlay(shard)) }
    for stream in output.takeOverrun() {
      events.append(.outputOverrun(stream.door))
      fail(stream, &effects)
    }
    output.send(mesh, &effects)
    if !admitting.isEmpty {
      for shard in admitting.sorted() where !links.isCrowded(shard) { admitPlayers(to: shard, links, mesh, &effects) }
    }
    if !isTicking, output.isWaiting || !held.isEmpty {
      isTicking = true
      let next = (mesh.now.monotonic / PlayerOutput.batchInterval + 1) * PlayerOutput.batchInterval
      effects.schedule(MapHost.TimerKind.batch.rawValue, for: .mapHost, at: next)
    }
    return events
  }

  // MARK: Timers

  mutating func endBatch(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    isTicking = false
    output.endBatch()
    for connection in held.due(at: mesh.now.monotonic, isSlowed: { output.slowdown(of: $0, mesh) != nil }) {
      release(connection, &effects)
    }
  }

  /// Call when a char-link has news. Other changes show within a ping period.
  mutating func endClosedSockets(_ links: MapServerLinks, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for (stream, isForced) in closedSockets.takeDecided(links) { end(stream, isForced: isForced, &effects) }
  }

  mutating func lookAtEntrance(of shard: ShardID) { admitting.insert(shard) }

  mutating func closeExpired(now: Now, _ effects: inout RathenaEffects) {
    for stream in kept.expired(now: now) {
      // The last output of a stream that has ended may still wait for the link.
      if players.contains(stream) { close(stream, &effects) } else { kept.remove(stream) }
    }
  }

  // MARK: Doors

  /// False when the stream exists or there is no room. A map-server counts its users in 16 bits.
  mutating func open(_ stream: PlayerStream, to shard: ShardID, now: Now) -> Bool {
    guard !players.contains(stream), players.count + closedSockets.count < LinkLimits.players,
      players.hasRoom(for: stream.door), meters.noteOpening(at: stream.door, now: now.monotonic)
    else { return false }
    players.add(stream, to: shard)
    admitting.insert(shard)
    return true
  }

  /// False when the stream has sent too much, and has ended.
  mutating func deliver(
    _ bytes: UnsafeRawBufferPointer, of stream: PlayerStream, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> Bool {
    kept.noteDelivery(on: stream)
    guard let connection = players.connection(of: stream) else { return true }
    let now = mesh.now.monotonic
    guard let recent = meters.note(bytes.count, of: stream, hasEntered: players.hasEntered(stream), now: now) else {
      fail(stream, &effects)
      return false
    }
    let sender = HeldInput.Sender(door: stream.door, recentBytes: recent)
    let isHeld = HeldInput.holds(sender, peak: meters.peak(at: now), fullFor: output.slowdown(of: stream.door, mesh))
    if isHeld, held.hold(bytes, for: connection, from: sender, at: now) { return true }
    release(connection, &effects)
    playLinks.write(bytes, to: connection, &effects)
    output.noteInput(on: stream)
    return true
  }

  mutating func keep(_ stream: PlayerStream, token: UInt64, now: Now) {
    if players.contains(stream) { kept.keep(stream, token: token, now: now) }
  }

  mutating func announce(_ offset: UInt64, on stream: PlayerStream) { kept.announce(offset, on: stream) }

  mutating func handOver(
    _ named: PlayerStream, to new: PlayerStream, token: UInt64, offset: UInt64, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) {
    let (old, door) = (kept.presentName(of: named), mesh.host(new.door))
    guard door.roles.contains(.door), door.trustClass <= mesh.host(old.door).trustClass, !players.contains(new),
      let handover = kept.handOver(old, to: new, token: token, offset: offset)
    else { return effects.send(.ended(new.number), to: new.door) }
    output.remove(old)
    meters.remove(old)
    effects.send(.passedOn(old.number), to: old.door)
    effects.send(.takenOver(new.number, delivered: handover.delivered), to: new.door)
    handover.output.withUnsafeBytes { output.append($0, to: new, at: mesh.now.monotonic) }
    guard !players.rename(old, to: new) else { return }
    kept.remove(new)
    if !closedSockets.rename(old, to: new) { end(new, isForced: handover.isForcedOut, &effects) }
  }

  mutating func close(_ stream: PlayerStream, _ effects: inout RathenaEffects) {
    kept.remove(stream)
    output.remove(stream)
    closedSockets.remove(stream)
    meters.remove(stream)
    guard let (connection, shard) = players.remove(stream) else { return }
    if let connection {
      release(connection, &effects)
      playLinks.close(connection, &effects)
    }
    admitting.insert(shard)
  }

  /// A door that has only lost its link re-enters its players, and waits for their final saves.
  mutating func linkUp(_ door: HostID, _ effects: inout RathenaEffects) {
    for stream in kept.parked(of: door) { close(stream, &effects) }
    closedSockets.removeAll(of: door)
  }

  mutating func linkDown(_ door: HostID, now: Now, _ effects: inout RathenaEffects) {
    for stream in players.streams where stream.door == door && !park(stream, now, &effects) { close(stream, &effects) }
    output.linkDown(door)
  }

  /// False unless another door may take the stream over.
  private mutating func park(_ stream: PlayerStream, _ now: Now, _ effects: inout RathenaEffects) -> Bool {
    guard let expiry = kept.park(stream, now: now) else { return false }
    effects.schedule(MapHost.TimerKind.parked.rawValue, for: .mapHost, at: expiry)
    return true
  }

  // MARK: Map-servers

  mutating func addPlayLink(
    _ id: PlainConnectionID, _ shard: ShardID, _ process: ProcessNumber, _ effects: inout RathenaEffects
  ) {
    playLinks.add(id, shard, process, &effects)
  }

  /// The map-server has forgotten the player. The door takes the end of the stream for a failure, and re-enters.
  mutating func abandon(_ account: UInt32, on shard: ShardID, _ effects: inout RathenaEffects) {
    for stream in players.streams(of: account, to: shard) { fail(stream, &effects) }
  }

  /// False when the connection is neither a player's nor a play link.
  mutating func handle(
    _ input: SocketInput, on id: PlainConnectionID, _ links: MapServerLinks, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) -> Bool {
    let (stream, now) = (players.stream(on: id), mesh.now)
    guard stream != nil || playLinks.contains(id) else { return false }
    func receive(_ connection: PlainConnectionID, _ bytes: UnsafeRawBufferPointer) {
      guard let stream = players.stream(on: connection) else { return }
      if kept.record(bytes, of: stream, now: now) { output.append(bytes, to: stream, at: now.monotonic) }
      players.identify(stream, by: bytes)
      if let shard = players.answered(stream, with: bytes.count) { admitting.insert(shard) }
    }
    switch input {
    case .opened: if let stream { effects.send(.opened(stream.number), to: stream.door) }
    case .received(let bytes) where stream != nil: receive(id, bytes)
    case .received(let bytes):
      // Only a running map-server reports a close.
      for closed in playLinks.read(bytes, from: id, &effects, output: receive) {
        if let lost = lose(closed, now, &effects) { end(lost.stream, isForced: true, &effects) }
      }
    case .closed:
      for closed in stream != nil ? [id] : playLinks.remove(id) {
        guard let lost = lose(closed, now, &effects) else { continue }
        if stream != nil, let pings = links.pings(of: lost.shard) {
          closedSockets.add(lost.stream, of: lost.shard, pings: pings)
          effects.schedule(
            MapHost.TimerKind.closed.rawValue, for: .mapHost, at: now.monotonic &+ ClosedSockets.pingDelay)
        } else {
          end(lost.stream, isForced: false, &effects)
        }
      }
    }
    return true
  }

  private mutating func lose(_ connection: PlainConnectionID, _ now: Now, _ effects: inout RathenaEffects) -> (
    stream: PlayerStream, shard: ShardID
  )? {
    guard let stream = players.stream(on: connection), let shard = players.remove(stream)?.shard else { return nil }
    _ = held.take(connection)
    meters.remove(stream)
    // The door may be dead, and the last output may be a kick.
    _ = park(stream, now, &effects)
    admitting.insert(shard)
    return (stream, shard)
  }

  private mutating func fail(_ stream: PlayerStream, _ effects: inout RathenaEffects) {
    close(stream, &effects)
    end(stream, isForced: false, &effects)
  }

  private mutating func end(_ stream: PlayerStream, isForced: Bool, _ effects: inout RathenaEffects) {
    if isForced { kept.noteForcedLogout(on: stream) }
    output.end(stream, isForced: isForced, &effects)
  }

  private mutating func release(_ connection: PlainConnectionID, _ effects: inout RathenaEffects) {
    guard let bytes = held.take(connection) else { return }
    bytes.withUnsafeBytes { playLinks.write($0, to: connection, &effects) }
  }

  private mutating func admitPlayers(
    to shard: ShardID, _ links: MapServerLinks, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    admitting.remove(shard)
    // A build whose packets cannot be read may have a shield in its socket code.
    let link = output.table == nil ? nil : playLinks.link(of: shard, links.servingProcess(of: shard))
    let limit = link == nil ? PlayerServers.enteringLimit : PlayerStreams.enteringOverLink
    while let stream = players.next(of: shard, now: mesh.now.monotonic, limit: limit) {
      lastConnection += 1
      let (connection, alias) = (PlainConnectionID(lastConnection), AddressAlias(stream: stream.number))
      players.opened(stream, connection, now: mesh.now.monotonic)
      if let link {
        playLinks.open(connection, from: alias, on: link, &effects)
        effects.send(.opened(stream.number), to: stream.door)
      } else {
        effects.actions.append(.open(connection, .mapServer(shard, from: alias)))
      }
    }
    guard let moment = players.nextLook(at: shard) else { return }
    effects.schedule(MapHost.TimerKind.entrance.rawValue, for: .mapHost, subject: shard.rawValue, at: moment)
  }
}
