package import Control
import Glibc
import KeyStore

/// A private folder that is removed with its content. Links in it are not followed.
package final class TemporaryFolder {
  package let path: String

  package init() throws(Fault) {
    let parent = try PrivateFile.whole(Environment.temporaryFolder)
    do { path = try Paths.makeUniqueFolder(parent + "/mesh-view-") } catch { throw .unwritable(parent, error) }
  }

  deinit { TemporaryFolder.remove(path) }

  private static func remove(_ path: String) {
    guard unlink(path) != 0, errno == EISDIR else { return }
    for name in (try? FolderWalk.names(in: path)) ?? [] { remove("\(path)/\(name)") }
    rmdir(path)
  }
}
