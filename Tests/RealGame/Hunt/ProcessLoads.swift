import Glibc
import MeshLab

/// The CPU time, wake-ups and memory of all processes on some machines.
struct ProcessLoads {
  struct Load {
    /// The program, with its machine and shard.
    let name: String
    let program: String
    /// The share of one core.
    let share: Double
    let megabytes: Double
    /// Of the main thread, per second.
    let wakeUps: Double
  }

  private struct Start {
    let machine: String
    let process: pid_t
    let seconds: Double
    let wakeUps: Double
  }

  private let starts: [Start]
  private let startedAt: Double

  /// Begins the measurement.
  init(on machines: [Machine]) {
    let processes = machines.flatMap { machine in machine.processes().map { (machine.name, $0) } }
    starts = processes.compactMap { name, process in
      ProcessLoads.seconds(of: process).map {
        Start(machine: name, process: process, seconds: $0, wakeUps: ProcessLoads.wakeUps(of: process))
      }
    }
    startedAt = LabClock.now
  }

  /// Of the processes that have run all the time, busiest first.
  func read() -> [Load] {
    let span = LabClock.now - startedAt
    return starts.compactMap { start -> Load? in
      guard let seconds = ProcessLoads.seconds(of: start.process) else { return nil }
      let program = String(Files.text("/proc/\(start.process)/comm").dropLast())
      let shard = Files.text("/proc/\(start.process)/cmdline").firstMatch(of: #//map-servers/(\w+)//#)?.1
      return Load(
        name: "\(program) at \(start.machine)" + (shard.map { " (\($0))" } ?? ""), program: program,
        share: (seconds - start.seconds) / span, megabytes: Machine.sharedMegabytes(of: start.process),
        wakeUps: (ProcessLoads.wakeUps(of: start.process) - start.wakeUps) / span)
    }.sorted { $0.share > $1.share }
  }

  private static func wakeUps(of process: pid_t) -> Double {
    let count = Files.text("/proc/\(process)/status").firstMatch(of: #/\nvoluntary_ctxt_switches:\s+(\d+)/#)
    return count.flatMap { Double($0.1) } ?? .nan
  }

  /// In all threads, in the program and in the kernel. `nil` once the process has ended.
  private static func seconds(of process: pid_t) -> Double? {
    var (clock, time) = (clockid_t(), timespec())
    guard clock_getcpuclockid(process, &clock) == 0, clock_gettime(clock, &time) == 0 else { return nil }
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
  }
}
