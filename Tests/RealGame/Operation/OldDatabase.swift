import Control
import Glibc
import MeshLab

/// A game with the data of many years. Every shard must read each `$` variable right after each disturbance.
struct OldDatabase {
  /// Elements of one array, and also variables that one question reads.
  private static let slice: Int = 5_000
  /// More than the bridge remembers as deleted.
  private static let deleted: Int = 15_000

  static var plan: GamePlan {
    let content = SceneContent(
      verbs: [
        "win": #"Zeny += 1; $wins += 1; setd "$won" + $wins, 1; $list3[7] += 1;"#,
        "wins": #"return $wins + " " + getd("$won" + $wins) + " " + Zeny % 100;"#,
        "sum": """
        .@slice = atoi(getarg(0));
        for (.@i = 0; .@i < \(slice); .@i++) {
          .@sum += getd("$list" + .@slice + "[" + .@i + "]") + getd("$Kills_" + (.@slice * \(slice) + .@i));
          .@sum += atoi(substr(getd("$names" + .@slice + "$[" + .@i + "]"), 7, 10));
        }
        return .@sum;
        """,
        "delete": """
        .@first = atoi(getarg(0));
        for (.@i = .@first; .@i < .@first + 500; .@i++) setd "$list" + .@i / \(slice) + "[" + .@i % \(slice) + "]", 0;
        """,
        "hoard": "@small = 7; for (.@i = 0; .@i < atoi(getarg(0)); .@i++) @hoard[.@i] = 1;",
        "hoarded": #"return @small + " " + getarraysize(@hoard);"#,
      ])
    return GamePlan(
      shards: ShardLayout.towns, contents: [content], startsPlain: true, hasSingle: false, rehearses: true)
  }

  private let game: Game
  private let variables: Int
  private var mesh: Mesh { game.mesh }
  private var slices: Int { variables / 3 / Self.slice }

  /// The game has a third as many characters as variables, and a guild for each 50 characters.
  init(_ game: Game, variables: Int) {
    precondition(variables >= 12 * Self.slice && variables % (3 * Self.slice) == 0, "scripts change four arrays")
    (self.game, self.variables) = (game, variables)
  }

  func play() throws {
    try Self.fill(mesh.rathena, variables: variables)
    try timed("`setup` and two joins") { try game.startMesh() }
    // `setup` has stopped the plain servers.
    game.record("setup", problems: [], tolerating: [.bridgeLost, .charServerLost])
    try mesh.pinTowns()
    let players = try game.meshed.newPlayers([.poor(at: .prontera), .poor(at: .geffen)])
    let (shard, far) = (try mesh.shard(of: "geffen"), players[1])
    var wins: Int = 0
    func check() throws {
      try game.meshed.awaitAnswers()
      try far.ask("win")
      wins += 1
      try expect(far, "wins", "\(wins) 1 \(wins)")
      try game.loop.wait(for: "the change on another shard") { try players[0].insist("wins") == "\(wins) 1 0" }
      for player in players { try expectSums(player, wins: wins) }
    }
    func awaitReturn(after disturbance: () throws -> Void) throws {
      let loads = far.loads
      try disturbance()
      try game.loop.wait(for: "the re-entry", upTo: 120) { far.loads > loads }
    }

    for first in stride(from: 0, to: Self.deleted, by: 500) { try players[0].ask("delete \(first)") }
    game.test("start") {
      try check()
      // The standbys have loaded these rows, and must not bring them back.
      try game.loop.wait(for: "the bridge to forget deletions", upTo: 60, every: 1) {
        (try mesh.home.ask(CallsRequest()) as CallsReply).variables < variables - 4_000
      }
      try noteMemory(of: shard)
      let state = (try mesh.hosts[1].control(json: ["map", "geffen"]) as PlacementReply).mapState
      let records = state?.counts.reduce(0) { $0 + $1.records }
      guard let records, records < 100 else { throw LabError("the shard has \(records ?? -1) records") }
    }
    game.test("move") {
      try mesh.unpin(shard)
      try timed("a move") { try awaitReturn { try mesh.move(shard) } }
      try check()
    }
    game.test("crash") {
      try mesh.settle()
      try game.loop.run(for: Mesh.failoverPause)
      try timed("a crash") { try awaitReturn { try mesh.killMapServer(of: shard) } }
      try check()
    }
    game.test("bridge-restart", expecting: [.bridgeLost]) {
      try mesh.settle()
      try noteLongestTurn()
      try Host.stopNodes(of: [mesh.home])
      try mesh.home.startNode()
      try mesh.settle()
      try game.meshed.reconnect()
      try check()
      try game.loop.wait(for: "the rows in mapreg", upTo: 60, every: 1) {
        try mesh.rathena.query("SELECT COUNT(*), SUM(varname = '$wins' AND value = \(wins)) FROM mapreg")
          == ["\(variables - Self.deleted + wins + 1)\t1"]
      }
    }
    game.test("limits") { try exceedLimit(far) }
    game.test("backup") {
      let folder = mesh.home.machine.folder + "/../backups"
      let backup: BackupReply = try timed("a backup") { try mesh.home.control(json: ["backup", folder]) }
      try timed("a restore") { try mesh.restore(backup.path) }
      try mesh.invite(mesh.hosts[1])
      try mesh.pin(shard, to: mesh.hosts[1])
      try game.meshed.reconnect()
      try check()
      let counts = try mesh.rathena.query(
        "SELECT COUNT(*), COUNT(DISTINCT guild_id) FROM `char` JOIN guild USING (guild_id)")
      guard counts == ["\(variables / 3)\t\(variables / 150)"] else { throw LabError("has \(counts)") }
    }
  }

