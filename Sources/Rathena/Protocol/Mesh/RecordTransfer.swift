package import Wire

/// A piece of the `RecordList` that a shard's owner has set aside at a cut. The bridge asks with an empty piece.
package struct RecordPiece: Hashable, Sendable {
  /// Saves on the same link wait little behind so much.
  package static let sizeLimit: Int = 128 << 10

  package let cut: UInt64
  package let shard: ShardID
  package let offset: Int
  /// Of the whole list; 0 in a question.
  package private(set) var total: Int = 0
  package private(set) var content: [UInt8] = []

  package init(cut: UInt64, shard: ShardID, offset: Int) { (self.cut, self.shard, self.offset) = (cut, shard, offset) }

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    (cut, shard) = try (reader.u64(), reader.shardID())
    (offset, total) = try (reader.count(atMost: RecordList.sizeLimit), reader.count(atMost: RecordList.sizeLimit))
    guard reader.remaining <= RecordPiece.sizeLimit else { throw .tooLarge }
    content = [UInt8](try reader.take(reader.remaining))
  }

  package var bytes: [UInt8] {
    written(36 + content.count) {
      $0.u64(cut)
      $0.shardID(shard)
      for number in [offset, total] { $0.varint(UInt64(number)) }
      $0.append(content)
    }
  }

  /// The answer to this question.
  package func answer(from list: [UInt8]) -> RecordPiece {
    var answer = self
    (answer.total, answer.content) = (list.count, Array(list.dropFirst(offset).prefix(RecordPiece.sizeLimit)))
    return answer
  }
}

/// Collects one shard's `RecordList` from its owner.
package struct RecordDownload: Sendable {
  package let host: HostID
  package private(set) var bytes: [UInt8] = []
  private let cut: UInt64
  private let shard: ShardID
  private var total: Int?

  package init(cut: UInt64, shard: ShardID, from host: HostID) {
    (self.cut, self.shard, self.host) = (cut, shard, host)
  }

  /// Nil once the list is complete.
  package var question: RecordPiece? {
    bytes.count == total ? nil : RecordPiece(cut: cut, shard: shard, offset: bytes.count)
  }

  /// False unless this is the next piece, of full size. A host therefore cannot make the download last longer.
  package mutating func add(_ piece: RecordPiece, from sender: HostID) -> Bool {
    guard sender == host, question == RecordPiece(cut: piece.cut, shard: piece.shard, offset: piece.offset),
      piece.total == total ?? piece.total, piece.content.count == min(RecordPiece.sizeLimit, piece.total - piece.offset)
    else { return false }
    total = piece.total
    bytes += piece.content
    return true
  }
}

/// How long a cut may hold the game's saves, in nanoseconds.
package enum CutLimits {
  /// The bridge gives a cut up after this time.
  package static let bridge: UInt64 = Nanoseconds.seconds(8)
  /// An owner goes on by itself after this time, so a cut that the bridge completes has never lost a shard's hold.
  package static let host: UInt64 = Nanoseconds.seconds(9)
}
