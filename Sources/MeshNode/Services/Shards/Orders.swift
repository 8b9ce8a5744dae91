import Control
import EventLoop
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import SharedBook
import Wire
import WorldData

/// The orders in force. Each change goes into the shared book and to the steward.
final class OrderFile {
  private unowned let shell: Shell
  private let shared: BookService
  private var stored: StoredOrders?
  private(set) var book: OrderBook
  /// Shards that count as pinned to this host, whatever the book says.
  var neededHere: [ShardID] = [] { didSet { if neededHere != oldValue { tellSteward() } } }

  init(_ shell: Shell, _ shared: BookService, stored: StoredOrders?) {
    (self.shell, self.shared, book) = (shell, shared, OrderBook(shared.book))
    self.stored = shared.book[BookKey.imports + shell.identity.host.description] == nil ? stored : nil
  }

  var drainsHere: Bool { book.drained.contains(shell.identity.host) }

  func give(_ order: OrderBook.Order) { shared.set(order.key, to: order.value) }

  /// Returns whether the orders have changed with the book.
  func review() -> Bool {
    let fresh = OrderBook(shared.book)
    guard fresh != book else { return false }
    book = fresh
    tellSteward()
    return true
  }

  /// Any order that is given later wins over these, and those of the first voter win over those of its substitutes.
  func importStored() {
    let voters: [HostID] = shell.stewardship.voters
    guard let orders = stored else { return }
    let rank: Int? = voters.firstIndex(of: shell.identity.host).map { voters.count - $0 }
    var all: [OrderBook.Order] = orders.own + (rank == nil ? [] : orders.asSteward)
    if !voters.isEmpty {
      all.append((BookKey.imports + shell.identity.host.description, [1]))
      stored = nil
    }
    shared.change { book in
      for order in all { book.merge(Book.Entry(key: order.key, stamp: UInt64(rank ?? 0), value: order.value)) }
    }
  }

  func tellSteward() {
    var orders = book.steward
    for shard in neededHere { orders.pins[shard] = shell.identity.host }
    shell.command(.steward(.order(orders)))
  }
}

/// Orders at the control socket.
final class OrderService: Service {
  unowned let shell: Shell
  private let orders: OrderFile
  private let placement: PlacementService
  private let mapServers: MapServerService
  private var drains: [DrainProgress] = []

  init(_ shell: Shell, orders: OrderFile, placement: PlacementService, mapServers: MapServerService) {
    self.shell = shell
    self.orders = orders
    self.placement = placement
    self.mapServers = mapServers
  }

  func tick(_ count: UInt64) {
    orders.importStored()
    tellDrains()
    // A fresh start must serve every shard, also those of which this host has no replica.
    orders.neededHere = shell.roles.duties.freshStart == nil ? [] : activeWorld()?.world.shards.map(\.id) ?? []
  }

  func follow(_ event: NodeEvent) {
    if case .directoryChanged = event { tellDrains() }
  }

  private var at: Timestamp { Timestamp(nanoseconds: loop.now.wall) }

  /// An order about others must reach the steward's book.
  private func requireSteward() throws(Fault) {
    guard let steward = shell.stewardship.stewardHost(seenBy: identity.host) else {
      throw Fault(.notSteward, ["steward": "the steward, but no voter is there now"])
    }
    guard steward == identity.host || sharesBook(steward) else {
      throw Fault(.notSteward, ["steward": "the steward, \(name(of: steward))"])
    }
  }

  func drainTarget(_ named: String?) throws(Fault) -> HostID {
    if let named { try shell.host(named: named) } else { identity.host }
  }

  func drain(_ named: String?, _ wanted: Bool, for connection: ControlConnection) throws(Fault) -> ControlAnswer {
    let target = try drainTarget(named)
    if target != identity.host { try requireSteward() }
    guard !wanted || orders.book.drained.contains(target) || orders.book.drained.count < OrderBook.limit else {
      throw Fault(.badRequest, ["reason": "\(OrderBook.limit) hosts are drained already"])
    }
    orders.give(OrderBook.drain(target, wanted))
    guard wanted else { return .line(drainReply(target, before: nil, wanted: false).line()) }
    drains.append(DrainProgress(connection: connection, host: target, before: shell.holdings(of: target)))
    tellDrains()
    return .later
  }

