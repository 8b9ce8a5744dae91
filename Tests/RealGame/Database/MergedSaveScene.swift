import MeshLab

/// The bridge merges the extension's saves, but not rAthena's own. A trigger records each amount of zeny that is written.
struct MergedSaveScene {
  private static let apple: Int = 512
  /// What the verb `earn` pays.
  private static let wage: Int = 7

  let game: Game
  private var checks: PlayChecks { PlayChecks(game.meshed) }

  func play() {
    test("saves.merged") { player, _ in
      let start = LabClock.now
      for _ in 0..<20 {
        try player.ask("earn")
        try game.loop.run(for: 0.15)
      }
      try checks.expect("zeny", of: player, is: Stage.startingZeny + 20 * MergedSaveScene.wage)
      // A slow machine has more rounds, and the logout of an earlier scene may end one.
      let (writes, rounds) = (try gains(of: player).count, Int(LabClock.now - start) / 5 + 3)
      guard writes <= rounds else { throw LabError("20 changes took \(writes) writes") }
    }
    // Merging would skip the amounts between the trades.
    test("saves.trade") { seller, buyer in
      for _ in 0..<3 { try seller.trade(1, of: MergedSaveScene.apple, to: buyer, for: 100) }
      try checks.expect("zeny", of: seller, is: Stage.startingZeny + 300)
      try checks.expect("zeny", of: buyer, is: Stage.startingZeny - 300)
      let written = try gains(of: seller) + gains(of: buyer)
      guard written == [100, 200, 300, -100, -200, -300] else { throw LabError("three trades wrote \(written)") }
    }
    test("saves.logout") { giver, finder in
      try giver.drop(2, of: MergedSaveScene.apple)
      try finder.pickUp(MergedSaveScene.apple)
      try checks.logOut(finder)
      let amounts = try checks.query(
        "SELECT amount FROM inventory WHERE nameid = \(MergedSaveScene.apple) "
          + "AND char_id IN (\(giver.character), \(finder.character)) ORDER BY char_id")
      guard amounts == "3, 2" else { throw LabError("giver and finder have \(amounts) apples in the database") }
    }
  }

  private func gains(of player: GameClient) throws -> [Int] {
    try game.mesh.rathena.query("SELECT zeny FROM zeny_writes WHERE char_id = \(player.character) ORDER BY id")
      .compactMap { Int($0) }.map { $0 - Stage.startingZeny }
  }

  private func test(_ name: String, _ body: (GameClient, GameClient) throws -> Void) {
    game.test(name) {
      try game.mesh.settle()
      try checks.query(
        """
        CREATE TABLE zeny_writes (id SERIAL, char_id INT, zeny INT);
        CREATE TRIGGER note_zeny AFTER UPDATE ON `char` FOR EACH ROW
        INSERT INTO zeny_writes (char_id, zeny) SELECT NEW.char_id, NEW.zeny FROM DUAL WHERE NEW.zeny <> OLD.zeny
        """)
      defer { _ = try? checks.query("DROP TRIGGER note_zeny; DROP TABLE zeny_writes") }
      let players = try game.meshed.newPlayers([
        .init(place: .prontera, items: [MergedSaveScene.apple: 5]), .init(place: .prontera),
      ])
      defer { players.forEach(game.meshed.dismiss) }
      try body(players[0], players[1])
    }
  }
}
