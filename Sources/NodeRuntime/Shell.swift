package import Configuration
package import Control
package import EventLoop
package import Gossip
import Hashing
import KeyStore
import Logging
package import MapShard
package import NodeCore
import RathenaBridge
package import RathenaMapHost
package import RathenaProtocol
package import SecureChannel
package import Wire
package import WorldData

/// Runs one node on one loop: gives it what happens, carries out what it wants, and takes no decision that a peer could
/// notice.
///
/// Features are not part of it: it reaches them through `ShellServices`.
package final class Shell {
  package let loop: Loop
  package let identity: NodeIdentity
  package var settings: Settings
  private(set) var node: Node<Channel>
  package let signer: RosterSigner
  package let ports: Ports
  package let disk: Disk
  package let storeDisk: StoreDisk
  package let worldDisk: WorldDisk
  package let links: LinkSockets
  package let rathena: RathenaHost?
  package let addresses: PeerAddresses
  package let host = HostMeasurements()
  package let output: NodeOutput
  package let options: RunOptions
  /// From `begin` on.
  package var services: (any ShellServices)?

  package var life = Lifetime()
  package var joining = JoinProgress()
  package var ending = Ending()
  package var seen = SeenFaults()
  /// Of the world that was active when they were last asked for.
  var shardNames: (mark: WorldMark, names: ShardNames)?

  private var effects = NodeEffects()
  /// Takes turns with `effects`; away while effects are being carried out.
  private var spare: NodeEffects? = NodeEffects()
  /// Outcomes that came while effects were being carried out; given to the node right after.
  private var later: [Late] = []

  package enum Late {
    case persisted(UInt64)
    case persistFailed(UInt64)
    case closed(ConnectionID)
    case drained(ConnectionID)
    case world(WorldInput)
    case objects([UInt8]?, to: HostID)
    case plainClosed(PlainConnectionID)
  }

  /// The parts are made by `Startup` and know their shell from here on.
  package init(
    loop: Loop, identity: NodeIdentity, settings: Settings, node: Node<Channel>, signer: RosterSigner, ports: Ports,
    disk: Disk, storeDisk: StoreDisk, worldDisk: WorldDisk, links: LinkSockets, rathena: RathenaHost?, audit: AuditLog,
    lookup: PeerSource, options: RunOptions
  ) {
    self.loop = loop
    self.identity = identity
    self.settings = settings
    self.node = node
    self.signer = signer
    self.ports = ports
    self.disk = disk
    self.storeDisk = storeDisk
    self.worldDisk = worldDisk
    self.links = links
    self.rathena = rathena
    output = NodeOutput(audit: audit)
    addresses = PeerAddresses(lookup: lookup)
    self.options = options
    disk.client = self
    storeDisk.client = self
    worldDisk.client = self
    links.client = self
  }

  // MARK: The node

  /// Gives the node something that happened outside of datagrams and deadlines, and carries out what follows.
  package func handle(_ input: NodeInput) {
    node.handle(input, now: loop.now, into: &effects)
    carryOut()
  }

  package func command(_ command: NodeCommand) { handle(.command(command)) }

  /// The same for what comes within a turn of the loop, often several times: what follows is carried out at its end, in
  /// fewer and larger writes.
  package func gather(_ input: NodeInput) { node.handle(input, now: loop.now, into: &effects) }

  /// Everything that the node wants, in its order. What comes back at once is an input of its own, afterwards.
  private func carryOut() {
    // Out of the shell while it is read: a class would copy all of it at each look, for each packet of a player.
    guard var turn = spare.take() else { return }
    node.endTurn(now: loop.now, into: &effects)
    swap(&turn, &effects)
    while !turn.isEmpty || !later.isEmpty {
      for send in turn.sends { self.send(send, turn.buffer) }
      for action in turn.connections { links.perform(action, turn.buffer) }
      links.writeGathered()
      if !turn.rathena.actions.isEmpty {
        perform(turn.rathena.actions, turn.rathena.buffer)
        rathena?.notes.passed(in: loop.now.monotonic &- loop.awakeSince)
      }
      for deadline in turn.deadlines { loop.schedule(deadline) }
      for job in turn.jobs { storeDisk.run(job) }
      for persist in turn.persists { disk.keep(persist.content, token: persist.token) }
      for persist in turn.worldPersists { worldDisk.keep(persist) }
      for serve in turn.serves { self.serve(serve) }
      for event in turn.events { follow(event) }
      for (request, reply) in turn.worldReplies { services?.replied(reply, to: request) }
      for (request, reply) in turn.replies { services?.replied(reply, to: request) }
      for (request, content) in turn.fetched { services?.fetched(content, for: request) }
      turn.removeAll()
      giveBack()
      node.endTurn(now: loop.now, into: &effects)
      swap(&turn, &effects)
    }
    spare = consume turn
    if links.mustTellDrained {
      loop.schedule(Deadline(at: 0, timer: Wire.Timer(room: ShellTimer.room, kind: ShellTimer.linkNews)))
    }
  }

  private func send(_ send: ChannelEffects.Send, _ buffer: MessageBuffer) {
    let bytes = UnsafeRawBufferPointer(buffer.bytes(of: send.message))
    if bytes.first == HelloLedger.Kind.hello { addresses.hellos.sent(to: send.to, at: loop.now.monotonic) }
    let advertised = advertised
    let spare = advertised == nil ? nil : addresses.sparePort?.socket(for: send.to)
    (spare ?? ports.datagrams).send(bytes, to: send.to, advertised: advertised)
  }

  private func giveBack() {
    guard !later.isEmpty else { return }
    let outcomes = later
    later.removeAll(keepingCapacity: true)
    for outcome in outcomes {
      let input: NodeInput =
        switch outcome {
        case .persisted(let token): .persisted(token: token)
        case .persistFailed(let token): .persistFailed(token: token)
        case .closed(let connection): .closed(connection)
        case .drained(let connection): .drained(connection)
        case .world(let input): .world(input)
        case .objects(let bytes, let host): .objects(bytes, to: host)
        case .plainClosed(let connection): .rathena(.closed(connection))
        }
      node.handle(input, now: loop.now, into: &effects)
    }
  }

  package func give(_ outcome: Late) {
    later.append(outcome)
    carryOut()
  }
}

