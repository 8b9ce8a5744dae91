import Control
import Glibc
import MeshLab

/// Undeployed edits, reloads of every kind of definition, and replacing deploys, with a GM in each of three towns.
struct WorkspaceTests {
  private static let path: String = "npc/editions.txt"
  /// The OnInit of another file removes one of its NPCs, as in rAthena's own `Dealer_Update.txt`.
  private static let stallPath: String = "npc/edition_stall.txt"
  private static let towns: [String] = ["prontera", "geffen", "payon"]
  static let content: SceneContent = SceneContent(files: [
    path: script(0),
    "npc/edition_copies.txt": towns.map {
      "\($0),151,100,4\tduplicate(Source)\tCopy#\($0)\t100\n\($0),149,100,4\tduplicate(Model)\tTwin#\($0)\t100\n"
    }.joined(),
    stallPath: stall(0),
    "npc/edition_patch.txt": "prontera,155,100,4\tscript\tPatch\t-1,{\nOnInit:\n\tunloadnpc \"Retired\";\n\tend;\n}\n",
    "npc/scripts_custom.conf": [path, "npc/edition_copies.txt", stallPath, "npc/edition_patch.txt"]
      .map { "\nnpc: \($0)\n" }.joined(),
  ])
  /// Three towns and the rest make four shards.
  static func plan(hasWholeWorld: Bool) -> GamePlan {
    GamePlan(
      shards: ShardLayout.towns, contents: [content, DeployTests.content], hasWholeWorld: hasWholeWorld, rehearses: true
    )
  }

  private let game: Game
  private let players: [GameClient]
  private var mesh: Mesh { game.mesh }
  private var tree: GameTree { mesh.rathena.tree }

  init?(_ game: Game) throws {
    guard game.wants("workspace.") else { return nil }
    self.game = game
    players = try game.meshed.newPlayers(
      [.prontera, .geffen, .payon].map { .init(place: $0, group: ShardCast.administrator) })
  }

  /// Red mushrooms come from a constant line, black ones from an edited line, and blue plants from OnInit.
  private static func script(_ edition: Int) -> String {
    let lines = towns.map { "\($0),0,0\tmonster\tKept\t1085,1\n\($0),0,0\tmonster\tEdited\t1084,\(edition + 1)\n" }
    return lines.joined() + """
      function\tscript\tF_Edition\t{ return \(edition); }
      -\tscript\tSource\t-1,{
        end;
      OnInit:
        .edition = \(edition);
        end;
      }
      prontera,148,100,4\tscript\tModel\t100,{
        end;
      OnInit:
        .edition = \(edition);
        end;
      }
      prontera,152,100,4\tscript\tClerk#editions\t100,{
        end;
      OnInit:
        bindatcmd "clerk", "Clerk#editions::OnCommand";
        end;
      OnCommand:
        dispbottom "clerk says \(edition)";
        end;
      }
      -\tscript\tEditions\t-1,{
      OnInit:
        bindatcmd "edition", "Editions::OnCommand";
        bindatcmd "only\(edition)", "Editions::OnCommand";
        \(towns.map { "monster \"\($0)\", 0, 0, \"Spawned\", 1079, 2;" }.joined(separator: " "))
        end;
      OnCommand:
        for (.@i = getmapunits(BL_MOB, strcharinfo(3), .@id) - 1; .@i >= 0; .@i--) {
          getunitdata .@id[.@i], .@unit;
          .@count[.@unit[UMOB_CLASS]]++;
          if (.@unit[UMOB_CLASS] == 1085) .@kept = .@id[.@i];
        }
        dispbottom "kept is " + .@kept;
        dispbottom "twin is " + getvariableofnpc(.edition, "Twin#" + strcharinfo(3));
        dispbottom "state is " + F_Edition() + " " + getvariableofnpc(.edition, "Copy#" + strcharinfo(3)) + " "
          + .@count[1085] + " " + .@count[1084] + " " + .@count[1079];
        end;
      }

      """
  }

  private static func stall(_ edition: Int) -> String {
    """
    prontera,153,100,4\tscript\tRetired\t100,{
      end;
    }
    prontera,154,100,4\tscript\tStall#editions\t100,{
      end;
    OnInit:
      bindatcmd "stall", "Stall#editions::OnCommand";
      end;
    OnCommand:
      getmapunits BL_NPC, "prontera", .@name$;
      dispbottom "the stall is \(edition) " + (inarray(.@name$, "Retired") >= 0);
      end;
    }

    """
  }

  func playQuick() {
    defer { game.meshed.dismissAll() }
    game.test("workspace.reload-kinds") {
      let kept = try expect(edition: 0)
      try tree.replace(WorkspaceTests.path, with: WorkspaceTests.script(1))
      try deploy(expecting: .reload)
      guard try expect(edition: 1) == kept else { throw LabError("an unchanged spawn line has new monsters") }
      for player in players {
        player.say("@only0")
        try player.hear("Unknown Command")
      }
    }
    game.test("workspace.undeployed-edit") {
      let shard = try mesh.shard(of: "prontera")
      try mesh.settle()
      try mesh.move(shard, to: mesh.home)
      try mesh.settle()
      try withUndeployedEdit { live in
        // As in the middle of a rebuild.
        let (program, loads) = (tree.root + "/map-server", players[0].loads)
        guard rename(program, program + ".away") == 0 else { throw LabError("cannot rename \(program)") }
        defer { rename(program + ".away", program) }
        for process in mesh.mapServers(of: shard).reversed() { kill(process, SIGKILL) }
        try mesh.wait(for: "the player's return") { players[0].loads > loads }
        try mesh.move(shard, to: mesh.home)
        try mesh.settle()
        try expect(edition: live)
        try players[0].forceReload("motd")
        try players[0].hear("mesh-ctl deploy")
      }
    }
    game.test("workspace.needless-reload") {
      // A reload of the scripts would spawn other monsters.
      let before: [String] = try keptMonsters()
      players[0].discardInbox()
      for command in ["@reloadscript", "@reloaditemdb", "@reloadskilldb", "@reloadquestdb"] {
        players[0].say(command)
        let advice: String = try players[0].hear("Nothing to reload")
        guard advice.contains("mesh-ctl deploy") else { throw LabError("\(command) answers \(advice)") }
      }
      guard try keptMonsters() == before else { throw LabError("a shard has reloaded its scripts") }
      let lines: [String] = players[0].takeAll { $0.text(after: "reloaded") }
      guard lines.isEmpty else { throw LabError("a command has run after all") }
    }
  }

