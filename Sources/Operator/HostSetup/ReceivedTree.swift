import Control
import KeyStore
import RathenaTree

/// The tree of a host without its own rAthena. `join` creates the host's own settings; the node fetches the rest.
package enum ReceivedTree {
  /// Outside the data folder, which map-servers cannot read.
  package static func root(inNodeFolder directory: String) -> String { directory + "/rathena" }

  /// Keeps the files that exist.
  static func create(at root: String) throws(Fault) {
    try PrivateFile.makeFolder(root + "/log")
    // The map configuration comes last, because it marks the folder as a tree.
    for name in ["inter", "packet", "map"] {
      let files = [
        ("conf/import/\(name)_conf.txt", ""), ("conf/\(name)_athena.conf", "import: conf/import/\(name)_conf.txt\n"),
      ]
      for (path, text) in files where !PrivateFile.exists("\(root)/\(path)") {
        try TreeWriter.write(Array(text.utf8), to: "\(root)/\(path)", mode: 0o600)
      }
    }
  }
}
