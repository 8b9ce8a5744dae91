import Configuration
import Control
import EventLoop
import Gossip
import Logging
import MapShard
import NodeCore
import NodeRuntime
import SecureChannel
import Wire
import WorldData

/// A number of `host_requirements` that this machine does not reach.
struct HardwareShortfall: Equatable {
  /// The setting, e.g. `host_requirements.min_cpu_cores`.
  var setting: String
  /// A few words for tables: `1 core < 4`.
  var words: String
}

/// The size of this machine, and whether it is enough.
final class MachineService: Service {
  unowned let shell: Shell
  private(set) var uplink = Uplink()

  init(_ shell: Shell) { self.shell = shell }

  func start() {
    let shortfalls = shortfalls
    if !shortfalls.isEmpty {
      tell(
        Announcement(
          name: .nodeWarning, level: .warning, subject: identity.host,
          text: "below host_requirements: " + sentence(of: shortfalls)))
    }
  }

  func tick(_ count: UInt64) {
    if count % StewardReporter.period == 0 { testUplink() }
  }

  func follow(_ event: NodeEvent) {
    if case .transferEnded(.speedTest, _, _) = event { uplink.testEnded() }
  }

  func measured(_ bytes: UInt64, in span: UInt64) { uplink.took(bytes, in: span) }

  /// What this machine lacks, each with where it is asked for: `1 core < 4 (world 2)`. The figures are those of the active
  /// world; before there is one, those that this machine's configuration would give it: `(conf/p2p_athena.conf:6)`.
  var shortfalls: [HardwareShortfall] {
    let world = activeWorld()?.world
    guard world == nil || mayOwnShards(identity.host) else { return [] }
    var wanted = settings.hostRequirements
    if let world { wanted.adopt(world.settings) }
    return wanted.shortfalls(of: shell, uplink: uplink.bitsPerSecond).map { shortfall in
      var shortfall = shortfall
      if let world {
        shortfall.words += " (world \(world.version))"
      } else if case .set(let places)? = shell.options.loaded?.origin(of: "p2p_settings." + shortfall.setting),
        let place = places.last
      {
        shortfall.words += " (\(place.file.printable(limit: 60)):\(place.line))"
      }
      return shortfall
    }
  }

  /// The same as a sentence, with what follows from it.
  func sentence(of shortfalls: [HardwareShortfall]) -> String {
    shortfalls.map(\.words).joined(separator: ", ") + (activeWorld() == nil ? ": in a world of these figures" : ":")
      + " this host holds replicas but owns nothing"
  }

  func machine(of member: HostID) -> (cores: Int?, memoryBytes: UInt64?, uplinkBitsPerSecond: UInt64?) {
    if member == identity.host {
      return (max(1, Int(shell.host.processors.rounded(.down))), shell.host.memoryLimit, uplink.bitsPerSecond)
    }
    let told = shell.stewardship.resources(of: member)
    return (told?.cores, told?.memoryBytes, told?.uplinkBitsPerSecond)
  }

  /// Of three others the farthest: the next one may stand in the same room, and the line outside is what counts.
  private func testUplink() {
    guard shell.life.liveAt != nil, !shell.ending.hasBegun else { return }
    let others = memberViews.filter {
      $0.status == .alive && $0.host != identity.host && !shell.channel.needsRelay(to: $0.host)
    }
    guard let farthest = others.shuffled().prefix(3).max(by: { ($0.roundTrip ?? 0) < ($1.roundTrip ?? 0) }),
      uplink.beginTest(at: loop.now.monotonic)
    else { return }
    command(.testSpeed(farthest.host))
  }
}

extension Settings.HostRequirements {
  mutating func adopt(_ world: WorldSettings) {
    cpuCores = Int(world.minCores)
    memoryBytes = world.minMemoryBytes
    bandwidthBitsPerSecond = world.minBandwidthBitsPerSecond
    uptimePerMille = Int(world.minUptimePerMille)
  }

  /// What this machine lacks; of its uptime the others judge. `uplink` is in bits per second.
  func shortfalls(of shell: Shell, uplink: UInt64?) -> [HardwareShortfall] {
    let needs = PlacementRules.Requirements(cores: self.cpuCores, memoryBytes: self.memoryBytes)
      .applied(toClass: shell.identity.certificate.trustClass)
    let (host, cpuCores, memoryBytes) = (shell.host, needs.cores, needs.memoryBytes)
    var found: [HardwareShortfall] = []
    if host.processors < Double(cpuCores) {
      let has = host.processors.rounded() == host.processors ? "\(Int(host.processors))" : "\(tenths(host.processors))"
      found.append(
        HardwareShortfall(
          setting: "host_requirements.min_cpu_cores", words: "\(has) core\(has == "1" ? "" : "s") < \(cpuCores)"))
    }
    if let memory = host.memoryLimit, memory < memoryBytes {
      found.append(
        HardwareShortfall(
          setting: "host_requirements.min_memory_gb",
          words: "\(tenths(Double(memory) / 1e9)) GB memory < \(tenths(Double(memoryBytes) / 1e9))"))
    }
    if let uplink, uplink < bandwidthBitsPerSecond {
      found.append(
        HardwareShortfall(
          setting: "host_requirements.min_bandwidth_mbps",
          words: "\(tenths(Double(uplink) / 1e6)) Mbit/s sent < \(tenths(Double(bandwidthBitsPerSecond) / 1e6))"))
    }
    return found
  }

  private func tenths(_ value: Double) -> String {
    let tenths = UInt64((min(max(value, 0), 1e12) * 10).rounded(.down))
    return tenths % 10 == 0 ? "\(tenths / 10)" : "\(tenths / 10).\(tenths % 10)"
  }
}
