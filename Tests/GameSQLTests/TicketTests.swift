import GameSQL
import Testing
import Wire

extension RunMark {
  static func ticket(_ source: UInt64, attempt: UInt64) -> RunMark {
    var mark = RunMark()
    (mark.source, mark.author, mark.restoredTime) = (source, attempt, attempt > 1 ? 1 : 0)
    (mark.needsReceipt, mark.isTicket) = (true, true)
    return mark
  }
}

@Suite("Scripts that wait, and send a lost turn again")
struct TicketTests {
  /// Does what the extension does.
  private final class Script {
    private let rig: Rig
    private let host: RigHost
    private let number: UInt32
    let texts: [String]
    private(set) var attempt: UInt32 = 1
    /// What each statement has got in the latest attempt that has reached it.
    private(set) var answers: [Int: String] = [:]
    private(set) var isDone: Bool = false

    init(_ rig: Rig, host: Int, number: UInt32, _ texts: [String]) {
      (self.rig, self.host, self.number, self.texts) = (rig, rig.hosts[host], number, texts)
      for text in texts { rig.approved[text] = text }
      send(0)
    }

    private func send(_ step: Int) {
      let (turn, isLast) = (number << 16 | attempt, step == texts.count - 1)
      let mark: RunMark = .ticket(UInt64(number) << 32 | UInt64(step), attempt: UInt64(attempt))
      host.query(texts[step], turn: turn, isLast: isLast, mark: mark) { [self] answer in
        if answer.hasPrefix("failed") || answer.hasPrefix("unknown") {
          host.release(turn)
          attempt += 1
          return rig.after(500) { self.send(0) }
        }
        answers[step] = answer
        if isLast { isDone = true } else { send(step + 1) }
      }
    }
  }

  private let rig: Rig = Rig()
  private let read: String = "SELECT n FROM counter"
  private let write: String = "INSERT INTO sales VALUES (1)"

  @Test("each write runs once, whatever fails and for however long", arguments: 1...24)
  func purchases(seed: Int) {
    let rig = Rig(seed: UInt64(seed), hasFailover: seed % 2 == 0)
    var scripts: [Script] = []
    for _ in 0..<6 {
      for _ in 0..<5 {
        let number = UInt32(scripts.count + 1)
        let texts = [read, "INSERT INTO sales VALUES (\(number))", "INSERT INTO bills VALUES (\(number))"]
        scripts.append(Script(rig, host: rig.chance.below(4), number: number, texts))
        rig.run(UInt64(rig.chance.below(90)))
      }
      let (home, other) = (rig.hosts[rig.home ?? 0], rig.hosts[rig.chance.below(4)])
      switch rig.chance.below(5) {
      case 0: rig.locked = ""
      case 1: rig.isDatabaseDown = true
      case 2: other.isCut = true
      case 3: other.restartProxy()
      default:
        (home.isCut, rig.locked) = (true, rig.chance.below(2) == 0 ? "bills" : nil)
        rig.run(50)
        if rig.hasFailover { rig.changeHome(to: ((rig.home ?? 0) + 1) % 3) }
        home.restartProxy()
      }
      rig.run([200, 4_000, 90_000][rig.chance.below(3)])
      (rig.locked, rig.isDatabaseDown, home.isCut, other.isCut) = (nil, false, false, false)
      rig.run(UInt64(rig.chance.below(12_000)))
    }
    rig.run(30_000)
    #expect(scripts.filter { !$0.isDone }.map(\.texts) == [])
    #expect(scripts.flatMap { $0.texts.dropFirst() }.filter { rig.count($0) != 1 } == [])
    #expect(rig.hosts.flatMap(\.problems) == [])
  }

