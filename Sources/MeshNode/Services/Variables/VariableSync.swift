import Configuration
import EventLoop
import GameLogs
import MapShard
import NodeRuntime
import RathenaBridge
import RathenaMapHost
import Wire
import WorldData

/// What `VariableSync` and `MapregMirror` need from its node.
protocol VariableSyncNode: AnyObject {
  /// The state of each shard of which this host has a copy.
  var heldStates: [(shard: ShardID, state: MapShard.ShardState, isOwned: Bool)] { get }
  /// Nil unless this host is the bridge and has the operator's database.
  func unwrittenVariables(_ sweep: inout VariableSweep) -> [SharedVariable]?
  /// One of this host's map-servers writes the other shards' changes to its table.
  var servesWithExtension: Bool { get }
  /// This host owns a shard, and can reach a bridge that has a replica of none of them.
  var needsCourier: Bool { get }
  func sendParcel(_ bytes: [UInt8])
  func sendReceipt(_ bytes: [UInt8], to host: HostID)
  /// A refused write is repeated in the next round.
  func write(_ value: [UInt8], at place: VariableExchange.Place)
  func tell(_ announcement: Announcement)
}

/// Carries `$` variables between this host's database and its shards' state, for map-servers without the extension.
/// With the extension, `MapregMirror` runs instead.
final class VariableSync {
  private static let period: UInt64 = Nanoseconds.seconds(2)

  private unowned let node: any VariableSyncNode
  private let loop: Loop
  private let table: MapregTable
  private let mirror: MapregMirror
  private var exchange: VariableExchange = VariableExchange()
  private var courier: VariableCourier = VariableCourier()
  /// At the bridge: each owner's latest, not decoded yet.
  private var parcels: [HostID: [UInt8]] = [:]
  private var nextAt: UInt64 = 0

  init(_ loop: Loop, _ settings: Settings, own: HostID, isOperators: Bool, node: any VariableSyncNode) {
    (self.loop, self.node) = (loop, node)
    let options = ["--variables"] + (isOperators ? ["--operators"] : [])
    let (tree, inter) = (settings.supervisor.rathenaDirectory, settings.supervisor.interConfiguration)
    table = MapregTable(loop, LogHelper(loop, tree: tree, inter: inter, options), own: own, node: node)
    let writer = LogHelper(
      loop, tree: settings.operatorTree, inter: settings.home.isEnabled ? "" : inter, ["--write-mapreg"])
    mirror = MapregMirror(MapregTable(loop, writer, own: own, node: node), node: node)
  }

  /// Once a second.
  func tick(isNeeded: Bool) {
    guard isNeeded else {
      stopExchange()
      return mirror.tick()
    }
    mirror.stop()
    table.tick()
    guard table.isReady, loop.now.monotonic >= nextAt else { return }
    nextAt = loop.now.monotonic &+ VariableSync.period
    let stored = storedBuckets()
    let brought = parcels.values.compactMap { try? VariableAnswer($0) }.flatMap(\.buckets.values)
    let receipts = parcels.mapValues(VariableCourier.receipt)
    parcels = [:]
    merge(exchange.unmerged(of: stored) + Set(brought) + [[]], stored, receipts)
  }

  func receivedParcel(_ bytes: [UInt8], from owner: HostID) { parcels[owner] = bytes }

  func receivedReceipt(_ bytes: [UInt8]) { courier.received(bytes) }

  func stop() {
    stopExchange()
    mirror.stop()
  }

  private func stopExchange() {
    table.stop()
    (exchange, courier, parcels) = (VariableExchange(), VariableCourier(), [:])
  }

  private func storedBuckets() -> [VariableExchange.Place: [UInt8]] {
    var stored: [VariableExchange.Place: [UInt8]] = [:]
    for (shard, state, _) in node.heldStates {
      for bucket in 0..<VariableBucket.count {
        let place = VariableExchange.Place(shard: shard, bucket: bucket)
        // Any client of the control socket, and any earlier owner, can have written the key.
        stored[place] = state.value(for: place.key).map { Array($0.prefix(VariableBucket.sizeLimit + 1)) }
      }
    }
    return stored
  }

  /// Sends the messages from last to first, and then writes the database's changes to the owned shards.
  private func merge(_ messages: [[UInt8]], _ stored: [VariableExchange.Place: [UInt8]], _ receipts: [HostID: [UInt8]])
  {
    table.ask(messages.last ?? []) { [weak self] answer in
      guard let self else { return }
      guard let answer else { return stopExchange() }
      exchange.note(answer)
      courier.note(answer)
      guard messages.count <= 1, answer.state == .current else { return merge(messages.dropLast(), stored, receipts) }
      exchange.noteMerged(stored)
      let owned = node.heldStates.filter(\.isOwned).map(\.shard)
      for (place, bytes) in exchange.writes(to: owned, stored: storedBuckets()) { node.write(bytes, at: place) }
      for (host, receipt) in receipts { node.sendReceipt(receipt, to: host) }
      if node.needsCourier, let parcel = courier.parcel(now: loop.now.monotonic) { node.sendParcel(parcel) }
    }
  }
}
