import GameSQL
import Testing
import Wire

@Suite("Turns in the operator's database")
struct TurnTests {
  /// Home's node accepts it from every owner of a shard.
  private static let partyLookUp = "SELECT `minimum_level` FROM `party_bookings` WHERE `char_id` = '1'"

  private let rig = Rig()
  private let read = "SELECT n FROM counter"
  private var home: RigHost { rig.hosts[0] }
  private var far: RigHost { rig.hosts[1] }
  private var volunteer: RigHost { rig.hosts[3] }

  @Test("read-then-write from three hosts loses and repeats nothing, also when packets are lost", arguments: 1...8)
  func counting(seed: Int) {
    let rig = Rig(seed: UInt64(seed))
    rig.loss = seed > 2 ? 0.1 : 0
    var (confirmed, ended) = ([Int](), 0)
    for turn in 1...UInt32(30) {
      let host = rig.hosts[rig.chance.below(3)]
      host.query(read, turn: turn) { answer in
        guard let value = Int(answer) else { return ended += 1 }
        host.query("UPDATE counter \(value + 1)", turn: turn) {
          if let value = Int($0) { confirmed.append(value) } else { ended += 1 }
          host.release(turn)
        }
      }
      rig.run(UInt64(rig.chance.below(100)))
    }
    rig.run(65_000)
    #expect(confirmed.count + ended == 30)
    #expect(confirmed.count >= (rig.loss == 0 ? 30 : 10))
    #expect(rig.executed.map(\.text).filter { $0 != read } == (0..<rig.counter).map { "UPDATE counter \($0 + 1)" })
    #expect(Set(confirmed).count == confirmed.count)
    #expect(rig.executed.allSatisfy { $0.host == 0 })
  }

  @Test("scripts with one statement share a round trip, and only a distant one is told to wait")
  func overlap() {
    let near = home.query(read, turn: 1, isLast: true)
    let calls = (1...50).map { far.query(read, turn: $0, isLast: true) }
    rig.run(100)
    #expect(calls.allSatisfy { $0.answer == "0" && $0.wasSlow })
    #expect(near.answer == "0")
    #expect(!near.wasSlow)
  }

  @Test("a pause for a backup holds up only new turns that can wait", arguments: [true, false])
  func pause(isEnded: Bool) {
    far.query(read, turn: 1)
    rig.run(50)
    home.proxy?.obey(.pause(milliseconds: 2_000))
    let (begun, new) = (far.query("UPDATE counter 1", turn: 1, isLast: true), home.query(read, turn: 1, isLast: true))
    rig.run(100)
    let logout = home.query(read, turn: 2, blocks: true, isLast: true)
    rig.run(1_000)
    #expect([begun, logout, new].map(\.answer) == ["1", "1", nil] && new.wasSlow)
    if isEnded { home.proxy?.obey(.pause(milliseconds: 0)) }
    rig.run(isEnded ? 50 : 1_000)
    #expect(new.answer == "1")
  }

  @Test("a locked table holds up only the scripts that need it")
  func lockedTable() {
    rig.locked = "votes"
    let stuck = [far, home].map { $0.query("DELETE FROM votes", turn: 1, isLast: true) }
    let others = [far, home].map { $0.query(read, turn: 2, isLast: true) }
    rig.run(1_200)
    #expect((stuck + others).map(\.answer) == [nil, nil, "0", "0"])
    rig.locked = nil
    rig.run(200)
    #expect(stuck.map(\.answer) == ["0", "0"])
  }

  @Test("a blocking statement passes its own map-server's turn, in another session")
  func blocking() {
    far.query(read, turn: 1)
    rig.run(50)
    let logout = far.query(read, turn: 2, blocks: true, isLast: true)
    rig.run(50)
    #expect(logout.answer == "0")
    far.query("SELECT LAST_INSERT_ID()", turn: 1)
    rig.run(50)
    #expect(rig.executed.map { $0.session == rig.executed[0].session } == [true, false, true])
  }

