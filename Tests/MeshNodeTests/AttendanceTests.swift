import NodeRuntime
import Testing
import Wire

struct AttendanceTests {
  private let hosts = (1...4).map { HostID(rawValue: $0) }
  private let day: UInt64 = 86_400

  /// Looks every half minute; `away` are not there.
  private func pass(_ attendance: inout Attendance, from: UInt64, days: UInt64, away: Set<Int>) {
    for time in stride(from: from * day, through: (from + days) * day, by: 30) {
      let seen = hosts.indices.map { (host: hosts[$0], isThere: !away.contains($0)) }
      attendance.look(at: seen, monotonic: time * 1_000_000_000)
    }
  }

  @Test func whoIsAwayForTwoDaysOfAMonthIsNotThereForNinetyFivePercent() throws {
    var attendance = Attendance()
    pass(&attendance, from: 0, days: 1, away: [3])
    #expect(attendance.uptimes == [hosts[3]: 967])
    pass(&attendance, from: 1, days: 1, away: [3])
    let uptime = try #require(attendance.uptimes[hosts[3]])
    #expect(uptime < 950 && uptime > 930)
    // It is kept over a restart, and fades.
    attendance = try #require(Attendance(attendance.encoded))
    #expect(attendance.uptimes[hosts[3]] == uptime)
    pass(&attendance, from: 2, days: 30, away: [])
    #expect(try #require(attendance.uptimes[hosts[3]]) > 970)
    #expect(Attendance(attendance.encoded.dropLast()) == nil)
  }

  @Test func aMeshThatRestsAndAHostThatIsCutOffBlameNobody() {
    var attendance = Attendance()
    pass(&attendance, from: 0, days: 1, away: [1, 2, 3])
    pass(&attendance, from: 1, days: 1, away: [2, 3])
    #expect(attendance.uptimes.isEmpty)
    // Nor does the time in which this process did not run.
    let seen = hosts.indices.map { (host: hosts[$0], isThere: $0 != 3) }
    attendance.look(at: seen, monotonic: 9 * day * 1_000_000_000)
    #expect(attendance.uptimes.isEmpty)
  }
}
