import Control
import MeshLab

/// Geffen has a castle and Payon a script that changes the rates. Nothing keeps Prontera from the volunteers.
struct TrustTests {
  static var plan: GamePlan {
    let content = SceneContent(
      script: """
        payon,181,100,4\tscript\tBonus\t100,{
          end;
        OnChange:
          setbattleflag "base_exp_rate", getbattleflag("base_exp_rate") + $@change;
          end;
        }
        """,
      verbs: [
        "change": #"$@change = atoi(getarg(0)); donpcevent "Bonus::OnChange";"#,
        "rate": #"return getbattleflag("base_exp_rate");"#,
      ])
    return GamePlan(
      hosts: [0, 1, 1], shards: ShardLayout.towns, contents: [content], hasSingle: false, blindsAnalysis: false)
  }

  let game: Game

  private var mesh: Mesh { game.mesh }

  func play() throws {
    let (own, volunteers) = (mesh.hosts[1], Array(mesh.hosts.suffix(2)))
    try mesh.pin("prontera", to: volunteers[0])
    game.test("explain") {
      for (map, cause) in [("geffen", "prtg_cas01 is a castle"), ("payon", "`setbattleflag` changes the whole world")] {
        let text: String = try mesh.home.run(["explain", map]).output
        guard text.contains(cause) else { throw LabError("`explain \(map)` says: \(text)") }
      }
    }
    game.test("rates") {
      defer { game.meshed.dismissAll() }
      let players: [GameClient] = try [Stage.Place.prontera, .geffen, .payon].map {
        try game.meshed.newPlayer(.poor(at: $0))
      }
      try mesh.move("payon", to: own)
      try players[0].ask("change 10")
      try expect(rate: "110", for: players)
      try mesh.drain(own, waits: true)
      try expect(rate: "110", for: players)
      try players[0].ask("change -10")
      try expect(rate: "100", for: players)
      try mesh.undrain(own)
    }
    game.test("castle") {
      try mesh.move("geffen", to: own)
      try mesh.settle()
      try mesh.order(["pin", "geffen", volunteers[1].name, "--yes"])
      try own.machine.powerOff()
      try mesh.wait(for: "home to serve the castle") {
        guard volunteers.allSatisfy({ $0.mapServer(of: "geffen") == nil }) else {
          throw LabError("a volunteer runs the castle")
        }
        return mesh.serving("geffen") === mesh.home
      }
      try mesh.boot(own)
      try mesh.unpin("geffen")
      try mesh.settle()
    }
  }

  private func expect(rate: String, for players: [GameClient]) throws {
    try game.loop.wait(for: "the rate \(rate) on all shards", upTo: 30, every: 0.2) {
      try players.allSatisfy { try $0.insist("rate") == rate }
    }
  }
}
