import Gossip
import MapShard
package import RathenaBridge
package import RathenaDoor
import RathenaMapHost
package import RathenaProtocol
import SecureChannel
package import Wire

/// The joint to the rAthena beside this node: its map-servers and their players, the bridge with its char-server, and the
/// shards that all of them depend on.
package struct RathenaJoint {
  /// Timers of this joint; those below are the multiplexer's.
  enum TimerKind {
    static let keepTaken: UInt8 = 100
    static let moreSaves: UInt8 = 101
    static let charServer: UInt8 = 102
    static let handover: UInt8 = 103
    static let drill: UInt8 = 104
    static let bridgeBack: UInt8 = 105
    static let ping: UInt8 = 106
    static let entrance: UInt8 = 107
    static let emptying: UInt8 = 108
  }

  /// How far reigns have got is kept so often; a bridge that restarts gets at most so much twice.
  static let keepTakenPeriod = Nanoseconds.milliseconds(250)
  /// How often a host that has the bridge's state and is no bridge looks for one.
  static let bridgeBackPeriod = Nanoseconds.milliseconds(200)

  /// Players that map-servers of one host serve: the user count of a map-server is a 16-bit number.
  static let playersLimit = Presence.limit

  /// What a connection is for.
  enum Role: Hashable {
    case mapServer
    case charServer
    /// A client at the char door, and the connection to the char-server that is its own.
    case charClient
    case charClientServer(client: PlainConnectionID)
    /// A client at the map door, by the number of its door.
    case player(door: UInt64)
    /// A player's connection to a map-server of this host, for the door that has his socket.
    case playerServer(PlayerStream)
  }

  package internal(set) var links: MapServerLinks
  /// One at a host that is a bridge, so that it is changed in place.
  var bridges: [BridgeStreams] = []
  /// Messages of hosts whose reign this bridge has not heard of yet.
  var early: [HostID: LinkQueue] = [:]
  /// Some of them only because the promises of this bridge have run out: they are heard when it has new ones.
  var waitsForPromise = false
  var queues: [LinkQueue.Key: LinkQueue] = [:]
  var waitingWrites: [ShardID: WaitingWrites] = [:]
  /// Hosts with a link to this one.
  var linked: Set<HostID> = []
  var roles: [PlainConnectionID: Role] = [:]
  var charServer = CharServerLink()
  var charDoors = CharDoors()
  /// Hosts whose map door nobody reaches from here.
  var closedDoors: Set<HostID> = []
  var mapDoors = MapDoors()
  var playerServers = PlayerServers()
  /// Shards whose players wait until its map-server has let in those before them.
  var crowded: Set<ShardID> = []
  private var lastOpened: UInt64 = 0

  var moves = PlannedHandovers()
  /// Shards that this host is about to get, until when it keeps a map-server ready for them.
  var prepared: [ShardID: UInt64] = [:]
  /// In these reigns another host was asked to get a map-server ready, because this host's is to be replaced.
  var successors: [ShardID: Epoch] = [:]
  /// Whose players are leaving a map-server that is replaced.
  var emptying: [ShardID: FinalSaves] = [:]
  /// Shards of others for which a map-server stands by here, and until when although another host is nearer now.
  var standbys: [ShardID: UInt64] = [:]

  /// Who owns `@bridge`.
  package internal(set) var bridge: HostID?
  /// The latest that has said so itself.
  var toldBridge: Reign?
  var duties = RathenaDuties()
  var protocols = GameProtocols(profile: nil, clientDate: nil)
  /// The key of `AddressAlias`: the salt of the world.
  var aliasKey: [UInt8] = []
  /// There is a link to it, or it is this node.
  var isBridgeReached = false
  package internal(set) var isActive = false
  var isKeepingTaken = false
  /// Changes of a shard's state that its shard did not take.
  package internal(set) var notKept: UInt64 = 0

  init(host: HostID) { links = MapServerLinks(host: host) }

  package var multiplexer: Multiplexer? { bridges.first?.multiplexer }
  /// Players of this host's map-servers.
  package var playerCount: Int { links.entries.values.reduce(0) { $0 + $1.link.userCount } }

  func alias(of peer: Endpoint?) -> AddressAlias? { peer.map { AddressAlias(of: $0, key: aliasKey) } }

  mutating func open(_ target: RathenaEffects.Target, as role: Role, into effects: inout RathenaEffects)
    -> PlainConnectionID
  {
    lastOpened &+= 1
    let id = PlainConnectionID(lastOpened)
    roles[id] = role
    effects.actions.append(.open(id, target))
    return id
  }
}

