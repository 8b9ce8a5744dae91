import Glibc
import MeshLab

/// Starts, failovers and deploys, as start-up and clock events see them. The values are those of a single map-server.
///
/// An `OnInit` without a map shows what it has seen on each shard in a flag of one of that shard's maps.
struct StartTests {
  static var plan: GamePlan {
    GamePlan(hosts: [0], shards: layout, contents: [content], hasSingle: false)
  }

  private static let towns: [String] = ["prontera", "geffen"]
  private static let layout: String = "shard prontera: prontera payon\nauto 1\n"

  private static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tDice\t-1,{
      OnInit:
        .drawn = rand(1, 1000000000);
        \(show(".drawn", in: "MF_BEXP", of: towns))
      }
      \(hunt("Everywhere", at: "-", on: "geffen"))
      \(hunt("Here", at: "prontera,150,150,4", on: "prontera"))
      -\tscript\tReader\t-1,{
      OnInit:
        $starts++;
        \(show("1000 + $updated * 100 + $inserted[3] * 10 + $deleted", in: "MF_JEXP", of: towns))
      }
      \(writer("Common", at: "-", shows: show(".count", in: "MF_JEXP", of: ["payon", "izlude"])))
      \(writer("Own", at: "geffen,120,60,4"))
      -\tscript\tSessions\t-1,{
      OnPCLoginEvent:
        ##logins++;
        end;
      OnPCLogoutEvent:
        ##logouts++;
      }
      \(clock("World", at: "-"))
      \(clock("Town", at: "geffen,122,60,4"))
      """,
    verbs: [
      "draws": #"return getmapflag("prontera", MF_BEXP) + " " + getmapflag("geffen", MF_BEXP);"#,
      "reads": #"return getmapflag("prontera", MF_JEXP) + " " + getmapflag("geffen", MF_JEXP);"#,
      "answers": #"return getmapflag("payon", MF_JEXP) + " " + getmapflag("izlude", MF_JEXP);"#,
      "hunted": """
      .@id = getvariableofnpc(.monster, getarg(0));
      return unitexists(.@id) && getunitname(.@id) == "Drawn" + getvariableofnpc(.drawn, getarg(0));
      """,
      "counted": "return getvariableofnpc(.has_id, getarg(0)) * getvariableofnpc(.count, getarg(0));",
      "sessions": #"return ##logins + " " + ##logouts;"#,
      "bless": "sc_start SC_BLESSING, 3000000, 10;",
      "blessed": "return getstatus(SC_BLESSING, 1);",
      "starts": "return $starts;",
      "rate": #"return getbattleflag("base_exp_rate");"#,
      "drawn": #"return getvariableofnpc(.drawn, "Dice");"#,
      "store": #"$updated = 1; $deleted = 2; $kept$ = "a";"#,
      "raise": "$updated++; $fresh = 9;",
      "stored": #"return $updated + " " + $inserted[3] + " " + $deleted + " " + $kept$ + " " + $fresh;"#,
      "strikes": #"return $@World[atoi(getarg(0))] + " " + $@Town[atoi(getarg(0))];"#,
    ],
    monsters: (31_871...31_873).map { SceneContent.monster($0) },
    files: [
      "sql-files/real-game.sql": "\nCREATE TABLE starts (id INT AUTO_INCREMENT PRIMARY KEY, npc VARCHAR(24));\n",
      // `@reloadscript` forgets the files of `map_conf.txt`.
      "npc/scripts_custom.conf": "\nnpc: \(GameTree.scriptPath)\nnpc: \(addedPath)\n",
      addedPath: "// Deploys add NPCs here.\n",
    ])
  private static let addedPath: String = "npc/added.txt"

  private static func show(_ value: String, in flag: String, of maps: [String]) -> String {
    maps.map { #"setmapflag "\#($0)", \#(flag), \#(value);"# }.joined(separator: " ")
  }

  /// Its `OnInit` summons a monster, and remembers the id and the random name.
  private static func hunt(_ name: String, at place: String, on map: String) -> String {
    """
    \(place)\tscript\t\(name)\t\(place == "-" ? -1 : 83),{
      end;
    OnInit:
      donpcevent "\(name)::OnDraw";
      monster "\(map)", 0, 0, "Drawn" + .drawn, rand(31871, 31873), 1;
      .monster = $@mobid[0];
      end;
    OnDraw:
      .drawn = rand(1, 1000000000);
    }
    """
  }

  /// Its `OnInit` writes a row and counts its rows.
  private static func writer(_ name: String, at place: String, shows: String = "") -> String {
    """
    \(place)\tscript\t\(name)\t\(place == "-" ? -1 : 83),{
      end;
    OnInit:
      query_sql "INSERT INTO starts (npc) VALUES ('\(name)')";
      query_sql "SELECT LAST_INSERT_ID() > 0", .has_id;
      query_sql "SELECT COUNT(*) FROM starts WHERE npc = '\(name)'", .count;
      \(shows)
    }

