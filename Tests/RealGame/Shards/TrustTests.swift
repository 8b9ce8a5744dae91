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
        -\tscript\tStarts\t-1,{
        OnInit:
          $starts++;
        }
        """,
      verbs: [
        "change": #"$@change = atoi(getarg(0)); donpcevent "Bonus::OnChange";"#,
        "rate": #"return getbattleflag("base_exp_rate");"#,
        "starts": "return $starts;",
      ])
    return GamePlan(
      hosts: [0, 1, 1], shards: ShardLayout.towns, contents: [content], hasSingle: false)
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
      try expect("rate", "110", for: players)
      try mesh.drain(own, waits: true)
      try expect("rate", "110", for: players)
      try players[0].ask("change -10")
      try expect("rate", "100", for: players)
      try mesh.undrain(own)
    }
    game.test("counter") { try countStarts(on: volunteers) }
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

  /// A deploy counts once, and a volunteer's further map-servers do not count.
  private func countStarts(on volunteers: [Host]) throws {
    defer { game.meshed.dismissAll() }
    let players: [GameClient] = try [Stage.Place.geffen, .prontera].map { try game.meshed.newPlayer(.poor(at: $0)) }
    let count: Int = try game.meshed.number(players[0], "starts")
    try expect("starts", "\(count)", for: players)
    try mesh.rathena.tree.append("-\tscript\tAdded\t-1,{\nend;\n}\n", to: GameTree.scriptPath)
    _ = try mesh.deploy(["--replace"]).demand("deploy")
    for host in volunteers.reversed() {
      try mesh.settle()
      try expect("starts", "\(count + 1)", for: players)
      try mesh.pin("prontera", to: host)
    }
    try expect("starts", "\(count + 1)", for: players)
  }

  private func expect(_ verb: String, _ value: String, for players: [GameClient]) throws {
    try game.loop.wait(for: "`\(verb)` to give \(value) on all shards", upTo: 30, every: 0.2) {
      try players.allSatisfy { try $0.insist(verb) == value }
    }
  }
}