/// What this node is for rAthena, from its configuration and certificate.
package struct RathenaDuties: Sendable {
  /// It runs map-servers.
  package var runsMapServers = false
  /// It is a bridge: how that logs in at the char-server.
  package var bridge: MultiplexerSettings?
  /// Players may connect here, at most so many.
  package var isDoor = false
  package var doorLimit = 0
  package var doors = MapDoorSettings()
  /// Overrides the client date of the world's build profile.
  package var clientDate: Int?

  package init() {}
}

/// Who has connected to a listener of this node.
package enum RathenaGuest: Hashable, Sendable {
  /// A map-server that the shell has started, by the shard that it was started for.
  case mapServer(ShardID, ProcessNumber)
  /// A client at the char door.
  case charClient
  /// A client at the map door.
  case player
}

/// What the shell tells of the rAthena beside it. Bytes are valid during the call only.
package enum RathenaInput {
  /// Said once, before anything else.
  case begin(RathenaDuties)
  case accepted(PlainConnectionID, RathenaGuest, from: Endpoint? = nil)
  case opened(PlainConnectionID)
  case received(PlainConnectionID, UnsafeRawBufferPointer)
  /// It is gone, or could not be opened.
  case closed(PlainConnectionID)
  /// The map-server of a shard ended, and this host starts no other one now.
  case mapServerGone(ShardID)
  /// This node is about to stop its map-servers (`FinalSaves`).
  case ending
  /// Players are to leave the map-server of this shard, which is stopped then, and replaced.
  case empty(ShardID)
  /// The map-server of this reign is killed, as `drillTarget` has said; `drilled` tells how that went.
  case drill(Reign)
  /// The port of a host's map door was tried from here.
  case doorPort(HostID, isOpen: Bool)
}

extension Node {
  mutating func handle(_ input: RathenaInput, now: Now, into effects: inout NodeEffects) {
    switch input {
    case .begin(let duties): begin(duties, now: now, into: &effects)
    case .accepted(let id, .mapServer(let shard, let process), _):
      rathena.roles[id] = .mapServer
      rathena.links.open(id, shard, process, into: &effects.rathena)
    case .accepted(let id, .charClient, let peer):
      rathena.roles[id] = .charClient
      openCharDoor(id, alias: rathena.alias(of: peer), into: &effects)
    case .accepted(let id, .player, let peer): openMapDoor(id, alias: rathena.alias(of: peer), now: now, into: &effects)
    case .doorPort(let host, let isOpen): noteDoor(of: host, isOpen: isOpen, into: &effects)
    case .opened(let id):
      switch rathena.roles[id] {
      case .charServer: tellBridge(.upstreamOpened, now: now, into: &effects)
      case .charClientServer(let client): tellCharDoor(client, .serverOpened, now: now, into: &effects)
      case .playerServer(let stream): playerServerOpened(stream, now: now, into: &effects)
      case .mapServer, .charClient, .player, nil: break
      }
    case .received(let id, let bytes):
      switch rathena.roles[id] {
      case .mapServer: rathena.links.receive(id, bytes, into: &effects.rathena)
      case .charServer: tellBridge(.upstream(bytes), now: now, into: &effects)
      case .charClient: tellCharDoor(id, .client(bytes), now: now, into: &effects)
      case .charClientServer(let client): tellCharDoor(client, .server(bytes), now: now, into: &effects)
      case .player(let door): tellMapDoor(door, .client(bytes), now: now, into: &effects)
      case .playerServer(let stream): playerServerSaid(bytes, stream, now: now, into: &effects)
      case nil: break
      }
    case .closed(let id):
      switch rathena.roles.removeValue(forKey: id) {
      case .mapServer: rathena.links.close(id, into: &effects.rathena)
      case .charServer: charServerClosed(now: now, into: &effects)
      case .charClient: tellCharDoor(id, .clientClosed, now: now, into: &effects)
      case .charClientServer(let client): tellCharDoor(client, .serverClosed, now: now, into: &effects)
      case .player(let door): tellMapDoor(door, .clientClosed, now: now, into: &effects)
      case .playerServer(let stream): playerServerClosed(stream, now: now, into: &effects)
      case nil: break
      }
    case .drill(let reign):
      if rathena.isActive { rathena.bridges[0].beginDrill(reign, now: now, into: &effects.rathena) }
    case .mapServerGone(let shard): rathena.links.mapServerEnded(shard, into: &effects.rathena)
    case .empty(let shard): empty(shard, now: now, into: &effects)
    case .ending:
      for (shard, seat) in rathena.links.seats.sorted(by: { $0.key < $1.key }) where rathena.links.serves(shard) {
        effects.rathena.toBridge.append(CharLinkMessage.encoded(.leaving(shard, seat.reign.epoch)))
      }
    }
  }

