import MeshLab

/// A player whose door is drained during a dialogue stays until the dialogue warps the player to another shard.
final class DoorScene: ShardScene {
  static let name: String = "doors"
  static let layout: ShardLayout = .doors
  static let content: ParityContent = CrossingScene.content
  static let files: [String: String] = CrossingScene.files

  var rows: [ShardRow] {
    [
      ShardRow("crossing", "a change of doors during a crossing") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try cast.ask(ann, "remember")
        let guide = try ann.see("the guide") { $0.unit(named: "Parity Guide") }.id
        ann.click(guide)
        try ann.receive(0x00b5)
        let (door, loads) = (try cast.mesh?.drainDoor(), ann.loads)
        // The bridge asks the map-server once a second.
        try cast.pause(4)
        try cast.arrive(ann, on: "geffen") { ann.send(GamePacket(0x00b9, .u32(guide))) }
        if let door { try cast.mesh?.reopen(door) }
        let answers = try ["recall", "events", "wealth"].map { try cast.ask(ann, $0) }
        let welcome = try cast.hearing(CrossingScene.welcome, by: ann)
        return (["\(ann.loads - loads) loading screen", welcome] + answers).joined(separator: "; ")
      }
    ]
  }
}