  @Test("a turn that a blocking write has passed writes only if its answers still hold", arguments: [0, 7])
  func overtaken(value: Int) {
    far.query(read, turn: 1)
    rig.run(50)
    let logout = far.query("UPDATE counter \(value)", turn: 2, blocks: true, isLast: true)
    rig.run(50)
    let write = far.query("UPDATE counter 1", turn: 1, isLast: true)
    rig.run(50)
    #expect(logout.answer == "\(value)")
    #expect(write.answer?.hasPrefix(value == 0 ? "1" : "failed: a script that could not wait") == true)
    #expect(rig.counter == (value == 0 ? 1 : value))
    let next = home.query(read, turn: 1, isLast: true)
    rig.run(30)
    #expect(next.answer == "\(rig.counter)")
  }

  @Test("a turn with more answers than are kept ends when a blocking write has passed it")
  func overtakenWithoutAnswers() {
    for _ in 0...64 {
      home.query(read, turn: 1)
      rig.run(5)
    }
    home.query("UPDATE counter 0", turn: 2, blocks: true, isLast: true)
    rig.run(5)
    let write = home.query("UPDATE counter 1", turn: 1)
    rig.run(5)
    #expect(write.answer?.hasPrefix("failed: a script that could not wait") == true)
    #expect(rig.counter == 0)
  }

  @Test("a silent host loses its turn to a game loop, and its late write does not run")
  func expiry() {
    far.query(read, turn: 1)
    rig.run(50)
    far.isCut = true
    let (late, next) = (far.query("UPDATE counter 5", turn: 1), home.query(read, turn: 1, blocks: true, isLast: true))
    rig.run(3_100)
    #expect(next.answer == "0")
    far.isCut = false
    rig.run(3_000)
    #expect(late.answer?.hasPrefix("failed: the script has lost its turn") == true)
    #expect(rig.counter == 0)
  }

  @Test("a script that can wait leaves the turn to a slow script or a stalled host", arguments: [false, true])
  func slowTurn(isStalled: Bool) {
    far.query(read, turn: 1)
    rig.run(50)
    far.isCut = isStalled
    let next = home.query(read, turn: 1, isLast: true)
    rig.run(isStalled ? 7_000 : 50_000)
    far.isCut = false
    let write = far.query("UPDATE counter 5", turn: 1, isLast: true)
    rig.run(3_000)
    #expect([write.answer, next.answer] == ["5", "5"])
  }

  @Test("a dead host's turn ends with its stream")
  func deadHost() {
    far.query(read, turn: 1)
    rig.run(50)
    far.isCut = true
    let next = home.query(read, turn: 1, isLast: true)
    rig.run(10_100)
    #expect(next.answer == "0")
  }

  @Test("a crashed map-server's turn ends at once, and its waiting statements do not run")
  func crash() {
    far.query(read, turn: 1)
    far.query("UPDATE counter 5", turn: 2)
    rig.run(50)
    far.crashMapServer()
    let next = home.query(read, turn: 1)
    rig.run(30)
    #expect(next.answer == "0")
  }

  @Test("of two slow scripts that need each other's tables, the younger ends")
  func deadlock() {
    far.query("SELECT 1 FROM a", turn: 1)
    rig.run(1_100)
    home.query("SELECT 1 FROM b", turn: 1)
    rig.run(10)
    let (older, younger) = (far.query("DELETE FROM b", turn: 1), home.query("DELETE FROM a", turn: 1))
    rig.run(100)
    #expect(older.answer == "0")
    #expect(younger.answer?.hasPrefix("failed") == true)
  }

  @Test("a write whose answer is lost with home's restart is not repeated", arguments: [false, true])
  func restart(blocks: Bool) {
    let call = far.query("DELETE FROM votes WHERE secret = 1", turn: 1, blocks: blocks)
    home.isCut = true
    rig.run(100)
    home.isCut = false
    home.start()
    rig.run(3_000)
    #expect(call.answer?.hasPrefix("unknown") == true)
    #expect(rig.count("DELETE FROM votes WHERE secret = 1") == 1)
    let problem = "DELETE on votes by the script Npc may or may not have run: the connection to home was lost"
    #expect(far.problems == (blocks ? [problem] : []))
  }

