import Configuration
import Control
import EventLoop
import GameLogs
import KeyStore
import Logging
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
  /// In seconds.
  private static let longestFinish: Int = 5

  unowned let shell: Shell
  private let mapServers: MapServerService
  /// These two exist on a host that runs map-servers.
  private var mirror: MapregMirror?
  private var buckets: StoredBuckets?
  private let path: String
  private let file: BookFile<TableMark?>
  private var storedMark: TableMark?
  /// While the node waits for the mirror before it leaves.
  private var finishingFor: Int?

  init(_ shell: Shell, mapServers: MapServerService) {
    self.shell = shell
    self.mapServers = mapServers
    path = shell.settings.node.dataDirectory + "/mapreg.json"
    file = BookFile(shell.loop, path: path, unwritten: .stateNotWritten)
  }

  func start() {
    guard shell.rathena != nil, mapServers.runsAny else { return }
    do throws(Fault) {
      storedMark = try file.load() ?? nil
    } catch {
      warn("edits to mapreg since the last start do not count: \(error.sentence)")
    }
    mirror = MapregMirror(table("--write-mapreg"), mark: storedMark, node: self)
    buckets = StoredBuckets(table("--variables"), node: self)
  }

  func tick(_ count: UInt64) {
    guard let mirror else { return }
    if shell.rathena?.databaseAge == .rolledBack { mirror.forget() }
    if count == 1 || mirror.mark != storedMark { gather(.rathena(.tableMark(mirror.mark))) }
    if mirror.mark != storedMark { file.store(mirror.mark) } else { file.flush() }
    storedMark = mirror.mark
    finishingFor? += 1
    if finishingFor == VariableService.longestFinish { mirror.conclude() }
    guard finishingFor == nil, mayWrite else { return }
    if !shell.ending.hasBegun { buckets?.tick() }
    mirror.tick()
  }

  /// Before a leaving host releases its shards, and at `mesh-ctl stop`. After this, the table of a stopped game is complete.
  func finish(then done: @escaping () -> Void) {
    guard let mirror else { return done() }
    finishingFor = 0
    mirror.finish(canWrite: mayWrite) { [unowned self] in
      gather(.rathena(.tableMark(mirror.mark)))
      // The node may end before a write in the background does.
      do throws(Fault) {
        if mirror.mark != storedMark { try PrivateFile.replace(path, with: JSONLine.encode(mirror.mark)) }
        storedMark = mirror.mark
      } catch {
        warn("edits to the latest `$` variables in mapreg will not count: \(error.sentence)")
      }
      done()
    }
  }

  /// Whether the operator's table lacks a change that the serving bridge has.
  var isTableBehind: Bool {
    guard let mirror, let lineage, shell.rathena?.hasOperatorDatabase == true else { return false }
    var sweep = VariableSweep(after: mirror.writtenVersion(of: lineage))
    return shell.roles.changedVariables(&sweep)?.isEmpty == false
  }

  /// After `finish`, when a stopped game starts again.
  func resume() {
    mirror?.stop()
    finishingFor = nil
  }

  private var mayWrite: Bool {
    activeWorld() != nil && mapServers.canServe && shell.rathena?.databaseAge == .current
  }

  func warn(_ text: String) {
    tell(
      Announcement(name: EventName(rawValue: "variables.failed"), level: .warning, subject: identity.host, text: text))
  }

  func homeRoleChanged(from before: HomeRole) { stop() }

  func stop() {
    mirror?.stop()
    buckets?.stop()
  }

  private func table(_ option: String) -> MapregTable {
    let inter: String = settings.home.isEnabled ? "" : settings.supervisor.interConfiguration
    return MapregTable(loop, LogHelper(loop, tree: settings.servedTree, inter: inter, [option]), node: self)
  }

  /// Of each shard of which this host has a replica.
  var heldStates: [GameValues] {
    (activeWorld()?.world.shards ?? []).compactMap { shell.gameValues(of: $0.id) }
  }

  /// Nil unless this host is the bridge and has the operator's database.
  func unwrittenVariables(_ sweep: inout VariableSweep) -> [SharedVariable]? {
    guard let rathena = shell.rathena, rathena.hasOperatorDatabase, rathena.isDatabaseWritable else { return nil }
    return shell.roles.changedVariables(&sweep)
  }

  var lineage: UInt64? { shell.roles.isActive ? shell.roles.multiplexer?.variableLineage : nil }
}
