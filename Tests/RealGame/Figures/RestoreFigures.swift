import Control
import MeshLab

/// Times `mesh-ctl restore` with a large database, beside a plain load of the same dump.
enum RestoreFigures {
  static var plan: GamePlan { GamePlan(hosts: [], shards: ShardLayout.towns, hasSingle: false) }

  /// They take about 1 GB in a dump.
  private static let itemCount: Int = 10_800_000
  private static let itemsPerStatement: Int = 1_080_000

  static func measure(_ game: Game) throws {
    let mesh: Mesh = game.mesh
    let folder: String = mesh.home.machine.folder
    func backUp() throws -> BackupReply { try mesh.home.control(json: ["backup", folder + "/../backups"]) }

    game.test("restore") {
      let empty: BackupReply = try backUp()
      let start: Double = try time("restore of an empty game") { try mesh.restore(empty.path) }

      try addItems(to: mesh.rathena)
      let large: BackupReply = try backUp()
      let dump: String = #"gzip -dc "$1"/database-1.sql.gz "$1"/database-1-logs.sql.gz"#
      let bytes: String = try Command.demand(["sh", "-c", dump + " | wc -c", "sh", large.path], folder: folder)
      Report.note("the dump has \(bytes.filter(\.isNumber)) bytes")

      let loader: [String] = [
        "sh", "-c", dump + #" | mariadb --defaults-file="$2""#, "sh", large.path, try mesh.wipe(),
      ]
      let load: Double = try time("plain load of the dump") {
        _ = try Command.run(loader, folder: folder, within: 3_600).demand("the plain load")
      }
      let restore: Double = try time("restore of the dump") { try mesh.restore(large.path) }
      Figure.note([Figure(what: "restore beyond an empty one", measured: (restore - start) / load, unit: "loads")])
    }
  }

  private static func addItems(to rathena: Rathena) throws {
    for first in stride(from: 1, through: itemCount, by: itemsPerStatement) {
      try rathena.query(
        """
        INSERT INTO inventory (char_id, nameid, amount, unique_id)
        SELECT 150000 + seq / 100, 500 + seq % 9000, seq % 300, seq * 77777
        FROM seq_\(first)_to_\(first + itemsPerStatement - 1)
        """)
    }
  }

  private static func time(_ what: String, _ body: () throws -> Void) throws -> Double {
    let began: Double = LabClock.now
    try body()
    let seconds: Double = LabClock.now - began
    Figure.note([Figure(what: what, measured: seconds, unit: "s")])
    return seconds
  }
}
