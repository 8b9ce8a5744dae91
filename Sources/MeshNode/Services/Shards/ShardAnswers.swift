import Control
import EventLoop
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// What the control socket answers about shards.
final class ShardService: Service {
  unowned let shell: Shell
  private let placement: PlacementService
  private let orders: OrderService
  private let shardRequests = ShardRequests()
  private let restores: RestoreService
  private let mapStates: MapStateService
  private var shardWatches: [ShardWatch] = []

  init(_ shell: Shell, placement: PlacementService, orders: OrderService) {
    self.shell = shell
    self.placement = placement
    self.orders = orders
    restores = RestoreService(shell, shardRequests: shardRequests)
    mapStates = MapStateService(shell)
  }

  func tick(_ count: UInt64) { endWatchesWithoutCopy() }

  func replied(_ reply: ShardReply, to request: UInt64) {
    shardRequests.answer(request, reply, at: Timestamp(nanoseconds: SystemClock.wall))
  }

  func fetched(_ content: Result<ShardContent, SnapshotRefusal>, for request: UInt64) {
    restores.fetched(content, for: request)
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard request is any ShardRequest else { return nil }
    guard let (world, names) = activeWorld() else { throw Fault(.noWorld) }
    switch request {
    case let write as any StateWriteRequest:
      let (id, name) = try here(write.shard, names)
      return ask(.write(key: write.key), of: (id, name), for: connection) {
        .write(id, WriteRequest(write), request: $0)
      }
    case let request as StateGetRequest:
      let (id, name) = try here(request.shard, names)
      return ask(.get(key: request.key), of: (id, name), for: connection) { .read(id, key: request.key, request: $0) }
    case let request as StateListRequest:
      let (id, name) = try here(request.shard, names)
      return list(id, name, request.prefix, request.after, request.limit)
    case let request as StateWatchRequest:
      // Without a copy nothing would ever come.
      let (id, name) = try here(request.shard, names)
      guard shell.keepsCopy(of: id) else { throw elsewhere(id, name) }
      guard shardWatches.count < ShardWatch.limit else {
        throw Fault(.shardBusy, ["shard": name, "why": "too many clients watch on this host"])
      }
      shardWatches.append(ShardWatch(connection: connection, shard: id, name: name, prefix: request.prefix))
      return .later
    case let request as StateHistoryRequest: return restores.history(try here(request.shard, names))
    case let request as StateRestoreRequest:
      return try restores.restore(try here(request.shard, names), request, for: connection)
    case is MapsRequest: return .line(placement.mapsReply(world, names).line())
    case is RingRequest: return placement.inSight(connection) { self.placement.ringReply(world, names).line() }
    case let request as PlacementRequest:
      let (id, _) = try names.find(request.map)
      return placement.inSight(connection) { self.placement.placementReply(request.map, id, names).line() }
    case let request as MapStateRequest: return try mapStates.mapState(of: names.find(request.map), for: connection)
    case let request as DrainPlanRequest:
      let target = try orders.drainTarget(request.host)
      return placement.inSight(connection) { self.orders.drainPlanReply(target, names).line() }
    case let request as DrainRequest: return try orders.drain(request.host, true, for: connection)
    case let request as UndrainRequest: return try orders.drain(request.host, false, for: connection)
    case let request as PinRequest: return try orders.pin(request.map, request.host, names)
    case let request as UnpinRequest: return try orders.pin(request.map, nil, names)
    default: return nil
    }
  }

  func change(
    _ request: any ServiceRequest, for connection: ControlConnection, audit: @escaping (Change) -> Void
  ) throws(Fault) -> ControlAnswer? {
    guard request is StateRestoreRequest else { return nil }
    let begun: ControlAnswer? = try answer(request, for: connection)
    audit(Change(.begun, target: request.target))
    return begun
  }

  /// A shard that this host has a copy of, or a place for one.
  private func here(_ shard: String, _ names: ShardNames) throws(Fault) -> (id: ShardID, name: String) {
    let found = try names.find(shard)
    guard shell.shards.holds(found.id) else { throw elsewhere(found.id, found.name) }
    return found
  }

  private func elsewhere(_ id: ShardID, _ name: String) -> Fault {
    Fault(.shardElsewhere, ["shard": name, "owner": shell.owner(of: id)])
  }

  private func ask(
    _ kind: ShardRequests.Waiting.Kind, of shard: (id: ShardID, name: String),
    for connection: ControlConnection, _ command: (UInt64) -> ShardCommand
  ) -> ControlAnswer {
    let request = ShardRequests.Waiting(
      connection: connection, shard: shard.name, kind: kind,
      name: { [identity] host in
        identity.roster.certificate(of: host)?.name ?? host.description
      },
      owner: { [weak self] in self?.shell.owner(of: shard.id) ?? "nobody just now" })
    guard let number = shardRequests.begin(request) else {
      return .line(Fault(.shardBusy, ["shard": shard.name, "why": "too many requests wait on this host"]).line())
    }
    gather(.command(.shards(command(number))))
    return .later
  }

  private func list(
    _ id: ShardID, _ name: String, _ prefix: [UInt8], _ after: [UInt8]?, _ limit: Int
  ) -> ControlAnswer {
    switch shell.shards.list(id, prefix: prefix, after: after, limit: limit) {
    case .success(let found):
      let entries = found.items.map {
        StateListReply.Entry(key: $0.key, sequence: $0.sequence, size: $0.value.count)
      }
      return .line(StateListReply(shard: name, entries: entries, more: found.more).line())
    case .failure(let failure):
      if case .notOwner = failure.refusal { return .line(elsewhere(id, name).line()) }
      return .line(failure.refusal.fault(shard: name, name: self.name(of:)).line())
    }
  }

  /// A host whose copy has moved away hears of no change any more: who watches here is told where to go on.
  private func endWatchesWithoutCopy() {
    for watch in shardWatches where !shell.keepsCopy(of: watch.shard) {
      watch.connection.finish(elsewhere(watch.shard, watch.name).line())
    }
    shardWatches.removeAll { !$0.connection.isOpen || !shell.keepsCopy(of: $0.shard) }
  }

  func tellWatches(_ shard: ShardID, _ position: Position) {
    guard !shardWatches.isEmpty else { return }
    shardWatches.removeAll { !$0.connection.isOpen }
    guard shardWatches.contains(where: { $0.shard == shard }),
      let entry = shell.shards.committed(shard, at: position)
    else { return }
    for watch in shardWatches where watch.shard == shard && entry.key.starts(with: watch.prefix) {
      let line = StateChangeReply(
        shard: watch.name, epoch: position.epoch.rawValue, sequence: position.sequence, key: entry.key,
        value: entry.change == .put ? entry.value : nil
      ).line()
      watch.connection.send(line, isLast: false)
    }
  }
}

extension WriteRequest {
  init(_ write: any StateWriteRequest) {
    let value: [UInt8]? = (write as? StatePutRequest)?.value
    let entryClass: EntryClass =
      switch write.durability {
      case .critical: .critical
      case .normal: .normal
      case .volatile: .volatile
      }
    self.init(
      entryClass: entryClass, change: value == nil ? .delete : .put, key: write.key, value: value ?? [],
      expected: write.expected, client: write.client, clientSequence: write.clientSequence)
  }
}

/// A client that is told every committed change under a prefix.
struct ShardWatch {
  static let limit = 64

  var connection: ControlConnection
  var shard: ShardID
  var name: String
  var prefix: [UInt8]
}
