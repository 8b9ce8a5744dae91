import Control
import MeshLab
import RathenaProtocol
import Wire

/// Backs the game up while a crowd plays, and counts what each backup holds. Then all machines are wiped, and the
/// backup that owes most attachments is restored and played on.
struct BackupRun {
  static let content: SceneContent = SceneContent(
    script: "prontera,150,150,0\tscript\tBackupMemory\t-1,{\nend;\n}",
    verbs: [
      "backup_note": """
      $backup_kept = 11; $@backup_passing = 22; set getvariableofnpc(.own, "BackupMemory"), 33;
      monster "prontera", 150, 152, "Kept", \(monster), 1;
      """,
      "backup_recall": #"return $backup_kept + " " + $@backup_passing + " " + getvariableofnpc(.own, "BackupMemory");"#,
    ], monsters: [SceneContent.monster(monster)])

  private static let monster: Int = 3_990
  private static let backups: (quick: Int, full: Int) = (4, 30)

  let game: Game
  let economy: Economy
  /// What the players own.
  let expected: Economy.Holdings
  private var mesh: Mesh { game.mesh }

  /// Returns whether the game was restored.
  func play(chance: inout Chance) throws -> Bool {
    let folder = mesh.home.machine.folder + "/../backups"
    var chosen: BackupReply?
    game.test("backup") {
      // Records then come from home and from another host.
      for (town, host) in zip(economy.towns, mesh.hosts.prefix(2)) { try mesh.move(town.shard, to: host) }
      try withWitness { try $0.ask("backup_note") }
      let crowd = try Crowd(economy, server: game.meshed.server, chance: &chance)
      defer { _ = try? crowd.dismiss() }
      try crowd.awaitActions(3, on: game.loop)
      let replies: [BackupReply] = try (0..<(game.options.isFull ? BackupRun.backups.full : BackupRun.backups.quick))
        .map { _ in try mesh.home.control(json: ["backup", folder]) }
      chosen = try replies.max { try BackupContents($0).attachments.count < BackupContents($1).attachments.count }
      func span(_ values: [Double]) -> String { "\((values.min() ?? 0).shown) to \((values.max() ?? 0).shown) s" }
      Report.write(
        "figure: in \(replies.count) backups, saves waited \(span(replies.compactMap(\.holdSeconds))), and tables were "
          + "locked for \(span(replies.compactMap(\.lockSeconds)))")
      for reply in replies {
        try require(BackupContents(reply).count(using: game.single.rathena), "the backup \(reply.path)")
      }
    }
    guard let chosen, game.wants("restore") else { return false }
    game.test("restore") {
      let start = LabClock.now
      try mesh.restore(chosen.path)
      Report.write("figure: the game was restored in \(Int(LabClock.now - start)) s")
      try collect(BackupContents(chosen).attachments)
      try require(economy.count(expecting: expected), "the restored game")
      try withWitness { witness in
        let (variables, monster) = try (witness.ask("backup_recall"), witness.ask("find prontera \(BackupRun.monster)"))
        guard variables == "11 22 33", monster != "0" else {
          throw LabError("restored \(variables), monster \(monster)")
        }
      }
      try mesh.invite(mesh.hosts[1])
      try mesh.settle()
    }
    return true
  }

  private func collect(_ attachments: [KeptAnswer]) throws {
    Report.note("the restored game owes \(attachments.count) attachments")
    for account in Set(attachments.map(\.player.account)).sorted() {
      let user = try mesh.rathena.query("SELECT userid FROM login WHERE account_id = \(account)").joined()
      try economy.withPlayer(String(user)) { player in
        try player.ask("zeny")
        try game.loop.run(for: 2)
      }
    }
  }

  private func withWitness(_ body: (GameClient) throws -> Void) throws {
    defer { game.meshed.dismissAll() }
    try body(game.meshed.newPlayer(.poor(at: .prontera)))
  }

  private func require(_ count: Economy.Count, _ subject: String) throws {
    let wrong = count.differences(from: expected)
    guard wrong.isEmpty else { throw LabError("\(subject) has \(wrong.prefix(5).joined(separator: "; "))") }
  }
}
