import Database
import GameLogs
import MeshLab
import Testing
import Wire

/// Part of this suite because it shares the database server.
extension ForwardingTests {
  /// Two hosts with their own databases and a copy of one shard.
  private final class Hosts {
    static let shard: ShardID = ShardID(rawValue: 1)

    let bench: LogBench
    var stored: [VariableExchange.Place: [UInt8]] = [:]
    private var stores: [String: VariableStore] = [:]
    private var exchanges: [String: VariableExchange] = [:]

    init() throws {
      bench = try LogBench()
      for (name, characters) in [("home", "utf8mb4"), ("volunteer", "utf8mb3")] {
        try bench.run(
          "CREATE TABLE \(name).mapreg (varname VARCHAR(32) BINARY NOT NULL, `index` INT UNSIGNED NOT NULL,"
            + " value VARCHAR(255) NOT NULL, PRIMARY KEY (varname, `index`)) ENGINE=MyISAM CHARACTER SET \(characters)")
        stores[name] = VariableStore { () throws(DatabaseFailure) in
          (try LogBench.connect(name), VariableTable(mapreg: "mapreg", isOperators: name == "home"))
        }
      }
    }

    /// One round of the node. Returns the problems.
    @discardableResult
    func round(_ name: String, owns: Bool) throws -> [String] {
      var exchange = exchanges[name] ?? VariableExchange()
      var messages = exchange.unmerged(of: stored) + [[]]
      var problems: [String] = []
      while let message = messages.popLast() {
        let answer = try VariableAnswer(#require(stores[name]).answer(message).bytes)
        exchange.note(answer)
        if !answer.problem.isEmpty { problems.append(answer.problem) }
        if answer.state == .more, messages.isEmpty { messages = [[]] }
      }
      exchange.noteMerged(stored)
      stored.merge(exchange.writes(to: owns ? [Hosts.shard] : [], stored: stored)) { $1 }
      exchanges[name] = exchange
      return problems
    }

    /// As an owner's script does.
    func record(_ name: String, _ value: String, in database: String) throws {
      try bench.run(
        "UPDATE \(database).p2p_variables SET value = '\(value)', changed = GREATEST(changed + 1, UNIX_TIMESTAMP()),"
          + " arrived = UNIX_TIMESTAMP() WHERE varname = '\(name)'")
    }

    func mapreg(_ database: String) throws -> [String] {
      try bench.text("SELECT * FROM \(database).mapreg ORDER BY 1, 2")
    }
  }

  @Test("after a rollback, all hosts have the dump's variables")
  func variablesRollBack() throws {
    let hosts = try Hosts()
    try hosts.bench.run("INSERT INTO volunteer.mapreg VALUES ('$pot', 0, '7'), ('$winner$', 0, 'Ann')")
    try hosts.round("volunteer", owns: true)
    try hosts.bench.run(
      "UPDATE volunteer.p2p_variables SET changed = UNIX_TIMESTAMP() - 5, arrived = UNIX_TIMESTAMP()",
      "CREATE TABLE home.p2p_variables LIKE volunteer.p2p_variables",
      "INSERT INTO home.mapreg VALUES ('$pot', 0, '5000')")
    try hosts.round("volunteer", owns: true)
    let (dump, home) = (try hosts.mapreg("home"), try LogBench.connect("home"))
    defer { home.close() }
    try VariableTable(mapreg: "mapreg", isOperators: true).rollBack(in: home)
    #expect(try hosts.round("home", owns: true) + hosts.round("volunteer", owns: false) == [])
    #expect(try hosts.mapreg("home") == dump && hosts.mapreg("volunteer") == dump)
  }

  @Test("variables follow the shard to another database and back, as text")
  func variablesTravel() throws {
    let hosts = try Hosts()
    try hosts.bench.run(
      #"INSERT INTO home.mapreg VALUES ('$gone', 0, '1'), ('$pot', 0, '500'), ('$it''s$', 7, 'Zoë 勇\\''); DROP TABLE mapreg; --')"#,
      "INSERT INTO home.mapreg SELECT '$many$', seq, REPEAT('x', 200) FROM home.seq_1_to_2000",
      "INSERT INTO volunteer.mapreg VALUES ('$pot', 0, '9')")
    let original = try hosts.mapreg("home")
    // The volunteer's default must not replace the operator's value, whichever host owns the shard first.
    try hosts.round("volunteer", owns: true)
    #expect(try hosts.round("home", owns: true) + hosts.round("volunteer", owns: false) == [])
    #expect(try hosts.mapreg("home") == original && hosts.mapreg("volunteer") == original)

    try hosts.record("$pot", "501", in: "volunteer")
    try hosts.record("$gone", "", in: "volunteer")
    let outdated = hosts.stored
    try hosts.round("volunteer", owns: true)
    try hosts.round("home", owns: false)
    hosts.stored = outdated
    try hosts.round("home", owns: false)
    #expect(try hosts.bench.text("SELECT * FROM home.mapreg WHERE `index` = 0") == ["$pot|0|501"])
  }

  @Test("damaged and future-dated variables are refused and reported")
  func badVariables() throws {
    let hosts = try Hosts()
    let key = try #require(VariableKey(name: "$pot", index: 0))
    let future = VariableBucket([key: try #require(VariableVersion(changed: .max, value: "1"))])
    hosts.stored[.init(shard: Hosts.shard, bucket: 0)] = future.encoded.bytes
    hosts.stored[.init(shard: Hosts.shard, bucket: 1)] = [1, 4] + "Zeny".utf8 + [0, 9, 1] + "1".utf8
    #expect(try hosts.round("home", owns: false).count == 2 && hosts.mapreg("home") == [])
    for name in ["$", "$@temporary", "$a[1]", ".npc", "$" + String(repeating: "a", count: 32)] {
      #expect(VariableKey(name: name, index: 0) == nil)
    }
    try hosts.bench.run("DROP TABLE home.mapreg")
    #expect(try hosts.round("home", owns: false).first?.contains("mapreg") == true)
  }

  @Test("a courier repeats a bucket until the bridge has merged its latest version")
  func courier() throws {
    var (courier, answer) = (VariableCourier(), VariableAnswer(.current))
    let late: UInt64 = 15_000_000_000
    answer.buckets[3] = [1]
    courier.note(answer)
    let first = answer.bytes
    #expect([0, 1, late].map { courier.parcel(now: $0) } == [first, nil, first])
    answer.buckets[3] = [2]
    courier.note(answer)
    var parcels: [[UInt8]?] = []
    for (round, merged) in [first, first, answer.bytes].enumerated() {
      courier.received(VariableCourier.receipt(for: merged))
      parcels.append(courier.parcel(now: UInt64(round + 1) * late))
    }
    #expect(parcels == [answer.bytes, answer.bytes, nil])
  }

  @Test("a shard's bucket is not overwritten before it is merged")
  func unmergedVariablesStay() {
    var (exchange, answer) = (VariableExchange(), VariableAnswer(.current))
    answer.buckets[3] = [1]
    exchange.note(answer)
    let place = VariableExchange.Place(shard: Hosts.shard, bucket: 3)
    #expect(exchange.writes(to: [Hosts.shard], stored: [place: [2]]).isEmpty)
    exchange.noteMerged([place: [2]])
    #expect(exchange.writes(to: [Hosts.shard], stored: [place: [2]]) == [place: [1]])
  }
}
