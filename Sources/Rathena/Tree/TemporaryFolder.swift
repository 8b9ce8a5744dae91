package import Control
import Glibc
import KeyStore

/// A private folder that is removed with its content. Links in it are not followed.
package final class TemporaryFolder {
  package let path: String

  package init() throws(Fault) {
    let parent = try PrivateFile.whole(getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp")
    var template = Array("\(parent)/mesh-view-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw TreeWriter.failure(parent) }
    path = String(decoding: template.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  }

  deinit { TemporaryFolder.remove(path) }

  private static func remove(_ path: String) {
    guard unlink(path) != 0, errno == EISDIR else { return }
    for name in (try? FolderWalk.names(in: path)) ?? [] { remove("\(path)/\(name)") }
    rmdir(path)
  }
}