  @Test("scripts keep the map-server's code page after a restart of the proxy")
  func codePage() {
    far.mysql("SET NAMES gbk")
    rig.run(1_100)
    far.start()
    let call = far.query(read, turn: 1)
    rig.run(100)
    #expect(call.answer == "0")
    #expect(rig.executed.last?.settings == ["SET NAMES gbk"])
  }

  @Test("a new session does not repeat a change of the server")
  func serverSetting() {
    for text in ["SET PERSIST max_connections = 9", read] {
      far.mysql(text)
      rig.run(100)
    }
    #expect(rig.executed.map(\.settings) == [[], []])
  }

  @Test("a script waits for a restarting database, and a blocking one ends at once")
  func outage() {
    rig.isDatabaseDown = true
    let (waiting, blocked) = (far.query("UPDATE counter 5", turn: 1), far.query(read, turn: 2, blocks: true))
    let hidden = volunteer.query(read, turn: 1, blocks: true)
    rig.run(100)
    #expect(blocked.answer == "failed: db.internal refuses")
    #expect(hidden.answer == "failed: the operator's database is not available")
    rig.run(90_000)
    rig.isDatabaseDown = false
    rig.run(1_000)
    #expect(waiting.answer == "5")
  }

  @Test("without home, the game loop waits once, and nothing runs in the host's database")
  func withoutHome() {
    far.isCut = true
    rig.run(4_000)
    let first = far.query(read, turn: 1, blocks: true)
    rig.run(5_050)
    let second = far.query(read, turn: 2, blocks: true)
    rig.run(50)
    #expect([first, second].allSatisfy { $0.answer?.hasPrefix("failed: no bridge") == true })
    #expect(far.blockedSeconds >= 4)
    #expect(rig.executed.isEmpty)
  }

  @Test("a database on another machine is used only until a bridge has answered", arguments: [false, true])
  func remoteDatabase(hasHeardBridge: Bool) {
    (far.hasRemoteDatabase, far.isCut) = (true, !hasHeardBridge)
    far.start()
    rig.run(2_000)
    far.isCut = true
    rig.run(4_000)
    far.query(read, turn: 1)
    rig.run(100)
    #expect(rig.executed.map(\.host) == (hasHeardBridge ? [] : [1]))
  }

  @Test("a starting map-server waits for home without limit")
  func loading() {
    (far.user.isLoading, far.isCut) = (true, true)
    let call = far.query(read, turn: 1, blocks: true)
    rig.run(40_000)
    #expect(far.problems.map { $0.hasPrefix("a start-up query is waiting") } == [true])
    far.isCut = false
    rig.run(2_000)
    #expect(call.answer == "0")
  }

  @Test("a statement larger than the window arrives once over a lossy link")
  func large() {
    let text = "SELECT '\(String(repeating: "x", count: 600_000))' FROM t"
    let call = far.query(text, turn: 1)
    far.isCut = true
    rig.run(1_500)
    far.isCut = false
    rig.run(5_000)
    #expect(call.answer == "0")
    #expect(rig.count(text) == 1)
  }

  @Test("home runs only what it has built itself for a volunteer")
  func volunteers() {
    rig.approved["select last_insert_id();"] = "SELECT LAST_INSERT_ID()"
    for text in ["SET NAMES gbk, @x = evil()", "SET sql_mode = 'ANSI'", read, "select last_insert_id();"] {
      volunteer.query(text, turn: 1)
      rig.run(50)
    }
    let refused = volunteer.query("DELETE FROM login", turn: 1)
    rig.run(50)
    let atHome = rig.executed.filter { $0.host == 0 }
    #expect(atHome.map(\.text) == ["SELECT rebuilt FROM counter", "SELECT LAST_INSERT_ID()"])
    #expect(atHome.allSatisfy { $0.settings == ["SET NAMES gbk"] })
    #expect(refused.answer == "refused: not approved")
  }

