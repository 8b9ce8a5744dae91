import Gossip
import MapShard
import RathenaDoor
import RathenaProtocol
import SecureChannel
import Wire

/// The map door of this host: one `MapDoor` for each player whose socket is here.
struct MapDoors {
  struct Entry {
    var door: MapDoor
    let client: PlainConnectionID
    let alias: AddressAlias?
    /// To the map-server that serves him.
    var server: Server?
  }

  struct Server {
    let number: UInt64
    let reign: Reign
    /// Its opening waits for the link to the owner.
    var isWaiting: Bool
  }

  var entries: [UInt64: Entry] = [:]
  /// Doors by the numbers of their streams.
  var streams: [UInt64: UInt64] = [:]
  var lastDoor: UInt64 = 0
  var lastStream: UInt64 = 0
  var effects = MapDoorEffects(buffer: MessageBuffer(capacity: 4 << 10))
  /// Beyond the limit of the configuration.
  var refused: UInt64 = 0
  /// Hosts to which a link is kept for players.
  var linked: Set<HostID> = []

  var all: [UInt64] { entries.keys.sorted() }
}

// At the host that has the socket.
extension Node {
  mutating func openMapDoor(
    _ client: PlainConnectionID, alias: AddressAlias?, now: Now, into effects: inout NodeEffects
  ) {
    guard rathena.mapDoors.entries.count < rathena.duties.doorLimit else {
      rathena.mapDoors.refused &+= 1
      effects.rathena.actions.append(.close(client))
      return
    }
    if rathena.mapDoors.lastDoor == 0 {
      // The bridge must not take a door for one of this host's life before.
      rathena.mapDoors.lastDoor = now.wall
    }
    rathena.mapDoors.lastDoor &+= 1
    let number = rathena.mapDoors.lastDoor
    let door = MapDoor(
      id: DoorID(host: membership.host, number: number), packets: rathena.protocols.client?.sent,
      fromClient: rathena.protocols.client?.received, settings: rathena.duties.doors)
    rathena.mapDoors.entries[number] = MapDoors.Entry(door: door, client: client, alias: alias)
    rathena.roles[client] = .player(door: number)
    if !rathena.isBridgeReached { tellMapDoor(number, .bridgeClosed, now: now, into: &effects) }
  }

  mutating func tellMapDoor(_ number: UInt64, _ input: MapDoorInput, now: Now, into effects: inout NodeEffects) {
    guard let client = rathena.mapDoors.entries[number]?.client else { return }
    let wasKnown = rathena.mapDoors.entries[number]?.door.player != nil
    rathena.mapDoors.entries[number]?.door.handle(input, now: now, into: &rathena.mapDoors.effects)
    let said = rathena.mapDoors.effects
    if !wasKnown, rathena.mapDoors.entries[number]?.door.player != nil {
      effects.rathena.actions.append(.greeted(client))
    }
    func bytes(_ message: MessageRange) -> UnsafeRawBufferPointer {
      UnsafeRawBufferPointer(said.buffer.bytes(of: message))
    }
    for report in said.reports {
      effects.rathena.toBridge.append(CharLinkMessage.encoded(.door(number: number, report)))
    }
    for message in said.toClient { effects.rathena.actions.append(.write(client, [UInt8](bytes(message)))) }
    if let server = rathena.mapDoors.entries[number]?.server {
      for message in said.toServer { tell(server.reign.host, .toServer(server.number, bytes(message)), &effects) }
      if said.closesServer { leaveServer(of: number, &effects) }
    }
    if let reign = said.opensServer { openServer(of: number, reign, now: now, &effects) }
    for var deadline in said.deadlines {
      deadline.timer.room = TimerRoom.doors
      effects.deadlines.append(deadline)
    }
    let account = rathena.mapDoors.entries[number]?.door.player?.key.account ?? 0
    for event in said.events { effects.rathena.events.append(.mapDoor(account, event)) }
    rathena.mapDoors.effects.removeAll()
    if let end = said.closesClient {
      leaveServer(of: number, &effects)
      rathena.mapDoors.entries[number] = nil
      if end != .clientClosed { effects.rathena.actions.append(.close(client)) }
      effects.rathena.events.append(.mapDoorEnded(account, end))
    }
  }

