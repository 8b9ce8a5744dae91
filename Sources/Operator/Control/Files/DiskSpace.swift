import Glibc

/// Of a file system, in bytes.
package struct DiskSpace {
  /// For ordinary users.
  package let free: UInt64
  package let total: UInt64

  package init(free: UInt64, total: UInt64) { (self.free, self.total) = (free, total) }

  package init(of path: String) throws(Fault) {
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { throw .unreadable(path) }
    self.init(free: UInt64(status.f_bavail &* status.f_frsize), total: UInt64(status.f_blocks &* status.f_frsize))
  }
}