/// Questions that change the node, if only its caches. Services cannot change it directly.
extension Shell {
  package func mapServerSeats(standbys: Int) -> [ShardID: MapServerSeat] {
    node.mapServerSeats(standbys: standbys, now: loop.now)
  }
  package func clearance(ofDoor host: HostID) -> DoorClearance? { node.clearance(ofDoor: host, now: loop.now) }
  package var canSendRequest: Bool { node.canSendRequest(now: loop.now) }
  package var linkedHosts: [HostID] { node.linkedHosts(now: loop.now) }
  package var doorsToProbe: [LinkAddress] { node.doorsToProbe(now: loop.now) }
  var playersToMove: Int { node.playersToMove(now: loop.now) }
  var playersToLogOut: Int { node.playersToLogOut(now: loop.now) }
}

/// What services read of the node. Given `node` itself, unoptimised code would copy all of it for each read.
extension Shell {
  package var channel: Channel { node.channel }
  package var membership: Membership { node.membership }
  package var shards: ShardHost { node.shards }
  package var store: NodeStore { node.store }
  package var worlds: WorldSync { node.worlds }
  package var protocolLevel: ProtocolLevel { node.protocolLevel }
  package var troublesElsewhere: [HostTrouble] { node.troublesElsewhere }
  package var refusedHosts: Set<HostID> { node.refusedHosts }
  package func oldestLevel(of host: HostID) -> ProtocolLevel { node.oldestLevel(of: host) }
  package func gameValues(of shard: ShardID) -> GameValues? { node.gameValues(of: shard) }
  package func sealed(_ content: ShardContent) -> ShardContent { node.sealed(content) }
  package var stewardship: Stewardship { node.stewardship }
  package var directory: Directory { node.stewardship.directory }
  package var roles: RathenaRoles { node.rathena }
  package var isActiveBridge: Bool { node.rathena.isActive }
  /// `nil` on a host that is no bridge.
  package var isCharServerLinked: Bool? { node.rathena.multiplexer?.isLinked }
  package var suggestedVoters: [VoterSeat]? { node.suggestedVoters(now: loop.now) }
  package func playReport(now: Now) -> PlayReport? { node.playReport(now: now) }
  package func gameHealth(now: Now) -> GameHealth? { node.gameHealth(now: now) }
  package func awaitsClearance(ofDoor host: HostID) -> Bool { node.awaitsClearance(ofDoor: host) }
}

