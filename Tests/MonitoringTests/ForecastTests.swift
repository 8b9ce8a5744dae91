import Control
import Glibc
import Monitoring
import Testing
import Wire

/// Three hosts of four cores with an evening peak, busier weekends and 8% noise.
private struct SyntheticWeeks {
  var seed: UInt64
  var weeks = 6
  /// CPU use of each host in the busiest hour, at the end of the history.
  var peak = 0.3
  var growthPerWeek = 0.0
  var missingShare = 0.0
  /// Gets the number of hours before the end, from 1.
  var disturb: (Int, inout LoadHour) -> Void = { _, _ in }

  private var end: Int { weeks * 168 }
  var now: Timestamp { moment(Double(end) * 3_600 + 600) }

  /// Without noise, in hours from the start.
  func cpu(at hour: Int) -> Double {
    let daily = 0.6 + 0.4 * cos(Double(hour % 24 - 20) / 24 * 2 * .pi)
    return peak * daily * (hour % 168 >= 120 ? 1 : 0.75) * (1 + growthPerWeek * Double(hour - end) / 168)
  }

  var history: LoadHistory {
    var chance = Chance(seed: seed)
    var history = LoadHistory()
    for hour in 0..<end where !chance.happens(missingShare) {
      func noisy(_ value: Double) -> Float { Float(value * (1 + 0.16 * (chance.unit() - 0.5))) }
      let hosts = (1...3).map {
        LoadHour.Host(id: HostID(rawValue: $0), cpu: noisy(cpu(at: hour)), memory: noisy(0.3), rtt: noisy(0.02))
      }
      var record = LoadHour(
        hour: Int(monday.seconds / 3_600) + hour, players: noisy(cpu(at: hour) * 1_000),
        cores: hosts.reduce(0) { $0 + 4 * $1.cpu! }, memoryBytes: noisy(7e9), hosts: hosts)
      disturb(end - hour, &record)
      history.insert(record)
    }
    return history
  }

  var forecast: ForecastReply { ForecastReply(history, members: (1...3).map { member($0) }, at: now) }
}

private let seeds: [UInt64] = Array(1...8)

struct ForecastTests {
  @Test(arguments: seeds) func aSteadyMeshGetsNoWarning(seed: UInt64) throws {
    let forecast = SyntheticWeeks(seed: seed, weeks: 2 + Int(seed % 7), peak: 0.45, missingShare: 0.1).forecast
    #expect(forecast.ready && forecast.warnings.isEmpty, "\(forecast.warnings.map(\.sentence))")
    let cores = try #require(forecast.outlooks.first { $0.resource == .cores })
    #expect(abs(cores.peak / (0.45 * 12) - 1) < 0.12)
  }

  /// The limit is 85% of 8 cores. The weekend peak is 5.9 cores now, 6.5 in a week and 7.1 in two.
  @Test(arguments: seeds) func growthIsAnnouncedForTheRightEvening(seed: UInt64) throws {
    let weeks = SyntheticWeeks(seed: seed, peak: 0.49, growthPerWeek: 0.105)
    let cores = try #require(weeks.forecast.outlooks.first { $0.resource == .cores })
    let hoursAhead = try #require(cores.reachesLimitAt).seconds(since: weeks.now) / 3_600
    let truth = try #require((0..<336).first { weeks.cpu(at: 6 * 168 + $0) * 12 >= 6.8 })
    #expect(abs(hoursAhead - Double(truth)) <= 2, "\(hoursAhead) instead of \(truth)")
    #expect(abs(cores.growthPerWeek - 0.105) < 0.02)
    #expect(try #require(cores.pastError) < 0.06)
    let sentence = try #require(weeks.forecast.warnings.first).sentence
    for figure in [
      "6.8 cores (85% of the 8.0 cores left", "2026-04-25", "expected peak", "last week's peak", "over 6 weeks",
    ] {
      #expect(sentence.contains(figure), "\(sentence)")
    }
  }

  @Test(arguments: seeds) func oneEventIsNotTakenForAPattern(seed: UInt64) {
    var weeks = SyntheticWeeks(seed: seed, weeks: 2 + Int(seed % 3), peak: 0.4)
    weeks.disturb = { age, record in if (26...31).contains(age) { record.cores = 11 } }
    #expect(weeks.forecast.warnings.isEmpty)
  }

  @Test func aMemoryLeakOfOneHostIsFound() throws {
    var weeks = SyntheticWeeks(seed: 1)
    weeks.disturb = { age, record in record.hosts[1].memory = 0.78 - Float(age) / 168 * 0.06 }
    let found = weeks.forecast.outlooks.filter { $0.reachesLimitAt != nil }
    #expect(found.map(\.host) == [host(2)] && found.map(\.resource) == [.memory])
    // 7 points at 6 a week take 196 hours.
    #expect(abs(try #require(found.first?.reachesLimitAt).seconds(since: weeks.now) / 3_600 - 196) < 24)
  }

