import Control
import Glibc
import HostReports
import NodeRuntime
import RathenaTree

/// Follows the file to which one of home's servers prints if the mesh has started it.
struct ServerLog: Sendable {
  /// Of one reading. What has been printed before these bytes is skipped.
  private static let readLimit: Int = 64 << 10

  let server: String
  private let path: String
  /// `nil` before the first reading, which skips the past.
  private var offset: Int?
  /// Of the latest reading.
  private(set) var errors: [ConsoleEntry] = []

  init(of server: String, in tree: String) { (self.server, path) = (server, "\(tree)/log/\(server).log") }

  var command: String { "grep -a -A1 'DB error' \(Quoting.shell(path)) | tail" }

  /// Blocks.
  func advanced(at now: Timestamp) -> ServerLog {
    let file = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
    defer { if file >= 0 { close(file) } }
    let size = max(0, lseek(file, 0, SEEK_END))
    let start = max(offset.map { $0 <= size ? $0 : 0 } ?? size, size - ServerLog.readLimit)
    var bytes = [UInt8](repeating: 0, count: size - start)
    _ = pread(file, &bytes, size - start, start)
    var (next, tap) = (self, ConsoleTap(shard: server, mark: ""))
    tap.read(bytes, stream: 0, at: now)
    (next.offset, next.errors) = (start + (bytes.lastIndex(of: 0x0a) ?? -1) + 1, tap.takeLines(at: now))
    return next
  }
}
