package import Control
import KeyStore
import RathenaTree

/// Writes some files to the disk. Unlike `sync()`, it does not wait for other programs' files.
package enum DurableFiles {
  /// Requests that wait together share one commit of the file system's journal.
  private static let script: String = #"""
    name=$1; shift
    find -H "$@" -ignore_readdir_race -name lost+found -prune -o \( -type d -o -type f -name "$name" \) -readable -print0 |
      xargs -0 -r -P 16 -n 200 sync --
    """#

  /// It blocks.
  ///
  /// - Parameter folders: absolute paths.
  package static func sync(_ folders: [String], named pattern: String = "*") throws(Fault) {
    let scratch = try TemporaryFolder()
    defer { withExtendedLifetime(scratch) {} }
    try Tool.start(["sh", "-c", script, "sync", pattern] + folders, log: scratch.path + "/log")
      .finish(within: Tool.timeLimit)
  }
}