extension Shell: LoopClient {
  package func stalled(by lateness: UInt64, now: Now) {
    node.handle(.stall(lateness), now: now, into: &effects)
    services?.stalled(by: lateness)
    announceStall(lateness)
  }

  package func received(_ datagram: UnsafeMutableRawBufferPointer, from: Endpoint, on: Datagrams, now: Now) {
    loop.begin("gossip")
    if let kind = datagram.first, kind == HelloLedger.Kind.response || kind == HelloLedger.Kind.cookie {
      addresses.hellos.answered(by: from)
    }
    addresses.sparePort?.heard(from: from, on: on)
    node.handle(.datagram(datagram, from: from), now: now, into: &effects)
  }

  package func due(_ timer: Wire.Timer, at: UInt64, now: Now) {
    loop.begin(timer.room >= ShellTimer.supervisorRoom ? "housekeeping" : "timers")
    if timer.room == ShellTimer.room {
      fire(timer, now: now)
    } else if timer.room == ShellTimer.supervisorRoom {
      services?.supervisorIsDue(timer, now: now)
    } else {
      node.handle(.deadline(timer), now: now, into: &effects)
    }
  }

  package func turnEnded(now: Now) {
    loop.begin("output")
    carryOut()
  }
}

extension Shell: DiskClient {
  package func persisted(_ token: UInt64) { give(.persisted(token)) }

  package func persistFailed(_ token: UInt64, _ fault: Fault) {
    seen.state = fault
    give(.persistFailed(token))
  }
}

extension Shell: StoreDiskClient {
  func storeDid(_ input: LogInput) { gather(.log(input)) }
}

extension Shell: WorldDiskClient {
  func worldStored(_ token: UInt64, _ fault: Fault?) {
    seen.world = fault.map { ($0, loop.now.monotonic) }
    give(.world(fault == nil ? .stored(token: token) : .storeFailed(token: token)))
  }

  func worldObjects(_ bytes: [UInt8]?, lost: [Hashing.Digest], for host: HostID) {
    if !lost.isEmpty { give(.world(.damaged(lost))) }
    give(.objects(bytes, to: host))
  }

  func serve(_ serve: WorldEffects.Serve) {
    if let world = node.worlds.store[serve.mark]?.world {
      worldDisk.serve(serve, of: world)
    } else {
      give(.objects(nil, to: serve.to))
    }
  }
}

extension Shell: LinkSocketsClient {
  func accepted(_ connection: ConnectionID, from: Endpoint) { handle(.accepted(connection, from: from)) }
  func connected(_ connection: ConnectionID) { handle(.connected(connection)) }

  func received(_ connection: ConnectionID, _ bytes: UnsafeRawBufferPointer) {
    loop.begin("other hosts")
    gather(.received(connection, bytes))
  }

  func drained(_ connection: ConnectionID) { give(.drained(connection)) }
  func closed(_ connection: ConnectionID) { give(.closed(connection)) }
  func measured(_ bytes: UInt64, in span: UInt64) { services?.measured(bytes, in: span) }
}

/// The shell's own timers.
package enum ShellTimer {
  /// Not one of NodeCore's rooms.
  static let room: UInt8 = 255
  /// For the timers of the map-servers' supervisor.
  package static let supervisorRoom: UInt8 = 254
  package static let tick: UInt8 = 1
  package static let joinTimeout: UInt8 = 2
  static let leaveLimit: UInt8 = 3
  static let closeCheck: UInt8 = 4
  package static let doctor: UInt8 = 5
  static let linkNews: UInt8 = 6
  static let watchdog: UInt8 = 7
  package static let trim: UInt8 = 8
  static let release: UInt8 = 9
  static let loggedSaves: UInt8 = 11
  package static let heap: UInt8 = 12
  static let doorClosing: UInt8 = 20
}
