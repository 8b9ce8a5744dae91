import Backups
import RathenaProtocol
import Wire

/// A backup's manifest, map state and dump, and the pieces in which a host sends its records.
enum BackupsFuzz {
  private static let (shard, host): (ShardID, HostID) = (ShardID(rawValue: 1), HostID(rawValue: 2))

  static var seeds: [[UInt8]] {
    let records = [MapRecordChange(MapRecordKey(.boss, map: [1], name: [2, 3]), [4, 5])]
    var game = SavedGame()
    game.shards = [SavedGame.Shard(id: shard, authorClass: 1, isDistrusted: false, records: records)]
    game.variables = [SavedGame.Variable(key: [36, 97], value: [1, 2, 3])]
    let dump: String =
      "CREATE TABLE `t` (`a` uuid, `b` int GENERATED ALWAYS AS (1));\n (`a`, `b`) VALUES ('\\'',2),(0x31,3);"
    let piece = RecordPiece(cut: 7, shard: shard, offset: 0).answer(from: RecordList.bytes(of: records))
    return [game.bytes, piece.bytes, Array(dump.utf8)]
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    if let game = try? SavedGame(input) { precondition(game.bytes.withUnsafeBytes { try? SavedGame($0) } == game) }
    if let piece = try? RecordPiece(input) {
      var download = RecordDownload(cut: 7, shard: shard, from: host)
      keep(download.add(piece, from: host) ? download.question?.offset ?? 1 : 0)
      keep(download.bytes.withUnsafeBytes { try? RecordList.records(in: $0) }?.count ?? 0)
      keep(piece.answer(from: piece.content).bytes.count)
    }
    var dump = EarlierDump()
    let cut: Int = input.firstIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
    dump.noteDefinition(UnsafeRawBufferPointer(rebasing: input[..<cut]), isFirst: true)
    dump.begin(insertInto: "`t`")
    keep(
      dump.repair(UnsafeRawBufferPointer(rebasing: input[cut...]))?.count ?? TableText.columns(in: Array(input)).count)
    guard let manifest = try? BackupManifest(Array(input)) else { return }
    precondition(manifest.files.allSatisfy { !$0.name.contains("/") && $0.name != ".." })
  }
}
