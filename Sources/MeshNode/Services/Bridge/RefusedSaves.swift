import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire

/// The bridge's journal of refused saves.
final class RefusedSaves {
  /// Of each of two files.
  static let fileLimit = 16 << 20

  /// What stands for lines that the disk did not keep up with.
  private struct Gap: Encodable {
    var leftOutBytes: Int
  }

  var failed: ((Fault) -> Void)?
  private let writer: GrowingFileWriter

  init(_ loop: Loop, folder: String) {
    let path = folder + "/refused-saves.log"
    writer = GrowingFileWriter(
      GrowingFile(path: path, limit: RefusedSaves.fileLimit, isDurable: true), loop.lane(atOnce: 1, waiting: 1)
    ) { JSONLine.encode(Gap(leftOutBytes: $0)) }
    writer.failed = { [weak self] in
      self?.failed?(Fault(.stateNotWritten, ["file": path, "reason": $0.message], at: path))
    }
  }

  func keep(_ save: RefusedSave, shard: String, host: HostName) {
    writer.append(
      JSONLine.encode(
        RefusedSaveEntry(
          at: Timestamp(nanoseconds: SystemClock.wall), reason: RefusalReason(save.refusal), shard: shard, host: host,
          epoch: save.reign.epoch.rawValue, account: save.account, character: save.character, frame: save.frame)))
  }
}
