import Glibc
import MeshLab

/// The CPU time, wake-ups and memory of all processes on some machines.
struct ProcessLoads {
  struct Load {
    let machine: String
    let program: String
    let shard: String?
    /// The share of one core.
    let share: Double
    let megabytes: Double
    /// Of the main thread, per second.
    let wakeUps: Double

    var name: String { "\(program) at \(machine)" + (shard.map { " (\($0))" } ?? "") }
  }

  private struct Counters {
    var seconds: Double = 0
    /// Of the children that it has waited for, and theirs.
    var childSeconds: Double = 0
    var wakeUps: Double = 0
  }

  private let starts: [(machine: Machine, processes: [pid_t: Counters])]
  private let startedAt: Double

  /// Begins the measurement.
  init(on machines: [Machine]) {
    starts = machines.map { ($0, ProcessLoads.counters(on: $0)) }
    startedAt = LabClock.now
  }

  /// Busiest first. The processes that have ended on a machine make one entry.
  func read() -> [Load] {
    let span = LabClock.now - startedAt
    let ends = starts.map { ProcessLoads.counters(on: $0.machine) }
    return zip(starts, ends).flatMap { start, end in
      ProcessLoads.loads(at: start.machine.name, from: start.processes, to: end, over: span)
    }.sorted { $0.share > $1.share }
  }

  /// Of all other processes of the suite, including those that have ended.
  static var totalSeconds: Double {
    Files.names(in: "/proc").compactMap { pid_t($0) }.reduce(0) { sum, process in
      sum + childSeconds(of: process) + (process == getpid() ? 0 : seconds(of: process) ?? 0)
    }
  }

  private static func loads(
    at machine: String, from start: [pid_t: Counters], to end: [pid_t: Counters], over span: Double
  )
    -> [Load]
  {
    let running = end.map { process, counters in
      let before = start[process] ?? Counters()
      let shard = Files.text("/proc/\(process)/cmdline").firstMatch(of: #//map-servers/(\w+)//#)?.1
      return Load(
        machine: machine, program: String(Files.text("/proc/\(process)/comm").dropLast()),
        shard: shard.map { String($0) }, share: (counters.seconds - before.seconds) / span,
        megabytes: Machine.sharedMegabytes(of: process), wakeUps: (counters.wakeUps - before.wakeUps) / span)
    }
    // A parent gets all the time of its child, also that from before the start.
    let earlier: Double = start.map { $1.childSeconds + (end[$0] == nil ? $1.seconds : 0) }.reduce(0, +)
    let ended: Double = end.values.map(\.childSeconds).reduce(0, +) - earlier
    guard ended > 0 else { return running }
    return running + [
      Load(machine: machine, program: "ended process", shard: nil, share: ended / span, megabytes: 0, wakeUps: 0)
    ]
  }

  private static func counters(on machine: Machine) -> [pid_t: Counters] {
    machine.processes().reduce(into: [:]) { all, process in
      guard let seconds = seconds(of: process), let wakeUps = wakeUps(of: process) else { return }
      all[process] = Counters(seconds: seconds, childSeconds: childSeconds(of: process), wakeUps: wakeUps)
    }
  }

  /// Fields 16 and 17 of its `stat`, in clock ticks. The second field is its name, in brackets.
  private static func childSeconds(of process: pid_t) -> Double {
    let fields = Files.text("/proc/\(process)/stat").split(separator: ")").last?.split(separator: " ") ?? []
    return fields.dropFirst(13).prefix(2).compactMap { Double($0) }.reduce(0, +) / Double(sysconf(Int32(_SC_CLK_TCK)))
  }

  private static func wakeUps(of process: pid_t) -> Double? {
    let count = Files.text("/proc/\(process)/status").firstMatch(of: #/\nvoluntary_ctxt_switches:\s+(\d+)/#)
    return count.flatMap { Double($0.1) }
  }

  /// In all threads, in the program and in the kernel. `nil` once the process has ended.
  private static func seconds(of process: pid_t) -> Double? {
    var (clock, time) = (clockid_t(), timespec())
    guard clock_getcpuclockid(process, &clock) == 0, clock_gettime(clock, &time) == 0 else { return nil }
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
  }
}
