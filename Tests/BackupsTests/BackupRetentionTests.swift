import Backups
import Control
import Testing

@Suite struct BackupRetentionTests {
  private static let firstDay: Int = 21_000
  private var kept: [(name: String, entry: BackupRetention.Entry)] = []
  private var names: [String] { kept.map(\.name) }

  /// A backup's name is its day, with the minute for one by hand.
  private mutating func make(day: Int, minute: Int? = nil, keeping retention: BackupRetention = .byAge) {
    let now = Timestamp(seconds: UInt64((BackupRetentionTests.firstDay + day) * 1_440 + (minute ?? 270)) * 60)
    let name: String = "\(day)" + (minute.map { ":\($0)" } ?? "")
    kept.append((name, BackupRetention.Entry(folder: name, at: now, isScheduled: minute == nil)))
    let ranks = retention.ranks(of: kept.map(\.entry), at: now)
    kept.removeAll { ranks[$0.name] == .expired }
  }

  @Test mutating func aWeekOfDaysAndAMonthOfWeeksStay() {
    for day in 0..<120 {
      make(day: day)
      let days = names.compactMap { Int($0) }
      #expect(days.suffix(8) == ArraySlice(max(0, day - 7)...day) && days.count <= 12, "day \(day)")
      #expect(zip(days, days.dropFirst()).allSatisfy { $1 - $0 <= 7 }, "day \(day)")
      #expect((min(day, 25)...31).contains(day - days[0]), "day \(day)")
    }
  }

  @Test(arguments: [BackupRetention.byAge, .days(1), .days(3)])
  mutating func backupsByHandPushOutNoDay(retention: BackupRetention) {
    for day in 0..<40 { make(day: day, keeping: retention) }
    make(day: 40, minute: 10, keeping: retention)
    make(day: 40, keeping: retention)
    let days = names.filter { !$0.contains(":") }
    for minute in 300..<330 { make(day: 40, minute: minute, keeping: retention) }
    let extras = (retention == .byAge ? 323..<330 : 329..<330).map { "40:\($0)" }
    #expect(days.last == "40" && names == days + extras)
    for day in 41..<49 { make(day: day, keeping: retention) }
    #expect(!names.contains { $0.contains(":") })
  }

  @Test(arguments: [(30, true), (400, true), (400, false), (-9_000, false)])
  mutating func aPauseOrAWrongClockCostsLittle(jump: Int, isLasting: Bool) {
    for day in 0...40 { make(day: day) }
    let before = names
    make(day: 40 + jump)
    #expect(names.count >= before.count - 1 && Set(names).isSuperset(of: before.suffix(7)))
    let days = (1...40).map { 40 + $0 + (isLasting ? jump : 0) }
    for day in days { make(day: day) }
    #expect(Set(names).isSuperset(of: days.suffix(8).map { "\($0)" }) && Set(names).isDisjoint(with: before))
  }

  @Test func aScheduleWithAChosenCountKeepsNoWeeks() {
    var schedule = BackupSchedule.standard
    #expect(BackupRetention(schedule) == .byAge)
    schedule.isKeepChosen = true
    #expect(BackupRetention(schedule) == .days(7))
    #expect(BackupRetention(BackupSchedule(minute: 0, folder: "", keep: 14, logs: true, options: nil)) == .days(14))
  }
}
