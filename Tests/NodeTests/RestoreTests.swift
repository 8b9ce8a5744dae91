import Control
import Foundation
import MeshLab
import Testing

extension NodeTests.SetupTests {
  @Test func aBackupIsRestoredOnAnotherMachineThatEarlierHostsJoinOnlyEmpty() async throws {
    try await onOwnThread {
      guard let scene = try SetupScene(name: "back") else { return }
      try scene.succeed(0, "setup", scene.tree(0), "--yes", "--set", "map_settings.hold_limit=77")
      let token = try scene.succeed(0, "invite", "--class", "0").token
      try scene.succeed(1, "join", token, "--name", "prt", "--no-maps")
      try scene.expect(.backupFailed, 1, "backup", scene.folder + "/elsewhere")
      try scene.write("// not deployed\nbase_exp_rate: 9\n", to: scene.tree(0) + "/conf/battle_athena.conf")
      try scene.succeed(1, "config", "set", "firewall.hourly_zeny", "123")
      try scene.succeed(1, "pin", "prontera", "home", "--yes")
      let backup = try makeBackup(scene)

      let (tree, admin) = (scene.folder + "/restored game", try scene.administratorFile())
      func restore(into tree: String, _ more: String...) throws -> SetupScene.Outcome {
        let words = ["restore", backup, tree, "--yes", "--address", "10.77.0.3", "--client-options", admin]
        return try scene.run(scene.command(2, words) + ["--operator-key", scene.folder + "/withdrawn"] + more)
      }
      try scene.powerOff(0)
      #expect(try restore(into: tree).errors.contains("the database ragnarok has tables"))
      try scene.database.rows("DROP DATABASE ragnarok")
      #expect(try restore(into: scene.tree(2)).errors.contains("is not empty"))
      try scene.write("another passphrase\n", to: scene.folder + "/wrong", mode: 0o600)
      #expect(try restore(into: tree, "--passphrase-file", scene.folder + "/wrong").code != 0)
      #expect(!FileManager.default.fileExists(atPath: tree) && !FileManager.default.fileExists(atPath: scene.node(2)))

      // The char door's port is taken, which shows only when the game starts. The repeat must keep the database.
      #expect(try restore(into: tree, "--set", "bridge.char_door=10.77.0.3:7001").code != 0)
      try scene.database.rows("INSERT INTO login VALUES ('later', 'p', 'M')", in: "ragnarok")
      let restored = try restore(into: tree, "--set", "bridge.char_door=10.77.0.3:6121")
      try #require(restored.code == 0, restored.comment)
      try scene.expectPlayersGetIn(from: 1, home: 2)
      #expect(try scene.database.rows("SELECT userid FROM login", in: "ragnarok") == ["s1", "later"])
      #expect(scene.text(tree + "/conf/battle_athena.conf") == "feature.roulette: off\n")
      #expect(try scene.succeed(2, "config", "show", "--changed").output.contains("hold_limit: 77"))
      #expect(try scene.succeed(2, "config", "show", "--changed").output.contains("hourly_zeny: 123"))
      let placed: PlacementReply? = scene.ask(2, PlacementRequest(map: "prontera"))
      #expect(placed?.shard.pinned?.id == (scene.ask(2, StatusRequest()) as StatusReply?)?.own.id && placed != nil)
      #expect((scene.ask(2, WorldRequest()) as WorldReply?)?.active ?? 0 > 10)
      #expect(try restore(into: tree).errors.contains("belongs to a mesh"))

      let again = try scene.succeed(2, "invite", "--class", "0", "--operator-key", scene.folder + "/withdrawn").token
      try scene.expect(.setupBlocked, 1, "join", again, "--no-maps")
      #expect(try scene.succeed(1, "setup", "--undo", "--yes").errors.contains("To delete them"))
      #expect(FileManager.default.fileExists(atPath: backup))
      try scene.powerOff(1)
      try FileManager.default.removeItem(atPath: scene.node(1) + "/data")
      try scene.succeed(1, "join", again, "--no-maps")
    }
  }

