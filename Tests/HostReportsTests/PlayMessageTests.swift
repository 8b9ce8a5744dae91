import Control
import HostReports
import Testing
import Wire

@Suite struct PlayMessageTests {
  private let door: HostID = HostID(rawValue: 1)
  private let silentDoor: HostID = HostID(rawValue: 2)

  private func report(_ milliseconds: [UInt32: UInt32]) throws -> DrillAnswers.Report {
    var report = DrillAnswers.Report()
    report.milliseconds = milliseconds
    return try #require(DrillAnswers.Report(report.bytes))
  }

  @Test func aStandbyInquirySurvivesTheLink() {
    let inquiry = StandbyInquiry(.notComing, peer: door, shard: ShardID(rawValue: 7))
    #expect(StandbyInquiry(bytes: inquiry.bytes) == inquiry)
    #expect(StandbyInquiry(bytes: inquiry.bytes.dropLast()) == nil)
    #expect(StandbyInquiry(bytes: [3] + inquiry.bytes.dropFirst()) == nil)
  }

  @Test func aDrillWaitsOnlyForPlayersWhoseDoorReports() throws {
    // Player 4 is at a door that does not report, player 5 has left, and player 6 is on another shard.
    let doors: [UInt32: HostID] = [1: door, 2: door, 3: door, 4: silentDoor, 6: door]
    var answers = DrillAnswers(accounts: 1...5)
    answers.note(try report([:]), from: door) { doors[$0] }
    #expect(answers.silence { doors[$0] } == DrillReport.Silence(seconds: [], unanswered: 3))
    answers.note(try report([1: 6_000, 2: 2_500, 4: 9_000, 6: 9_000]), from: door) { doors[$0] }
    #expect(answers.silence { doors[$0] }.unanswered == 1)
    // The second time of player 1 belongs to a later change of shard.
    answers.note(try report([1: 20_000, 3: 3_000]), from: door) { doors[$0] }
    let silence = answers.silence { doors[$0] }
    #expect(silence.measured == 3 && silence.unanswered == 0)
    #expect(silence.medianSeconds == 3 && silence.longestSeconds == 6)
  }

  @Test func aCutReportIsRejected() throws {
    #expect(DrillAnswers.Report(try report([1: 5]).bytes.dropLast()) == nil)
  }
}
