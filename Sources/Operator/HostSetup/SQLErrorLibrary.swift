import Control
import KeyStore
import SystemPackage

/// Tells the bridge of the login-server's and the char-server's SQL errors; see `Sources/Programs/mesh-sql-errors`.
package enum SQLErrorLibrary {
  private static let name: String = "mesh-sql-errors.so"
  private static let descriptors: String = "/proc/self/fd/"

  package static var path: String { ProgramFolder.path + "/" + name }

  /// Calls `start` with the `LD_PRELOAD` entry for a child, which inherits a descriptor of the library. The loader would
  /// cut a path at a space, and the child's user may have no access to the folder.
  ///
  /// - Parameter isInherited: false for a process that is no child, which gets the path.
  /// - Parameter earlier: a value whose other libraries are kept.
  static func withSetting<Value>(
    isWanted: Bool, isInherited: Bool = true, keeping earlier: String, _ start: (String) throws(Fault) -> Value
  )
    throws(Fault) -> Value
  {
    var libraries = earlier.split { $0 == ":" || $0 == " " }.map(String.init).filter {
      !$0.hasPrefix(descriptors) && !$0.hasSuffix(name)
    }
    let file = isWanted && isInherited ? try Account.root.run { try? FileDescriptor.open(path, .readOnly) } : nil
    defer { try? file?.close() }
    // The game can run without the library. The loader then names the missing file in the log, and `status` has a notice.
    if isWanted { libraries.insert(file.map { descriptors + "\($0.rawValue)" } ?? path, at: 0) }
    return try start("LD_PRELOAD=" + libraries.joined(separator: ":"))
  }
}
