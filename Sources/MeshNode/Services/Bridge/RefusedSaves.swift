import Control
package import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire

/// The bridge's journal of refused saves.
package final class RefusedSaves {
  /// Of each of two files.
  static let fileLimit = 16 << 20

  /// What stands for lines that the disk did not keep up with.
  private struct Gap: Encodable {
    var leftOutBytes: Int
  }

  private struct Line: Decodable {
    var request: String?
  }

  /// More than the two files can hold.
  private static let requestLimit: Int = 1 << 18

  var failed: ((Fault) -> Void)?
  private let writer: GrowingFileWriter
  /// Those that have a line. Every mail and attachment is looked up here, so the files are read only for a match.
  private var requests: Set<String> = []
  private var hasReadRequests: Bool = false

  /// The lane must run one job at a time, and let one wait.
  package init(_ lane: Lane, folder: String) {
    let path = folder + "/refused-saves.log"
    let file: GrowingFile = GrowingFile(path: path, limit: RefusedSaves.fileLimit, isDurable: true)
    writer = GrowingFileWriter(file, lane) { JSONLine.encode(Gap(leftOutBytes: $0)) }
    writer.failed = { [weak self] in
      self?.failed?(Fault(.stateNotWritten, ["file": path, "reason": $0.message], at: path))
    }
    lane.run({ try? file.lines().values.joined().compactMap(RefusedSaves.request) }) { [weak self] stored in
      guard let self, case let stored?? = stored else { return }
      requests.formUnion(stored)
      hasReadRequests = true
    }
  }

  private static func request(in line: ArraySlice<UInt8>) -> String? { JSONLine.decode(Line.self, from: line)?.request }

  package func withdraw(_ request: String) {
    guard requests.remove(request) != nil || !hasReadRequests else { return }
    writer.removeLines { RefusedSaves.request(in: $0) == request }
  }

  func keep(_ save: RefusedSave, shard: String, host: HostName) {
    if let request = save.request, requests.count < RefusedSaves.requestLimit { requests.insert(request) }
    writer.append(
      JSONLine.encode(
        RefusedSaveEntry(
          at: Timestamp(nanoseconds: SystemClock.wall), reason: RefusalReason(save.refusal), shard: shard, host: host,
          epoch: save.reign.epoch.rawValue, account: save.account, character: save.character, request: save.request,
          frame: save.frame)))
  }
}
