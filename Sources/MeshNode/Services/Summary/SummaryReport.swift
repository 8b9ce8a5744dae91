import Configuration
package import Control
import EventLoop
import Gossip
import KeyStore
import Logging
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire
import WorldData

/// How hosts and maps are, for the operator's database (docs/interfaces.md).
final class SummaryService: Service {
  unowned let shell: Shell
  private let placement: PlacementService
  private let machines: MachineService
  private let hours: HoursService
  /// At the bridge only.
  private var summaries: SummaryProcess?
  private var summaryMemory = SummaryMemory()

  init(_ shell: Shell, placement: PlacementService, machines: MachineService, hours: HoursService) {
    self.shell = shell
    self.placement = placement
    self.machines = machines
    self.hours = hours
  }

  static func file(in settings: Settings) -> String { settings.node.dataDirectory + "/summaries.sqlite" }

  /// Everything is told so often. What has changed is told with the next report to the steward, which is as soon as this
  /// host can know.
  static let summaryTicks: UInt64 = 30

  /// Once a second; only the bridge has something to do. Of two the one that serves: the other knows no players.
  func tick(_ tick: UInt64) {
    // Another host is home, and the game's database here is read-only.
    guard shell.rathena?.isDatabaseWritable != false else { return summaries?.interrupt() ?? () }
    guard settings.bridge.isEnabled, shell.roles.bridge ?? identity.host == identity.host else { return }
    let process = summaries ?? summaryProcess()
    summaries = process
    process.keepRunning()
    let isWhole = tick % SummaryService.summaryTicks == 0 || process.isNew
    guard isWhole || tick % StewardReporter.period == 0 else { return }
    if isWhole { summaryMemory.measure(bytes: carriedBytes, at: loop.now.monotonic) }
    let lines = summaryLines()
    let news = summaryMemory.news(in: lines)
    process.tell(isWhole ? lines + hourLines : news)
  }

  /// The last word, in which this host has left.
  func stop() {
    guard let summaries else { return }
    summaries.tell(summaryLines() + hourLines)
    summaries.end()
  }

  private var hourLines: [SummaryLine] { hours.counted.rows.map(SummaryLine.hours) }

  private func summaryProcess() -> SummaryProcess {
    // `home enable` moves the game's database, and gives the other homes no password file.
    let followsGame: Bool =
      settings.hasOperatorTree && (settings.home.isEnabled || settings.bridge.databasePasswordFile.isEmpty)
    let database: [String] =
      switch settings.bridge.database {
      case .sqlite: ["sqlite:" + SummaryService.file(in: settings)]
      case .mariadb:
        [settings.bridge.database.text, "--user", settings.bridge.databaseUser]
          + (settings.bridge.databasePasswordFile.isEmpty
            ? [] : ["--password-file", settings.bridge.databasePasswordFile])
          + (followsGame ? ["--rathena", settings.servedTree] : [])
      }
    let plan = ChildPlan(ProgramFolder.path + "/mesh-summary", ["--database"] + database)
    return SummaryProcess(loop, plan) { [weak self] level, text in
      self?.tell(
        Announcement(
          name: level == .warning ? .summaryFailed : .summaryWritten, level: level,
          health: level == .warning ? .degraded : .ok, text: text))
    }
  }

  /// All that this host knows, at this moment.
  func summaryLines() -> [SummaryLine] {
    let now = SystemClock.now
    let at = Timestamp(nanoseconds: now.wall)
    let members = memberViews
    return members.map { .host(summary(of: $0, now: now)) } + shardSummaries(at: at)
      + members.compactMap { sample(of: $0, at: at).map(SummaryLine.sample) }
  }

  private func summary(of view: MemberView, now: Now) -> SummaryLine.Host {
    let certificate = identity.roster.certificate(of: view.host)
    let isSelf = view.host == identity.host
    let machine = machines.machine(of: view.host)
    let status = isSelf && shell.ending.hasBegun ? .left : MemberState(view.status)
    let isThere = isSelf || view.status == .alive || view.status == .suspect
    return SummaryLine.Host(
      id: view.host.description, name: certificate?.name ?? view.host.description,
      account: certificate?.contributor ?? 0, status: status.rawValue,
      cpu: machine.cores.map { Plural.of($0, "core") }, memoryBytes: machine.memoryBytes,
      bandwidthMbps: machine.uplinkBitsPerSecond.map { UInt32(clamping: $0 / 1_000_000) },
      at: Timestamp(nanoseconds: now.wall &- (isThere ? 0 : min(now.wall, view.age))))
  }

