import Configuration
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

/// Keeps the `$` variables in the operator's database current.
final class VariableService: Service {
  unowned let shell: Shell
  private let mapServers: MapServerService
  /// These two exist on a host that runs map-servers.
  private var mirror: MapregMirror?
  private var buckets: StoredBuckets?

  init(_ shell: Shell, mapServers: MapServerService) {
    self.shell = shell
    self.mapServers = mapServers
  }

  func start() {
    guard shell.rathena != nil, mapServers.runsAny else { return }
    mirror = MapregMirror(table("--write-mapreg"), node: self)
    buckets = StoredBuckets(table("--variables"), node: self)
  }

  func tick(_ count: UInt64) {
    guard activeWorld() != nil, !shell.ending.hasBegun, mapServers.canServe, shell.rathena?.databaseAge == .current
    else { return }
    buckets?.tick()
    mirror?.tick()
  }

  func homeRoleChanged(from before: HomeRole) { stop() }

  func stop() {
    mirror?.stop()
    buckets?.stop()
  }

  private func table(_ option: String) -> MapregTable {
    let inter: String = settings.home.isEnabled ? "" : settings.supervisor.interConfiguration
    return MapregTable(
      loop, LogHelper(loop, tree: settings.operatorTree, inter: inter, [option]), own: identity.host, node: self)
  }

  /// Of each shard of which this host has a replica.
  var heldStates: [MapShard.ShardState] {
    (activeWorld()?.world.shards ?? []).compactMap { shell.shards.committedState(of: $0.id) }
  }

  /// Nil unless this host is the bridge and has the operator's database.
  func unwrittenVariables(_ sweep: inout VariableSweep) -> [SharedVariable]? {
    guard let rathena = shell.rathena, rathena.hasOperatorDatabase, rathena.isDatabaseWritable else { return nil }
    return shell.roles.changedVariables(&sweep)
  }

  /// One of this host's map-servers writes the other shards' changes to that table.
  var servesFromOperatorTable: Bool { shell.rathena?.homeRole == nil && shell.roles.links.contains(where: \.isOwner) }
}
