import Control
import Database
import Summary
import Testing

/// What must hold on each database. `open` gives a new connection to one and the same database, which has none of our
/// tables yet.
struct StoreChecks {
  var open: () throws -> any DatabaseConnection

  /// MariaDB writes a whole number of a FLOAT as `40`, SQLite as `40.0`.
  private func rows(_ query: String) throws -> [[String?]] {
    let connection = try open()
    defer { connection.close() }
    return try connection.rows(query).map { $0.map { $0.map { $0.hasSuffix(".0") ? String($0.dropLast(2)) : $0 } } }
  }

  private func execute(_ statement: String) throws {
    let connection = try open()
    defer { connection.close() }
    try connection.execute(statement)
  }

  private func withStore(_ body: (SummaryStore) throws -> Void) throws {
    let store = try SummaryStore(open())
    defer { store.close() }
    try body(store)
  }

  /// Tables are made once, brought up to date, and left alone when they are newer.
  func migration() throws {
    try withStore { try $0.write([Samples.host(1)], now: Samples.now) }
    try withStore { try $0.write([Samples.host(2)], now: Samples.now) }
    #expect(try rows("SELECT version FROM p2p_schema") == [["1"]])

    let later = Tables.Step { _ in ["ALTER TABLE p2p_hosts ADD COLUMN note VARCHAR(20)"] }
    for _ in 0..<2 { try SummaryStore(open(), steps: Tables.steps + [later]).close() }
    #expect(try rows("SELECT MAX(version) FROM p2p_schema") == [["2"]])
    #expect(try rows("SELECT COUNT(*), MAX(note) FROM p2p_hosts") == [["2", nil]])

    let refusal = #expect(throws: DatabaseFailure.self) { try SummaryStore(open()) }
    #expect(refusal?.description.contains("of version 2") == true)
    try execute("DELETE FROM p2p_schema WHERE version = 2")

    // A column of the operator's own keeps its value.
    try execute("UPDATE p2p_hosts SET note = 'mine' WHERE name = 'host-1'")
    try withStore { try $0.write([Samples.host(1, "dead")], now: Samples.now) }
    #expect(try rows("SELECT status, note FROM p2p_hosts WHERE name = 'host-1'") == [["dead", "mine"]])
  }

  /// Totals replace each other, runs add up, and a table that cannot be written holds up nothing else.
  func playerHours() throws {
    func hours(_ seconds: UInt64, run: Int) -> SummaryLine {
      .hours(.init(host: Samples.id(1), account: 2_000_001, day: Samples.now, run: Samples.id(run), playerSeconds: seconds))
    }
    try withStore { try $0.write([hours(100, run: 1), hours(3_000, run: 1), hours(3_000, run: 1)], now: Samples.now) }
    try withStore { try $0.write([hours(600, run: 2)], now: Samples.now) }
    let game = try open()
    defer { game.close() }
    var other = SummaryLine.Hours(
      host: Samples.id(2), account: 7, day: Samples.now, run: Samples.id(1), playerSeconds: 5)
    _ = try HourTotals(writing: [other], to: game)
    other.playerSeconds = 1
    let late = other
    other.host = Samples.id(3)
    let read = try HourTotals(writing: [late, other], to: game).hours(of: late.host, account: 7)
    #expect(read == HostHours(playerSeconds: 5, contributorSeconds: 6), "a late write lowers nothing")
    #expect(try rows("SELECT COUNT(*) FROM p2p_hours_paid") == [["0"]])
    try execute("DELETE FROM p2p_player_hours WHERE account_id = 7")
    let totals = try rows("SELECT account_id, day, SUM(player_seconds) FROM p2p_player_hours GROUP BY 1, 2")
    #expect(totals == [["2000001", "2026-05-04", "3600"]])
    #expect(try rows("SELECT version FROM p2p_schema") == [["1"]], "an older bridge still writes")
    try execute("ALTER TABLE p2p_player_hours RENAME COLUMN player_seconds TO other")
    try withStore { store in
      try store.write([hours(700, run: 2), Samples.host(1)], now: Samples.now)
      #expect(store.hoursFailure?.description.contains("player_seconds") == true)
    }
    #expect(try rows("SELECT name FROM p2p_hosts") == [["host-1"]])
  }

