import NodeCore
import Testing
import Wire

@Suite struct HostTroublesTests {
  private let voter: HostID = HostID(rawValue: 1)
  private let sick: HostID = HostID(rawValue: 2)
  private let other: HostID = HostID(rawValue: 3)
  private var troubles: HostTroubles = HostTroubles()

  private func second(_ count: UInt64) -> Now { Now(monotonic: Nanoseconds.seconds(count), wall: 0) }

  @Test mutating func onlyAVoterIsBelievedAboutOthers() {
    let report = TroubleReport([HostTrouble(109, at: sick), HostTrouble(21, at: other)])
    troubles.note(report, from: sick, isVoter: false, now: second(1))
    #expect(troubles.all == [HostTrouble(109, at: sick)])
    troubles.note(report, from: voter, isVoter: true, now: second(1))
    #expect(troubles.all == report.troubles)
  }

  @Test mutating func aVoterPassesOnFirstHandWordUntilItIsOld() {
    let many: [HostTrouble] = (1...20).map { HostTrouble($0, at: sick) }
    troubles.note(TroubleReport([HostTrouble(21, at: other)] + many), from: sick, isVoter: true, now: second(1))
    #expect(troubles.report([], of: voter, isVoter: false, now: second(1)) == nil)
    let passed = [HostTrouble(550, at: voter)] + many.prefix(HostTroubles.limitPerHost)
    #expect(troubles.report([550], of: voter, isVoter: true, now: second(2))?.troubles == passed)
    #expect(troubles.report([], of: voter, isVoter: true, now: second(4))?.troubles == [])
    #expect(troubles.report([], of: voter, isVoter: true, now: second(5)) == nil && troubles.all == [])
  }

  @Test func aReportHasALimitAndReadsBack() throws {
    let report = TroubleReport((1...200).map { HostTrouble($0, at: sick) })
    let bytes = try #require(StewardMessage.troubles(report).encoded())
    var read: TroubleReport?
    if case .troubles(let found) = try bytes.withUnsafeBytes({ try StewardMessage($0) }) { read = found }
    #expect(read == report && report.troubles.count == TroubleReport.limit)
  }
}
