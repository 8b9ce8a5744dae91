import GameSQL
import Testing

@Suite("A planned move of home")
struct MoveTests {
  private let rig: Rig = Rig(hasFailover: true)
  private let write: String = "INSERT INTO wars VALUES (1)"

  /// As the node does it.
  private func move(to next: Int) {
    let old = rig.hosts[rig.home ?? 0]
    old.drains = []
    old.proxy?.obey(.drain)
    for _ in 0..<13_000 where old.drains.isEmpty { rig.run(1) }
    rig.changeHome(to: next)
  }

  /// One script after the other reads the counter and writes the next number.
  private func count(on host: RigHost, turn: UInt32, blocks: Bool) {
    guard turn > 0 else { return }
    host.query("SELECT n FROM counter", turn: turn, blocks: blocks) { value in
      guard let number = Int(value) else { return }
      host.query("UPDATE counter \(number + 1)", turn: turn, blocks: blocks, isLast: true) { _ in
        rig.after(150) { count(on: host, turn: turn - 1, blocks: blocks) }
      }
    }
  }

  @Test(
    "no script fails, and each write happens once", arguments: [0, 15, 30, 70, 110, 190] as [UInt64], [false, true])
  func underLoad(delay: UInt64, blocks: Bool) {
    for host in rig.hosts.prefix(3) { count(on: host, turn: 30, blocks: blocks) }
    for next in [1, 0] {
      rig.run(1_000 + delay)
      move(to: next)
    }
    rig.run(20_000)
    #expect(rig.hosts.flatMap(\.problems) == [])
    #expect(rig.hosts.flatMap(\.drains) == [true, true])
    #expect(rig.counter == 90)
  }

  @Test("a game loop is served while its other script has a turn")
  func blockedBesideTurn() {
    let host = rig.hosts[2]
    host.query("SELECT n FROM counter", turn: 1)
    rig.hosts[0].proxy?.obey(.drain)
    rig.run(200)
    let (waiting, blocking) = (host.query(write, turn: 2), host.query(write, turn: 3, blocks: true, isLast: true))
    rig.run(200)
    #expect(blocking.answer == "0" && rig.hosts[0].drains.isEmpty)
    host.release(1)
    rig.run(200)
    #expect(waiting.answer == nil && rig.hosts[0].drains == [true])
  }

  @Test("scripts go on if home does not move after all", arguments: [0, 1])
  func abandoned(host: Int) {
    rig.hosts[0].proxy?.obey(.drain)
    rig.run(200)
    let call = rig.hosts[host].query(write, turn: 1, isLast: true)
    rig.run(4_000)
    #expect(call.wasSlow && call.answer == nil)
    rig.run(3_000)
    #expect(call.answer == "0")
  }

  @Test("a locked table or a silent host does not prevent the move", arguments: [false, true])
  func incomplete(isLocked: Bool) {
    (rig.locked, rig.hosts[3].isCut) = (isLocked ? "wars" : nil, !isLocked)
    rig.hosts[0].query(write, turn: 1, isLast: true)
    move(to: 1)
    #expect(rig.hosts[0].drains == [false])
  }
}
