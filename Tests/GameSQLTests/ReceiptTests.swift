import GameSQL
import Testing
import Wire

@Suite("Scripts that cannot wait, and run again after a crash")
struct ReceiptTests {
  /// What the extension adds to its statements.
  private final class Server {
    private let rig: Rig
    let host: RigHost
    var mark = RunMark()
    private var turn: UInt32 = 1

    /// - Parameter restored: `mark.time` at the last checkpoint that the replicas have.
    init(_ rig: Rig, host: Int, restored: UInt64 = 0) {
      (self.rig, self.host) = (rig, rig.hosts[host])
      (mark.author, mark.restoredTime, mark.needsReceipt) = (rig.chance.next(), restored, true)
    }

    @discardableResult
    func ask(_ text: String) -> String? {
      mark.time = 1_800_000_000_000_000 + rig.now * 1_000
      let call = host.query(text, turn: turn, blocks: true, mark: mark)
      rig.run(50)
      return call.answer
    }

    /// One whole run of a script.
    func run(_ texts: String...) {
      for text in texts { ask(text) }
      host.release(turn)
      turn += 1
      rig.run(50)
    }

    /// Returns the successor.
    func crash(to next: Int, restored: UInt64 = 1) -> Server {
      host.crashMapServer()
      rig.run(50)
      let successor = Server(rig, host: next, restored: restored)
      successor.mark.doubtsRecords = host === rig.hosts[3]
      return successor
    }
  }

  private let rig = Rig()
  private let read = "SELECT n FROM counter"
  private let write = "INSERT INTO wars VALUES (1)"
  private let other = "DELETE FROM sieges"

  @Test("the successor makes only the writes that the crash has cut off", arguments: [(0, 1), (1, 0), (1, 2), (3, 1)])
  func halfway(from: Int, to: Int) {
    rig.approved[write] = write
    let first = Server(rig, host: from)
    for _ in 0..<2 { first.ask(write) }
    let second = first.crash(to: to)
    second.run(write, write, write, other)
    #expect([rig.count(write), rig.count(other)] == [3, 1])
  }

  @Test("the successor gets the same answers, and the same id")
  func sameAnswers() {
    let first = Server(rig, host: 1)
    first.run(read, "UPDATE counter 1", write, "DELETE two rows", "SELECT ROW_COUNT()", read)
    rig.counter = 9
    let second = first.crash(to: 2)
    #expect([read, "UPDATE counter 1", write, "DELETE two rows"].map(second.ask) == ["0", "1", "1", ""])
    second.ask("SELECT row_count ( ) + ROW_COUNT(), 'ROW_COUNT()', row_count")
    #expect(rig.executed.last?.text == "SELECT (2) + (2), 'ROW_COUNT()', row_count")
    #expect(second.ask(read) == "9")
    #expect(rig.counter == 9)
    #expect(rig.count("DO LAST_INSERT_ID(7)") == 1)
  }

  @Test("a run that has only read reads again")
  func onlyReads() {
    let first = Server(rig, host: 1)
    first.run(read)
    rig.counter = 9
    #expect(first.crash(to: 2).ask(read) == "9")
  }

  @Test("a write that is still running at the crash counts", arguments: ["INSERT INTO slow VALUES (1)", "CALL slow()"])
  func underWay(text: String) {
    let first = Server(rig, host: 1)
    rig.locked = "slow"
    first.ask(text)
    let second = first.crash(to: 2)
    second.ask(text)
    rig.run(2_000)
    rig.locked = nil
    rig.run(500)
    #expect(rig.count(text) == 1)
  }

  @Test("a second crash repeats nothing either")
  func twice() {
    let first = Server(rig, host: 0)
    first.run(write)
    let second = first.crash(to: 1)
    second.run(write, other)
    second.crash(to: 2).run(write, other)
    #expect([rig.count(write), rig.count(other)] == [1, 1])
  }

  @Test("the next home has the receipts of a shard that has failed together with home", arguments: [1, 2])
  func homeFails(successor: Int) {
    let rig = Rig(hasFailover: true)
    let texts = [read, write, "BEGIN", other]
    let first = Server(rig, host: 0)
    for text in texts { first.ask(text) }
    (first.host.isCut, rig.counter) = (true, 9)
    rig.changeHome(to: 1)
    let second = first.crash(to: successor)
    #expect(texts.map(second.ask) == ["0", "0", "9", "9"])
    // The crash has rolled the transaction back.
    #expect([rig.count(write), rig.count(other)] == [1, 2])
  }

  enum Difference: CaseIterable { case replicated, caughtUp, source, minute, shard, sameServer, couldWait }

  @Test("a write that is no repetition runs", arguments: Difference.allCases)
  func newWrite(difference: Difference) {
    let first = Server(rig, host: 1, restored: 1)
    first.mark.needsReceipt = difference != .couldWait
    first.run(write)
    let second = difference == .sameServer ? first : first.crash(to: 2)
    switch difference {
    case .replicated: second.mark.restoredTime = first.mark.time
    case .caughtUp: second.mark.restoredTime = 0
    case .source: second.mark.source = 5
    case .minute: second.mark.minute = 61
    case .shard: moveToOtherShard(second)
    case .sameServer, .couldWait: break
    }
    second.run(write)
    #expect(rig.count(write) == 2)
  }

