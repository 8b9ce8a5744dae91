import MeshLab

/// Tells when the machine has room for another suite. Suites wait most of the time, but their scenes have deadlines, which
/// an overloaded machine would miss.
struct ProcessorWatch {
  /// Seconds of each sample. A suite is mostly idle while its databases start, so a shorter sample would miss its load.
  private static let period: Double = 12
  /// In cores.
  private static let wantedRoom: Double = 0.5
  private static let ticksPerSecond: Double = 100

  private var start: (time: Double, idle: Double) = (LabClock.now, ProcessorWatch.idleSeconds())

  /// False until a sample is complete.
  mutating func hasRoom() -> Bool {
    guard LabClock.now >= start.time + ProcessorWatch.period else { return false }
    let before = start
    self = ProcessorWatch()
    return (start.idle - before.idle) / (start.time - before.time) >= ProcessorWatch.wantedRoom
  }

  /// Of all cores. Work at a low priority gives way to the suites, so it counts too.
  private static func idleSeconds() -> Double {
    let ticks = Files.text("/proc/stat").prefix { $0 != "\n" }.split(separator: " ").compactMap { Double($0) }
    precondition(ticks.count > 4, "Linux reports user, nice, system, idle and waiting time")
    return (ticks[1] + ticks[3] + ticks[4]) / ticksPerSecond
  }
}