  @Test(
    "a host without approved SQL delays nobody",
    arguments: ["SELECT LAST_INSERT_ID()", "SELECT ROW_COUNT()", "SELECT FOUND_ROWS()", partyLookUp])
  func unapproved(text: String) {
    rig.approved = [TurnTests.partyLookUp: TurnTests.partyLookUp]
    let calls = (1...20).map { volunteer.query(text, turn: $0) }
    rig.run(25)
    let logout = home.query(read, turn: 1, blocks: true, isLast: true)
    rig.run(5)
    #expect(logout.answer == "0")
    rig.run(100)
    #expect(calls.allSatisfy { $0.answer == (text == TurnTests.partyLookUp ? "0" : "refused: not approved") })
  }

  @Test("rAthena's look-up of a party neither ends a volunteer's turn nor keeps it from beginning")
  func lookUpInTurn() {
    rig.approved[TurnTests.partyLookUp] = TurnTests.partyLookUp
    for text in [TurnTests.partyLookUp, TurnTests.partyLookUp, read, TurnTests.partyLookUp, read] {
      let call = volunteer.query(text, turn: 1)
      rig.run(50)
      #expect(call.answer == "0")
    }
    let other = home.query(read, turn: 1, isLast: true)
    rig.run(50)
    #expect(other.answer == nil)
  }

  @Test("a volunteer cannot keep the database to itself", arguments: [false, true])
  func greed(blocks: Bool) {
    func ask(_ turn: UInt32) { volunteer.query(read, turn: turn, blocks: blocks) { if $0 == "0" { ask(turn) } } }
    for turn in 1...UInt32(20) { ask(turn) }
    rig.run(100)
    let calls = (1...20).map { home.query(read, turn: $0, isLast: true) }
    rig.run(3_200)
    #expect(calls.allSatisfy { $0.answer == "0" })
  }

  @Test("the turn of a MySQL connection lasts until the map-server sleeps")
  func implicitTurn() {
    far.isProcessAsleep = false
    far.mysql(read)
    rig.run(30)
    let other = home.query(read, turn: 1)
    rig.run(150)
    far.mysql("UPDATE counter 1")
    far.isProcessAsleep = true
    rig.run(70)
    #expect(other.answer == "1")
  }

  @Test("the MySQL connections of a standby read, but do not write")
  func standby() {
    far.user.hasOwnedShard = false
    for text in ["UPDATE counter 1", "SET STATEMENT sql_mode = 0 FOR UPDATE counter 1", "SET GLOBAL a = 1", read] {
      far.mysql(text)
      rig.run(50)
      #expect(far.mysqlReplies.count == 1)
    }
    #expect(rig.executed.map(\.text) == [read])
  }

  @Test("only a map-server that has owned its shard writes log rows", arguments: [false, true])
  func logRows(hasOwnedShard: Bool) {
    let insert = "INSERT INTO picklog VALUES (1)"
    far.user.hasOwnedShard = hasOwnedShard
    far.connectToLogs()
    rig.run(50)
    far.mysql(insert)
    rig.run(50)
    #expect(far.mysqlReplies.count == 1)
    #expect(rig.executed.map(\.text).contains(insert) == hasOwnedShard)
  }

  @Test("rAthena's own writes wait in order for a locked table, while the game goes on")
  func delayedWrites() {
    rig.locked = "mapreg"
    let writes = (1...3).map { "UPDATE mapreg SET value = \($0)" }
    for text in writes {
      home.mysql(text)
      rig.run(text == writes[0] ? 550 : 0)
      #expect(home.mysqlReplies.map { $0[4] } == [0])
    }
    rig.locked = nil
    rig.run(200)
    #expect(rig.executed.map(\.text) == writes)
  }

  @Test("a program without the token is turned away")
  func stranger() throws {
    let (proxy, socket) = (try #require(home.proxy), RigSocket())
    SizedFrames.framed([1] + "secreT".utf8).withUnsafeBytes(proxy.acceptExtension(socket).received)
    #expect(socket.isClosed)
  }
}
