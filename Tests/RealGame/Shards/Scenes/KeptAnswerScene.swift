import Glibc
import MeshLab

/// Players leave a map-server of the mesh before the char-server answers them. They must get what the single
/// map-server's players, who stay, get at once. Needs the content of `DepartureScene`.
final class KeptAnswerScene: ShardScene {
  private static let (egg, emperium): (Int, Int) = (9_001, 714)

  static let name: String = "answers"
  static let content: SceneContent = SceneContent(verbs: [
    "companions": #"makepet 1002; mercenary_create 6017, 1800000; atcommand "@makehomun 6001";"#,
    "endow": "getitem \(emperium), 2;",
    "brim": "Zeny = MAX_ZENY - atoi(getarg(0));",
    "gains": """
    return countitem(\(egg)) + " eggs, mercenary " + getmercinfo(1) + ", homunculus " + gethominfo(1) + ", "
      + countitem(\(emperium)) + " Emperiums, guild " + (getcharid(2) > 0) + ", " + Zeny + " zeny";
    """,
  ])

  var rows: [ShardRow] {
    [
      row("warp", "a warp to another shard") { players, mesh, cast in
        try KeptAnswerScene.awaitCrossings(of: players, on: mesh) { $0.say("@warp geffen 119 59") }
        return { try cast.stage.loop.wait(for: "the arrivals") { players.allSatisfy { $0.map == "geffen" } } }
      },
      row("logout", "a logout") { players, mesh, cast in
        for player in players { try player.logOut() }
        return {
          let ids = players.map { "\($0.character)" }.joined(separator: ", ")
          try mesh.wait(for: "the logouts", every: 0.2) {
            try mesh.rathena.query("SELECT name FROM `char` WHERE online AND char_id IN (\(ids))").isEmpty
          }
          try cast.stage.reconnect()
        }
      },
      row("kill", "a crash") { players, mesh, _ in
        let (process, loads) = (try mesh.mapServer(of: try mesh.shard(of: players[0].map)), players.map(\.loads))
        kill(process, SIGKILL)
        return {
          try mesh.wait(for: "the re-entries") { zip(players, loads).allSatisfy { $0.loads > $1 } }
          try mesh.settle()
        }
      },
      ShardRow("full", "an attachment for a player who has reached the zeny limit meanwhile") { cast in
        // Rich from the start, because the firewall quarantines a volunteer that creates so much zeny.
        let ann = try DepartureScene.traveller(cast, zeny: Int(Int32.max) - 20_000)
        let request = try DepartureScene.Action.collect.packet(of: ann)
        if cast.mesh != nil {
          try DepartureScene.withoutCharServer(cast) {
            ann.send(request)
            try ann.ask("brim 1")
          }
          _ = try ann.hear("waiting for you")
        }
        try ann.ask("brim 20000")
        if cast.mesh == nil { ann.send(request) }
        try ann.receive(0x09f2)
        return try ann.ask("zeny")
      },
    ]
  }

  /// `leave` runs while the char-server is stopped, and returns what brings the players back into the game.
  private func row(
    _ name: String, _ title: String, leave: @escaping ([GameClient], Mesh, ShardCast) throws -> () throws -> Void
  ) -> ShardRow {
    ShardRow(name, "answers that come after " + title) { cast in
      // A request holds its client, so each has its own player.
      let players = try (0..<4).map { _ in try DepartureScene.traveller(cast) }
      try players[3].ask("endow")
      let requests: [GamePacket] = [
        players[0].speech("@parity none companions"),
        try DepartureScene.Action.collect.packet(of: players[1]),
        try DepartureScene.Action.claim.packet(of: players[2]),
        GamePacket(0x0165, .u32(players[3].character), .name("Latecomers\(cast.number)")),
      ]
      let before = try players.map { try $0.ask("gains") }
      func request() throws {
        for (player, packet) in zip(players, requests) { player.send(packet) }
        // On the mesh, these replies come when the map-server has given up waiting.
        for player in players { try player.ask("zeny") }
      }
      if let mesh = cast.mesh {
        let comeBack = try DepartureScene.withoutCharServer(cast) {
          try request()
          return try leave(players, mesh, cast)
        }
        try comeBack()
      } else {
        try request()
      }
      return try zip(players, before).map { player, earlier in
        try cast.stage.loop.wait(for: "the answer for \(player.name)", every: 0.1) {
          try player.insist("gains") != earlier
        }
        // An answer without a receipt would be given again after this entry.
        try cast.arrive(player, on: "payon") { player.say("@warp payon 179 100") }
        try cast.pause()
        return try player.insist("gains")
      }.joined(separator: "; ")
    }
  }

  private static func awaitCrossings(of players: [GameClient], on mesh: Mesh, after leave: (GameClient) -> Void) throws
  {
    guard let host = mesh.serving(try mesh.shard(of: players[0].map)) else { throw LabError("the shard has no host") }
    let goal = try host.frameCount(of: "2b05") + UInt64(players.count)
    players.forEach(leave)
    try mesh.wait(for: "the crossings", every: 0.05) { try host.frameCount(of: "2b05") >= goal }
  }
}
