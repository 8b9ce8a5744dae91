import Glibc
import MeshLab

/// Measures a map-server's main thread from outside, through /proc.
///
/// A tick is the CPU time between two sleeps. The kernel updates both counters when the thread goes to sleep, so a tick
/// is overstated by at most the shorter ticks within one sampling interval.
struct TickSampler {
  /// Seconds between samples.
  private static let interval: Double = 0.0005

  /// The share of one core.
  let load: Double
  /// In seconds, ascending.
  let ticks: [Double]

  init(watching process: pid_t, seconds: Double) throws {
    let start = LabClock.now
    let first = try TickSampler.sample(process)
    var (last, ticks) = (first, [Double]())
    while LabClock.now < start + seconds {
      LabClock.pause(TickSampler.interval)
      let next = try TickSampler.sample(process)
      guard next.sleeps != last.sleeps else { continue }
      ticks.append(next.running - last.running)
      last = next
    }
    guard !ticks.isEmpty else { throw LabError("the map-server never slept") }
    load = (last.running - first.running) / (LabClock.now - start)
    self.ticks = ticks.sorted()
  }

  private static func sample(_ process: pid_t) throws -> (sleeps: Int, running: Double) {
    // The status ends with the counts of voluntary and involuntary context switches.
    let status = Files.text("/proc/\(process)/status").utf8.suffix(100).split(separator: UInt8(ascii: "\n"))
    guard let line = status.dropLast().last, line.starts(with: "voluntary".utf8),
      let sleeps = Int(Substring(line).drop { !$0.isNumber }),
      let nanoseconds = Double(Files.text("/proc/\(process)/schedstat").prefix { $0 != " " })
    else { throw LabError("process \(process) cannot be measured") }
    return (sleeps, nanoseconds / 1e9)
  }
}