  @Test(
    "only the clock may differ",
    arguments: [
      ("1800000000, '2027-01-15 07:59:59'", "1800000020, '2027-01-15 08:00:19'", true), ("'it\\'s'", "\"it's\"", true),
      ("1800000000", "1800000100", false), ("150001", "150002", false), ("1, 23", "12, 3", false),
      ("1000000001", "1000000002", false), ("'10:20'", "'10:21'", false),
    ])
  func values(before: String, after: String, isSame: Bool) {
    let first = Server(rig, host: 1)
    first.run("INSERT INTO wars VALUES (\(before))")
    rig.run(20_000)
    first.crash(to: 2).run("INSERT INTO wars VALUES (\(after))")
    #expect(rig.executed.count { $0.text.hasPrefix("INSERT") } == (isSame ? 1 : 2))
  }

  @Test("a transaction that the crash has rolled back runs again", arguments: [false, true])
  func transaction(isCommitted: Bool) {
    let first = Server(rig, host: 1)
    for text in ["BEGIN", write] + (isCommitted ? ["COMMIT"] : []) { first.ask(text) }
    first.crash(to: 2).run("BEGIN", write, "COMMIT")
    #expect([rig.count("BEGIN"), rig.count(write)] == [2, isCommitted ? 1 : 2])
  }

  @Test("a temporary table is filled again")
  func temporaryTable() {
    let (create, fill) = ("CREATE TEMPORARY TABLE scratch (n INT)", "INSERT INTO scratch VALUES (1)")
    let first = Server(rig, host: 1)
    first.run(create, fill, write)
    first.crash(to: 2).run(create, fill, write)
    #expect([create, fill, write].map(rig.count) == [2, 2, 1])
  }

  @Test("another shard that takes over the world's clock repeats no write of that minute", arguments: [60, 61])
  func newLeader(minute: UInt64) {
    let first = Server(rig, host: 1)
    first.mark.minute = 60
    first.run(write)
    let second = first.crash(to: 2, restored: 0)
    moveToOtherShard(second)
    second.mark.minute = minute
    second.run(write)
    #expect(rig.count(write) == (minute == 60 ? 1 : 2))
  }

  @Test("class 0 takes over only a volunteer's real changes, and only in that shard")
  func volunteer() {
    for text in [read, write, other] { rig.approved[text] = text }
    let first = Server(rig, host: 3)
    first.mark.minute = 60
    first.run(read, other, write)
    rig.counter = 9
    let (successor, leader) = (first.crash(to: 1), Server(rig, host: 2))
    moveToOtherShard(leader)
    leader.mark.minute = 60
    leader.run(write)
    #expect(successor.ask(read) == "9")
    successor.run(other)
    #expect([rig.count(other), rig.count(write)] == [2, 2])
  }

  @Test("home checks the statements of a script that class 0 continues for a volunteer")
  func continuedScript() {
    rig.approved[write] = write
    Server(rig, host: 1).run("mesh-volunteer " + write, "mesh-volunteer " + other)
    #expect([rig.count(write), rig.count(other), rig.count("mesh-volunteer " + other)] == [1, 0, 0])
  }

  @Test("a volunteer cannot make class 0 skip a write by the receipt of an earlier owner", arguments: [false, true])
  func earlierOwner(isRedeemed: Bool) {
    rig.approved[write] = write
    let first = Server(rig, host: 1)
    first.run(write)
    let second = first.crash(to: 3)
    if isRedeemed { second.run(write) }
    let third = second.crash(to: 2)
    third.run(write)
    #expect(rig.count(write) == 2)
  }

  @Test("a volunteer's receipt counts neither for the world's clock nor at a later failover", arguments: [false, true])
  func beyondItsRecords(isClock: Bool) {
    rig.approved[write] = write
    let first = Server(rig, host: 3)
    first.mark.minute = isClock ? 60 : 0
    first.run(write)
    let asker = isClock ? first.crash(to: 1) : first.crash(to: 1).crash(to: 2)
    asker.mark.minute = first.mark.minute
    asker.run(write)
    #expect(rig.count(write) == 2)
  }

  @Test("the oldest receipts make room")
  func limit() {
    let first = Server(rig, host: 3)
    // Each number that may be a time takes 8 bytes.
    rig.approved = [write: write, other: other + " WHERE at IN (0\(String(repeating: ",1800000000", count: 4_096)))"]
    first.run(write)
    for _ in 0..<32 { first.run(other) }
    first.crash(to: 1).run(write)
    #expect(rig.count(write) == 2)
  }

  private func moveToOtherShard(_ server: Server) {
    var user = ProxyUser(number: 1, shard: ShardID(rawValue: 2), token: "secret")
    (user.isLoading, user.hasOwnedShard) = (false, true)
    server.host.user = user
  }
}
