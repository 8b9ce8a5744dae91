import Glibc
import MeshLab

/// What the stock scripts do not reach, in a battleground for two: a queue's timers, a lost exit, and quit events.
struct DuelTests {
  private static let name: String = "Parity Duel"
  private static let town: Stage.Place = Stage.Place("prontera", 156, 60)

  static let content: SceneContent = SceneContent(
    maps: ["guild_vs5"],
    script: """
      -\tscript\tParityDuel\t-1,{
      OnInit:
        removemapflag "guild_vs5", MF_NOSAVE;
        removemapflag "guild_vs5", MF_GVG;
        setmapflag "guild_vs5", MF_BATTLEGROUND;
        end;
      OnStart:
        bg_warp $@duel_a, "guild_vs5", 81, 50;
        bg_warp $@duel_b, "guild_vs5", 81, 50;
        end;
      OnQuit:
        percentheal 100, 100;
        $@duel_quits$ += strcharinfo(0) + " " + getcharid(0) + ";";
        end;
      }
      """,
    verbs: ["reserve": #"bg_reserve "guild_vs5";"#, "unbook": #"bg_unbook "guild_vs5";"#],
    entries: [
      "db/import/battleground_db.yml": [
        """
        {Id: 97, Name: \(name), StartDelay: 40, Locations: [{Map: guild_vs5, StartEvent: "ParityDuel::OnStart", \
        TeamA: {RespawnX: 18, RespawnY: 50, QuitEvent: "ParityDuel::OnQuit", Variable: $@duel_a}, \
        TeamB: {RespawnX: 18, RespawnY: 50, QuitEvent: "ParityDuel::OnQuit", Variable: $@duel_b}}]}
        """
      ]
    ])

  private let bench: Bench
  private let stage: Stage
  private let players: [GameClient]
  private let referee: GameClient

  init(on bench: Bench, in game: Game) throws {
    (self.bench, stage) = (bench, game.meshed)
    players = try game.meshed.newPlayers(Array(repeating: .init(place: DuelTests.town), count: 2))
    referee = try game.meshed.newPlayer(.init(place: DuelTests.town))
  }

  func play() throws {
    defer { (players + [referee]).forEach(stage.dismiss) }
    try bench.loadStandbys(3)
    try awaitFreeMap()
    try awaitStart()
    try quit()
    try Battle.expect(bench.node.takeProblems(), [])
  }

  /// The queue tries again every 10 s.
  private func awaitFreeMap() throws {
    try referee.ask("reserve")
    for player in players { try player.queue(for: DuelTests.name) }
    try crash()
    try stage.loop.elapse(11)
    try Battle.expect(players[0].hasReceived(0x08df), false)
    try referee.ask("unbook")
    try stage.loop.elapse(upTo: 20, for: "the invitation") { players[0].hasReceived(0x08df) }
  }

  private func awaitStart() throws {
    let start = stage.loop.gameTime
    for player in players { try player.acceptBattle(DuelTests.name) }
    try stage.loop.elapse(15)
    try crash()
    try stage.loop.elapse(upTo: 35, for: "the battle") { players.allSatisfy { $0.map == "guild_vs5" } }
    try Battle.expect(stage.loop.gameTime - start > 39.9, true)
  }

  /// One player stays away. The other's door believes that it has left the arena, and then it logs out.
  private func quit() throws {
    try crash(without: players)
    try bench.reenter([players[1]], at: DuelTests.town)
    try Battle.expect(try players[1].insist("place"), "guild_vs5 18,50")
    players[1].disconnect()
    try stage.loop.elapse(1)
    try Battle.expect(try referee.ask("variable $@duel_quits$"), "")
    try stage.loop.elapse(30)
    let quits = try referee.ask("variable $@duel_quits$").split(separator: ";").map(String.init)
    try Battle.expect(quits.sorted(), players.map { "\($0.name) \($0.character)" }.sorted())
  }

  private func crash(without absentees: [GameClient] = []) throws {
    try stage.loop.elapse(0.2)
    try Battle.expect(try bench.replaceMapServer(signal: SIGKILL, without: absentees).dropped, 0)
  }
}
