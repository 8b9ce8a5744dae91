import Control
import EventLoop
import MapShard
import NodeCore
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire

/// What the operator has ordered of shards and hosts, kept by the node that was told.
///
/// A host's own drain goes to the steward with its reports; pins and drains of other hosts count at the steward only.
struct OrderBook: Equatable {
  static let limit = 4_096

  /// This host gives everything away.
  var drainsHere = false
  var drained: Set<HostID> = []
  var pins: [ShardID: HostID] = [:]
  /// Of each day, at the bridge.
  var drillMinute: UInt16?

  init() {}

  init(_ content: [UInt8]?) {
    guard let content else { return }
    content.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      guard let book = try? OrderBook(&reader) else { return }
      self = book
    }
  }

  var steward: StewardOrders {
    var orders = StewardOrders()
    orders.drained = drained
    orders.pins = pins
    return orders
  }

  /// {drains here 1, drained hosts (varint, 8 each), pins (varint, {shard 8, host 8} each), minute of the drill 2 or
  /// nothing}, sorted.
  var encoded: [UInt8] {
    let size = 3 + 2 * 10 + drained.count * 8 + pins.count * 16
    return [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      var writer = Writer(UnsafeMutableRawBufferPointer(buffer))
      writer.u8(drainsHere ? 1 : 0)
      writer.varint(UInt64(drained.count))
      for host in drained.sorted() { writer.hostID(host) }
      writer.varint(UInt64(pins.count))
      for (shard, host) in pins.sorted(by: { $0.key < $1.key }) {
        writer.shardID(shard)
        writer.hostID(host)
      }
      if let drillMinute { writer.u16(drillMinute) }
      count = writer.count
    }
  }

  static let sizeLimit = 3 + 20 + limit * 24

  private init(_ reader: inout Reader) throws(WireError) {
    switch try reader.u8() {
    case 0: drainsHere = false
    case 1: drainsHere = true
    default: throw .invalid
    }
    for _ in 0..<(try reader.count(atMost: OrderBook.limit)) { drained.insert(try reader.hostID()) }
    for _ in 0..<(try reader.count(atMost: OrderBook.limit)) {
      let shard = try reader.shardID()
      pins[shard] = try reader.hostID()
    }
    if !reader.isAtEnd { drillMinute = try reader.u16() }
    try reader.expectEnd()
  }
}

/// Orders at the control socket.
extension Shell {
  private var at: Timestamp { Timestamp(nanoseconds: loop.now.wall) }

  /// Orders about others are taken where they are carried out: whoever may use that node's socket is trusted with it.
  private func requireSteward() throws(Fault) {
    guard let steward = node.stewardship.stewardHost(seenBy: identity.host) else {
      throw Fault(.notSteward, ["steward": "the first living voter, and none is there now"])
    }
    guard steward == identity.host else { throw Fault(.notSteward, ["steward": name(of: steward)]) }
  }

  func host(named text: String) throws(Fault) -> HostID {
    if let id = HostID(text), identity.roster.certificate(of: id) != nil { return id }
    let found = identity.roster.hosts.filter { name(of: $0) == text }
    guard let host = found.first, found.count == 1 else {
      throw Fault(.hostUnknown, ["name": text.printable(limit: 40)])
    }
    return host
  }

  func drainTarget(_ named: String?) throws(Fault) -> HostID {
    if let named { try host(named: named) } else { identity.host }
  }

  func drain(_ named: String?, _ wanted: Bool, for connection: ControlConnection) throws(Fault) -> ControlAnswer {
    let target = try drainTarget(named)
    if target == identity.host {
      orders.drainsHere = wanted
    } else {
      try requireSteward()
      if wanted {
        guard orders.drained.contains(target) || orders.drained.count < OrderBook.limit else {
          throw Fault(.badRequest, ["reason": "\(OrderBook.limit) hosts are drained already"])
        }
        orders.drained.insert(target)
      } else {
        orders.drained.remove(target)
      }
    }
    keepOrders()
    reportToSteward()
    guard wanted else { return .line(drainReply(target, before: nil, wanted: false).line()) }
    drains.append(DrainProgress(connection: connection, host: target, before: holdings(of: target)))
    tellDrains()
    return .later
  }

  func pin(_ map: String, _ named: String?, _ names: ShardNames) throws(Fault) -> ControlAnswer {
    let (id, shard) = try names.find(map)
    let host: HostID? = if let named { try self.host(named: named) } else { nil }
    try requireSteward()
    guard host == nil || orders.pins.count < OrderBook.limit else {
      throw Fault(.badRequest, ["reason": "\(OrderBook.limit) shards are pinned already"])
    }
    orders.pins[id] = host
    keepOrders()
    let maps = names.shard(id).map(names.maps(of:)) ?? []
    return .line(PinReply(at: at, shard: shard, maps: maps, host: host.map(hostName)).line())
  }

  func keepOrders() {
    disk.keep(orders.encoded, in: .orders)
    command(.steward(.order(orders.steward)))
  }

  // MARK: Plans of drains

  func drainPlanReply(_ host: HostID, _ names: ShardNames) -> DrainPlanReply {
    let now = holdings(of: host)
    return DrainPlanReply(
      at: at, host: hostName(host), shards: now.shards, maps: mapsOwned()?[host] ?? 0, copies: now.copies,
      forecast: node.stewardship.plan(draining: host).map { forecast($0, names) },
      obstacle: now.copies > 0 ? scarcity(without: host) : nil,
      steward: node.stewardship.stewardHost(seenBy: identity.host).map(hostName))
  }

