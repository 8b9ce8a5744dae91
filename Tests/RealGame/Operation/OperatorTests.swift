import Control
import MeshLab

/// What an operator sees after the quickstart, and on a bad day.
struct OperatorTests {
  /// For `playBadDays`.
  static let content: SceneContent = SceneContent(verbs: [
    "votes": #"query_sql "SELECT points FROM real_game_votes", .@points; return .@points;"#
  ])
  private static let places: [Stage.Place] = [.prontera, .geffen, .payon, .init("prt_fild08", 170, 360)]

  let game: Game
  private var mesh: Mesh { game.mesh }

  /// The last section of the quickstart.
  func playQuickstart() throws {
    game.test("voters") {
      try mesh.wait(for: "three voters") {
        (try mesh.home.ask(VotersRequest()) as VotersReply).voters.count { $0.state == .voting } == 3
      }
    }
    game.test("status") {
      try mesh.settle()
      for host in mesh.hosts {
        // The bridge's report is up to a second old.
        try game.loop.wait(for: "OK at \(host.name)", every: 0.5) { try host.run(["status"]).status == 0 }
        try host.control(["members"])
      }
      try mesh.home.control(["bridge", "status"])
    }
    game.test("drill") {
      defer { game.meshed.dismissAll() }
      let players = try game.meshed.newPlayers(OperatorTests.places.map { .init(place: $0) })
      for player in players { try player.ask("earn") }
      let before = try players.map(OperatorTests.describe)
      // A crash may lose the last fraction of a second.
      try game.loop.run(for: 2)
      for shard in Set(try players.map { try mesh.shard(of: $0.map) }).sorted() {
        try mesh.settle()
        let reply: DrillReply = try mesh.home.control(json: ["drill", "run", "--shard", shard])
        Report.note("\(shard): \(reply.drill.sentence)")
        guard reply.drill.players > 0 else { throw LabError("the drill of \(shard) has met no player") }
        guard reply.drill.silence?.measured == reply.drill.players else {
          throw LabError("the doors have not reported all players: \(reply.drill)")
        }
      }
      try game.meshed.awaitAnswers()
      let after = try players.map(OperatorTests.describe)
      guard after == before else { throw LabError("the players were \(before), and are \(after)") }
    }
  }

  private static func describe(_ player: GameClient) throws -> String {
    try "\(player.ask("place")) with \(player.ask("zeny")) zeny"
  }

  func playBadDays() throws {
    game.test("sql.failover") {
      defer { game.meshed.dismissAll() }
      try mesh.rathena.query("CREATE TABLE real_game_votes (points INT); INSERT INTO real_game_votes VALUES (50)")
      let shard = try mesh.shard(of: "prontera")
      try mesh.move(shard, to: mesh.home)
      try mesh.settle()
      let player = try game.meshed.newPlayer(.init(place: .prontera))
      try player.awaitMap { try mesh.killMapServer(of: shard) }
      let points = try player.insist("votes")
      guard points == "50" else { throw LabError("the script read \(points) points instead of 50") }
    }
  }
}
