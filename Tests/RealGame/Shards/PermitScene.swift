import Control
import MeshLab

/// Geffen's volunteer runs a script file that is not among the signed scripts, and Geffen then moves home.
struct PermitScene {
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tPermitBank\t-1,{
        end;
      OnInit:
        .prize = 501;
        end;
      OnReward:
        getitem .prize, 1;
      OnDead:
        end;
      }
      """,
    verbs: [
      "play_permit_spawn": #"monster "prt_fild08", 0, 0, "Honest", 1002, 1, "PermitBank::OnDead"; $@permit_spawns++;"#,
      "play_permit_run": #"donpcevent "PermitRogue::OnRun";"#,
      "play_permit_load": #"atcommand "@loadnpc npc/unlisted.txt";"#,
      "play_permit_state": """
      .@forged = mobcount("prt_fild08", "PermitBank::OnReward") + mobcount("gef_fild07", "PermitBank::OnReward");
      .@honest = mobcount("prt_fild08", "PermitBank::OnDead");
      return getvariableofnpc(.prize, "PermitBank") + " " + .@forged + " " + .@honest + " " + $@permit_spawns;
      """,
    ],
    files: [
      "npc/unlisted.txt": """
      -\tscript\tPermitRogue\t-1,{
      OnRun:
        set getvariableofnpc(.prize, "PermitBank"), 607;
        $permit_rogue = 1;
        monster "prt_fild08", 0, 0, "Far", 1002, 10, "PermitBank::OnReward";
        monster "gef_fild07", 0, 0, "Near", 1002, 1, "PermitBank::OnReward";
        end;
      }

      """
    ])

  let game: Game

  /// What the bridge has refused because of permits or budgets.
  static func refusals(in game: Game) throws -> [String] {
    let reply: CallsReply = try game.mesh.home.ask(CallsRequest())
    let refusals = reply.refusals.filter { [.notInScripts, .overBudget, .malformed].contains($0.reason) }
    guard !refusals.isEmpty else { return [] }
    return refusals.map { "\($0.count) times \($0.reason.rawValue)" }
      + reply.misses.map { "\($0.command) \($0.target)" }
  }

  static func expectNoRefusal(in game: Game) {
    game.test("permits.honest") {
      let refusals = try refusals(in: game)
      guard refusals.isEmpty else { throw LabError(refusals.joined(separator: "; ")) }
    }
  }

  func play() {
    game.test("permits.unsigned") {
      try PlayRun(game: game).placeTowns()
      defer { game.meshed.dismissAll() }
      let checks = PlayChecks(game.meshed)
      let (ann, bob) = (try checks.newPlayer(in: .geffen), try checks.newPlayer(in: .prontera))
      for verb in ["load", "run", "spawn"] { try checks.npc(ann, "permit_" + verb) }
      try checks.expect(bob, "permit_state", is: "501 1 1 1")
      guard try !Self.refusals(in: game).isEmpty else { throw LabError("the bridge has counted no refusal") }
      let reply: CallsReply = try game.mesh.home.ask(CallsRequest())
      for command in ["monster", "set"] {
        let refusal = reply.refusals.first { $0.command == command && $0.npc == "PermitRogue" }
        guard refusal?.place?.hasPrefix("npc/unlisted.txt") == true, refusal?.cure?.contains("Mesh_Class0") == true
        else {
          throw LabError("no refusal names the \(command) of PermitRogue: \(reply.refusals)")
        }
      }
      try checks.logOut(ann)
      try game.mesh.pin("geffen", to: game.mesh.home)
      try checks.expect(try checks.newPlayer(in: .geffen), "permit_state", is: "501 0 1 1")
    }
  }
}
