import Glibc

/// Tells whether files have been written, replaced or removed since they were read. That costs far less than reading them.
package struct TreeStamp: Sendable {
  /// Nanoseconds by which the time of a file can be older than its content: two of the kernel's slowest ticks.
  static let clockLag: UInt64 = 20_000_000
  /// The same on a file system that keeps no fractions of a second.
  private static let coarseLag: UInt64 = 2_020_000_000

  private let paths: [String]
  /// Nil if a file has changed during the reading, which may then have its old content.
  private let digest: Int?

  /// The time that a file would get now. On a busy machine, it can be many ticks behind the system clock.
  package static var now: UInt64 { read(CLOCK_REALTIME_COARSE) }

  /// Call this after the reading. `start` is the value of `now` before the reading.
  package init(of paths: [String], readSince start: UInt64) {
    let statuses = paths.map(TreeStamp.status)
    // A time after the end comes from a clock that was set back, not from an edit.
    let end: UInt64 = TreeStamp.read(CLOCK_REALTIME)
    let hasChanged = statuses.contains { status in
      !TreeStamp.hasSettled(status.st_ctim, at: start) && TreeStamp.nanoseconds(status.st_ctim) <= end
    }
    (self.paths, digest) = (paths, hasChanged ? nil : TreeStamp.digest(of: statuses))
  }

  package var isCurrent: Bool { digest == TreeStamp.digest(of: paths.map(TreeStamp.status)) }

  /// Whether any edit after `start` gives a file a later change time than this one.
  static func hasSettled(_ changed: timespec, at start: UInt64) -> Bool {
    nanoseconds(changed) + (changed.tv_nsec == 0 ? coarseLag : clockLag) < start
  }

  private static func read(_ clock: clockid_t) -> UInt64 {
    var time = timespec()
    clock_gettime(clock, &time)
    return nanoseconds(time)
  }

  private static func nanoseconds(_ time: timespec) -> UInt64 {
    UInt64(clamping: time.tv_sec &* 1_000_000_000 &+ time.tv_nsec)
  }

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
      hasher.combine(nanoseconds(status.st_mtim))
      // Programs such as `cp -p` restore the modification time, but cannot restore the change time.
      hasher.combine(nanoseconds(status.st_ctim))
    }
    return hasher.finalize()
  }
}