  func playLong() {
    defer { game.meshed.dismissAll() }
    game.test("workspace.war") {
      players[0].say("@agitstart")
      defer { players[0].say("@agitend") }
      try withUndeployedEdit { _ in
        try game.loop.wait(for: "the plan to name the war", upTo: 60, every: 1) {
          (try mesh.home.control(json: ["deploy", "--dry-run", "--no-trial"]) as DeployReply).cost?.isAtWar == true
        }
      }
    }
    game.test("workspace.linked-files") {
      let (player, loads) = (players[0], players[0].loads)
      try tree.replace(WorkspaceTests.stallPath, with: WorkspaceTests.stall(1))
      _ = try mesh.deploy(["--no-trial"]).demand("mesh-ctl deploy")
      try mesh.settle()
      _ = try player.insist("zeny")
      player.say("@stall")
      let state = try player.hear("the stall is ")
      guard state == "1 0", player.loads == loads + 1 else {
        throw LabError("the stall is \(state), after \(player.loads - loads) loading screens")
      }
    }
    game.test("workspace.replace") { try replace() }
    game.test("workspace.cannot-start") {
      let (host, shard) = (mesh.hosts[1], try mesh.shard(of: "geffen"))
      try mesh.move(shard, to: host)
      try mesh.settle()
      let program = host.nodeFolder + "/rathena/map-server"
      chmod(program, 0o600)
      defer { chmod(program, 0o755) }
      for process in mesh.mapServers(of: shard) { kill(process, SIGKILL) }
      let shards = try mesh.shards().map(\.name)
      try mesh.wait(for: "all shards to leave \(host.name)") {
        shards.allSatisfy { mesh.serving($0).map { $0 !== host } == true }
      }
      chmod(program, 0o755)
      try mesh.move(shard, to: host)
    }
    // Last, because rAthena forgets the scripts of map_conf.txt.
    game.test("workspace.reloadscript") {
      try mesh.move(mesh.shard(of: "prontera"), to: mesh.home)
      try mesh.settle()
      for player in players { _ = try player.insist("zeny") }
      game.loop.patience = 120
      try withUndeployedEdit { live in
        players[0].discardInbox()
        try players[0].forceReload("script")
        try players[0].hear("mesh-ctl deploy")
        for player in players {
          player.discardInbox()
          player.say("@edition")
          let state = try player.hear("state is ")
          guard state.hasPrefix("\(live) \(live) ") else { throw LabError("\(player.map) has \(state)") }
        }
      }
    }
  }

  private func replace() throws {
    try mesh.settle()
    try tree.append("\nparty_update_interval: 1001\n", to: "conf/import/battle_conf.txt")
    try deploy(expecting: .replace)
  }

  /// A reload costs no loading screen, and a replacement one.
  private func deploy(expecting method: DeployCost.Method) throws {
    let loads = players.map(\.loads)
    let reply: DeployReply = try mesh.home.control(json: ["deploy", "--yes", "--no-trial"] + mesh.passphrase)
    for player in players { _ = try player.insist("zeny") }
    guard let cost = reply.cost, cost.method == method else { throw LabError("the plan is \(reply.cost?.text ?? "")") }
    try mesh.settle()
    let screens = zip(players, loads).map { $0.loads - $1 }
    guard screens.allSatisfy({ $0 == (method == .replace ? 1 : 0) }) else {
      throw LabError("the players have seen \(screens) loading screens")
    }
  }

  private func keptMonsters() throws -> [String] {
    try players.map { (player: GameClient) throws -> String in
      _ = try player.insist("zeny")
      _ = player.takeAll { $0.text(after: "kept is ") }
      player.say("@edition")
      return try player.hear("kept is ")
    }
  }

  /// `body` gets the deployed edition.
  private func withUndeployedEdit(_ body: (Int) throws -> Void) throws {
    let deployed = tree.text(of: WorkspaceTests.path)
    try tree.replace(WorkspaceTests.path, with: WorkspaceTests.script(9))
    defer { try? tree.replace(WorkspaceTests.path, with: deployed) }
    try body(deployed == WorkspaceTests.script(0) ? 0 : 1)
  }

  /// Returns the ids of the monsters from the constant lines.
  @discardableResult
  private func expect(edition: Int) throws -> [String] {
    try players.map { player in
      _ = try player.insist("zeny")
      player.discardInbox()
      player.say("@edition")
      let state = try player.hear("state is ")
      guard state == "\(edition) \(edition) 1 \(edition + 1) 2" else { throw LabError("\(player.map) has \(state)") }
      let twin = try player.hear("twin is ")
      guard twin == "\(edition)" else { throw LabError("the duplicate in \(player.map) has edition \(twin)") }
      player.say("@clerk")
      try player.hear("clerk says \(edition)")
      return try player.hear("kept is ")
    }
  }
}
