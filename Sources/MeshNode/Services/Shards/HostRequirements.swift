import Configuration
import Control
import WorldData

/// A number of `host_requirements` that this machine does not reach.
struct HardwareShortfall: Equatable {
  /// The setting, e.g. `host_requirements.min_cpu_cores`.
  var setting: String
  /// A few words for tables: `1 core < 4`.
  var words: String
}

extension Shell {
  /// What this machine lacks, each with where it is asked for: `1 core < 4 (world 2)`. The figures are those of the active
  /// world; before there is one, those that this machine's configuration would give it: `(conf/p2p_athena.conf:6)`.
  var shortfalls: [HardwareShortfall] {
    let world = activeWorld()?.world
    var wanted = settings.hostRequirements
    if let world { wanted.adopt(world.settings) }
    return wanted.shortfalls(of: host, uplink: uplink.bitsPerSecond).map { shortfall in
      var shortfall = shortfall
      if let world {
        shortfall.words += " (world \(world.version))"
      } else if case .set(let places)? = options.loaded?.origin(of: "p2p_settings." + shortfall.setting),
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
      + " this host holds copies but owns nothing"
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
  func shortfalls(of host: HostMeasurements, uplink: UInt64?) -> [HardwareShortfall] {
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
