import EventLoop
import Glibc

/// Tells whether files have been written, replaced or removed since they were read. That costs far less than reading them.
package struct TreeStamp: Sendable {
  /// Nanoseconds by which the time of a file can be behind the system clock: two of the kernel's slowest ticks.
  private static let clockLag: UInt64 = 20_000_000

  private let paths: [String]
  /// Nil if a file has changed during the reading, which may then have its old content.
  private let digest: Int?

  /// Call this after the reading. `start` is the wall time before the reading.
  package init(of paths: [String], readSince start: UInt64) {
    let statuses = paths.map(TreeStamp.status)
    let end = SystemClock.wall
    let hasChanged = statuses.contains { status in
      let time = UInt64(clamping: status.st_ctim.tv_sec &* 1_000_000_000 &+ status.st_ctim.tv_nsec)
      return time + TreeStamp.clockLag >= start && time <= end
    }
    (self.paths, digest) = (paths, hasChanged ? nil : TreeStamp.digest(of: statuses))
  }

  package var isCurrent: Bool { digest == TreeStamp.digest(of: paths.map(TreeStamp.status)) }

  /// All zeros for a missing file.
  private static func status(of path: String) -> stat {
    var status = stat()
    stat(path, &status)
    return status
  }

  private static func digest(of statuses: [stat]) -> Int {
    var hasher = Hasher()
    for status in statuses {
      hasher.combine(status.st_ino)
      hasher.combine(status.st_size)
      hasher.combine(status.st_mtim.tv_sec)
      hasher.combine(status.st_mtim.tv_nsec)
    }
    return hasher.finalize()
  }
}