  private func tell(_ host: HostID, _ message: PlayerMessage, _ effects: inout NodeEffects) {
    effects.rathena.playerMessages.append((host, message.encoded()))
  }

  private mutating func openServer(of door: UInt64, _ reign: Reign, now: Now, _ effects: inout NodeEffects) {
    rathena.mapDoors.lastStream &+= 1
    let counter = rathena.mapDoors.lastStream
    let number = rathena.mapDoors.entries[door]?.alias?.stream(counter: counter) ?? counter
    let isReachable = reign.host == membership.host || rathena.linked.contains(reign.host)
    rathena.mapDoors.entries[door]?.server = MapDoors.Server(number: number, reign: reign, isWaiting: !isReachable)
    rathena.mapDoors.streams[number] = door
    if isReachable {
      tell(reign.host, .open(number, reign.shard, reign.epoch), &effects)
    } else if rathena.mapDoors.linked.insert(reign.host).inserted {
      want(reign.host, true, by: .players, now: now, &effects)
    }
  }

  private mutating func leaveServer(of door: UInt64, _ effects: inout NodeEffects) {
    guard let server = rathena.mapDoors.entries[door]?.server else { return }
    rathena.mapDoors.entries[door]?.server = nil
    rathena.mapDoors.streams[server.number] = nil
    if !server.isWaiting { tell(server.reign.host, .leave(server.number), &effects) }
  }

  mutating func openWaitingStreams(to host: HostID, now: Now, into effects: inout NodeEffects) {
    for door in rathena.mapDoors.all {
      guard let server = rathena.mapDoors.entries[door]?.server, server.isWaiting, server.reign.host == host else {
        continue
      }
      rathena.mapDoors.entries[door]?.server?.isWaiting = false
      tell(host, .open(server.number, server.reign.shard, server.reign.epoch), &effects)
    }
  }

  /// The map-servers of these players are out of reach, or have no say any more.
  private mutating func loseServers(
    now: Now, into effects: inout NodeEffects, where isLost: (MapDoors.Server) -> Bool
  ) {
    for door in rathena.mapDoors.all {
      guard let server = rathena.mapDoors.entries[door]?.server, isLost(server) else { continue }
      leaveServer(of: door, &effects)
      tellMapDoor(door, .serverClosed, now: now, into: &effects)
    }
  }

  /// Its host reigns on in the next epoch with the same map-server.
  mutating func endReigns(before reign: Reign, now: Now, into effects: inout NodeEffects) {
    loseServers(now: now, into: &effects) {
      $0.reign.shard == reign.shard && $0.reign.epoch < reign.epoch && $0.reign.host != reign.host
    }
  }

  mutating func losePlayerStreams(of host: HostID, now: Now, into effects: inout NodeEffects) {
    loseServers(now: now, into: &effects) { $0.reign.host == host && !$0.isWaiting }
    for stream in rathena.playerServers.streams where stream.door == host {
      closePlayerServer(stream, now: now, into: &effects)
    }
  }

  /// A door keeps links to all who may serve its players, so that nobody waits for a handshake.
  mutating func wantOwners(now: Now, into effects: inout NodeEffects) {
    guard rathena.duties.isDoor else { return }
    var wanted: Set<HostID> = []
    for entry in stewardship.directory.all where entry.shard != BridgeState.shard { wanted.formUnion(entry.members) }
    for entry in rathena.mapDoors.entries.values { if let server = entry.server { wanted.insert(server.reign.host) } }
    wanted.remove(membership.host)
    let linked = rathena.mapDoors.linked
    rathena.mapDoors.linked = wanted
    for host in linked.subtracting(wanted).sorted() { want(host, false, by: .players, now: now, &effects) }
    for host in wanted.subtracting(linked).sorted() { want(host, true, by: .players, now: now, &effects) }
  }
}