  func pin(_ map: String, _ named: String?, _ names: ShardNames) throws(Fault) -> ControlAnswer {
    let (id, shard) = try names.find(map)
    let host: HostID? = if let named { try shell.host(named: named) } else { nil }
    try requireSteward()
    guard host == nil || orders.book.pins.count < OrderBook.limit else {
      throw Fault(.badRequest, ["reason": "\(OrderBook.limit) shards are pinned already"])
    }
    orders.give(OrderBook.pin(id, to: host))
    let maps = names.shard(id).map(names.maps(of:)) ?? []
    return .line(PinReply(at: at, shard: shard, maps: maps, host: host.map(hostName)).line())
  }

  // MARK: Plans of drains

  func drainPlanReply(_ host: HostID, _ names: ShardNames) -> DrainPlanReply {
    let now = shell.holdings(of: host)
    return DrainPlanReply(
      at: at, host: hostName(host), shards: now.shards, maps: placement.mapsOwned()?[host] ?? 0, copies: now.copies,
      forecast: shell.stewardship.plan(draining: host).map { forecast($0, names) },
      obstacle: now.copies > 0 ? scarcity(without: host) : nil,
      steward: shell.stewardship.stewardHost(seenBy: identity.host).map(hostName))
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
    let loading = Double(plan.moves.count { $0.maps > 0 }) * mapServers.loadingSeconds
    return DrainPlanReply.Forecast(
      takers: takers.values.sorted { ($1.maps, $1.copies, $0.host.id) < ($0.maps, $0.copies, $1.host.id) },
      players: plan.moves.reduce(0) { $0 + $1.players }, bytes: plan.copies.reduce(0) { $0 &+ $1.bytes },
      seconds: plan.seconds + loading, loadBefore: Double(plan.balanceBefore) / 1_000,
      loadAfter: Double(plan.balanceAfter) / 1_000, staying: plan.staying.map(name(of:)),
      degraded: plan.newlyDegraded.map(name(of:)))
  }

  private func scarcity(without host: HostID) -> String? {
    shell.stewardship.scarcity(without: host).map { scarcity in
      "a replica has to stay: \(Plural.of(scarcity.holders, "other host")) can hold replicas, "
        + "and \(Plural.of(scarcity.minimum, "replica")) are the least (min_replication); add a host"
    }
  }

  // MARK: Progress of drains

  private func drainReply(_ host: HostID, before: (shards: Int, copies: Int)?, wanted: Bool) -> DrainReply {
    let now = shell.holdings(of: host)
    let door = (wanted ? shell.clearance(ofDoor: host) : nil) ?? DoorClearance()
    let isEmpty = now.shards == 0 && now.copies == 0
    let isDoorUnknown = shell.awaitsClearance(ofDoor: host)
    let isDone = isEmpty && door.moving == 0 && !isDoorUnknown
    // Its own word, which only that host takes back, or its leaving.
    let drainsItself = !wanted && host != identity.host && !sharesBook(host) && shell.stewardship.isDraining(host)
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
    guard shell.stewardship.stewardHost(seenBy: identity.host) != nil else {
      return "no voter is there to decide where shards go"
    }
    if let scarcity = scarcity(without: host) { return scarcity }
    let entry = shell.directory.all.first { entry in
      entry.members.contains(host) && entry.replicas.contains { $0 != host && !entry.members.contains($0) }
    }
    if let entry { return "\(name(of: entry.shard)) is being copied to another host" }
    if owned == 1, shell.directory[BridgeState.shard]?.owner == host {
      return "@bridge goes to another host with role bridge, if there is one"
    }
    if owned > 0 { return "its shards move one after the other" }
    return nil
  }

  /// Called with each change of the directory and once a second.
  private func tellDrains() {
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
