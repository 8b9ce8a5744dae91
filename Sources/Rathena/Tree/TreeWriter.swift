package import Control
import Glibc
import KeyStore

/// Writes files that rAthena's servers must be able to read, even when they run as another user.
package enum TreeWriter {
  /// An existing file keeps its owner and mode, and stays a link or a mount. A new file gets `mode` and the owner of
  /// its folder.
  package static func write(_ content: [UInt8], to path: String, mode: UInt32, isDurable: Bool = true) throws(Fault) {
    var status = stat()
    let exists = stat(path, &status) == 0
    if !exists { status = try makeFolder(PrivateFile.folder(of: path)) }
    let target = exists ? try PrivateFile.whole(path) : path
    let mode = exists ? status.st_mode & 0o777 : mode
    try content.withUnsafeBytes { bytes in
      Result { () throws(Fault) in
        try PrivateFile.write(target, bytes, replacing: .evenIfMounted, mode: mode, isDurable: isDurable)
      }
    }.get()
    try setOwner(of: target, like: status)
  }

  /// Creates missing folders with the owner of the folder above.
  @discardableResult
  static func makeFolder(_ path: String) throws(Fault) -> stat {
    var status = stat()
    if stat(path, &status) == 0 { return status }
    guard errno == ENOENT, PrivateFile.folder(of: path) != path else { throw Fault.unwritable(path) }
    status = try makeFolder(PrivateFile.folder(of: path))
    guard mkdir(path, 0o755) == 0 || errno == EEXIST else { throw Fault.unwritable(path) }
    try setOwner(of: path, like: status)
    return status
  }

  private static func setOwner(of path: String, like status: stat) throws(Fault) {
    if geteuid() == 0, chown(path, status.st_uid, status.st_gid) != 0 { throw Fault.unwritable(path) }
  }
}
