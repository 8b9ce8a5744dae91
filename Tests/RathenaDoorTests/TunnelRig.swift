import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A client's tunnel, as `libmeshclient` reads it.
struct TestTunnel {
  let door: HostID
  let id: PlainConnectionID
  var frames: [(kind: UInt8, body: [UInt8])] = []
  var isClosed = false

  var challenge: [UInt8] { Array(frames.first { $0.kind == 0x81 }?.body.suffix(16) ?? []) }
  var isResumed: Bool { frames.contains { $0.kind == 0x88 } }
  var endReason: UInt8? { frames.first { $0.kind == 0x89 }?.body[0] }

  var tickets: [(acknowledged: Int, bytes: [UInt8])] {
    frames.filter { $0.kind == 0x84 }.map {
      (TestTunnel.number($0.body[..<8]), Array($0.body[10...].prefix(TestTunnel.number($0.body[8..<10]))))
    }
  }

  var gameBytes: [UInt8] {
    frames.flatMap { kind, body in
      kind == 0x82 ? body : kind == 0x84 ? Array(body[(10 + TestTunnel.number(body[8..<10]))...]) : []
    }
  }

  static func number(_ bytes: ArraySlice<UInt8>) -> Int { bytes.reversed().reduce(0) { $0 << 8 | Int($1) } }
}

/// Doors on hosts 3 to 6 and a map host on host 2, whose messages can be lost. The test plays the bridge.
struct TunnelRig {
  static let owner = HostID(rawValue: 2)
  static let (first, second, third) = (HostID(rawValue: 3), HostID(rawValue: 4), HostID(rawValue: 5))
  static let volunteer = HostID(rawValue: 6)
  static let reign = Made.reign(1, host: 2)
  static let key = [UInt8](repeating: 7, count: 32)

  var mesh = FakeMesh()
  var doors: [HostID: Door] = [:]
  var mapHost = MapHost(host: owner)
  var tunnels: [TestTunnel] = []
  /// Nothing passes from or to these hosts, on their links or their clients' connections.
  var cutLinks: Set<HostID> = []
  var cutClients: Set<HostID> = []
  var server: PlainConnectionID?
  var atServer: [UInt8] = []
  var isServerClosed = false
  var reports: [(door: DoorID, report: DoorReport)] = []
  var checkReports: [CheckReport] = []
  var fetches: [ClientObject] = []
  /// All game bytes that the client has sent.
  var sent: [UInt8] = []
  private var timers: [(host: HostID, deadline: Deadline)] = []

  /// The player is in the game, on tunnel 0 at the first door.
  init() {
    mesh.admit(2, .host, class: 0)
    let all = [TunnelRig.first, TunnelRig.second, TunnelRig.third, TunnelRig.volunteer]
    for host in all { mesh.admit(host.rawValue, .door, class: host == TunnelRig.volunteer ? 1 : 0) }
    let entries = all.map { SpareDoors.Entry(host: $0, address: LinkAddress(ipv4: UInt32($0.rawValue), port: 7_001)) }
    for host in all {
      var door = Door()
      door.settings.playerLimit = 2
      door.settings.packets = FrameTable.client(date: 2021_11_03).map { ($0, $0) }
      door.settings.secret = [UInt8](repeating: UInt8(host.rawValue), count: 32)
      doors[host] = door
      let spares = SpareDoors(key: TunnelRig.key, entries: entries)
      for input in [DoorInput.bridgeOpened, .spares(spares)] { tell(host, input) }
    }
    let (shard, link) = (TunnelRig.reign.shard, PlainConnectionID(PlainConnectionID.acceptedBit | 1))
    for input in [
      MapHostInput.begin, .acting(shard, Epoch(1)), .bridgeOpened(TunnelRig.first),
      .mapServer(link, shard, ProcessNumber(1)),
    ] {
      tellOwner(input)
    }
    for frame in [[UInt8](hex: "f92a 00"), Made.welcome] {
      frame.withUnsafeBytes { tellOwner(.bridge(.frame(stream: 1, $0))) }
    }
    play(MapDoorRig.first, on: connect(to: TunnelRig.first))
    answer(.route(TunnelRig.reign, map: Made.map("prontera")))
    socket(.opened)
    serve(MapDoorRig.accountID + MapDoorRig.accepted)
    play(MapDoorRig.loadEnd, on: 0)
  }

  // MARK: The client

  mutating func accept(at door: HostID) -> Int {
    let id = PlainConnectionID(PlainConnectionID.acceptedBit | UInt64(100 + tunnels.count))
    tunnels.append(TestTunnel(door: door, id: id))
    tell(door, .player(id, from: nil))
    return tunnels.count - 1
  }

  mutating func connect(to door: HostID, key: [UInt8] = TunnelRig.key) -> Int {
    let tunnel = accept(at: door)
    for byte in TunnelReader.preamble { write([byte], on: tunnel) }
    send(1, [1] + key, on: tunnel)
    return tunnel
  }

  mutating func write(_ bytes: [UInt8], on index: Int) {
    guard !cutClients.contains(tunnels[index].door) else { return }
    bytes.withUnsafeBytes { handle(.received($0), on: index) }
  }

  mutating func handle(_ input: SocketInput, on index: Int) {
    let tunnel = tunnels[index]
    step(tunnel.door) { rig, mesh, effects in
      _ = rig.doors[tunnel.door]?.handle(input, on: tunnel.id, in: mesh, into: &effects)
    }
  }

