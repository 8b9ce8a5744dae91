import MeshLab

/// A new world whose script has lost an NPC and a spawn line, and gained others at the top, so that ids and lines shift.
final class WorldScene: ParityScene {
  private static let retired: Int = 31_020

  static let name: String = "world"
  static let content: SceneContent = SceneContent(
    script: """
      prontera,156,170,1,1\tmonster\tRetired\t\(retired),2,3600000,0
      prontera,154,172,4\tscript\tParityRetired\t83,{
        end;
      OnChange:
        .visits++;
        initnpctimer;
        end;
      OnTimer7200000:
        end;
      }
      """,
    verbs: ["edition": "return 1;", "visit": #"donpcevent "ParityRetired::OnChange";"#],
    monsters: [SceneContent.monster(retired)])
  /// Replaces `content` in the new world.
  static let editedContent: SceneContent = SceneContent(
    script: """
      prontera,156,170,1,1\tmonster\tAdded\t1002,3,5000,0
      prontera,154,172,4\tscript\tParityAdded\t83,{
        end;
      }
      """,
    verbs: ["edition": "return 2;"])

  private let stage: Stage
  private var player: GameClient!

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      ParityRow(
        "edited", "the edited script runs", after: [.newWorld],
        .expected("edition 2, NPC ParityAdded, 0 retired and 3 added monsters", describe)),
      ParityRow(
        "dropped", "state of the removed NPC and spawn line", after: [.newWorld], .expected("reported", report)),
    ]
  }

  func setUp() throws {
    player = try stage.newPlayer(.init(place: .init("prontera", 156, 170)))
    try stage.ask(player, "visit")
    try stage.kill(try stage.monster(WorldScene.retired, on: "prontera", askedBy: player), by: player)
  }

  private func describe() throws -> String {
    let npcs = ["ParityRetired", "ParityAdded"].filter { player.view.unit(named: $0) != nil }.joined(separator: " ")
    let counts = try [WorldScene.retired, 1_002].map {
      try stage.ask(player, "census prontera \($0)").prefix { $0 != " " }
    }
    return
      "edition \(try stage.ask(player, "edition")), NPC \(npcs), \(counts[0]) retired and \(counts[1]) added monsters"
  }

  private func report() -> String {
    (stage.mesh?.hosts ?? []).contains { Files.text($0.nodeLog).contains("ParityRetired") }
      ? "reported" : "not in any host's log"
  }
}
