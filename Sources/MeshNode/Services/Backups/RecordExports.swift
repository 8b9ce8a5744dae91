import EventLoop
import NodeCore
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import Wire

/// Keeps the records that this host's shards had at the last cut or at their join, and gives them to the bridge.
final class RecordExports: Service {
  /// Seconds. Other hosts' shards may be downloaded first.
  private static let lifetime: UInt64 = 900

  unowned let shell: Shell
  private let encoding: Lane
  /// The bridge's last questions, if their lists were not ready.
  private var openQuestions: [ShardID: RecordPiece] = [:]
  private var lists: [ShardID: (cut: UInt64, bytes: [UInt8], until: UInt64)] = [:]
  private var second: UInt64 = 0

  init(_ shell: Shell) { (self.shell, encoding) = (shell, shell.loop.lane(atOnce: 1, waiting: MapServerLinks.limit)) }

  func tick(_ count: UInt64) {
    second = count
    if !lists.isEmpty { lists = lists.filter { $0.value.until > count } }
  }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.mapHost(.marked(let shard, let cut, let records))):
      encoding.run({ RecordList.bytes(of: records.sorted) }) { [weak self] bytes in
        guard let self, let bytes else { return }
        lists[shard] = (cut, bytes, second + RecordExports.lifetime)
        answerQuestion(about: shard)
      }
    case .rathena(.reply(.records, let bytes)):
      guard let question = bytes.withUnsafeBytes({ try? RecordPiece($0) }) else { return }
      openQuestions[question.shard] = question
      answerQuestion(about: question.shard)
    default: break
    }
  }

  private func answerQuestion(about shard: ShardID) {
    guard let question = openQuestions[shard] else { return }
    // Only a shard that is being joined can make its list now.
    guard let list = lists[shard], list.cut == question.cut else { return gather(.rathena(.handOver(shard))) }
    openQuestions[shard] = nil
    gather(.rathena(.request(topic: .records, question.answer(from: list.bytes).bytes)))
  }
}
