import Monitoring
import Testing

struct PollPaceTests {
  private func turns(of pace: inout PollPace, seconds: Double) -> Int {
    (0..<Int(seconds / PollPace.step)).count { _ in pace.takeTurn() }
  }

  @Test func aCalmNodeIsAskedEveryFiveSeconds() {
    var pace = PollPace()
    _ = turns(of: &pace, seconds: 60)
    #expect((120...125).contains(turns(of: &pace, seconds: 600)))
  }

  @Test func afterActivityNoStepIsSkippedUntilAnAlertCanBeRaised() {
    var pace = PollPace()
    _ = turns(of: &pace, seconds: 61)
    pace.noteActivity()
    let seconds: Double = AlertTracker.raiseAfter + 1
    #expect(turns(of: &pace, seconds: seconds) == Int(seconds / PollPace.step))
  }
}
