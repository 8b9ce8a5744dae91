import Control
import Glibc
import MeshLab

/// A script deletes the rows of maps and NPCs that its map-server does not know. A shard knows all maps, but before its first
/// write only its own NPCs. The function's name is computed, so only the rehearsal can find that question.
struct RehearsalTests {
  private static let script: String = """
    function\tscript\tKnows\t{
    return getnpcid(0, getarg(0)) != 0;
    }
    prontera,150,150,4\tscript\tJanitor\t83,{
    end;
    OnInit:
    query_sql "CREATE TABLE IF NOT EXISTS camps (map VARCHAR(11))";
    query_sql "CREATE TABLE IF NOT EXISTS starts (time INT)";
    query_sql "CREATE TABLE IF NOT EXISTS guards (npc VARCHAR(24))";
    for (.@row = query_sql("SELECT npc FROM guards", .@npc$) - 1; .@row >= 0; .@row--)
      if (!callfunc("Knows" + .@nothing$, .@npc$[.@row])) query_sql "DELETE FROM guards WHERE npc = '" + .@npc$[.@row] + "'";
    query_sql "CREATE TABLE IF NOT EXISTS watched (npc VARCHAR(24), is_known INT)";
    if (query_sql("SELECT npc FROM watched WHERE is_known IS NULL", .@npc$))
      query_sql "INSERT INTO watched VALUES ('', " + callfunc("Knows" + .@nothing$, .@npc$) + ")";
    query_sql "INSERT INTO starts VALUES (" + gettimetick(2) + ")";
    query_sql "CREATE TABLE IF NOT EXISTS draws (number INT)";
    query_sql "INSERT INTO draws VALUES (" + rand(1000000) + ")";
    end;
    OnInterIfInitOnce:
    sleep 500;
    for (.@row = query_sql("SELECT map FROM camps", .@map$) - 1; .@row >= 0; .@row--)
      if (getmapusers(.@map$[.@row]) < 0) query_sql "DELETE FROM camps WHERE map = '" + .@map$[.@row] + "'";
    end;
    }
    geffen,120,60,4\tscript\tGuard\t83,{
    end;
    }
    """
  private static let shards: String = "shard prontera: prontera\nauto 1\n"

  static var plan: GamePlan {
    GamePlan(
      hosts: [], shards: shards, contents: [SceneContent(maps: ["geffen"], script: script)], startsPlain: true,
      rehearses: true)
  }

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() throws {
    try mesh.rathena.query("INSERT INTO camps VALUES ('prontera'), ('geffen')")
    game.test("setup") {
      let (file, plain) = (mesh.home.directory + "/two.txt", mesh.rathena.process(of: .map))
      try Files.replace(file, with: RehearsalTests.shards)
      try expectRefusal(of: ["setup", mesh.rathena.tree.root, "--shards", file])
      try expectRows(starts: 1)
      guard plain != nil, mesh.rathena.process(of: .map) == plain else { throw LabError("the game was stopped") }
    }
    try game.startMesh()
    // `setup` stops the plain map-server, the char-server and the login-server, in this order.
    game.record("switch", problems: [], expecting: [.bridgeLost, .charServerLost])
    game.test("forks") { try checkForks() }
    game.test("deploy") {
      try expectRefusedDeploy()
      try expectRows(starts: 2)
    }
    game.test("other-values") { try checkOtherValues() }
    TrialTests(game: game).play()
    // Each map-server loads for so long that it drops its first link.
    game.test("slow-load") {
      let tree = mesh.rathena.tree
      try tree.append("\nstall_time: 3\n", to: "conf/import/packet_conf.txt")
      try tree.append(
        "-\tscript\tSlow\t-1,{\nOnInit:\nquery_sql \"SELECT SLEEP(8)\", .@x;\nend;\n}\n", to: "npc/slow.txt")
      try tree.append("\nnpc: npc/slow.txt\n", to: "npc/scripts_custom.conf")
      try expectRefusedDeploy()
    }
  }