    """
  }

  /// An event counts 1 if `gettime` agrees with its label, and 100 otherwise.
  private static func clock(_ name: String, at place: String) -> String {
    let labels: [String] = (0..<60).map {
      "OnMinute\($0 / 10)\($0 % 10): $@\(name)[\($0)] += gettime(DT_MINUTE) == \($0) ? 1 : 100;"
        + (place == "-" ? #" setbattleflag "base_exp_rate", \#(200 + $0); atcommand "@reloadmobdb";"# : "") + " end;\n"
    }
    return "\(place)\tscript\t\(name)\t\(place == "-" ? -1 : 83),{\nend;\n\(labels.joined())}"
  }

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() throws {
    try spread()
    let players = try game.meshed.newPlayers([.init(place: .prontera, group: 99), .init(place: .geffen)])
    var draws: Set<String> = []
    func expectNewDraw() throws {
      let drawn: String = try players[0].insist("drawn")
      try expect("draws", "\(drawn) \(drawn)")
      for npc in ["Everywhere", "Here"] { try expect("hunted \(npc)", "1") }
      try expect("starts", "\(draws.count + 2)")
      guard draws.insert(drawn).inserted else { throw LabError("OnInit has drawn \(drawn) again") }
    }
    func expectWrites(_ count: Int) throws {
      try expectRows(["Common": count, "Own": count])
      try expect("answers", "\(count) \(count)")
    }

    // Plain rAthena has started once before `setup`.
    game.test("first") {
      try expectWrites(2)
      try expectNewDraw()
      try expect("reads", "1000 1000")
    }
    game.test("failover") {
      let drawn: String = try players[0].insist("draws")
      try awaitMinute(58, then: failOver)
      try expectWrites(2)
      try expect("draws", drawn)
      try expect("reads", "1000 1000")
    }
    game.test("stopped", tolerating: KnownLine.lostLinks) {
      try players[1].ask("store")
      try Host.stopNodes(of: mesh.hosts.dropFirst().reversed())
      try Host.stopNodes(of: [mesh.home])
      try mesh.rathena.query(
        "UPDATE mapreg SET value = 4 WHERE varname = '$updated'; DELETE FROM mapreg WHERE varname = '$deleted';"
          + " INSERT INTO mapreg VALUES ('$Inserted', 3, 5)")
      for host in mesh.hosts { try host.startNode() }
      try resume()
      try expect("stored", "4 5 0 a 0")
      try expect("sessions", "2 1")
      try expect("reads", "1450 1450")
      try expectWrites(3)
      try expectNewDraw()
    }
    game.test("home-restarts", tolerating: KnownLine.lostLinks) {
      try Host.stopNodes(of: [mesh.home])
      try mesh.home.startNode()
      try resume()
      try expectWrites(3)
      try expect("reads", "1450 1450")
    }
    game.test("power-loss", tolerating: KnownLine.lostLinks) {
      for player in players { try player.ask("bless") }
      try players[1].ask("raise")
      try game.loop.wait(for: "the row", every: 0.3) {
        try !mesh.rathena.query("SELECT 1 FROM mapreg WHERE varname = '$fresh'").isEmpty
      }
      try game.loop.run(for: 1)
      for host in mesh.hosts { try host.machine.powerOff() }
      try mesh.home.machine.reconnect()
      try mesh.rathena.startDatabase()
      // The disk has lost the table's last changes, and the operator edits another row.
      try mesh.rathena.query(
        "UPDATE mapreg SET value = 4 WHERE varname = '$updated'; DELETE FROM mapreg WHERE varname = '$fresh';"
          + " UPDATE mapreg SET value = 'b' WHERE varname = '$kept$'")
      try mesh.startAtHome([.login, .char])
      try mesh.home.startNode()
      for host in mesh.hosts.dropFirst() { try mesh.boot(host) }
      try resume()
      try expect("stored", "5 5 0 b 9")
      try expect("blessed", "10")
      try expectWrites(4)
      try expectNewDraw()
    }
    game.test("deploy") {
      let before: Int = try rows(of: "Common")
      try add(Self.writer("Reloaded", at: "-"), options: [])
      try expectRows(["Reloaded": 1])
      try awaitMinute(56) {
        try add(
          Self.writer("NewCommon", at: "-") + Self.writer("NewOwn", at: "geffen,124,60,4"), options: ["--replace"])
      }
      for disturb in [{}, failOver] {
        try disturb()
        try expectRows(["Reloaded": 1, "NewCommon": 1, "NewOwn": 1])
        try expectWrites(before)
      }
    }
    game.test("reload") {
      let before: Int = try rows(of: "Common")
      try players[0].forceReload("script")
      for disturb in [{}, failOver] {
        try disturb()
        try expectWrites(before + 1)
      }
    }
  }

  /// One shard is on a host with a private database.
  private func spread() throws {
    for (town, host) in zip(Self.towns, mesh.hosts) { try mesh.move(try mesh.shard(of: town), to: host) }
    try mesh.settle()
  }

  private func resume() throws {
    try mesh.settle()
    for player in game.meshed.players { player.disconnect() }
    try game.meshed.reconnect()
  }

  private func failOver() throws {
    try mesh.settle()
    for town in Self.towns { try mesh.killMapServer(of: try mesh.shard(of: town)) }
    try game.loop.run(for: 1)
    try mesh.settle()
  }

  private func add(_ script: String, options: [String]) throws {
    try mesh.rathena.tree.append(script, to: Self.addedPath)
    _ = try mesh.deploy(options).demand("deploy")
    try mesh.settle()
  }

  /// Disturbs the game at this second, and checks the events of the minute that follows.
  private func awaitMinute(_ second: Int, then disturb: () throws -> Void) throws {
    try game.loop.wait(for: "second \(second)", upTo: 130, every: 0.1) { time(nil) % 60 == second }
    let minute: Int = (time(nil) / 60 + 1) % 60
    try disturb()
    try expect("strikes \(minute)", "1 1")
    try expect("rate", "\(200 + minute)")
    // A second event would come once the leader has taken the clock.
    try game.loop.run(for: 6)
    try expect("strikes \(minute)", "1 1")
  }

  private func rows(of npc: String) throws -> Int {
    try mesh.rathena.query("SELECT 1 FROM starts WHERE npc = '\(npc)'").count
  }

  private func expectRows(_ counts: KeyValuePairs<String, Int>) throws {
    for (npc, count) in counts {
      try expect("counted \(npc)", "\(count)")
      let found: Int = try rows(of: npc)
      guard found == count else { throw LabError("OnInit of \(npc) has written \(found) rows instead of \(count)") }
    }
  }

  /// On every shard.
  private func expect(_ verb: String, _ wanted: String) throws {
    for player in game.meshed.players {
      var found: String = ""
      try game.loop.wait(for: "`\(verb)` to give \(wanted) instead of \(found)", every: 0.3) {
        found = try player.insist(verb)
        return found == wanted
      }
    }
  }
}
