import MeshLab

/// Calls that need no answer take effect exactly once.
final class FarCallScene: ShardScene {
  static let name: String = "calls"
  static let content: SceneContent = SceneContent(
    script: CallStream.script,
    verbs: ["call_scatter": #"warpparty "RandomAll", 0, 0, getcharid(1);"#], moreVerbs: CallStream.verbs,
    monsters: [SceneContent.monster(CallStream.monster)])

  var rows: [ShardRow] {
    [
      stream("sender", "numbered calls while their sender is killed") { try $0.crash("payon") },
      stream("receiver", "numbered calls while their receiver is killed") { try $0.crash("geffen") },
      stream("bridge", "numbered calls while home's node is killed", tolerating: Stop.homeKilled.lines) { cast in
        try cast.during(.homeKilled) { try cast.pause(1) }
      },
      ShardRow("random-all", "`warpparty \"RandomAll\"` with a member on another shard", gives: "together") { cast in
        let (ann, bob) = (try cast.player("Ann", at: .geffen), try cast.player("Bob", at: .geffen))
        try ann.createParty("Party\(cast.number)")
        try cast.join(bob, thenGoTo: .payon, by: ann.inviteToParty)
        try cast.stage.warp(ann, to: .init("gef_fild07", 0, 0))
        try cast.arrive(bob, on: ann.map) { try ann.awaitMap { ann.say("@parity scattered call_scatter") } }
        let places: [String] = try [ann, bob].map { try $0.insist("place") }
        return places[0] == places[1] ? "together" : places.joined(separator: " and ")
      },
    ]
  }

  private func stream(
    _ name: String, _ title: String, tolerating lines: [KnownLine] = [], disturb: @escaping (ShardCast) throws -> Void
  ) -> ShardRow {
    ShardRow(name, title, gives: CallStream.flawless, tolerating: lines) { cast in
      let ann: GameClient = try cast.playerAwayFromHome("Ann", at: .payon)
      let bob: GameClient = try cast.playerAwayFromHome("Bob", at: .geffen)
      return try CallStream(sender: ann, listener: bob, cast).play { try disturb(cast) }
    }
  }
}
