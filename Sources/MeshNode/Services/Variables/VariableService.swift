import EventLoop
import GameLogs
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Wire
import WorldData

/// Keeps the `$` variables in this host's database current.
final class VariableService: Service {
  private static let topic: UInt8 = 18

  unowned let shell: Shell
  private let mapServers: MapServerService
  /// On a host that runs map-servers.
  private var sync: VariableSync?

  init(_ shell: Shell, mapServers: MapServerService) {
    self.shell = shell
    self.mapServers = mapServers
  }

  func start() {
    guard let rathena = shell.rathena, mapServers.runsAny else { return }
    // With failover of home, each map-server has a private database.
    let isOperators = rathena.hasOperatorDatabase && rathena.homeRole == nil
    sync = VariableSync(loop, settings, own: identity.host, isOperators: isOperators, node: self)
  }

  func tick(_ count: UInt64) {
    guard activeWorld() != nil, !shell.ending.hasBegun, let state = mapServers.ownExtension else { return }
    guard shell.rathena?.databaseAge == .current else { return }
    sync?.tick(isNeeded: state != .active && mapServers.builtExtension != nil)
  }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.bridge(.request(VariableService.topic, let host, let bytes))):
      let servers = shell.roles.multiplexer?.mapServers ?? []
      if servers.contains(where: { $0.reign.host == host && $0.state == .serving }) {
        sync?.receivedParcel(bytes, from: host)
      }
    case .rathena(.reply(VariableService.topic, let bytes)): sync?.receivedReceipt(bytes)
    default: break
    }
  }

  func homeRoleChanged(from before: HomeRole) { sync?.stop() }
  func stop() { sync?.stop() }
}

extension VariableService: VariableSyncNode {
  var heldStates: [(shard: ShardID, state: MapShard.ShardState, isOwned: Bool)] {
    (activeWorld()?.world.shards ?? []).compactMap { shard in
      shell.shards.committedState(of: shard.id).map {
        (shard.id, $0, shell.shards.acts(for: shard.id, at: loop.now))
      }
    }
  }

  func unwrittenVariables(_ sweep: inout VariableSweep) -> [SharedVariable]? {
    guard let rathena = shell.rathena, rathena.hasOperatorDatabase, rathena.isDatabaseWritable else { return nil }
    return shell.roles.changedVariables(&sweep)
  }

  var servesWithExtension: Bool {
    shell.rathena?.homeRole == nil && shell.roles.links.contains { $0.isOwner && $0.extensionState == .active }
  }

  var needsCourier: Bool {
    let owned = shell.roles.links.filter(\.isOwner).map(\.reign.shard)
    guard !owned.isEmpty, let bridge = shell.roles.bridge, bridge != identity.host else { return false }
    return shell.canSendRequest
      && !owned.contains { shell.directory[$0]?.members.contains(bridge) == true }
  }

  func sendParcel(_ bytes: [UInt8]) { gather(.rathena(.request(topic: VariableService.topic, bytes))) }

  func sendReceipt(_ bytes: [UInt8], to host: HostID) {
    gather(.rathena(.reply(topic: VariableService.topic, to: host, bytes)))
  }

  func write(_ value: [UInt8], at place: VariableExchange.Place) {
    let request = WriteRequest(
      entryClass: .normal, change: value.isEmpty ? .delete : .put, key: place.key, value: value)
    gather(.command(.shards(.write(place.shard, request, request: 0))))
  }
}