  private func forecast(_ plan: Plan, _ names: ShardNames) -> DrainPlanReply.Forecast {
    var takers: [HostID: DrainPlanReply.Taker] = [:]
    func taker(_ host: HostID, _ change: (inout DrainPlanReply.Taker) -> Void) {
      let load = plan.loadsAfter[host].map { Double($0) / 1_000 }
      change(&takers[host, default: .init(host: hostName(host), shards: 0, maps: 0, copies: 0, load: load)])
    }
    for move in plan.moves {
      taker(move.to) {
        $0.shards += 1
        $0.maps += move.maps
      }
    }
    for copy in plan.copies { taker(copy.to) { $0.copies += 1 } }
    // The next owners load one map-server after the other, as long as this host's own took.
    let loading = Double(plan.moves.count { $0.maps > 0 }) * (rathena?.supervisor?.loadingSeconds ?? 0)
    return DrainPlanReply.Forecast(
      takers: takers.values.sorted { ($1.maps, $1.copies, $0.host.id) < ($0.maps, $0.copies, $1.host.id) },
      players: plan.moves.reduce(0) { $0 + $1.players }, bytes: plan.copies.reduce(0) { $0 &+ $1.bytes },
      seconds: plan.seconds + loading, loadBefore: Double(plan.balanceBefore) / 1_000,
      loadAfter: Double(plan.balanceAfter) / 1_000, staying: plan.staying.map(name(of:)),
      degraded: plan.newlyDegraded.map(name(of:)))
  }

  private func scarcity(without host: HostID) -> String? {
    node.stewardship.scarcity(without: host).map { scarcity in
      "a copy has to stay: \(Plural.of(scarcity.holders, "other host")) can hold copies, "
        + "and \(Plural.of(scarcity.minimum, "copy", "copies")) are the least (min_replication); add a host"
    }
  }

  // MARK: Progress of drains

  /// Shards that a host owns, and copies that it holds, as far as this node knows.
  func holdings(of host: HostID) -> (shards: Int, copies: Int) {
    var shards = 0
    var copies = 0
    for entry in node.stewardship.directory.all {
      if entry.owner == host { shards += 1 }
      if entry.members.contains(host) { copies += 1 }
    }
    return (shards, copies)
  }

  private func drainReply(_ host: HostID, before: (shards: Int, copies: Int)?, wanted: Bool) -> DrainReply {
    let now = holdings(of: host)
    let door = (wanted ? node.clearance(ofDoor: host, now: loop.now) : nil) ?? DoorClearance()
    let isEmpty = now.shards == 0 && now.copies == 0
    let isDoorUnknown = node.awaitsClearance(ofDoor: host)
    let isDone = isEmpty && door.moving == 0 && !isDoorUnknown
    // Its own word, which only that host takes back, or its leaving.
    let drainsItself = !wanted && host != identity.host && node.stewardship.isDraining(host)
    var reply = DrainReply(
      at: at, host: hostName(host), draining: wanted || drainsItself, shards: now.shards, copies: now.copies,
      shardsBefore: before?.shards ?? now.shards, copiesBefore: before?.copies ?? now.copies,
      done: !wanted || isDone,
      waitsFor: drainsItself
        ? "\(name(of: host)) drains by its own order or leaves: `mesh-ctl undrain` there ends that"
        : wanted && !isDone ? waitsFor(host, now.shards) : nil)
    if isEmpty, !isDone {
      reply.waitsFor =
        isDoorUnknown
        ? "\(name(of: host)) has not reported the players at its door yet"
        : "moving \(Plural.of(door.moving, "player")) to other doors"
    }
    if door.moving + door.staying > 0 { reply.players = door.moving + door.staying }
    return reply
  }

  /// Why a drain has not come to its end.
  private func waitsFor(_ host: HostID, _ owned: Int) -> String? {
    guard node.stewardship.stewardHost(seenBy: identity.host) != nil else {
      return "no voter is there to decide where shards go"
    }
    if let scarcity = scarcity(without: host) { return scarcity }
    let entry = node.stewardship.directory.all.first { entry in
      entry.members.contains(host) && entry.replicas.contains { $0 != host && !entry.members.contains($0) }
    }
    if let entry { return "\(name(of: entry.shard)) is being copied to another host" }
    if owned == 1, node.stewardship.directory[BridgeState.shard]?.owner == host {
      return "@bridge goes to another host with role bridge, if there is one"
    }
    if owned > 0 { return "its shards move one after the other" }
    return nil
  }

  /// Called with each change of the directory and once a second.
  func tellDrains() {
    guard !drains.isEmpty else { return }
    var open: [DrainProgress] = []
    for var drain in drains where drain.connection.isOpen {
      let reply = drainReply(drain.host, before: drain.before, wanted: true)
      if reply.done {
        drain.connection.send(reply.line())
        continue
      }
      let state = [reply.shards, reply.copies, reply.players ?? 0]
      if drain.told != state {
        drain.told = state
        drain.connection.send(reply.line(), isLast: false)
      }
      open.append(drain)
    }
    drains = open
  }
}

/// Somebody who watches a drain.
struct DrainProgress {
  var connection: ControlConnection
  var host: HostID
  var before: (shards: Int, copies: Int)
  var told: [Int] = []
}
