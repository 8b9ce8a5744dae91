import HomeFailover
import Testing
import Wire

/// A new owner whose database has needed ten seconds to catch up.
struct CatchUpTests {
  private let own = HostID(rawValue: 1)
  private let others = [HostID(rawValue: 2), HostID(rawValue: 3)]
  private let best: SealedLog
  private var replica: HomeReplica

  init() throws {
    best = SealedLog(try #require(LogPosition("1-2-90")), isExact: true)
    replica = HomeReplica(own: own, others: others, promise: Promise(epoch: 1, term: 1, owner: others[0]))
    let behind = SealedLog(try #require(LogPosition("1-2-10")), isExact: true)
    for input: ReplicaInput in [.canServe(true), .databaseUp, .sealed(behind), .owner(epoch: 2)] {
      _ = replica.handle(input, now: 0)
    }
    for second: UInt64 in 0...10 { _ = hearVotes(at: 1_000 * second) }
  }

  private mutating func hearVotes(at now: UInt64) -> [ReplicaEffect] {
    let vote = ReplicaReport(promise: replica.promise, state: .sealed(best), canServe: true)
    return others.flatMap { replica.handle(.report(vote, from: $0), now: now) }
  }

  private func handsOver(_ effects: [ReplicaEffect]) -> Bool { others.contains { effects.contains(.handOver($0)) } }

  @Test mutating func theOwnerBecomesThePrimary() {
    let effects = replica.handle(.applied(best.position), now: 10_000)
    #expect(effects.contains(.seal) && !handsOver(effects))
    let next = replica.handle(.sealed(best), now: 10_100)
    #expect(next.contains(.promote(term: 2, best)))
  }

  @Test mutating func aSealThatHangsEndsInAHandover() {
    _ = replica.handle(.applied(best.position), now: 10_000)
    let (early, late) = (hearVotes(at: 13_000), hearVotes(at: 14_000))
    #expect(!handsOver(early) && handsOver(late))
  }
}