  @Test("after home has lost its memory, a turn gets the answers that it had before its write", arguments: [1, 3])
  func earlierAnswers(host: Int) {
    let script = Script(rig, host: host, number: 1, [read, "UPDATE counter 5", read])
    while rig.counter == 0 { rig.run(1) }
    rig.hosts[0].restartProxy()
    rig.run(5_000)
    #expect(script.attempt == 2)
    #expect(script.answers == [0: "0", 1: "5", 2: "5"])
    #expect(rig.count("UPDATE counter 5") == 1)
  }

  @Test("a first attempt that arrives after the successor's does not run, on whatever shard", arguments: [false, true])
  func lateOriginal(isForgotten: Bool) {
    rig.hosts[2].query(write, turn: 1, isLast: true, mark: .ticket(1, attempt: 2))
    rig.run(100)
    if isForgotten { rig.hosts[0].restartProxy() } else { rig.receipts = [:] }
    var user = ProxyUser(number: 1, shard: ShardID(rawValue: 2), token: "secret")
    (user.isLoading, user.hasOwnedShard) = (false, true)
    rig.hosts[0].user = user
    let late = rig.hosts[0].query(write, turn: 1, isLast: true, mark: .ticket(1, attempt: 1))
    rig.run(100)
    #expect(late.answer == "0" && rig.count(write) == 1)
  }

  @Test("a write whose connection breaks gets the database's error each time, and a read is asked again")
  func brokenConnection() {
    rig.ending = (write, .lost("the database has crashed"))
    let answers: [String?] = (1...2).map { attempt in
      let call = rig.hosts[1].query(write, turn: 1, isLast: true, mark: .ticket(1, attempt: UInt64(attempt)))
      rig.run(100)
      return call.answer
    }
    #expect(answers == ["error 2013", "error 2013"] && rig.count(write) == 1)
    rig.ending = (read, .lost("the database has crashed"))
    let script = Script(rig, host: 1, number: 2, [read])
    rig.run(1_000)
    #expect(script.attempt == 2 && script.answers == [0: "0"])
  }

  @Test("class 0 takes a volunteer's write, but never its reads")
  func otherClass() {
    _ = Script(rig, host: 3, number: 0, [read, write])
    rig.run(200)
    rig.counter = 9
    rig.hosts[0].restartProxy()
    let calls: [RigHost.Call] = [read, write].enumerated().map { step, text in
      defer { rig.run(50) }
      return rig.hosts[0].query(text, turn: 1, mark: .ticket(UInt64(step), attempt: 2))
    }
    #expect(calls[0].answer == "9" && rig.count(write) == 1)
  }

  @Test("a volunteer waits while home cannot judge its statement")
  func lateApproval() {
    let script = Script(rig, host: 3, number: 1, [write])
    (rig.approved, rig.isApprovalLate) = ([:], true)
    rig.run(2_000)
    rig.approved[write] = write
    rig.run(1_000)
    #expect(script.answers == [0: "0"] && rig.count(write) == 1)
  }

  @Test("two long turns of a volunteer do not end each other forever")
  func longTurns() {
    let scripts: [Script] = (1...2).map { Script(rig, host: 3, number: $0, Array(repeating: read, count: 100)) }
    rig.run(20_000)
    #expect(scripts.map(\.isDone) == [true, true])
  }

  @Test("a former home passes its waiting scripts on to the next")
  func formerHome() {
    let rig = Rig(hasFailover: true)
    rig.isDatabaseDown = true
    let script = Script(rig, host: 0, number: 1, [write])
    rig.run(1_000)
    rig.changeHome(to: 1)
    rig.run(15_000)
    #expect(script.isDone && rig.executed.filter { $0.text == write }.map(\.host) == [1])
  }

  @Test("old receipts are deleted once, some minutes after a write")
  func sweep() {
    _ = Script(rig, host: 0, number: 1, [write])
    let sweeps: [Int] = [590_000, 20_000, 610_000].map { span in
      rig.run(UInt64(span))
      return rig.executed.count { $0.text.hasPrefix("DELETE FROM p2p_receipts") }
    }
    #expect(sweeps == [0, 1, 1])
  }
}
