import Control
import KeyStore
import NodeRuntime
import SharedBook
import Wire

/// Gives the earlier home's shared book, which `restore` has unpacked, to this host.
enum RestoredBook {
  /// Does nothing for a backup of a release up to 0.4.0, and when it is repeated.
  static func adopt(in dataFolder: String, by host: HostID) throws(Fault) {
    let path: String = StateFolder.path(of: .book, in: dataFolder)
    guard let bytes = try PrivateFile.read(path, limit: StateFile.book.sizeLimit, { [UInt8]($0) }) else { return }
    // The node reports a damaged book at its start.
    guard let (earlier, content) = StateEnvelope.open(.book, bytes), earlier != host, let book = try? Book(content)
    else { return }
    try PrivateFile.replace(
      path, with: StateEnvelope.wrap(.book, of: host, book.restored(from: earlier, on: host).bytes))
  }
}
