import Control
import Glibc
import NodeRuntime
import Wire

/// What a map-server's process gets of the machine: its priority, and the time for which it waits.
package struct ProcessShare {
  /// The scheduler then gives a quarter of a contested core. With much less, a busy host would never have a standby.
  private static let loadingNiceness: Int32 = 5
  private static let single: Int32 = Int32(PRIO_PROCESS.rawValue)
  private static let ownNiceness: Int32 = getpriority(ProcessShare.single, 0)

  /// A process may return to its priority only with `CAP_SYS_NICE`, or within `RLIMIT_NICE`.
  package static let canRestorePriority: Bool = {
    var limit = rlimit()
    if getrlimit(Int32(__RLIMIT_NICE.rawValue), &limit) == 0, limit.rlim_cur >= 20 - ownNiceness { return true }
    defer { setpriority(ProcessShare.single, 0, ownNiceness) }
    return setpriority(ProcessShare.single, 0, ownNiceness - 1) == 0
  }()

  private let process: Int32
  /// `nil` at first, because a fork has the priority of its template.
  private var isYielding: Bool?
  private var lastSample: (at: UInt64, used: UInt64)?

  package init(process: Int32) { self.process = process }

  /// Nanoseconds on a processor since the start.
  package var processorTime: UInt64? {
    var (clock, time) = (clockid_t(), timespec())
    guard clock_getcpuclockid(process, &clock) == 0, clock_gettime(clock, &time) == 0 else { return nil }
    return Nanoseconds.seconds(UInt64(time.tv_sec)) &+ UInt64(time.tv_nsec)
  }

  /// The state follows the process's number and name, which have at most 25 bytes.
  private var isAwake: Bool { ProcFile.text("/proc/\(process)/stat", limit: 32).map(ProcText.isAwake) ?? false }

  /// Once a second. Returns the nanoseconds since the last call in which the process has had work, and could not do it.
  package mutating func takeWait(at now: UInt64) -> UInt64 {
    guard let used = processorTime else { return 0 }
    defer { lastSample = (now, used) }
    guard let last = lastSample, isAwake else { return 0 }
    // A longer gap is the node's own stall, which counts separately.
    let elapsed: UInt64 = min(now &- last.at, Nanoseconds.seconds(1))
    return elapsed - min(elapsed, used &- last.used)
  }

  package mutating func yield(_ yields: Bool) {
    guard yields != isYielding, ProcessShare.canRestorePriority,
      let threads = try? Paths.names(in: "/proc/\(process)/task")
    else { return }
    isYielding = yields
    // Each thread has its own priority.
    for thread in threads.compactMap({ id_t($0) }) {
      setpriority(ProcessShare.single, thread, ProcessShare.ownNiceness + (yields ? ProcessShare.loadingNiceness : 0))
    }
  }
}