  private func sample(of view: MemberView, at: Timestamp) -> SummaryLine.Sample? {
    if view.host == identity.host {
      return SummaryLine.Sample(
        host: view.host.description, cpuPercent: shell.host.processorRatio.map { $0 * 100 },
        memoryPercent: shell.host.memoryRatio.map { $0 * 100 }, networkMbps: summaryMemory.megabitsPerSecond,
        latencyMs: 0,
        at: at)
    }
    guard view.status == .alive, view.load != nil || view.roundTrip != nil else { return nil }
    return SummaryLine.Sample(
      host: view.host.description, cpuPercent: view.load.map { LoadScale.processorRatio($0.processor) * 100 },
      memoryPercent: view.load.map { LoadScale.memoryRatio($0.memory) * 100 },
      latencyMs: view.roundTrip.map { UInt32(clamping: ($0 &+ 500_000) / 1_000_000) }, at: at)
  }

  /// Of shards that this host has heard of.
  private func shardSummaries(at: Timestamp) -> [SummaryLine] {
    guard let (world, names) = activeWorld() else { return [] }
    let players = shell.roles.multiplexer?.playersByMap ?? [:]
    return world.shards.compactMap { shard -> SummaryLine? in
      guard shell.directory[shard.id] != nil else { return nil }
      let report = placement.shardReport(shard, names, wanted: 0)
      // The last owner of a shard that nobody owns is one of its copies.
      let owner = report.state == .unowned ? nil : report.owner?.id
      var holders = report.copies.map { SummaryLine.Holder(host: $0.id, role: $0.id == owner ? .owner : .copy) }
      if let owner, !report.copies.contains(where: { $0.id == owner }) {
        holders.append(SummaryLine.Holder(host: owner, role: .owner))
      }
      holders += report.learners.filter { learner in !holders.contains { $0.host == learner.id } }
        .map { SummaryLine.Holder(host: $0.id, role: .learner) }
      return .shard(
        SummaryLine.Shard(
          name: report.name, epoch: report.epoch, status: report.state.rawValue,
          load: Double(shell.stewardship.load(of: shard.id)) / 1_000, holders: holders, maps: report.maps,
          players: Dictionary(uniqueKeysWithValues: (players[shard.id] ?? [:]).map { ($0.key.description, $0.value) }),
          at: at))
    }
  }

  private var carriedBytes: UInt64 {
    let datagrams = shell.ports.datagrams.counters
    let streams = shell.links.totals
    return datagrams.bytesReceived &+ datagrams.bytesSent &+ streams.bytesReceived &+ streams.bytesSent
  }
}

/// What the database has been told, and what was counted until then.
package struct SummaryMemory {
  /// Of all that this host sent and received; `nil` before the second measurement.
  package private(set) var megabitsPerSecond: Double?
  private var last: (bytes: UInt64, at: UInt64)?
  private var told: Set<SummaryLine> = []

  package init() {}

  package mutating func measure(bytes: UInt64, at monotonic: UInt64) {
    if let last, monotonic > last.at {
      megabitsPerSecond = Double(bytes &- last.bytes) * 8_000 / Double(monotonic - last.at)
    }
    last = (bytes, monotonic)
  }

  /// Hosts and shards that are not as they were told to be, and hosts of which something is measured for the first time.
  package mutating func news(in lines: [SummaryLine]) -> [SummaryLine] {
    let standings = lines.map(\.standing)
    let news = zip(lines, standings).filter { !told.contains($0.1) }.map(\.0)
    told = Set(standings)
    return news
  }
}

extension SummaryLine {
  /// Without what is different each time. Of a measurement that leaves which figures there are.
  fileprivate var standing: SummaryLine {
    switch self {
    case .host(var host):
      host.at = Timestamp(nanoseconds: 0)
      return .host(host)
    case .shard(var shard):
      shard.at = Timestamp(nanoseconds: 0)
      shard.load = 0
      shard.players = [:]
      return .shard(shard)
    case .hours: return self
    case .sample(let sample):
      return .sample(
        SummaryLine.Sample(
          host: sample.host, cpuPercent: sample.cpuPercent.map { _ in 0 },
          memoryPercent: sample.memoryPercent.map { _ in 0 }, networkMbps: sample.networkMbps.map { _ in 0 },
          latencyMs: sample.latencyMs.map { _ in 0 }, at: Timestamp(nanoseconds: 0)))
    }
  }
}
