import Control
import Glibc
import MeshLab

/// Scripts on every host get from the operator's database what they get on a single map-server.
struct QueryTests {
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tQueryVisits\t-1,{
      OnInit:
        query_sql "SELECT value FROM query_values WHERE id = 1", .motto$;
        end;
      OnPCLoginEvent:
        query_sql "INSERT INTO query_visits VALUES (" + getcharid(0) + ")";
        end;
      }
      """,
    moreVerbs: Array(compared) + [
      (
        "sql_count",
        #"query_sql "SELECT n FROM query_counter", .@n; query_sql "UPDATE query_counter SET n = " + (.@n + 1); return .@n;"#
      ),
      ("sql_write", #"query_sql "INSERT INTO query_locked VALUES (" + atoi(getarg(0)) + ")"; return "written";"#),
      (
        "sql_time",
        """
        for (.@i = 0; .@i < 41; .@i++) {
          .@start = gettimetick(0);
          query_sql "SELECT n FROM query_counter", .@n;
          .@times$ += " " + (gettimetick(0) - .@start);
        }
        return .@times$;
        """
      ),
    ],
    files: [
      "conf/import/map_conf.txt": "\nnpc: npc/custom/woe_controller.txt\n",
      "sql-files/real-game.sql": """
      CREATE TABLE query_visits (who INT) ENGINE=MyISAM;
      CREATE TABLE query_locked (n INT) ENGINE=MyISAM;
      CREATE TABLE query_counter ENGINE=MyISAM SELECT 0 n;
      CREATE TABLE query_values (id INT AUTO_INCREMENT PRIMARY KEY, value VARBINARY(99)) ENGINE=MyISAM;
      INSERT INTO query_values VALUES (1, 'welcome'), (2, NULL), (3, X'c7d1275c22b1dbff');