  /// Two thirds of the variables are in arrays of numbers and texts, and a third have names of their own.
  static func fill(_ rathena: Rathena, variables: Int) throws {
    let (third, slice) = (variables / 3, Self.slice)
    let (each, guilds) = ("FROM seq_0_to_\(third - 1)", "FROM seq_1_to_\(third / 50)")
    try rathena.query(
      """
      INSERT INTO mapreg SELECT CONCAT('$list', seq DIV \(slice)), seq % \(slice), 1 + seq % 7 \(each);
      INSERT INTO mapreg SELECT CONCAT('$names', seq DIV \(slice), '$'), seq % \(slice),
      CONCAT('Player ', 1000 + seq % \(slice), ' ', LEFT(MD5(seq), 8)) \(each);
      INSERT INTO mapreg SELECT CONCAT('$Kills_', seq), 0, 1 + seq % 11 \(each);
      INSERT INTO login (account_id, userid, user_pass, sex)
      SELECT 2100000 + seq, CONCAT('old', seq), MD5(seq), 'F' FROM seq_0_to_\(third / 2);
      INSERT INTO `char` (char_id, account_id, char_num, name, sex, guild_id, last_map, save_map)
      SELECT 200000 + seq, 2100000 + seq DIV 2, seq % 2, CONCAT('Old ', seq), 'F', 1 + seq DIV 50, 'prontera',
      'prontera' \(each);
      INSERT INTO inventory (char_id, nameid, amount, identify)
      SELECT 200000 + seq DIV 5, 501 + seq % 5, 10, 1 FROM seq_0_to_\(5 * third - 1);
      INSERT INTO char_reg_num (char_id, `key`, value)
      SELECT 200000 + seq DIV 5, CONCAT('quest', seq % 5), 1 FROM seq_0_to_\(5 * third - 1);
      INSERT INTO guild (guild_id, name, char_id, master, guild_lv, max_member)
      SELECT seq, CONCAT('Guild ', seq), 199950 + 50 * seq, CONCAT('Old ', 50 * seq - 50), 50, 76 \(guilds);
      INSERT INTO guild_member (guild_id, char_id) SELECT 1 + seq DIV 50, 200000 + seq \(each);
      """)
  }

  private func expectSums(_ player: GameClient, wins: Int) throws {
    for slice in 0..<slices {
      let sum = (slice * Self.slice..<(slice + 1) * Self.slice).reduce(slice == 3 ? wins : 0) {
        $0 + ($1 < Self.deleted ? 0 : 1 + $1 % 7) + 1 + $1 % 11 + 1_000 + $1 % Self.slice
      }
      try expect(player, "sum \(slice)", "\(sum)")
    }
  }

  /// The player is on another host than home, whose `status` must tell all the same.
  private func exceedLimit(_ player: GameClient) throws {
    try mesh.pin(try mesh.shard(of: "geffen"), to: mesh.hosts[1])
    try game.meshed.awaitAnswers()
    for (count, code) in [(2_400, ErrorCode.nearLimit), (4_000, .beyondLimit)] {
      try player.ask("hoard \(count)")
      try game.loop.wait(for: "\(code.rawValue) in `status`", upTo: 60, every: 1) {
        (try mesh.home.ask(StatusRequest()) as StatusReply).warnings.contains {
          $0.code == code.rawValue && $0.sentence.contains("@hoard")
        }
      }
    }
    for place in [Stage.Place.prontera, .geffen] { try game.meshed.warp(player, to: place) }
    try expect(player, "hoarded", "7 0")
  }

  private func expect(_ player: GameClient, _ verb: String, _ wanted: String) throws {
    let found = try player.insist(verb)
    guard found == wanted else { throw LabError("`\(verb)` gives \(found) instead of \(wanted)") }
  }

  @discardableResult
  private func timed<Value>(_ title: String, _ body: () throws -> Value) throws -> Value {
    let start = LabClock.now
    let value = try body()
    Report.write("figure: \(variables) variables: \(title) took \((LabClock.now - start).shown) s")
    return value
  }

  private func noteMemory(of shard: String) throws {
    let processes: KeyValuePairs<String, pid_t?> = [
      "the bridge's node": mesh.home.node, "another node": mesh.hosts[1].node,
      "a map-server": try mesh.mapServer(of: shard), "a standby": mesh.standby(shard)?.mapServer(of: shard),
    ]
    let sizes = processes.map { name, process in
      let pages = Files.text("/proc/\(process ?? 0)/statm").split(separator: " ").dropFirst().first.flatMap { Int($0) }
      return "\(name) \(pages.map { "\(($0 * Int(getpagesize())) >> 20)" } ?? "?") MB"
    }
    Report.write("figure: \(variables) variables: memory of \(sizes.joined(separator: ", "))")
  }

  private func noteLongestTurn() throws {
    let own = (try mesh.home.ask(StatusRequest()) as StatusReply).own
    let turn = "\((1_000 * (own.longestTurnSeconds ?? .nan)).shown) ms (\(own.longestTurnCause ?? "none"))"
    Report.write("figure: \(variables) variables: the bridge's longest turn in the last minute took \(turn)")
  }
}
