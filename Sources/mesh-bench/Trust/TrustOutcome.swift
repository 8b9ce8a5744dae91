import Control
import MeshLab

/// Plays one scene and records what the mesh objected to meanwhile.
struct TrustOutcome {
  /// The bridge's and the firewall's running totals.
  private struct Totals {
    let frames: BridgeFramesReply
    let incidents: [Incident]
    let checkedSaves: UInt64

    init(_ stage: TrustStage) throws {
      frames = try stage.ask(.bridge(.frames))
      incidents = try (stage.ask(.firewall(.list(host: nil, includesClosed: true, after: 0))) as IncidentsReply)
        .incidents
      checkedSaves = try (stage.ask(.firewall(.status)) as FirewallReply).checked
    }

    var passed: UInt64 { frames.bridge?.up ?? 0 }
    var refused: UInt64 { frames.refused.reduce(0) { $0 + $1.count } }
  }

  static let head: String = """
    | scene | checks | frames passed | frames refused | saves checked | firewall incidents | result |
    |---|---|---|---|---|---|---|
    """

  private(set) var problems: [String] = []
  private let cells: [String]

  init(playing scene: TrustScene, on stage: TrustStage) throws {
    try stage.awaitVolunteers()
    let (before, checks) = (try Totals(stage), stage.checks)
    do {
      try scene.play(on: stage)
      // The final saves belong to the scene.
      stage.loop.removeAllClients()
      try stage.expect("SELECT COUNT(*) FROM `char` WHERE online <> 0", is: 0)
    } catch {
      stage.loop.removeAllClients()
      problems.append("\(error)")
    }
    let after = try Totals(stage)
    let incidents = after.incidents.dropFirst(before.incidents.count)
    cells = [
      scene.rawValue, "\(stage.checks - checks)", "\(after.passed - before.passed)",
      "\(after.refused - before.refused)",
      "\(after.checkedSaves - before.checkedSaves)", "\(incidents.count)",
    ]
    if after.checkedSaves == before.checkedSaves { problems.append("the firewall checked no save") }
    for refusal in after.frames.latest where !before.frames.latest.contains(refusal) {
      problems.append("refused \(refusal.command) from \(refusal.shard): \(refusal.detail ?? refusal.reason.words)")
    }
    if after.refused > before.refused, problems.isEmpty { problems.append("frames were refused") }
    guard scene != .mint else { return }
    // Script mail to another shard passes, with an alert.
    let objections = incidents.filter { $0.rule != "script_mail" || $0.response != "alert" }
    problems += objections.map { "\($0.response) by \($0.rule): \($0.evidence.joined(separator: " "))" }
  }

  var row: String {
    "| " + (cells + [problems.isEmpty ? "ok" : problems.joined(separator: "; ")]).joined(separator: " | ") + " |"
  }
}