  private mutating func begin(_ duties: RathenaDuties, now: Now, into effects: inout NodeEffects) {
    rathena.duties = duties
    if duties.runsMapServers { pingMapServers(now: now, into: &effects) }
    guard let settings = duties.bridge, rathena.bridges.isEmpty else { return tellWorld(now: now, into: &effects) }
    rathena.bridges = [BridgeStreams(settings: settings)]
    tellWorld(now: now, into: &effects)
    openCharServer(into: &effects)
  }

  private mutating func pingMapServers(now: Now, into effects: inout NodeEffects) {
    rathena.links.ping(into: &effects.rathena)
    shards.handle(
      .command(.ready(rathena.links.loaded.union([BridgeState.shard]))), now: now, into: &effects.shards)
    schedule(RathenaJoint.TimerKind.ping, at: now.monotonic &+ MapServerKeeper.pingPeriod, into: &effects)
  }

  mutating func tellBridge(_ input: MultiplexerInput, now: Now, into effects: inout NodeEffects) {
    guard !rathena.bridges.isEmpty else { return }
    rathena.bridges[0].handle(input, now: now, into: &effects.rathena)
    nameDoors(into: &effects.rathena)
    keepTakenSoon(now: now, into: &effects)
  }

  mutating func keepTakenSoon(now: Now, into effects: inout NodeEffects) {
    guard !rathena.isKeepingTaken, !(rathena.bridges.first?.unkept.isEmpty ?? true) else { return }
    rathena.isKeepingTaken = true
    schedule(RathenaJoint.TimerKind.keepTaken, at: now.monotonic &+ RathenaJoint.keepTakenPeriod, into: &effects)
  }

  func schedule(
    _ kind: UInt8, subject: UInt64 = 0, token: UInt32 = 0, at: UInt64, into effects: inout NodeEffects
  ) {
    let timer = Timer(room: TimerRoom.rathena, kind: kind, subject: subject, token: token)
    effects.deadlines.append(Deadline(at: at, timer: timer))
  }

