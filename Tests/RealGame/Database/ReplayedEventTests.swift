import Control
import MeshLab

/// A map-server dies in the middle of `OnAgitEnd`, or of a command's event. Its successor finishes the script.
struct ReplayedEventTests {
  static let content: SceneContent = SceneContent(
    script: """
      function\tscript\tReplayWrites\t{
        query_sql "SELECT n FROM replay_counter", .@n;
        query_sql "UPDATE replay_counter SET n = " + (.@n + 1);
        query_sql "SELECT FLOOR(RAND() * 100000)", .@lot;
        query_sql "INSERT INTO replay_notes (kind, n) VALUES ('before', " + gettimetick(2) + " - " + .@lot + ")";
        query_sql "INSERT INTO replay_gate SELECT 'during'";
        query_sql "INSERT INTO replay_notes (kind, n) VALUES ('after', LAST_INSERT_ID())";
        $replay_ends++;
        return;
      }
      function\tscript\tReplayTransactions\t{
        for (.@n = 1; .@n <= 2; .@n++) {
          query_sql "BEGIN";
          query_sql "INSERT INTO replay_notes (kind, n) VALUES ('transaction " + .@n + "', 0)";
          if (.@n == 2) query_sql "SELECT 1 FROM replay_gate", .@one;
          query_sql "COMMIT";
        }
        $replay_ends++;
        return;
      }
      function\tscript\tReplayDraws\t{
        if ($replay_kind == 4) .@early = rand(1000000);
        query_sql "INSERT INTO replay_notes (kind, n) VALUES ('early', " + .@early + ")";
        .@late = rand(1000000);
        query_sql "SELECT ROW_COUNT()", .@rows;
        query_sql "INSERT INTO replay_notes (kind, n) VALUES ('late', " + .@late + ")";
        query_sql "INSERT INTO replay_gate SELECT 'during'";
        query_sql "SELECT SUM(n) FROM replay_notes", .@sum;
        if (.@sum == .@early + .@late) query_sql "UPDATE replay_counter SET n = " + .@rows;
        $replay_ends++;
        return;
      }
      geffen,0,0,0\tscript\tReplayWar\t-1,{
      OnTimer2500:
        stopnpctimer;
        agitend3;
        end;
      OnCommand:
        query_sql "UPDATE replay_counter SET n = n + 1";
        query_sql "SELECT 1 FROM replay_gate", .@one;
        end;
      OnAgitEnd3:
        if ($replay_kind == 1) callfunc "ReplayWrites";
        if ($replay_kind == 3) callfunc "ReplayTransactions";
        if ($replay_kind >= 4) callfunc "ReplayDraws";
        end;
      }
      -\tscript\tReplayClock\t-1,{
      \((0..<60).map { "OnMinute\($0 / 10)\($0 % 10):" }.joined(separator: "\n"))
        if ($replay_kind == 2) agitend3;
        end;
      OnAgitEnd3:
        if ($replay_kind == 2) callfunc "ReplayWrites";
        end;
      }
      """,
    verbs: [
      "replay_war": #"agitstart3; $replay_ends = 0; $replay_kind = atoi(getarg(0));"#,
      "replay_timer": #"initnpctimer "ReplayWar";"#,
      "replay_command": #"donpcevent "ReplayWar::OnCommand"; Zeny += 1;"#,
      "replay_ends": "return $replay_ends;",
    ],
    files: [
      "sql-files/real-game.sql": """
      CREATE TABLE replay_counter ENGINE=MyISAM SELECT 0 n;
      CREATE TABLE replay_notes (id INT AUTO_INCREMENT PRIMARY KEY, kind TEXT, n INT) ENGINE=InnoDB;
      CREATE TABLE replay_gate (kind TEXT) ENGINE=MyISAM;

      """
    ])

  let game: Game
  private var mesh: Mesh { game.mesh }

  func play() {
    let once = ["1", "during", "before", "after 1"]
    test("replay.timer", leaving: once) { try endByTimer(kind: 1, $0) }
    // The crash comes inside the second transaction.
    test("replay.transaction", leaving: ["0", "transaction 1", "transaction 2"]) { try endByTimer(kind: 3, $0) }
    // The successor must go on with the numbers that the database has.
    let drawn = ["1", "during", "early", "late"]
    test("replay.draw-first", leaving: drawn) { try endByTimer(kind: 4, $0) }
    test("replay.write-first", leaving: drawn) { try endByTimer(kind: 5, $0) }
    // The shard that runs the clock events of NPCs without a map fails.
    test("replay.clock", leaving: once) { player in
      try player.ask("replay_war 2")
      let leader = (try mesh.home.ask(CallsRequest()) as CallsReply).leader
      guard let leader else { throw LabError("no shard runs the world's clock events") }
      return leader
    }
    game.test("replay.command") {
      defer { game.meshed.dismissAll() }
      let player = try game.meshed.newPlayer(.init(place: .geffen))
      try crashAtGate {
        player.say("@parity lost replay_command")
        return "geffen"
      }
      try mesh.pinTowns()
      _ = try player.insist("replay_ends")
      try player.ask("replay_command")
      let found = try rows("SELECT n FROM replay_counter")
      guard found == ["2"] else { throw LabError("two commands have counted to \(found)") }
      let earned: Int = try game.meshed.number(player, "zeny") - Stage.startingZeny
      guard earned == 2 else { throw LabError("two commands have paid \(earned) zeny") }
    }
  }

  private func endByTimer(kind: Int, _ player: GameClient) throws -> String {
    try player.ask("replay_war \(kind)")
    try player.ask("replay_timer")
    return "geffen"
  }

  /// - Parameter start: returns the shard that will end the war.
  private func test(_ name: String, leaving wanted: [String], start: (GameClient) throws -> String) {
    game.test(name) {
      defer { game.meshed.dismissAll() }
      let player = try game.meshed.newPlayer(.init(place: .geffen))
      try crashAtGate { try start(player) }
      try game.loop.wait(for: "the end of the event", upTo: 120, every: 0.2) { try player.insist("replay_ends") != "0" }
      try mesh.pinTowns()
      let found =
        try rows("SELECT n FROM replay_counter") + rows("SELECT kind FROM replay_gate")
        + rows("SELECT IF(kind = 'after', CONCAT('after ', n), kind) FROM replay_notes ORDER BY id")
        + [player.insist("replay_ends")]
      guard found == wanted + ["1"] else { throw LabError("the event has left \(found)") }
    }
  }

  private func crashAtGate(_ start: () throws -> String) throws {
    _ = try rows("UPDATE replay_counter SET n = 0; TRUNCATE replay_notes; TRUNCATE replay_gate")
    var shard: String = ""
    try mesh.rathena.whileQueryWaits(for: "replay_gate", upTo: 150, after: { shard = try start() }) {
      try mesh.killMapServer(of: shard)
    }
  }

  private func rows(_ query: String) throws -> [String] { try mesh.rathena.query(query).map(String.init) }
}
