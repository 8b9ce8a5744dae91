import Control
import RathenaProtocol
import Wire

/// The goods of an `Economy` that a backup holds.
struct BackupContents {
  private let path: String
  private let game: SavedGame

  init(_ backup: BackupReply) throws {
    path = backup.path
    game = try Files.bytes(backup.path + "/map-state").withUnsafeBytes { try SavedGame($0) }
  }

  /// Those that have left their mails, and that a restored game gives at their players' next login.
  var attachments: [KeptAnswer] { game.answers.filter { $0.command == RathenaProtocol.Command.attachment } }

  /// Counts the dump, and the ground items and the kept attachments of the map state.
  ///
  /// - Parameter rathena: its database server holds the dump meanwhile, in a spare database.
  func count(using rathena: Rathena) throws -> Economy.Count {
    let dump = rathena.machine.folder + "/audit.sql"
    let script = #"gzip -dc "$1/database-1.sql.gz" | sed '/^USE /d; /^CREATE DATABASE /d' >"$2""#
    try Command.demand(["sh", "-c", script, "sh", path, dump], folder: rathena.machine.folder)
    try rathena.query("CREATE OR REPLACE DATABASE audit")
    try rathena.query("source \(dump)", in: "audit")
    var count = try Economy.Count { try rathena.query($0, in: "audit") }
    try rathena.query("DROP DATABASE audit")
    // These players attach at most one stack.
    for answer in attachments.map({ GamePacket(bytes: $0.frame) }) {
      count.places["kept answers", default: [:]][Economy.zeny, default: 0] += answer.u32(at: 12)
      count.places["kept answers", default: [:]][answer.u32(at: 20), default: 0] += answer.u16(at: 24)
    }
    for record in game.shards.flatMap(\.records) where record.key.type == .groundItem {
      let item = try RecordFields(bytes: record.value ?? []).message(1).numbers
      let (kind, amount) = (Int(item[1] ?? 0), Int(item[2] ?? 0))
      if Economy.kinds.contains(kind) { count.places["the ground", default: [:]][kind, default: 0] += amount }
    }
    return count
  }
}
