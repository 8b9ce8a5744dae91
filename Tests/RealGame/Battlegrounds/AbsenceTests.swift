import Glibc
import MeshLab

/// One KVM battle whose members come back late or too late, which has no counterpart on a single map-server.
struct AbsenceTests {
  static let content: SceneContent = SceneContent(verbs: [
    "strength": "return bg_get_data($@KvM01BG_id1, 0) + bg_get_data($@KvM01BG_id2, 0);",
    "treat": """
    for (.@i = bg_get_data($@KvM01BG_id1, 1) - 1; .@i >= 0; .@i--) getitem 501, 1, $@arenamembers[.@i];
    """,
  ])

  private let bench: Bench
  private let loop: GameLoop
  private let battle: Battle

  init(on bench: Bench, in game: Game) throws {
    (self.bench, loop, battle) = (bench, game.loop, try Battle(in: .kvm, on: game.meshed))
  }

  func play() throws {
    defer { battle.dismiss() }
    try bench.loadStandbys(3)
    try missInvitation()
    try missPreparation()
    try missVictory()
    try battle.reward(battle.guillaume + battle.croix.dropLast())
    try battle.awaitEnd()
    try Battle.expect(
      try battle.outcome(),
      "5 with 5 at their entry points; 1 with 0 at their entry points, 4 with 1 at their entry points")
    try Battle.expect(bench.node.takeProblems(), [])
  }

  /// The invitation lasts 20 s. Only the player who has not answered gets it again.
  private func missInvitation() throws {
    try battle.apply(battle.players[...])
    try battle.accept(battle.players.dropFirst())
    try battle.players[0].receive(0x08df)
    try outage(SIGKILL, without: battle.players[0]) { try pass(20) }
    try battle.accept(battle.players.prefix(1))
    try battle.awaitTeams()
    try Battle.expect(battle.players.count { $0.hasReceived(0x08df) }, 0)
  }

  /// The script notes each player's side from its 6th to its 13th second, and takes all others for losers.
  private func missPreparation() throws {
    let walker = battle.croix[0]
    try outage(SIGKILL, without: battle.guillaume[1]) {
      try Battle.expect(try battle.referee.ask("strength"), "10")
      battle.referee.say("@parity treated treat")
      walker.walk(x: 147, y: 54)
      try pass(13)
      try walker.hear("The battle waits")
      try Battle.expect(try walker.ask("place"), "bat_c01 146,55")
    }
    try battle.referee.hear("treated=")
    try Battle.expect(try battle.guillaume.map { try $0.ask("count 501") }, Array(repeating: "1", count: 5))
  }

  /// The quit event of the last Croix decides the battle.
  private func missVictory() throws {
    try battle.awaitScore(5, 5)
    try battle.croix.dropLast().forEach(battle.fell)
    try loop.elapse(2)
    let last = battle.croix[4]
    try outage(SIGTERM, without: last) {
      try Battle.expect(try battle.referee.ask("variable $@KvM01BG_Victory"), "0")
      try battle.awaitScore(5, 0)
      try Battle.expect(try battle.referee.ask("strength"), "9")
    }
    try last.wait(for: "the way out") { last.map == "prontera" }
  }

  /// Also counts the time that a busy machine takes for the steps, because the battle waits only 30 s.
  private func pass(_ seconds: Double) throws {
    let end = loop.gameTime + seconds
    while loop.gameTime < end { try loop.elapse(0.1) }
  }

  private func outage(_ signal: Int32, without player: GameClient, meanwhile: () throws -> Void) throws {
    try loop.elapse(0.2)
    try Battle.expect(try bench.replaceMapServer(signal: signal, without: [player]).dropped, 0)
    try meanwhile()
    try bench.reenter([player])
  }
}
