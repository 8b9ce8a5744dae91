import RathenaProtocol
import Testing
import Wire

@Suite struct RecordTransferTests {
  private let shard = ShardID(rawValue: 1)
  private let owner = HostID(rawValue: 2)

  @Test(arguments: [0, 1, RecordPiece.sizeLimit, 3 * RecordPiece.sizeLimit + 5])
  func aListArrivesWholeAlthoughPiecesAreRepeated(size: Int) throws {
    let list = (0..<size).map { UInt8(truncatingIfNeeded: $0 % 251) }
    var download = RecordDownload(cut: 7, shard: shard, from: owner)
    while let question = download.question {
      let piece = try question.answer(from: list).bytes.withUnsafeBytes { try RecordPiece($0) }
      let accepted = [HostID(rawValue: 3), owner, owner].map { download.add(piece, from: $0) }
      try #require(accepted == [false, true, false])
    }
    #expect(download.bytes == list)
  }

  @Test func aHostCannotChangeTheSizeOrAnswerForAnotherCut() throws {
    let list = [UInt8](repeating: 1, count: 2 * RecordPiece.sizeLimit)
    var download = RecordDownload(cut: 7, shard: shard, from: owner)
    let pieces = [
      RecordPiece(cut: 6, shard: shard, offset: 0).answer(from: list),
      RecordPiece(cut: 7, shard: shard, offset: 0).answer(from: list),
      RecordPiece(cut: 7, shard: shard, offset: RecordPiece.sizeLimit).answer(from: list + [1]),
    ]
    #expect(pieces.map { download.add($0, from: owner) } == [false, true, false])
  }

  /// Backups outlive releases, so these bytes must stay readable.
  @Test func theFirstFormatOfASavedGameIsStable() throws {
    let bytes: [UInt8] =
      Array("MESHGAME".utf8) + [1, 1, 9, 0, 0, 0, 0, 0, 0, 0, 2, 1, 8, 1, 1, 109, 1, 110, 2, 4, 5, 1, 1, 36, 1, 6]
    var game = SavedGame()
    let boss = MapRecordChange(MapRecordKey(.boss, map: [109], name: [110]), [4, 5])
    game.shards = [SavedGame.Shard(id: ShardID(rawValue: 9), authorClass: 2, isDistrusted: true, records: [boss])]
    game.variables = [SavedGame.Variable(key: [36], value: [6])]
    #expect(try bytes.withUnsafeBytes { try SavedGame($0) } == game && game.bytes == bytes)
    for count in bytes.indices { #expect(bytes[..<count].withUnsafeBytes { try? SavedGame($0) } == nil) }
  }
}