  /// The script's random number differs between any two map-servers, so it is no reason to join shards.
  private func checkOtherValues() throws {
    func plan() throws -> String { try withNewProgram { try mesh.home.run(["deploy", "--dry-run"]).errors } }
    let harmless: String = try plan()
    try mesh.rathena.query("INSERT INTO watched VALUES ('Guard', NULL)")
    let harmful: String = try plan()
    try mesh.rathena.query("DELETE FROM watched")
    guard harmless.contains("writes withheld ..."), !harmless.contains("  join "), harmful.contains("  join "),
      harmful.contains("would run: INSERT INTO watched VALUES ('', 0)")
    else { throw LabError("the plans are \(harmless) and \(harmful)") }
  }

  private func expectRefusedDeploy() throws { try withNewProgram { try expectRefusal(of: ["deploy"]) } }

  /// A deploy rehearses only if the program or the maps have changed.
  private func withNewProgram<Value>(_ body: () throws -> Value) throws -> Value {
    let (root, kept) = (mesh.rathena.tree.root, mesh.home.directory + "/map-server")
    try Command.demand(["mv", root + "/map-server", kept], folder: root)
    defer { rename(kept, root + "/map-server") }
    try Command.demand(["cp", kept, root], folder: root)
    try mesh.rathena.tree.append("\n", to: "map-server")
    return try body()
  }

  /// Runs the command while the database names an NPC that the script's shard lacks.
  private func expectRefusal(of command: [String]) throws {
    try mesh.rathena.query("INSERT INTO guards VALUES ('Guard')")
    let output = try mesh.home.run(command + ["--yes"] + mesh.passphrase)
    let rows: [Substring] = try mesh.rathena.query("SELECT npc FROM guards; DELETE FROM guards")
    let wanted = [ErrorCode.rehearsalFailed.rawValue, "DELETE FROM guards WHERE npc = 'Guard'", "--shards 'auto 1'"]
    guard output.status == ExitCode.refused.rawValue, wanted.allSatisfy({ output.errors.contains($0) }) else {
      throw LabError("\(command[0]) was not refused: \(output.errors)")
    }
    guard rows == ["Guard"] else { throw LabError("the rehearsal has left the guards \(rows)") }
  }

  private func checkForks() throws {
    try requireFork("trial-prontera")
    let (tree, edited) = (mesh.rathena.tree, GameTree.scriptPath)
    let deployed: String = tree.text(of: edited)
    defer { try? tree.replace(edited, with: deployed) }
    func expectTrial(of command: String, passes: Bool, isForked: Bool) throws {
      try tree.replace(edited, with: deployed + "-\tscript\tEdit\t-1,{\nOnInit:\n\(command);\nend;\n}\n")
      let output = try mesh.home.run(["deploy", "--dry-run"])
      guard (output.status == 0) == passes, output.errors.contains("with a whole start") != isForked else {
        throw LabError("the trial of `\(command)` has gone wrong: \(output.errors)")
      }
      if isForked { try requireFork("trial") }
    }
    try expectTrial(of: ".@x = 1", passes: true, isForked: true)
    try expectTrial(of: "no_such_command(", passes: false, isForked: true)
    // As if the template had ended.
    let socket: String = mesh.home.nodeFolder + "/data/map-servers/.template/socket"
    try Command.demand(["mv", socket, socket + ".away"], folder: tree.root)
    try Files.replace(socket, with: "")
    try expectTrial(of: ".@x = 2", passes: true, isForked: false)
    try Command.demand(["mv", socket + ".away", socket], folder: tree.root)
    try expectRows(starts: 2)
  }

  private func requireFork(_ name: String) throws {
    let log: String = Files.text("\(mesh.home.nodeFolder)/data/game-files/\(name).log")
    guard log.contains("forked from the template") else { throw LabError("\(name) was no fork") }
  }

  private func expectRows(starts: Int) throws {
    let counts = try mesh.rathena.query("SELECT COUNT(*) FROM camps; SELECT COUNT(*) FROM starts")
    guard counts == ["2", "\(starts)"] else { throw LabError("the tables of camps and starts have \(counts) rows") }
  }
}