  mutating func send(_ kind: UInt8, _ body: [UInt8] = [], on index: Int) {
    write([kind] + written(4) { $0.u32(UInt32(body.count)) } + body, on: index)
  }

  mutating func play(_ bytes: [UInt8], on index: Int) {
    sent += bytes
    send(2, bytes, on: index)
  }

  mutating func ping(on index: Int) { send(3, [UInt8](repeating: 1, count: 8), on: index) }

  var received: [UInt8] { tunnels.flatMap(\.gameBytes) }

  /// Returns the new tunnel.
  @discardableResult
  mutating func resume(
    _ old: Int, at door: HostID, key: [UInt8] = TunnelRig.key, challenge: [UInt8]? = nil,
    edit: (inout [UInt8]) -> Void = { _ in }
  ) -> Int {
    var ticket = tunnels[old].tickets.last ?? (0, [])
    edit(&ticket.bytes)
    let tunnel = connect(to: door, key: key)
    let signed = Array("mesh-resume/1".utf8) + (challenge ?? tunnels[tunnel].challenge) + ticket.bytes
    let body = written(1_024 + sent.count) {
      $0.u16(UInt16(ticket.bytes.count))
      $0.append(ticket.bytes)
      $0.signature(FakeMesh.signature(of: signed, key: key))
      $0.u64(UInt64(received.count))
      $0.append(Array(sent[ticket.acknowledged...]))
    }
    send(4, body, on: tunnel)
    return tunnel
  }

  // MARK: The map-server and the bridge

  mutating func socket(_ input: SocketInput) {
    guard let server else { return }
    step(TunnelRig.owner) { rig, mesh, effects in _ = rig.mapHost.handle(input, on: server, in: mesh, into: &effects) }
  }

  mutating func crashMapServer() {
    socket(.closed)
    let link = PlainConnectionID(PlainConnectionID.acceptedBit | 1)
    step(TunnelRig.owner) { rig, mesh, effects in _ = rig.mapHost.handle(.closed, on: link, in: mesh, into: &effects) }
  }

  mutating func serve(_ bytes: [UInt8]) { bytes.withUnsafeBytes { socket(.received($0)) } }

  /// To the session that has reported last.
  mutating func answer(_ verdict: DoorVerdict) {
    if let door = reports.last?.door { tell(door.host, .verdict(door: door.number, verdict)) }
  }

  // MARK: The mesh

  mutating func tell(_ host: HostID, _ input: DoorInput) {
    step(host) { rig, mesh, effects in rig.doors[host]?.handle(input, in: mesh, into: &effects) }
  }

  mutating func tellOwner(_ input: MapHostInput) {
    step(TunnelRig.owner) { rig, mesh, effects in rig.mapHost.handle(input, in: mesh, into: &effects) }
  }

  mutating func kill(_ door: HostID) {
    cutLinks.insert(door)
    cutClients.insert(door)
  }

  mutating func pass(milliseconds: UInt64) {
    let span = Nanoseconds.milliseconds(milliseconds)
    let end = mesh.now.monotonic + span
    while let index = timers.indices.min(by: { timers[$0].deadline.at < timers[$1].deadline.at }),
      timers[index].deadline.at <= end
    {
      let (host, deadline) = timers.remove(at: index)
      mesh.now.monotonic = max(mesh.now.monotonic, deadline.at)
      if host == TunnelRig.owner { tellOwner(.deadline(deadline.timer)) } else { tell(host, .deadline(deadline.timer)) }
    }
    mesh.now = Now(monotonic: end, wall: mesh.now.wall + span)
  }

  private mutating func step(_ host: HostID, _ body: (inout TunnelRig, FakeMesh, inout RathenaEffects) -> Void) {
    var (view, effects) = (mesh, RathenaEffects())
    view.ownHost = host
    body(&self, view, &effects)
    timers += effects.deadlines.map { (host, $0) }
    for action in effects.actions { perform(action, of: host, effects) }
    for message in effects.takeToBridge() {
      switch message.withUnsafeBytes({ try? CharLinkMessage.FromHost($0) }) {
      case .door(_, .movable)?: break
      case .door(let number, let report)?: reports.append((DoorID(host: host, number: number), report))
      case .clients(let report)?: checkReports.append(report)
      default: break
      }
    }
    guard !cutLinks.contains(host) else { return }
    for (peer, range) in effects.toPlayerLinks where !cutLinks.contains(peer) {
      guard let message = try? PlayerMessage(effects.bytes(of: range)) else {
        Issue.record("a message cannot be read")
        continue
      }
      if message.isFromDoor {
        tellOwner(.stream(message, from: host))
      } else {
        tell(peer, .stream(message, from: host))
      }
    }
  }

  private mutating func perform(_ action: RathenaEffects.Action, of host: HostID, _ effects: RathenaEffects) {
    switch action {
    case .open(let id, _): server = id
    case .write(let id, let range) where id == server: atServer += effects.bytes(of: range)
    case .close(let id) where id == server: isServerClosed = true
    case .write(let id, let range) where !cutClients.contains(host):
      guard let index = tunnels.firstIndex(where: { $0.id == id }) else { return }
      let frame = [UInt8](effects.bytes(of: range))
      #expect(TestTunnel.number(frame[1..<5]) == frame.count - 5)
      tunnels[index].frames.append((frame[0], Array(frame[5...])))
    case .close(let id): if let index = tunnels.firstIndex(where: { $0.id == id }) { tunnels[index].isClosed = true }
    case .fetch(_, let object): fetches.append(object)
    default: break
    }
  }
}