  @Test(arguments: seeds) func aHostIsComparedWithItsOwnNorm(seed: UInt64) {
    func flagged(_ disturb: @escaping (Int, inout LoadHour) -> Void) -> [String] {
      SyntheticWeeks(seed: seed, disturb: disturb).forecast.anomalies.map { "\($0.host.shown) \($0.resource)" }
    }
    #expect(flagged { age, record in if age <= 2 { record.hosts[2].cpu = 0.7 } } == ["h3 cpu"])
    #expect(flagged { age, record in if age <= 2 { record.hosts[0].rtt = 0.09 } } == ["h1 rtt"])
    #expect(flagged { age, record in if age == 1 { record.hosts[2].cpu = 0.7 } } == [])
    // A backup at the same time every week.
    #expect(flagged { age, record in if (1...4).contains(age % 168) { record.hosts[2].cpu = 0.7 } } == [])
  }

  @Test func anAnomalyStatesItsFigures() {
    let weeks = SyntheticWeeks(seed: 1) { age, record in record.hosts[2].memory = age <= 2 ? 0.7 : 0.3 }
    #expect(
      weeks.forecast.warnings.map(\.sentence) == [
        "memory use of h3 was 70% in the last hour; usual at this time of the week is 30% ± 15%, from 16 comparable hours"
      ])
  }

  @Test func tooLittleHistoryIsSaid() {
    let short = SyntheticWeeks(seed: 1, weeks: 1, peak: 0.99).forecast
    #expect(short.sentence.hasPrefix("Too little history: 168 hours recorded."))
    let stale = ForecastReply(SyntheticWeeks(seed: 1).history, members: [member(1)], at: moment(9 * 168 * 3_600))
    for forecast in [short, stale, SyntheticWeeks(seed: 1, missingShare: 0.5).forecast] {
      #expect(!forecast.ready && forecast.outlooks.isEmpty && forecast.warnings.isEmpty)
    }
  }

  @Test func withoutHostSizesTheTotalsAreNotJudged() {
    let weeks = SyntheticWeeks(seed: 1, peak: 0.7)
    var unsized = member(2)
    unsized.cores = nil
    let forecast = ForecastReply(weeks.history, members: [member(1), unsized], at: weeks.now)
    #expect(forecast.warnings.isEmpty && forecast.sentence.contains("Only single hosts are checked"))
  }
}

struct LoadHistoryTests {
  private func decode(_ bytes: [UInt8]) -> Result<LoadHistory, LoadHistoryFile.Problem> {
    bytes.withUnsafeBytes { buffer in
      Result { () throws(LoadHistoryFile.Problem) in try LoadHistoryFile.decode(buffer) }
    }
  }

  @Test func keepsEightWeeksAndSurvivesAWrongClock() {
    var history = SyntheticWeeks(seed: 1, weeks: 9).history
    let last = history.hours.last!.hour
    #expect(history.hours.map(\.hour) == Array(last - LoadHistory.limit + 1...last))
    for hour in [last + 90_000, 3, last + 1, last + 2] {
      history.insert(LoadHour(hour: hour, players: 1, cores: nil, memoryBytes: nil, hosts: []))
    }
    #expect(history.hours.map(\.hour) == Array(last - LoadHistory.limit + 3...last + 2))
  }

  @Test func versionOneKeepsItsLayout() throws {
    let body: [UInt8] =
      Array("meshload".utf8) + [1, 0, 1, 0] + [0x10, 0x7a, 0x07, 0] + [0, 0, 0x40, 0x41] + [0, 0, 0xc0, 0x3f]
      + [255, 255, 255, 255] + [1, 0] + written(8) { $0.hostID(HostID(rawValue: 7)) } + [0x88, 0x13, 255, 255, 200, 0]
    let history = try decode(LoadHistoryFile.sealed(body)).get()
    let host = LoadHour.Host(id: HostID(rawValue: 7), cpu: 0.5, memory: nil, rtt: 0.02)
    #expect(history.hours == [LoadHour(hour: 490_000, players: 12, cores: 1.5, memoryBytes: nil, hosts: [host])])
    #expect(LoadHistoryFile.encode(history) == LoadHistoryFile.sealed(body))
  }

  @Test func damageAndNewerVersionsAreToldApart() {
    var history = LoadHistory()
    history.insert(SyntheticWeeks(seed: 1, weeks: 1).history.hours[0])
    let bytes = LoadHistoryFile.encode(history)
    for index in bytes.indices {
      #expect(decode(Array(bytes[..<index])) == .failure(.damaged))
      var changed = bytes
      changed[index] ^= 2
      #expect(
        decode(changed) == .failure(index == 8 ? .newer(version: 3) : index == 9 ? .newer(version: 513) : .damaged))
    }
  }
}
