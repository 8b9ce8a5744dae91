package import Control
import Glibc
import KeyStore

/// Whether a tree uses another game's login-server. The mark is in the tree, so that backups have it and deploys do not.
package enum SharedLogin {
  private static let file: String = "/conf/.mesh-shared-login"

  package static func isUsed(by root: String) -> Bool { PrivateFile.exists(root + file) }

  package static func mark(_ root: String) throws(Fault) {
    let text = "Written by `mesh-ctl setup --shared-login`: no login-server is started from this tree.\n"
    try TreeWriter.write(Array(text.utf8), to: root + file, mode: 0o644)
  }

  package static func unmark(_ root: String) throws(Fault) {
    guard !isUsed(by: root) || unlink(root + file) == 0 else { throw Fault.unwritable(root + file) }
  }
}
