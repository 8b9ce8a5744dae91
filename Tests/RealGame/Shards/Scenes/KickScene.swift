import MeshLab

/// Players whom rAthena throws out, and commands for a player who is between two map-servers.
final class KickScene: ShardScene {
  private static let gift: Int = 39_862

  static let name: String = "kicks"
  static let content: SceneContent = SceneContent(
    verbs: [
      "kicks_online": "return isloggedin(atoi(getarg(0)));",
      "kicks_gift": "getitem \(gift), 1, atoi(getarg(0));",
    ], items: [SceneContent.item(gift)])

  var rows: [ShardRow] {
    [
      ShardRow("forced-logout", "chat under another name ends the connection") { cast in
        try [Stage.Place.prontera, .geffen].map { place in
          let ann = try cast.player(place.map, at: place)
          ann.send(GamePacket(variable: 0x00f3, .line("The administrator : hello")))
          try ann.awaitDisconnect()
          return ann.hasReceived(0x0081) ? "with a notice" : "without a notice"
        }.joined(separator: "; ")
      },
      ShardRow("crossing", "`@kick` for a player who is crossing") { cast in
        let (gm, ann) = try KickScene.meet(in: cast, at: .payon, gmAt: .payon)
        try gm.see("Ann") { $0.units[ann.account] }
        ann.say("@parity warp warp \(Stage.Place.geffen.words)")
        try gm.receive(0x0080) { $0.u32(at: 2) == ann.account }
        gm.say("@kick \(ann.name)")
        return try KickScene.awaitKick(of: ann, by: gm)
      },
      ShardRow("gifts", "each gift for a player who keeps crossing arrives once") { cast in
        let (gm, ann) = try KickScene.meet(in: cast, at: .geffen)
        var gifts = 0
        for place in [Stage.Place.payon, .prontera, .geffen, .prontera, .payon, .geffen] {
          let loads = ann.loads
          ann.say("@parity warp warp \(place.words)")
          try cast.stage.loop.wait(for: "the crossing", every: 0.01) {
            gm.say("#item \(ann.name) \(KickScene.gift)")
            try gm.ask("kicks_gift \(ann.account)")
            gifts += 2
            return ann.loads > loads
          }
        }
        return try cast.stage.awaitText("0 missing") {
          "\(try gifts - cast.stage.number(ann, "count \(KickScene.gift)")) missing"
        }
      },
      ShardRow("re-entry", "`@kick` for a player whose map-server has crashed") { cast in
        let (gm, ann) = try KickScene.meet(in: cast, at: .geffen, gmAt: .payon)
        try cast.mesh?.killAllMapServers(of: "geffen")
        gm.say("@kick \(ann.name)")
        try cast.mesh?.settle()
        return try KickScene.awaitKick(of: ann, by: gm)
      },
    ]
  }

  private static func meet(in cast: ShardCast, at place: Stage.Place, gmAt post: Stage.Place = .prontera) throws -> (
    gm: GameClient, ann: GameClient
  ) {
    let (gm, ann) = (
      try cast.player("Gus", at: post, group: ShardCast.administrator), try cast.player("Ann", at: place)
    )
    try cast.stage.awaitText("1") { try gm.ask("kicks_online \(ann.account)") }
    return (gm, ann)
  }

  private static func awaitKick(of player: GameClient, by gm: GameClient) throws -> String {
    try player.awaitDisconnect()
    try gm.receive(0x00cd)
    return
      "reason \(try player.receive(0x0081).u8(at: 2)), \(gm.takeAll { $0.text(after: "not found") }.count) refusals"
  }
}
