import Control
import EventLoop
import GameLogs
import KeyStore

/// Keeps a `StampRecord` for the node's next start. An outdated file can miss a rollback, but cannot invent one.
final class StampFile {
  private(set) var problem: String?
  private let path: String
  private let disk: Lane
  private var isWriting: Bool = false

  init(_ loop: Loop, dataFolder: String) { (path, disk) = (dataFolder + "/database-stamp", loop.lane(waiting: 1)) }

  func read() -> StampRecord? {
    let bytes: [UInt8]? = try? PrivateFile.read(path, limit: 1 << 10) { [UInt8]($0) }
    let record = bytes.flatMap { try? StampRecord($0) }
    if record == nil, PrivateFile.exists(path) { problem = "\(path) is damaged" }
    return record
  }

  /// Skipped while an earlier write is under way.
  func write(_ record: StampRecord) {
    guard !isWriting else { return }
    isWriting = disk.run({ [path] in (try? PrivateFile.replace(path, with: record.bytes)) != nil }) {
      [weak self, path] isWritten in
      self?.isWriting = false
      self?.problem = isWritten == true ? nil : "\(path) cannot be written"
    }
  }

  /// If this fails, the stop counts as a crash.
  func writeLast(_ record: StampRecord) { if !isWriting { try? PrivateFile.replace(path, with: record.bytes) } }

  func remove() { try? Files.remove(path) }
}