  mutating func fireRathena(_ timer: Timer, now: Now, into effects: inout NodeEffects) {
    switch timer.kind {
    case RathenaJoint.TimerKind.keepTaken:
      rathena.isKeepingTaken = false
      if rathena.isActive { rathena.bridges[0].keepTaken(into: &effects.rathena) }
    case RathenaJoint.TimerKind.moreSaves: sendMoreSaves(now: now, into: &effects)
    case RathenaJoint.TimerKind.charServer: openCharServer(into: &effects)
    case RathenaJoint.TimerKind.handover:
      rathena.moves.giveUp(ShardID(rawValue: timer.subject), token: timer.token)
    case RathenaJoint.TimerKind.bridgeBack: giveBridgeBack(now: now, into: &effects)
    case RathenaJoint.TimerKind.entrance:
      openPlayerServers(of: ShardID(rawValue: timer.subject), now: now, into: &effects)
    case RathenaJoint.TimerKind.emptying:
      stopWhenEmpty(ShardID(rawValue: timer.subject), now: now, into: &effects)
    case RathenaJoint.TimerKind.ping: pingMapServers(now: now, into: &effects)
    case RathenaJoint.TimerKind.drill:
      if !rathena.bridges.isEmpty { rathena.bridges[0].endDrill(began: timer.subject, into: &effects.rathena) }
    default:
      var timer = timer
      timer.room = 0
      tellBridge(.deadline(timer), now: now, into: &effects)
    }
  }

  // MARK: Settling

  /// Carries on what map-servers and bridge have said; returns whether there was anything.
  mutating func followRathena(now: Now, into effects: inout NodeEffects) -> Bool {
    var happened = false
    while effects.rathena.hasMessages {
      happened = true
      let players = effects.rathena.playerMessages
      effects.rathena.playerMessages.removeAll(keepingCapacity: true)
      for message in players { carry(message.body, on: .players, to: message.host, now: now, into: &effects) }
      let up = effects.rathena.toBridge
      let down = effects.rathena.toHosts
      effects.rathena.toBridge.removeAll(keepingCapacity: true)
      effects.rathena.toHosts.removeAll(keepingCapacity: true)
      for message in up {
        if let bridge = rathena.bridge { carry(message, on: .charLink, to: bridge, now: now, into: &effects) }
      }
      for message in down { carry(message.body, on: .charLink, to: message.host, now: now, into: &effects) }
    }
    if !rathena.crowded.isEmpty { letCrowdsIn(now: now, into: &effects) }
    for reign in effects.rathena.newReigns {
      let message = CharLinkMessage.encoded(.reign(reign))
      for host in (rathena.bridges.first?.doorHosts ?? []).sorted() {
        carry(message, on: .charLink, to: host, now: now, into: &effects)
      }
    }
    effects.rathena.newReigns.removeAll(keepingCapacity: true)
    writeToCharServer(&effects)
    if effects.rathena.wantsMoreSaves {
      effects.rathena.wantsMoreSaves = false
      schedule(RathenaJoint.TimerKind.moreSaves, at: now.monotonic, into: &effects)
    }
    if !effects.rathena.logins.isEmpty {
      keep(effects.rathena.logins, into: &effects.rathena)
      effects.rathena.logins.removeAll(keepingCapacity: true)
    }
    if writeToShards(now: now, into: &effects) { happened = true }
    effects.deadlines.append(contentsOf: effects.rathena.deadlines)
    effects.rathena.deadlines.removeAll(keepingCapacity: true)
    for event in effects.rathena.events { effects.events.append(.rathena(event)) }
    effects.rathena.events.removeAll(keepingCapacity: true)
    return happened
  }

  /// As much as the link takes: what has no room there would break it.
  private mutating func sendMoreSaves(now: Now, into effects: inout NodeEffects) {
    let queue = rathena.bridge.flatMap { rathena.queues[LinkQueue.Key(host: $0, channel: .charLink)] }
    guard queue?.isEmpty ?? true else {
      return schedule(
        RathenaJoint.TimerKind.moreSaves, at: now.monotonic &+ Nanoseconds.milliseconds(10), into: &effects)
    }
    rathena.links.sendMore(into: &effects.rathena)
  }

  private mutating func carry(
    _ message: [UInt8], on linkChannel: LinkChannel, to host: HostID, now: Now, into effects: inout NodeEffects
  ) {
    if host == membership.host {
      receive(message, on: linkChannel, from: host, now: now, into: &effects)
    } else if !send(message, on: linkChannel, to: host, now: now, into: &effects) {
      giveUp(host, now: now, into: &effects)
    }
  }
}
