import MeshLab

/// Each kind of deploy, with its trial.
struct DeployFigures {
  private static let script: String = "npc/edition.txt"
  private static let monsters: String = "db/import/mob_db.yml"
  private static let loot: Int = 39_870
  static let content: SceneContent = SceneContent(
    verbs: ["edition": #"return callfunc("Edition");"#], items: [SceneContent.item(loot)],
    monsters: [SceneContent.monster(31_870, ", Drops: [\(drop(rate: 100))]")],
    files: [script: script(0), "npc/scripts_custom.conf": "\nnpc: \(script)\n"])

  let game: Game
  let stopwatch: Stopwatch
  private var mesh: Mesh { game.mesh }
  private var tree: GameTree { mesh.rathena.tree }

  private static func script(_ edition: Int) -> String { "function\tscript\tEdition\t{ return \(edition); }\n" }
  private static func drop(rate: Int) -> String { "{Item: Parity_\(loot), Rate: \(rate)}" }

  func measureDailyKinds() throws {
    try deploy("no change")
    try mesh.home.control(["deploy", "--status"])
    try tree.replace(DeployFigures.script, with: DeployFigures.script(1))
    try deploy("a script", ["--dry-run", "--no-trial"])
    try deploy("a script", ["--discard"])
    try tree.replace(DeployFigures.script, with: DeployFigures.script(2))
    try deploy("a script")
    try expect(edition: 2)
    let (old, new) = (DeployFigures.drop(rate: 100), DeployFigures.drop(rate: 200))
    try tree.replace(DeployFigures.monsters, with: tree.text(of: DeployFigures.monsters).replacing(old, with: new))
    try deploy("a drop rate")
  }

  func measureRareKinds() throws {
    try tree.replace(DeployFigures.script, with: DeployFigures.script(3))
    try deploy("a script", ["--no-trial"])
    try deploy("a script", ["--rollback"])
    try expect(edition: 2)
    try tree.replace(DeployFigures.script, with: DeployFigures.script(4))
    try deploy("a script", ["--replace"])
    try tree.replace("conf/motd.txt", with: "A deployed greeting\n")
    try deploy("the greeting")
    try tree.append("\nzeny_penalty: 7\n", to: "conf/import/battle_conf.txt")
    try deploy("a battle setting")
    try tree.append("\nmap: alberta_in\n", to: "conf/import/map_conf.txt")
    try deploy("the list of maps")
    // The loader ignores what follows a program.
    try tree.append("\0", to: "map-server")
    try deploy("a new map-server")
    for words in [["rewards", "enable"], ["rewards", "disable"]] {
      try mesh.settle()
      try mesh.home.control(words + ["--yes"] + mesh.passphrase)
    }
  }

  private func deploy(_ change: String, _ options: [String] = []) throws {
    try mesh.settle()
    try stopwatch.noting(change) { _ = try mesh.deploy(options).demand("mesh-ctl deploy of \(change)") }
  }

  private func expect(edition: Int) throws {
    for player in game.meshed.players.prefix(2) {
      let found: String = try player.insist("edition")
      guard found == "\(edition)" else { throw LabError("\(player.map) has the edition \(found)") }
    }
  }
}
