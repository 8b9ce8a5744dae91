import MeshLab

/// Starts the servers for a run, and keeps their logs if it fails.
struct ParityGames {
  let binaries: String
  let tree: String
  /// Load only the maps and stock scripts that the contents name.
  let isLight: Bool
  let keepsFolders: Bool

  /// `body` gets the stage of the mesh and a way to start the single map-server. It returns whether the run passed.
  func run(
    _ contents: [ParityContent], battleSettings: [String] = [], hasDoorsEverywhere: Bool = false,
    _ body: (ParityMesh, ParityStage, _ startSingle: () throws -> (ParityStage, LabProcess)) throws -> Bool
  ) throws -> Bool {
    var options = Lab.Options(binaries: binaries)
    options.profile = "lan"
    options.plays = true
    options.hasDoorsEverywhere = hasDoorsEverywhere
    options.rathena = tree
    options.rathenaAdditions = ParityContent.additions(of: contents, battleSettings: battleSettings)
    options.rathenaExcerpt = isLight ? ParityContent.excerpt(of: contents) : nil
    options.keepsFolder = true
    let loop = GameLoop()
    let mesh = try ParityMesh(options, loop: loop)
    var labs = [mesh.lab]
    var single: LabProcess?
    var hasPassed = false
    defer {
      loop.removeAllClients()
      single?.kill()
      for lab in labs {
        lab.keepsFolder = keepsFolders || !hasPassed
        lab.stop()
        if lab.keepsFolder { BenchNote.say("logs are in \(lab.folder)") }
      }
    }
    let stage = try ParityStage(loop: loop, rathena: mesh.rathena, mesh: mesh, packets: mesh.packets)
    hasPassed = try body(mesh, stage) {
      let lab = try loop.serve { try Lab(options) }
      labs.append(lab)
      BenchNote.say("starting a single map-server in \(lab.folder) ...")
      guard let rathena = lab.play?.rathena else { throw LabError("the lab has no rAthena") }
      let process = try loop.serve { try rathena.startSingleMapServer() }
      single = process
      return (try ParityStage(loop: loop, rathena: rathena, mesh: nil, packets: mesh.packets), process)
    }
    return hasPassed
  }
}
