import Control
import Glibc
import SystemPackage

/// Tells a server that hangs from one that waits for the database, the disk or a processor.
///
/// Only this time counts: on a processor, stopped, asleep, or waiting for a lock of its own.
package struct HangWatch {
  /// Seconds. A turn of the main loop takes milliseconds.
  package static let limit: Int = 20

  private let process: Int32
  private var stuckSeconds: Int = 0
  private var firstTicks: Int?

  /// At a turn of the main loop.
  package init(process: Int32) { self.process = process }

  /// Once a second. Returns the seconds that count so far.
  package mutating func sample() -> Int {
    // See proc_pid_stat(5). The program's name may contain anything.
    guard let fields = read("stat").split(separator: ")").last?.split(separator: " "), fields.count > 12 else {
      return 0
    }
    let ticks = fields[11...12].compactMap { Int($0) }.reduce(0, +)
    let (first, wait) = (firstTicks ?? ticks, fields[0] == "S" ? read("wchan") : "")
    firstTicks = first
    if fields[0] == "T" || wait.contains("futex") || wait.contains("nanosleep") { stuckSeconds += 1 }
    return stuckSeconds + (ticks - first) / sysconf(Int32(_SC_CLK_TCK))
  }

  /// Of the main thread.
  private func read(_ name: String) -> String {
    let bytes = try? FileDescriptor.reading("/proc/\(process)/task/\(process)/\(name)") { try $0.bytes(upTo: 1_024) }
    return String(decoding: bytes ?? [], as: UTF8.self)
  }
}
