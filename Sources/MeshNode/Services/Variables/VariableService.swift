import EventLoop
import GameLogs
import MapShard
import NodeCore
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Wire
import WorldData

/// Keeps the `$` variables in this host's database current.
final class VariableService: Service {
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
    sync = VariableSync(loop, settings, own: identity.host, isOperators: rathena.hasOperatorDatabase, node: self)
  }

  func tick(_ count: UInt64) {
    guard activeWorld() != nil, !shell.ending.hasBegun, let state = mapServers.ownExtension else { return }
    sync?.tick(isNeeded: state != .active && mapServers.builtExtension != nil)
  }

  func stop() { sync?.stop() }
}

extension VariableService: VariableSyncNode {
  var heldStates: [(shard: ShardID, state: MapShard.ShardState, isOwned: Bool)] {
    (activeWorld()?.world.shards ?? []).compactMap { shard in
      shell.node.shards.committedState(of: shard.id).map {
        (shard.id, $0, shell.node.shards.acts(for: shard.id, at: loop.now))
      }
    }
  }

  func unwrittenVariables(after version: UInt32) -> [SharedVariable] {
    guard shell.rathena?.hasOperatorDatabase == true, !shell.node.rathena.links.contains(where: \.isOwner) else {
      return []
    }
    return shell.node.rathena.sharedVariables(after: version)
  }

  func write(_ value: [UInt8], at place: VariableExchange.Place) {
    let request = WriteRequest(
      entryClass: .normal, change: value.isEmpty ? .delete : .put, key: place.key, value: value)
    gather(.command(.shards(.write(place.shard, request, request: 0))))
  }
}
