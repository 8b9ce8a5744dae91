package import Control
import Glibc
package import RathenaProtocol
import RathenaTree
import Synchronization

/// Whether this host's map-server program contains the extension. The program is read again only after it has changed.
package final class BuiltExtension: Sendable {
  private let known: Mutex<(stamp: [Int], program: BuiltProgram)?> = Mutex(nil)

  package init() {}

  /// `nil` before the first reading, for a wrapper script, and while a new host has no program yet.
  var latest: ExtensionState? { known.withLock { $0?.program }.flatMap(BuiltExtension.state) }

  /// Runs on the pool.
  @discardableResult
  package func read(in root: String) throws(Fault) -> ExtensionState? {
    BuiltExtension.state(of: try program(in: root))
  }

  /// Runs on the pool.
  func program(in root: String) throws(Fault) -> BuiltProgram {
    let stamp: [Int] = BuiltExtension.stamp(in: root)
    if let last = known.withLock({ $0 }), last.stamp == stamp { return last.program }
    let program = try BuiltProgram(root + "/map-server")
    known.withLock { $0 = (stamp, program) }
    return program
  }

  static func stamp(in root: String) -> [Int] {
    var status = stat()
    return stat(root + "/map-server", &status) == 0
      ? [status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec] : []
  }

  private static func state(of program: BuiltProgram) -> ExtensionState? {
    switch program.version {
    case nil: program.flaw == nil ? nil : .absent
    case Int(ExtensionState.version)?: .active
    case let version?: .mismatch(version: UInt8(clamping: version))
    }
  }
}
