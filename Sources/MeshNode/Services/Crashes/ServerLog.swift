import Control
import HostReports
import NodeRuntime
import RathenaTree
import SystemPackage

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
    var start: Int = 0
    let bytes: [UInt8] =
      (try? FileDescriptor.reading(path, [.noFollow, .nonBlocking]) { file in
        let size = Int(try file.seek(offset: 0, from: .end))
        start = max(offset.map { $0 <= size ? $0 : 0 } ?? size, size - ServerLog.readLimit)
        return try file.bytes(upTo: size - start, at: start)
      }) ?? []
    var (next, tap) = (self, ConsoleTap(shard: server, mark: ""))
    tap.read(bytes, stream: 0, at: now)
    (next.offset, next.errors) = (start + (bytes.lastIndex(of: 0x0a) ?? -1) + 1, tap.takeLines(at: now))
    return next
  }
}