// Messages between doors and owners; and what an owner's host does for doors.
extension Node {
  mutating func receivePlayerMessage(
    _ bytes: UnsafeRawBufferPointer, from host: HostID, now: Now, into effects: inout NodeEffects
  ) {
    let message: PlayerMessage
    do throws(WireError) {
      message = try PlayerMessage(bytes)
    } catch {
      channel.handle(.command(.report(host, .badMessage)), now: now, into: &effects.channel)
      return
    }
    switch message {
    case .open(let number, let shard, _):
      let stream = PlayerStream(door: host, number: number)
      guard rathena.links.serves(shard), !rathena.playerServers.contains(stream),
        rathena.playerServers.count < RathenaJoint.playersLimit
      else { return tell(host, .ended(number), &effects) }
      rathena.playerServers.add(stream, to: shard)
      openPlayerServers(of: shard, now: now, into: &effects)
    case .toServer(let number, let bytes):
      let stream = PlayerStream(door: host, number: number)
      guard let connection = rathena.playerServers.connection(of: stream) else { return }
      effects.rathena.actions.append(.write(connection, [UInt8](bytes)))
    case .leave(let number):
      closePlayerServer(PlayerStream(door: host, number: number), now: now, into: &effects)
    case .opened(let number):
      if let door = door(of: number, at: host) { tellMapDoor(door, .serverOpened, now: now, into: &effects) }
    case .toClient(let number, let bytes):
      if let door = door(of: number, at: host) { tellMapDoor(door, .server(bytes), now: now, into: &effects) }
    case .ended(let number):
      guard let door = door(of: number, at: host) else { return }
      rathena.mapDoors.streams[number] = nil
      rathena.mapDoors.entries[door]?.server = nil
      tellMapDoor(door, .serverClosed, now: now, into: &effects)
    }
  }

  /// Only the host that was asked may answer.
  private func door(of stream: UInt64, at host: HostID) -> UInt64? {
    guard let door = rathena.mapDoors.streams[stream], let server = rathena.mapDoors.entries[door]?.server,
      server.number == stream, server.reign.host == host
    else { return nil }
    return door
  }

  mutating func openPlayerServers(of shard: ShardID, now: Now, into effects: inout NodeEffects) {
    guard !rathena.links.isCrowded(shard) else {
      rathena.crowded.insert(shard)
      return
    }
    while let stream = rathena.playerServers.next(of: shard, now: now.monotonic) {
      let target = RathenaEffects.Target.mapServer(shard, from: AddressAlias(stream: stream.number))
      let connection = rathena.open(target, as: .playerServer(stream), into: &effects.rathena)
      rathena.playerServers.opened(stream, connection, now: now.monotonic)
    }
    if let moment = rathena.playerServers.nextLook(at: shard) {
      schedule(RathenaJoint.TimerKind.entrance, subject: shard.rawValue, at: moment, into: &effects)
    }
  }

  mutating func letCrowdsIn(now: Now, into effects: inout NodeEffects) {
    for shard in rathena.crowded.sorted() where !rathena.links.isCrowded(shard) {
      rathena.crowded.remove(shard)
      openPlayerServers(of: shard, now: now, into: &effects)
    }
  }

  private mutating func closePlayerServer(_ stream: PlayerStream, now: Now, into effects: inout NodeEffects) {
    guard let (connection, shard) = rathena.playerServers.remove(stream) else { return }
    if let connection { effects.rathena.actions.append(.close(connection)) }
    openPlayerServers(of: shard, now: now, into: &effects)
  }

  mutating func playerServerOpened(_ stream: PlayerStream, now: Now, into effects: inout NodeEffects) {
    guard rathena.playerServers.contains(stream) else { return }
    tell(stream.door, .opened(stream.number), &effects)
  }

  mutating func playerServerSaid(
    _ bytes: UnsafeRawBufferPointer, _ stream: PlayerStream, now: Now, into effects: inout NodeEffects
  ) {
    guard rathena.playerServers.contains(stream) else { return }
    tell(stream.door, .toClient(stream.number, bytes), &effects)
    if let shard = rathena.playerServers.answered(stream) { openPlayerServers(of: shard, now: now, into: &effects) }
  }

  mutating func playerServerClosed(_ stream: PlayerStream, now: Now, into effects: inout NodeEffects) {
    guard let (_, shard) = rathena.playerServers.remove(stream) else { return }
    tell(stream.door, .ended(stream.number), &effects)
    openPlayerServers(of: shard, now: now, into: &effects)
  }
}