  /// Returns the folder of the second host's copy.
  private func makeBackup(_ scene: SetupScene) throws -> String {
    func warnings() -> [String] { (scene.ask(0, StatusRequest()) as StatusReply?)?.warnings.map(\.code) ?? [] }
    func status(_ host: Int) -> BackupStatusReply? { scene.ask(host, BackupStatusRequest()) }
    #expect(LabClock.wait(upTo: 30) { status(1)?.schedule?.minute == 270 }, "a daily backup needs no command")
    #expect(try scene.run(scene.command(0, ["backup", "list"])).errors.contains("neither a command nor a folder"))
    func schedule(inSeconds delay: Int) throws {
      var (moment, local) = (time(nil) + delay, tm())
      localtime_r(&moment, &local)
      let minute = DrillScreen.time(Int(local.tm_hour * 60 + local.tm_min))
      try scene.succeed(0, "backup", "schedule", minute, scene.folder + "/my backups", "--keep", "1")
    }
    try schedule(inSeconds: 7_200)
    try scene.expect(.cannotWrite, 0, "backup", scene.folder + "/passphrase")
    #expect(!warnings().contains { $0.hasPrefix("M43") })
    try FileManager.default.removeItem(atPath: scene.folder + "/my backups")
    #expect(try scene.succeed(0, "backup", "--plain").token.hasPrefix(scene.node(0) + "/data/backups/"))
    #expect(warnings().contains(ErrorCode.dailyBackupFailed.rawValue))
    let first = try scene.succeed(0, "backup", scene.folder + "/my backups", "--plain").token

    // The minute begins in 15 to 75 s.
    try schedule(inSeconds: 75)
    var last: BackupResult?
    _ = LabClock.wait(upTo: 180, every: 0.5) {
      last = status(0)?.lastAttempt
      return last != nil && last?.path != first
    }
    let daily = try #require(last?.path, "\(last?.problem ?? "")")
    #expect(daily != first && FileManager.default.fileExists(atPath: first), "a backup by hand stays")
    #expect(!warnings().contains { $0.hasPrefix("M43") })
    try #require(LabClock.wait(upTo: 60) { status(0)?.copies?.first?.at == last?.at })
    let copy = try #require(status(0)?.copies?.first?.path, "\(status(0)?.text ?? "")")
    try scene.succeed(2, "backup", "verify", copy)
    #expect(copy.hasPrefix(scene.node(1)))

    try FileManager.default.removeItem(atPath: copy)
    #expect(LabClock.wait(upTo: 60) { FileManager.default.fileExists(atPath: copy) }, "a lost copy is fetched again")
    try withdrawKey(scene, from: [daily, copy], butNot: first)
    let world = FileManager.default.contents(atPath: daily + "/world")
    try scene.write("", to: daily + "/world")
    #expect(
      LabClock.wait(upTo: 60) { FileManager.default.contents(atPath: daily + "/world") == world },
      "the earlier backup has that file intact")
    try FileManager.default.removeItem(atPath: daily + "/map-state")
    #expect(LabClock.wait(upTo: 60) { status(1)?.flaws?.contains { $0.path == daily } == true })
    #expect(warnings().contains(ErrorCode.dailyBackupFailed.rawValue))
    #expect(LabClock.wait(upTo: 60) { status(1)?.flaws?.isEmpty == true }, "home repairs its backup from the copy")
    try scene.succeed(2, "backup", "verify", daily)
    try FileManager.default.removeItem(atPath: daily)
    #expect(LabClock.wait(upTo: 60) { FileManager.default.fileExists(atPath: daily) }, "and fetches a lost one")
    try scene.succeed(2, "backup", "verify", daily)
    #expect(status(0)?.copies?.map(\.path) == [copy], "its own backup does not count as a copy")
    return copy
  }

  private func withdrawKey(_ scene: SetupScene, from backups: [String], butNot byHand: String) throws {
    let sealed = try Data(contentsOf: URL(fileURLWithPath: scene.node(0) + "/keys/operator"))
    func hasKey(_ backup: String) throws -> Bool {
      let unpacked = scene.folder + "/records"
      let tar = try LabProcess(
        name: "tar", executable: "/usr/bin/tar", arguments: ["-xOf", backup + "/records.tar.gz"],
        logPath: unpacked + "-\(UInt64.random(in: 0 ... .max))")
      try #require(tar.waitForEnding(within: 60) == .exited(0))
      return try Data(contentsOf: URL(fileURLWithPath: tar.logPath)).range(of: sealed) != nil
        || FileManager.default.fileExists(atPath: backup + "/operator-key")
    }
    func withdraw(to file: String, passphrase: String = "/passphrase") throws -> SetupScene.Outcome {
      try scene.run(
        scene.command(0, ["backup", "withdraw-key", file]) + ["--passphrase-file", scene.folder + passphrase])
    }
    let file = scene.folder + "/withdrawn"
    try scene.write("another passphrase\n", to: scene.folder + "/wrong", mode: 0o600)
    #expect(try withdraw(to: file, passphrase: "/wrong").errors.contains("has not been withdrawn"))
    for unsafe in [scene.node(0) + "/keys/operator", backups[0] + "/operator-key"] {
      #expect(try withdraw(to: unsafe).errors.contains("must not be in"))
    }
    #expect(try backups.allSatisfy(hasKey) && !FileManager.default.fileExists(atPath: file))
    let outcome = try withdraw(to: file)
    #expect(outcome.code == 3 && outcome.output.contains(byHand), outcome.comment)
    #expect(try !backups.contains(where: hasKey) && hasKey(byHand))
    for backup in backups { try scene.succeed(2, "backup", "verify", backup) }
  }
}
