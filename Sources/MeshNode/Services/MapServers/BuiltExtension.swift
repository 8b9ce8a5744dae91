import Control
import Glibc
import RathenaProtocol
import RathenaTree
import Synchronization

/// Whether this host's map-server program contains the extension. The program is read again only after it has changed.
final class BuiltExtension: Sendable {
  private let known: Mutex<(stamp: [Int], program: BuiltProgram)?> = Mutex(nil)

  /// `nil` before the first reading, and for a wrapper script.
  var latest: ExtensionState? { known.withLock { $0?.program }.flatMap(BuiltExtension.state) }

  /// Runs on the pool.
  @discardableResult
  func read(in root: String) throws(Fault) -> ExtensionState? { BuiltExtension.state(of: try program(in: root)) }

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
    case nil: program.isWrapper ? nil : .absent
    case Int(ExtensionState.version)?: .active
    case let version?: .mismatch(version: UInt8(clamping: version))
    }
  }
}
