import Control
import Glibc
import RathenaProtocol
import RathenaTree
import Synchronization

/// Whether this host's map-server program contains the extension. The program is read again only after it has changed.
final class BuiltExtension: Sendable {
  private let known: Mutex<(stamp: [Int], state: ExtensionState?)?> = Mutex(nil)

  /// `nil` before the first reading, and for a wrapper script.
  var latest: ExtensionState? { known.withLock { $0?.state } }

  /// Runs on the pool.
  @discardableResult
  func read(in root: String) throws(Fault) -> ExtensionState? {
    var status = stat()
    let stamp =
      stat(root + "/map-server", &status) == 0 ? [status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec] : []
    if let last = known.withLock({ $0 }), last.stamp == stamp { return last.state }
    let state: ExtensionState? =
      switch try ExtensionSources.builtVersion(in: root) {
      case nil: ExtensionSources.hasWrapper(in: root) ? nil : .absent
      case Int(ExtensionState.version)?: .active
      case let version?: .mismatch(version: UInt8(clamping: version))
      }
    known.withLock { $0 = (stamp, state) }
    return state
  }
}
