import Control
import EventLoop
import Glibc
import MapShard
import NodeCore
import RathenaBridge
import SecureChannel
import Wire
import WorldData

/// What the shell does for shards by the clock, and what it tells of them.
extension Shell {
  /// As often as hosts report.
  static let reportTicks: UInt64 = 5

  func keepShards(tick: UInt64) {
    if tick % Shell.reportTicks == 0 {
      reportToSteward()
      keepFailoverAlarm()
      keepAttendance(tick: tick)
      testUplink()
      if node.worlds.waitsForTree { rathena?.supervisor?.readTree() }
    }
    keepGames(isReportDue: tick % Shell.reportTicks == 0)
    watchWorld(tick: tick)
    tellHolds()
    tellDrains()
    tellWaits()
    endWatchesWithoutCopy()
    wishMapServers()
    storeDisk.measureSpace()
  }

  /// What this host is and carries, for the voters.
  func reportToSteward() {
    let now = loop.now.monotonic
    let cores = max(1, Int(host.processors.rounded(.down)))
    // The uptime is for others to judge.
    var resources = HostResources(
      cores: cores, memoryBytes: host.memoryLimit ?? 0, uplinkBitsPerSecond: uplink.bitsPerSecond)
    var measured = Weight.measured(resources, cap: Int(identity.certificate.capacity))
    if isNewHost, let liveAt { measured = Weight.ramped(measured, ageSeconds: (now &- liveAt) / 1_000_000_000) }
    if !canServeMaps { resources.cores = 0 }
    // With a failed store it can hold nothing, and others must not wait for its copies.
    let holdsNothing = joining.state == .leaving || seen.store != nil
    _ = publishedWeight.update(measured: measured, holdsNothing: holdsNothing, monotonic: now)
    command(
      .steward(
        .measure(
          HostReport(
            weight: UInt8(clamping: publishedWeight.weight), resources: resources,
            isDraining: orders.drainsHere || holdsNothing, isDiskFull: node.store.admission == .full, world: 0,
            loads: ownedLoads.measure(node.shards.ownedWork, mapServers: mapServerWork, monotonic: now)))))
  }

  /// A host without a tree offers no cores to a world of rAthena maps, so `min_cpu_cores` keeps it from owning shards that
  /// it could not serve.
  private var canServeMaps: Bool {
    rathena?.supervisor != nil && gameFiles?.isTreeReady != false
      || activeWorld().map { $0.world.tree?.rules == nil } ?? false
  }

  /// Events of shards that change what people see; `true` when it was one.
  func followShards(_ event: NodeEvent) {
    switch event {
    case .shard(.committed(let shard, let position)): tellWatches(shard, position)
    case .directoryChanged:
      for entry in node.stewardship.directory.all { placementHistory.note(entry, at: SystemClock.wall) }
      tellDrains()
      wishMapServers()
    case .world(.activated) where rathena?.supervisor == nil: reportToSteward()
    case .world(.activated):
      if gameFiles?.isTreeReady == false { reportToSteward() }
      tellWorldsOfTree()
      wishMapServers()
      keepGameFiles()
    case .world(.whole): keepGameFiles()
    case .stewardSeen: tellWaits()
    case .shard(.acting), .shard(.held), .shard(.lost): wishMapServers()
    case .transferEnded(.speedTest, _, _): uplink.testEnded()
    case .log(.failed(let file, let code)):
      seen.store = Fault(.storeHasFailed, ["reason": "\(storeDisk.path)/\(file): \(String(cString: strerror(code)))"])
    default: break
    }
  }

  /// `prontera`, or the id of a shard that the active world does not have.
  func name(of shard: ShardID) -> String {
    if shard == BridgeState.shard { return BridgeState.name }
    return node.worlds.store.active?.world.shards.first { $0.id == shard }?.name.text ?? shard.description
  }
}
