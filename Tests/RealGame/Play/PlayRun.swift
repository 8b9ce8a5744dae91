import Control
import MeshLab

/// Plays each `PlayScene` with Prontera and Geffen on two hosts other than home. The mesh must object to nothing.
struct PlayRun {
  /// The bridge's and the firewall's running totals.
  private struct Totals {
    let frames: BridgeFramesReply
    let incidents: [Incident]
    let checkedSaves: UInt64

    init(at home: Host) throws {
      frames = try home.ask(BridgeFramesRequest())
      incidents = try (home.ask(IncidentsRequest(all: true)) as IncidentsReply)
        .incidents
      checkedSaves = try (home.ask(FirewallStatusRequest()) as FirewallReply).checked
    }

    var refused: UInt64 { frames.refused.reduce(0) { $0 + $1.count } }
  }

  /// Seconds until a step without an answer fails.
  private static let patience: Double = 30

  let game: Game

  func play() throws {
    game.loop.patience = PlayRun.patience
    defer { game.loop.patience = GameLoop.patience }
    for scene in PlayScene.allCases where game.wants("play.\(scene.rawValue)") {
      try placeTowns()
      try play(scene)
    }
  }

  func placeTowns() throws {
    for (town, host) in zip(PlayChecks.Town.allCases, game.mesh.hosts.dropFirst())
    where game.mesh.serving(town.rawValue) !== host {
      try game.mesh.pin(town.rawValue, to: host)
      try game.coverage.harvest()
    }
  }

  private func play(_ scene: PlayScene) throws {
    let (name, before) = ("play.\(scene.rawValue)", try Totals(at: game.mesh.home))
    guard let failure = failure(of: scene, on: game.meshed) else {
      if !game.meshErrors.isEmpty { _ = self.failure(of: scene, on: game.single) }
      return game.record(name, problems: objections(from: before, to: try Totals(at: game.mesh.home)))
    }
    if let reason = self.failure(of: scene, on: game.single) {
      Report.note("\(name) on the mesh: \(failure)")
      try game.coverage.noteUnplayable(scene)
      return game.skip(name, because: "on the single map-server: \(reason)")
    }
    game.record(name, problems: [failure] + objections(from: before, to: try Totals(at: game.mesh.home)))
  }

  private func failure(of scene: PlayScene, on stage: Stage) -> String? {
    let checks = PlayChecks(stage)
    defer { stage.dismissAll() }
    do {
      try scene.play(on: checks)
      // The final saves belong to the scene.
      let players = (stage.players.map(\.character) + [0]).map(String.init).joined(separator: ", ")
      stage.dismissAll()
      try checks.expect("SELECT COUNT(*) FROM `char` WHERE online <> 0 AND char_id IN (\(players))", is: 0)
      return nil
    } catch {
      return "\(error)"
    }
  }

  private func objections(from before: Totals, to after: Totals) -> [String] {
    var problems = after.frames.latest.filter { !before.frames.latest.contains($0) }.map {
      "refused \($0.command) from \($0.shard): \($0.detail ?? $0.reason.words)"
    }
    if after.refused > before.refused, problems.isEmpty { problems.append("frames were refused") }
    if game.mesh.hosts[1].trustClass > 0, after.checkedSaves == before.checkedSaves {
      problems.append("the firewall checked no save")
    }
    // Script mail to another shard passes, with an alert.
    return problems
      + after.incidents.dropFirst(before.incidents.count).filter { $0.rule != "script_mail" || $0.response != "alert" }
      .map { "\($0.response) by \($0.rule): \($0.evidence.joined(separator: " "))" }
  }
}
