import MeshLab

/// A player whose door is drained during a dialogue stays until the dialogue warps the player to another shard.
/// Needs the content of `DepartureScene` too.
final class DoorScene: ShardScene {
  static let name: String = "doors"
  static let content: SceneContent = CrossingScene.content

  var rows: [ShardRow] {
    [
      ShardRow("crossing", "a change of doors during a crossing") { cast in
        let ann = try cast.player("Ann", at: .prontera)
        try cast.ask(ann, "remember")
        let guide = try ann.see("the guide") { $0.unit(named: "Parity Guide") }.id
        ann.click(guide)
        try ann.receive(0x00b5)
        let (door, loads) = (try cast.mesh.map(DoorScene.drainDoor), ann.loads)
        // The bridge asks the map-server once a second.
        try cast.pause(4)
        try cast.arrive(ann, on: "geffen") { ann.send(GamePacket(0x00b9, .u32(guide))) }
        if let door, let mesh = cast.mesh {
          let left = try mesh.playerCount(atDoorOf: door)
          try mesh.undrain(door)
          guard left == 0 else { throw LabError("\(left) players are still at the drained door") }
        }
        let answers = try ["recall", "events", "wealth"].map { try cast.ask(ann, $0) }
        let welcome = try cast.hearing(CrossingScene.welcome, by: ann)
        return (["\(ann.loads - loads) loading screen", welcome] + answers).joined(separator: "; ")
      },
      DepartureScene.burst("change", "a change of doors") { _, cast, send in
        guard let mesh = cast.mesh else { return try send([]) }
        let doors = try mesh.hosts.dropFirst().filter { try mesh.playerCount(atDoorOf: $0) > 0 }
        guard !doors.isEmpty else { throw LabError("everybody plays through home's door") }
        try DepartureScene.withOpenRequests(on: mesh, cast, send: send) {
          for door in doors { try mesh.drain(door, waits: false) }
        }
        try mesh.wait(for: "the change of doors") { try doors.allSatisfy { try mesh.playerCount(atDoorOf: $0) == 0 } }
        for door in doors { try mesh.undrain(door) }
      },
    ]
  }

  private static func drainDoor(of mesh: Mesh) throws -> Host {
    guard let door = try mesh.hosts.dropFirst().first(where: { try mesh.playerCount(atDoorOf: $0) > 0 }) else {
      throw LabError("everybody plays through home's door")
    }
    try mesh.drain(door, waits: false)
    return door
  }
}
