package import Control
import Glibc
import KeyStore

/// Observes which of some files of a tree one map-server reads.
///
/// The map-server runs in a view of the tree that has private copies of those files. So what other programs do in the
/// tree does not count, and neither does a file that the map-server writes.
package final class OpenedFiles {
  package static let fileLimit: Int = 4_096
  package static let sizeLimit: Int = 256 << 20

  /// The working folder for the map-server.
  package let view: String
  /// Contains the view.
  package let folder: TemporaryFolder
  private let descriptor: Int32
  private var paths: [Int32: String] = [:]

  /// - Parameters:
  ///   - files: relative to the tree.
  ///   - root: absolute.
  package init(among files: [String], of root: String, interConfiguration: String) throws(Fault) {
    func tooMuch(_ what: String) -> Fault {
      Fault(.cannotRead, ["file": root, "reason": "it has more than \(what) of unknown data files"], at: root)
    }
    guard files.count <= OpenedFiles.fileLimit else { throw tooMuch("\(OpenedFiles.fileLimit) pieces") }
    folder = try TemporaryFolder()
    view = try TreeView.make(of: root, in: folder.path, without: files, interConfiguration: interConfiguration)
    descriptor = inotify_init1(Int32(O_NONBLOCK | O_CLOEXEC))
    guard descriptor >= 0 else { throw Fault.unwritable(view) }
    var size = 0
    for path in files {
      guard let content = try? TreePath.content(path, in: root) else { continue }
      size += content.count
      guard size <= OpenedFiles.sizeLimit else { throw tooMuch("\(OpenedFiles.sizeLimit >> 20) MiB") }
      try TreeWriter.write(content, to: "\(view)/\(path)", mode: 0o600, isDurable: false)
      let watch = inotify_add_watch(descriptor, "\(view)/\(path)", UInt32(IN_CLOSE_WRITE | IN_CLOSE_NOWRITE))
      guard watch >= 0 else { throw Fault.unwritable("\(view)/\(path)") }
      paths[watch] = path
    }
  }

  deinit { close(descriptor) }

  /// The files that were read and not written. Ask once, after the map-server has ended.
  package func collect() -> Set<String> {
    var (read, written): (Set<String>, Set<String>) = ([], [])
    // The event of a watched file has no name: watch, mask, cookie and a length of 0.
    var words = [UInt32](repeating: 0, count: 1_024)
    while case let size = Glibc.read(descriptor, &words, 4 * words.count), size > 0 {
      for index in stride(from: 0, to: size / 4, by: 4) {
        guard let path = paths[Int32(bitPattern: words[index])] else { continue }
        if words[index + 1] & UInt32(IN_CLOSE_NOWRITE) != 0 { read.insert(path) } else { written.insert(path) }
      }
    }
    return read.subtracting(written)
  }
}
