import HomeFailover
import Testing
import Wire

/// The primary of term 2 has crashed, and owns `@bridge` again.
struct SoleServerTests {
  @Test(arguments: [
    ("2-1-40", false, true), ("2-1-60", false, true), ("2-1-50,3-2-1", false, false), ("2-1-50", true, false),
  ])
  func itGoesOnOnlyIfNobodyElseCanAndNoTermHasFollowed(replicated: String, canOthersServe: Bool, goesOn: Bool) throws {
    let (own, others) = (HostID(rawValue: 1), [HostID(rawValue: 2), HostID(rawValue: 3)])
    let crashed = SealedLog(try #require(LogPosition("2-1-50")), isExact: false)
    var replica = HomeReplica(own: own, others: others, promise: Promise(epoch: 1, term: 3, owner: own))
    for input: ReplicaInput in [.canServe(true), .databaseUp, .owner(epoch: 2)] { _ = replica.handle(input, now: 0) }
    let log = SealedLog(try #require(LogPosition(replicated)), isExact: true)
    let vote = ReplicaReport(promise: replica.promise, state: .sealed(log), canServe: canOthersServe)
    for host in others { _ = replica.handle(.report(vote, from: host), now: 0) }
    let effects = replica.handle(.sealed(crashed), now: 0)
    #expect(effects.contains(.promote(term: 4, crashed)) == goesOn)
  }
}
