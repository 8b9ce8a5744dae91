import MeshLab

/// The tree's own battlegrounds, played to the end on the bench and on the single map-server.
enum BattlegroundSuite {
  private typealias Step = SeededOutages.Step<Battle>

  static var plan: GamePlan {
    var plan = Bench.plan(with: [Battle.content, AbsenceTests.content, DuelTests.content])
    // With queues, each script unloads its waiting rooms at the start.
    plan.edit = {
      try $0.filter("npc/battleground/kvm/kvm02.txt", through: #"{ gsub(/getbattleflag\("feature.bgqueue"\)/, 0) } 1"#)
    }
    return plan
  }

  static func play(_ game: Game) throws {
    let bench = try Bench(game, standbys: 2)
    func test(_ name: String, in arena: Battle.Arena, _ steps: [Step], gives expected: String) {
      game.test(name) {
        let battles = try game.stages.map { try Battle(in: arena, on: $0) }
        defer { for battle in battles { battle.dismiss() } }
        try SeededOutages(name, on: bench, in: game).play(steps + rewards, on: battles)
        for battle in battles { try battle.awaitEnd() }
        try Battle.expect(try battles.map { try $0.outcome() }, [expected, expected])
      }
    }
    test("kvm", in: .kvm, queue + kvm, gives: "5 with 5 at their entry points; 5 with 1 at their entry points")
    test(
      "flavius", in: .flavius, queue + flavius, gives: "6 with 3 at their entry points; 6 with 9 at their entry points")
    test("tierra", in: .tierra, queue + tierra, gives: "6 with 3 at their entry points; 6 with 1 at their entry points")
    game.test("absences") { try AbsenceTests(on: bench, in: game).play() }
    game.test("duel") { try DuelTests(on: bench, in: game).play() }
    // Last, because it switches the queues off.
    test("rooms", in: .kvmWithRooms, rooms + kvm, gives: "5 with 1 at bat_room 154,150; 5 with 0 at bat_room 154,150")
  }

  private static var queue: [Step] {
    [
      Step("all but one apply") { try $0.apply($0.players.dropLast()) },
      Step("all accept") { battle in
        try battle.apply(battle.players.suffix(1))
        try battle.accept(battle.players[...])
        try battle.awaitTeams()
      },
    ]
  }

  private static var rooms: [Step] {
    func join(_ index: Int, _ battle: Battle) throws {
      let player = battle.players[index]
      try battle.stage.warp(player, to: Stage.Place("bat_room", 197, index < 5 ? 229 : 202))
      let room = try player.receive(0x00d7)
      player.send(GamePacket(0x00d9, .u32(room.u32(at: 8)), .text("", size: 8)))
      try player.receive(0x00db)
    }
    return [
      Step("all but one wait") { battle in
        try battle.referee.ask("noqueues")
        for index in 0..<9 { try join(index, battle) }
      },
      Step("the rooms are full") { battle in
        try join(9, battle)
        try battle.awaitTeams()
      },
    ]
  }

  private static var kvm: [Step] {
    [
      Step("the fight begins") { try $0.awaitScore(5, 5) },
      Step("three fall") { battle in
        for player in battle.guillaume.suffix(1) + battle.croix.prefix(2) { try battle.fell(player) }
      },
      Step("Guillaume wins") { battle in
        try battle.awaitScore(4, 3)
        for player in battle.croix.suffix(3) { try battle.fell(player) }
        try battle.awaitScore(4, 0)
      },
    ]
  }

  private static var flavius: [Step] {
    func round(_ team: KeyPath<Battle, [GameClient]>, guards x: Int, crystal: Int, score: (Int, Int)) -> [Step] {
      [
        // Their death makes the crystal vulnerable, in the same batch.
        Step("the guardians fall", isDecisive: score == (1, 1)) { battle in
          for _ in 0..<2 { try battle.destroy(1_949, near: x, by: battle[keyPath: team][0]) }
        },
        Step("the score becomes \(score)") { battle in
          try battle.destroy(crystal, near: x, by: battle[keyPath: team][0])
          try battle.awaitScore(score.0, score.1)
        },
      ]
    }
    return round(\.croix, guards: 108, crystal: 1_915, score: (0, 1))
      + round(\.guillaume, guards: 307, crystal: 1_914, score: (1, 1))
      + round(\.croix, guards: 108, crystal: 1_915, score: (1, 2))
  }

  private static var tierra: [Step] {
    [
      Step("Croix takes the flag") { try $0.destroy(1_911, near: 273, by: $0.croix[0]) },
      Step("one falls") { try $0.fell($0.croix[1]) },
      Step("the flag's cemetery is used") { battle in
        let player = battle.croix[2]
        let loads = player.loads
        try battle.fell(player)
        try battle.stage.loop.elapse(upTo: 30, for: "the respawn") { player.loads > loads }
        try player.receive(0x0091) { ($0.u16(at: 18), $0.u16(at: 20)) == (56, 212) }
      },
      Step("Guillaume wins") { try $0.destroy(1_910, near: 167, by: $0.guillaume[0]) },
    ]
  }

  private static var rewards: [Step] {
    [
      Step("half of each team is rewarded") { try $0.reward(Array($0.guillaume.prefix(3) + $0.croix.prefix(3))) },
      Step("the others are rewarded") { try $0.reward(Array($0.guillaume.dropFirst(3) + $0.croix.dropFirst(3))) },
    ]
  }
}