  /// Every value stands in its column, and a shard's newest word replaces what was said of its maps.
  func writing() throws {
    try withStore { store in
      let first = Samples.shard(
        "west", owner: 1, copies: [2], learners: [3], maps: ["prontera", "izlude"], players: ["prontera": 40])
      try store.write([Samples.host(1), first, Samples.sample(1), Samples.sample(1)], now: Samples.now)
      #expect(
        try rows("SELECT * FROM p2p_hosts") == [
          [
            "0000000000000001", "host-1", "2000001", "alive", "4 cores", "8000000000", nil,
            "2026-05-04 20:14:03.250",
          ]
        ])
      #expect(
        try rows("SELECT * FROM p2p_maps ORDER BY map_name DESC, host_id") == [
          [
            "prontera", Samples.id(1), "owner", "west", "7", "acting", "40", "0.25", "2026-05-04 20:14:03.250",
          ],
          ["prontera", Samples.id(2), "copy", "west", "7", "acting", "0", "0", "2026-05-04 20:14:03.250"],
          ["prontera", Samples.id(3), "learner", "west", "7", "acting", "0", "0", "2026-05-04 20:14:03.250"],
          ["izlude", Samples.id(1), "owner", "west", "7", "acting", "0", "0.25", "2026-05-04 20:14:03.250"],
          ["izlude", Samples.id(2), "copy", "west", "7", "acting", "0", "0", "2026-05-04 20:14:03.250"],
          ["izlude", Samples.id(3), "learner", "west", "7", "acting", "0", "0", "2026-05-04 20:14:03.250"],
        ])
      #expect(
        try rows("SELECT * FROM p2p_performance") == [
          [Samples.id(1), "2026-05-04 20:14:03.250", "12.5", "40", nil, "3"]
        ])

      // Host 2 took over, host 1 is gone, and one map belongs to another shard now.
      let later = Timestamp(nanoseconds: Samples.now.nanoseconds + 1_000_000)
      try store.write(
        [
          Samples.shard("west", owner: 2, maps: ["prontera"], epoch: 8, at: later),
          Samples.shard("east", owner: nil, copies: [3], maps: ["izlude"], epoch: 1, at: later),
        ], now: later)
      #expect(
        try rows("SELECT map_name, host_id, role, shard, epoch, status FROM p2p_maps ORDER BY host_id") == [
          ["prontera", Samples.id(2), "owner", "west", "8", "acting"],
          ["izlude", Samples.id(3), "copy", "east", "1", "unowned"],
        ])

      // What no column takes must not stop the rest.
      var odd = SummaryLine.Host(
        id: Samples.id(9), name: String(repeating: "é", count: 40), account: .max, status: "alive", at: later)
      odd.cpu = ""
      try store.write(
        [
          .host(odd), Samples.sample(9, cpu: .nan),
          Samples.shard("odd", owner: 9, maps: ["x"], load: .infinity, players: ["x": -1], epoch: 1 << 62),
        ], now: later)
      #expect(
        try rows("SELECT name, account_id, cpu_info FROM p2p_hosts WHERE host_id = '\(Samples.id(9))'") == [
          [String(repeating: "?", count: 31), "4294967295", ""]
        ])
    }
  }

  /// A day of measurements, thirty days of hours and hosts; nothing depends on how often it is done.
  func forgetting() throws {
    let hour: UInt64 = 3_600
    let day = 24 * hour
    try withStore { store in
      try store.write(
        [
          // 20 h: still going on. 19 h: two of host 1 and one of host 2.
          Samples.sample(1, cpu: 90, at: Samples.earlier(60)),
          Samples.sample(1, cpu: 10, latency: 2, at: Samples.earlier(hour)),
          Samples.sample(1, cpu: 30, latency: 5, at: Samples.earlier(hour + 60)),
          Samples.sample(2, cpu: nil, latency: nil, at: Samples.earlier(hour)),
          Samples.host(1), Samples.host(2, at: Samples.earlier(6 * 60)),
          Samples.host(3, "dead", at: Samples.earlier(29 * day)),
          Samples.host(4, "dead", at: Samples.earlier(31 * day)),
          Samples.shard("west", owner: 1, maps: ["prontera"], at: Samples.earlier(50 * 60)),
          Samples.shard("gone", owner: 1, maps: ["izlude"], at: Samples.earlier(70 * 60)),
        ], now: Samples.now)
      let hours = """
        SELECT host_id, timestamp, cpu_usage, latency, samples FROM p2p_performance_hourly ORDER BY host_id, timestamp
        """
      for _ in 0..<2 {
        try store.tidy(now: Samples.now)
        #expect(
          try rows(hours) == [
            [Samples.id(1), "2026-05-04 19:00:00.000", "20", "4", "2"],
            [Samples.id(2), "2026-05-04 19:00:00.000", nil, nil, "1"],
          ])
        #expect(try rows("SELECT COUNT(*) FROM p2p_performance") == [["4"]])
        #expect(
          try rows("SELECT name, status FROM p2p_hosts ORDER BY name") == [
            ["host-1", "alive"], ["host-2", "gone"], ["host-3", "dead"],
          ])
        #expect(try rows("SELECT map_name FROM p2p_maps") == [["prontera"]])
      }

      // A day later the single ones are gone, and one that comes late does not spoil its hour.
      let tomorrow = Timestamp(nanoseconds: Samples.now.nanoseconds + day * 1_000_000_000)
      try store.tidy(now: tomorrow)
      #expect(try rows("SELECT cpu_usage FROM p2p_performance") == [["90"]])
      try store.write([Samples.sample(1, cpu: 99, at: Samples.earlier(hour + 30))], now: tomorrow)
      try store.tidy(now: tomorrow)
      #expect(try rows(hours).map { $0[2] } == ["20", "90", nil])

      let nextMonth = Timestamp(nanoseconds: Samples.now.nanoseconds + 31 * day * 1_000_000_000)
      try store.tidy(now: nextMonth)
      for table in ["p2p_performance", "p2p_performance_hourly", "p2p_hosts", "p2p_maps"] {
        #expect(try rows("SELECT COUNT(*) FROM \(table)") == [["0"]], "\(table)")
      }
    }
  }

  /// Every question of docs/interfaces.md has an answer, from a mesh in which each has one.
  func questions() throws {
    let hour: UInt64 = 3_600
    try execute("CREATE TABLE login (account_id INT UNSIGNED NOT NULL PRIMARY KEY, userid VARCHAR(23) NOT NULL)")
    try execute("INSERT INTO login VALUES (2000001, 'kafra')")
    let izlude = SummaryLine.Host(
      id: Samples.id(1), name: "izlude", account: 2_000_001, status: "alive", at: Samples.now)
    try withStore { store in
      try store.write(
        [
          .host(izlude), Samples.sample(1, at: Samples.earlier(hour)),
          Samples.shard("west", owner: 1, copies: [2], maps: ["prontera"]),
          Samples.shard("east", owner: nil, copies: [2], maps: ["payon"]),
        ], now: Samples.now)
      try store.tidy(now: Samples.now)
    }
    let questions = try Documented.statements().filter { $0.hasPrefix("SELECT") }
    #expect(questions.count == 2)
    for question in questions {
      #expect(try !rows(question.replacing(";", with: "")).isEmpty, "\(question)")
    }
  }

  /// The file for people makes what the program expects.
  func committedTables(_ text: String) throws {
    let connection = try open()
    defer { connection.close() }
    let statements = text.split(separator: "\n").filter { !$0.hasPrefix("--") }.joined(separator: "\n")
      .split(separator: ";")
    for statement in statements where statement.contains("p2p_") { try connection.execute(String(statement)) }
    try withStore { try $0.write([Samples.host(1), Samples.sample(1)], now: Samples.now) }
    #expect(try rows("SELECT version FROM p2p_schema") == [["1"]])
  }
}