      """,
    ])

  private static let compared: KeyValuePairs<String, String> = [
    "sql_start": #"return getvariableofnpc(.motto$, "QueryVisits");"#,
    "sql_login": #"return query_sql("SELECT 1 FROM query_visits WHERE who = " + getcharid(0), .@one);"#,
    "sql_rows": """
    .@count = query_sql("SELECT id - 9000000000, value FROM query_values WHERE id < 3 ORDER BY id", .@id, .@value$);
    return .@count + " " + .@id[1] + " " + .@value$[0] + "," + .@value$[1] + query_sql("SELECT 1 FROM `char` WHERE 0", .@id);
    """,
    "sql_error": """
    return query_sql("SELECT 1 FROM query_absent", .@a) + " " + query_sql("INSERT INTO query_values (id) VALUES (1)");
    """,
    "sql_bytes": """
    query_sql "SELECT value FROM query_values WHERE id = 3", .@text$;
    query_sql "INSERT INTO query_values (value) VALUES ('" + escape_sql(.@text$) + "')";
    query_sql "SELECT id, HEX(value), @@character_set_client FROM query_values WHERE id = LAST_INSERT_ID()", .@id, .@hex$, .@set$;
    return .@id + " " + .@hex$ + " " + .@set$;
    """,
    "sql_session": """
    query_sql "SET @mark = 7";
    query_sql "CREATE TEMPORARY TABLE query_scratch SELECT id FROM query_values WHERE id < 4";
    sleep2 1;
    query_sql "UPDATE query_scratch SET id = @mark";
    query_sql "SELECT ROW_COUNT(), SUM(id) FROM query_scratch", .@changed, .@sum;
    query_sql "DROP TEMPORARY TABLE query_scratch";
    return .@changed + " " + .@sum;
    """,
    "sql_large": """
    .@count = query_sql("SELECT REPEAT(MD5(seq), 4) FROM seq_1_to_10000", .@text$);
    return .@count + " " + md5(.@text$[9999]);
    """,
    "sql_log": #"query_logsql "SELECT COUNT(*) > 0 FROM loginlog", .@has; return .@has;"#,
  ]
  /// In seconds.
  private static let longFreeze: Double = 45
  private static var towns: [Stage.Character] { [Stage.Place.prontera, .geffen, .payon].map { .init(place: $0) } }

  let game: Game
  private var mesh: Mesh { game.mesh }

  /// New hosts take ten minutes to reach their full weight.
  func checkSpread() {
    game.test("query.spread") {
      func owners() throws -> [String] { try mesh.shards().compactMap { mesh.serving($0.name)?.name } }
      try game.loop.wait(for: "shards on three hosts (\((try? owners()) ?? []))", upTo: 1_200, every: 5) {
        try Set(owners()).count == 3
      }
    }
  }

  func play() {
    test("query.results") { players in
      for (player, reference) in zip(players, try game.single.newPlayers(QueryTests.towns)) {
        for (verb, _) in QueryTests.compared {
          try expect("\(verb) in \(player.map)", wanted: reference.ask(verb), player.ask(verb))
        }
      }
    }
    test("query.turns") { players in
      for _ in 0..<20 {
        for player in players { player.say("@parity counted sql_count") }
        for player in players { _ = try player.hear("counted=") }
      }
      try expect("the counter", wanted: "60", value("SELECT n FROM query_counter"))
    }
    test("query.time") { players in
      Figure.note(
        try players.prefix(2).map { player in
          let times = try player.ask("sql_time").split(separator: " ").compactMap { Double($0) }.sorted()
          try expect("the number of queries", wanted: "41", "\(times.count)")
          return Figure(what: "median query in \(player.map)", measured: times[20], unit: "ms")
        })
    }
    test("query.ping") { try measurePing(beside: $0[1]) }
    test("query.locked", lockedTable)
    test("query.silent", tolerating: [.bridgeLost], silentDatabase)
    if game.options.isFull { test("query.proxy-frozen", frozenProxy) }
    test("query.proxy-lost", lostProxy)
    test("query.proxy-restart") { players in
      for process in mesh.hosts.flatMap({ $0.machine.processes(named: "mesh-sql") }) { kill(process, SIGKILL) }
      for player in players { try expect("sql_log", wanted: "1", player.ask("sql_log")) }
    }
  }

  /// No map-server may be replaced meanwhile.
  private func test(_ name: String, tolerating lines: [KnownLine] = [], _ body: ([GameClient]) throws -> Void) {
    game.test(name, tolerating: lines) {
      defer { for stage in game.stages { stage.dismissAll() } }
      func processes() throws -> String { "\(try ShardLayout.townNames.map(mesh.mapServer))" }
      let before = try processes()
      try body(game.meshed.newPlayers(QueryTests.towns))
      try mesh.settle()
      try expect("the map-servers", wanted: before, processes())
    }
  }

  private func measurePing(beside asker: GameClient) throws {
    let other = try game.meshed.newPlayer(.init(place: .geffen))
    func median() throws -> Double {
      try (0..<11).map { _ in
        let start = LabClock.now
        try expect("the zeny", wanted: "\(Stage.startingZeny)", other.ask("zeny"))
        return (LabClock.now - start) * 1_000
      }.sorted()[5]
    }
    let idle = try median()
    asker.say("@parity timed sql_time")
    let busy = try median()
    _ = try asker.hear("timed=")
    Figure.note([
      Figure(what: "ping beside queries", measured: busy, unit: "ms", reference: "without", referenceMeasured: idle)
    ])
  }

  /// The lock lasts longer than a map-server may be silent.
  private func lockedTable(_ players: [GameClient]) throws {
    let others = try game.meshed.newPlayers(QueryTests.towns)
    let holder = try mesh.rathena.lock("query_locked WRITE, picklog WRITE")
    defer { holder() }
    for player in players { player.say("@parity locked sql_write 1") }
    let end = LabClock.now + 12
    repeat {
      for other in others { try expect("another table", wanted: "1", other.ask("sql_log")) }
      try game.loop.run(for: 1)
    } while LabClock.now < end
    try expect("early answers", wanted: "", players.flatMap { $0.takeAll { $0.text(after: "locked=") } }.joined())
    holder()
    try expectWrites(1, by: players, marker: "locked=")
  }

  /// Home's proxy ends while a script on each host waits for its write.
  private func lostProxy(_ players: [GameClient]) throws {
    let others = try game.meshed.newPlayers(QueryTests.towns)
    let unlock = try mesh.rathena.lock("query_locked WRITE")
    defer { unlock() }
    for player in players { player.say("@parity lost sql_write 3") }
    for other in others { try expect("another table", wanted: "1", other.ask("sql_log")) }
    for process in mesh.home.machine.processes(named: "mesh-sql") { kill(process, SIGKILL) }
    unlock()
    try expectWrites(3, by: players, marker: "lost=")
  }

  private func frozenProxy(_ players: [GameClient]) throws {
    let (writer, host) = (players[1], mesh.hosts[1])
    try writer.ask("sql_login")
    guard let proxy = host.machine.processes(named: "mesh-sql").first else { throw LabError("no proxy runs") }
    kill(proxy, SIGSTOP)
    defer { kill(proxy, SIGCONT) }
    writer.say("@parity frozen sql_write 4")
    try game.loop.run(for: QueryTests.longFreeze)
    kill(proxy, SIGCONT)
    try expectWrites(4, by: [writer], marker: "frozen=")
  }

  private func silentDatabase(_ players: [GameClient]) throws {
    let (writer, other) = (players[1], try game.meshed.newPlayer(.init(place: .geffen)))
    for player in players + [other] { try player.ask("sql_login") }
    try mesh.home.awaitEndOfWaitReport()
    let database = mesh.home.machine.processes(named: "mariadbd")
    func signal(_ number: Int32) { for process in database { kill(process, number) } }
    signal(SIGSTOP)
    defer { signal(SIGCONT) }
    writer.say("@parity silent sql_write 2")
    try game.loop.wait(for: "the operator to be told", upTo: 120, every: 1) {
      for player in [players[0], other] { try player.ask("zeny") }
      return try mesh.home.reportsWaitingScripts()
    }
    signal(SIGCONT)
    try mesh.settle()
    try expectWrites(2, by: [writer], marker: "silent=")
  }

  /// Each player's script has come to its end, and has written `number` once.
  private func expectWrites(_ number: Int, by players: [GameClient], marker: String) throws {
    for player in players { try expect("the rest of the script", wanted: "written", player.hear(marker)) }
    try expect("the rows", wanted: "\(players.count)", value("SELECT COUNT(*) FROM query_locked WHERE n = \(number)"))
  }

  private func value(_ query: String) throws -> String { try mesh.rathena.query(query).joined() }

  private func expect(_ what: String, wanted: String, _ found: String) throws {
    guard found == wanted else { throw LabError("\(what): `\(found)` instead of `\(wanted)`") }
  }
}
