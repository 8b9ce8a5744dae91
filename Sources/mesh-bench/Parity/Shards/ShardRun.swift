import MeshLab

/// Starts a single map-server and a mesh with several shards, and plays each row on one and then the other.
struct ShardRun {
  /// Selects all of these scenes in `--rows`.
  static let groupName: String = "shards"

  /// Scenes that reload or kill map-servers come after the others of their layout.
  static var allScenes: [any ShardScene.Type] {
    [
      CrossingScene.self, SocialScene.self, CallScene.self, VariableScene.self, CommandScene.self, OutageScene.self,
      CustomScriptScene.self, DoorScene.self,
    ]
  }

  /// Seconds until a row without an answer fails.
  private static let rowPatience: Double = 10

  let games: ParityGames

  /// - Parameter isWanted: selects rows by their full name.
  func play(isWanted: (String) -> Bool, into results: inout [ParityResult]) throws {
    for layout in ShardLayout.allCases where !BenchInterrupt.came {
      let scenes = ShardRun.allScenes.filter { scene in
        scene.layout == layout && scene.init().rows.contains { isWanted("\(scene.name).\($0.name)") }
      }
      guard !scenes.isEmpty else { continue }
      try withServers(for: scenes, layout: layout) { single, meshed, mesh in
        single.loop.patience = ShardRun.rowPatience
        let earlier = results.count
        var number = 0
        for scene in scenes {
          let rows = zip(scene.init().rows, scene.init().rows).filter { isWanted("\(scene.name).\($0.0.name)") }
          let plays = rows.map { row, meshRow in
            number += 1
            return [
              (row, ShardCast(single, mesh: nil, number: number)),
              (meshRow, ShardCast(meshed, mesh: mesh, number: number)),
            ]
          }
          results += try play(plays, of: scene, on: mesh)
          for stage in [single, meshed] { stage.players.forEach(stage.dismiss) }
        }
        return results.dropFirst(earlier).allSatisfy(\.isSame)
      }
    }
  }

  /// Each play has the single map-server's side first.
  private func play(_ plays: [[(row: ShardRow, cast: ShardCast)]], of scene: any ShardScene.Type, on mesh: ShardMesh)
    throws
    -> [ParityResult]
  {
    try mesh.settle()
    let begun = plays.map { sides in
      (sides: sides, observations: sides.map { side in Result { try side.row.begin(side.cast) } })
    }
    let ordered = begun.filter { !$0.sides[0].row.isSlow } + begun.filter { $0.sides[0].row.isSlow }
    return ordered.prefix { _ in !BenchInterrupt.came }.map { sides, observations in
      let values = zip(sides, observations).map { side, observation in
        defer { side.cast.dismiss() }
        return ParityValue { .text(try observation.get()()) }
      }
      let row = sides[0].row
      let result = ParityResult(
        name: "\(scene.name).\(row.name)", title: row.title, occasion: scene.layout.rawValue, single: values[0],
        mesh: values[1])
      BenchNote.say(result.line)
      return result
    }
  }

  /// `body` gets the stages of the single map-server and of the mesh. If it returns false, the logs are kept.
  func withServers(
    for scenes: [any ShardScene.Type], layout: ShardLayout, _ body: (ParityStage, ParityStage, ShardMesh) throws -> Bool
  ) throws {
    let contents = [.common, ParityContent(maps: layout.fixedShards.flatMap { $0 })] + scenes.map { $0.content }
    var options = Lab.Options(binaries: games.binaries)
    (options.profile, options.plays, options.rathena) = ("lan", true, games.tree)
    options.hasDoorsEverywhere = layout == .doors
    options.rathenaAdditions = ParityContent.additions(of: contents, battleSettings: [])
    options.rathenaExcerpt = games.isLight ? ParityContent.excerpt(of: contents) : nil
    options.keepsStandbys = scenes.contains { $0.needsStandbys }
    let loop = GameLoop()
    var labs: [Lab] = []
    var process: LabProcess?
    var hasPassed = false
    defer {
      loop.removeAllClients()
      process?.kill()
      for lab in labs {
        lab.keepsFolder = games.keepsFolders || !hasPassed
        lab.stop()
        if lab.keepsFolder { BenchNote.say("logs are in \(lab.folder)") }
      }
    }
    func newLab() throws -> (lab: Lab, rathena: LabRathena) {
      let lab = try Lab(options)
      labs.append(lab)
      guard let rathena = lab.play?.rathena else { throw LabError("the lab has no rAthena") }
      for (path, text) in scenes.flatMap({ $0.files }) { try rathena.append(text, to: path) }
      return (lab, rathena)
    }
    let mesh = try ShardMesh(try newLab().lab, layout: layout, isLight: games.isLight, loop: loop)
    let reference = try newLab()
    BenchNote.say("starting a single map-server in \(reference.lab.folder) ...")
    process = try reference.rathena.startSingleMapServer()
    let single = try ParityStage(loop: loop, rathena: reference.rathena, mesh: nil, packets: mesh.packets)
    let meshed = try ParityStage(loop: loop, rathena: mesh.rathena, mesh: nil, usesDoor: true, packets: mesh.packets)
    hasPassed = try body(single, meshed, mesh)
  }
}
