import Control
import EventLoop
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// Reports this host to the steward.
final class StewardReporter: Service {
  /// As often as hosts report, in seconds.
  static let period: UInt64 = 5

  unowned let shell: Shell
  /// Statements per second that each shard of this host runs in the operator's database.
  var queryRates: () -> [ShardID: Double] = { [:] }
  private let machine: MachineService
  private let mapServers: MapServerService
  private let orders: OrderFile
  /// This is the host's first life: its weight grows.
  private let isNewHost: Bool
  private var publishedWeight = PublishedWeight()
  private var ownedLoads = OwnedLoads()

  init(_ shell: Shell, machine: MachineService, mapServers: MapServerService, orders: OrderFile, isNewHost: Bool) {
    self.shell = shell
    (self.machine, self.mapServers, self.orders, self.isNewHost) = (machine, mapServers, orders, isNewHost)
  }

  func tick(_ count: UInt64) {
    guard count % StewardReporter.period == 0 else { return }
    reportToSteward()
    if mapServers.runsAny { command(.steward(.queryRates(queryRates()))) }
  }

  func follow(_ event: NodeEvent) {
    if case .world(.activated) = event, !mapServers.canServe { reportToSteward() }
  }

  /// What this host is and carries, for the voters.
  func reportToSteward() {
    let now = loop.now.monotonic
    let host = shell.host
    let cores = max(1, Int(host.processors.rounded(.down)))
    // The uptime is for others to judge.
    var resources = HostResources(
      cores: cores, memoryBytes: host.memoryLimit ?? 0, uplinkBitsPerSecond: machine.uplink.bitsPerSecond)
    var measured = Weight.measured(resources, cap: Int(identity.certificate.capacity))
    if isNewHost, let liveAt = shell.life.liveAt {
      measured = Weight.ramped(measured, ageSeconds: (now &- liveAt) / 1_000_000_000)
    }
    if !canServeMaps || !mapServers.canStart || mapServers.lacksSandbox { resources.cores = 0 }
    // With a failed store it can hold nothing, and others must not wait for its copies.
    let holdsNothing = shell.joining.state == .leaving || shell.seen.store != nil
    _ = publishedWeight.update(measured: measured, holdsNothing: holdsNothing, monotonic: now)
    command(
      .steward(
        .measure(
          HostReport(
            weight: UInt8(clamping: publishedWeight.weight), resources: resources,
            isDraining: orders.drainsHere || holdsNothing, isDiskFull: shell.store.admission == .full,
            world: 0,
            loads: ownedLoads.measure(shell.shards.ownedWork, mapServers: mapServers.work, monotonic: now)))))
  }

  /// A host without a tree offers no cores to a world of rAthena maps, which keeps it from owning shards that
  /// it could not serve.
  private var canServeMaps: Bool {
    mapServers.canServe || activeWorld().map { $0.world.tree?.rules == nil } ?? false
  }
}
