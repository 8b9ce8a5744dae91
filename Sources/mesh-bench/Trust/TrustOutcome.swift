import Control
import MeshLab

/// Plays one scene and records what the mesh objected to meanwhile.
struct TrustOutcome {
  static let head: String = "| scene | checks | frames passed | frames refused | result |\n|---|---|---|---|---|"

  private(set) var problems: [String] = []
  private let scene: TrustScene
  private let checks: Int
  private let passed: UInt64
  private let refused: UInt64

  init(playing scene: TrustScene, on stage: TrustStage) throws {
    self.scene = scene
    try stage.awaitVolunteers()
    let (before, checksBefore) = (try stage.frames(), stage.checks)
    do { try scene.play(on: stage) } catch { problems.append("\(error)") }
    checks = stage.checks - checksBefore
    // The final saves belong to the scene.
    stage.loop.removeAllClients()
    do { try stage.expect("SELECT COUNT(*) FROM `char` WHERE online <> 0", is: 0) } catch {
      problems.append("\(error)")
    }
    let after = try stage.frames()
    passed = (after.bridge?.up ?? 0) - (before.bridge?.up ?? 0)
    refused = after.refused.reduce(0) { $0 + $1.count } - before.refused.reduce(0) { $0 + $1.count }
    if refused > 0 {
      let frames = after.latest.filter { !before.latest.contains($0) }
      problems.append(
        "refused: " + frames.map { "\($0.command) of \($0.shard) (\($0.reason.words))" }.joined(separator: ", "))
    }
  }

  var row: String {
    "| \(scene.rawValue) | \(checks) | \(passed) | \(refused) | \(problems.isEmpty ? "ok" : problems.joined(separator: "; ")) |"
  }
}

extension TrustStage {
  fileprivate func frames() throws -> BridgeFramesReply {
    guard let reply: BridgeFramesReply = lab.ask(home, .bridge(.frames), within: GameLoop.patience) else {
      throw LabError("the bridge does not report its frames")
    }
    return reply
  }
}
