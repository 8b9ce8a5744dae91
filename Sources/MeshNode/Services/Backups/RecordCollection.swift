import Control
import RathenaBridge
import RathenaProtocol
import Wire

/// Downloads the records of a cut from the shards' owners, one shard after another.
final class RecordCollection {
  struct Collected: Sendable {
    let content: CutContent
    fileprivate var lists: [ShardID: [UInt8]] = [:]

    /// Without the shards whose lists are malformed.
    var game: SavedGame {
      var game = SavedGame()
      (game.variables, game.answers) = (content.variables, content.answers)
      game.shards = content.shards.compactMap { shard in
        guard let records = lists[shard.reign.shard]?.withUnsafeBytes({ try? RecordList.records(in: $0) }) else {
          return nil
        }
        return SavedGame.Shard(
          id: shard.reign.shard, authorClass: shard.authorClass, isDistrusted: shard.isDistrusted,
          records: content.consistentRecords(records, of: shard.reign.shard))
      }
      return game
    }

    func describe(_ id: ShardID, named name: String, in game: SavedGame, home: HostID) -> SavedShard {
      let (marked, saved) = (content.shards.first { $0.reign.shard == id }, game.shards.first { $0.id == id })
      var shard = SavedShard(
        id: id.description, name: name, state: saved != nil ? .saved : marked?.hasRecords == false ? .none : .missing)
      (shard.records, shard.wasAtHome) = (saved?.records.count ?? 0, marked?.reign.host == home)
      return shard
    }
  }

  /// Seconds for one piece. After that, the host's shards are left out.
  private static let patience: Int = 10

  private let cut: UInt64
  private let ask: (RecordPiece, HostID) -> Void
  private var collected: Collected
  private var waiting: [Reign]
  private var download: RecordDownload?
  private var silentSeconds: Int = 0

  init(_ content: CutContent, of cut: UInt64, ask: @escaping (RecordPiece, HostID) -> Void) {
    (self.cut, self.ask, collected) = (cut, ask, Collected(content: content))
    waiting = content.shards.filter(\.hasRecords).map(\.reign)
    beginNext()
  }

  /// Nil while a download runs.
  var result: Collected? { download == nil ? collected : nil }

  func receive(_ bytes: [UInt8], from host: HostID) {
    guard let piece = bytes.withUnsafeBytes({ try? RecordPiece($0) }), download?.add(piece, from: host) == true else {
      return
    }
    silentSeconds = 0
    guard download?.question == nil else { return askAgain() }
    collected.lists[piece.shard] = download?.bytes
    beginNext()
  }

  /// Once a second. A congested link drops questions and answers.
  func tick() {
    silentSeconds += 1
    guard silentSeconds > RecordCollection.patience else { return askAgain() }
    waiting.removeAll { $0.host == download?.host }
    beginNext()
  }

  private func beginNext() {
    // Room for the variables and the headers.
    let isFull = collected.lists.values.map(\.count).reduce(0, +) > SavedGame.sizeLimit - 2 * RecordList.sizeLimit
    let next = isFull ? nil : waiting.popLast()
    (download, silentSeconds) = (next.map { RecordDownload(cut: cut, shard: $0.shard, from: $0.host) }, 0)
    askAgain()
  }

  private func askAgain() { if let download, let question = download.question { ask(question, download.host) } }
}
