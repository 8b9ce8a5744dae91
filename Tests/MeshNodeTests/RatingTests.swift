import Control
import NodeRuntime
import Testing
import Wire

@Suite struct RatingTests {
  private let hosts: [HostID] = (1...4).map(HostID.init)

  private func look(
    _ records: inout HostRecords, at second: UInt64, _ states: [HostRecords.Sighting.State], ms: Double = 20
  ) {
    let sightings = zip(hosts, states).map { HostRecords.Sighting($0, $1, roundTrip: ms / 1_000, loss: 0) }
    records.look(at: sightings, monotonic: Nanoseconds.seconds(second))
  }

  private func rating(_ records: HostRecords, uptime: Int = 1_000) -> HostRating {
    records.rating(of: hosts[0], uptime: uptime, isQuarantined: false)
  }

  @Test func eachTopicCostsPointsAndIsNamed() {
    var records = HostRecords()
    look(&records, at: 0, [.alive, .alive, .alive, .alive], ms: 130)
    #expect(rating(records).score == 92)
    look(&records, at: 5, [.suspect, .alive, .alive, .alive])
    look(&records, at: 10, [.dead, .alive, .alive, .alive])
    look(&records, at: 15, [.dead, .alive, .alive, .alive])
    records.noteViolation(of: hosts[0], points: 50)
    let rated = rating(records, uptime: 975)
    #expect(rated.score == 64)
    #expect(
      rated.summary == "50 recent violation points (-13); uptime 97.5 % (-10); round trip 130 ms, 0 % loss (-8); "
        + "1 recent failure (-5)")
    #expect(records.rating(of: hosts[1], uptime: 1_000, isQuarantined: true).score == 0)
  }

  @Test func aStopAndThisHostsOwnOutageAreNoFailures() {
    var records = HostRecords()
    let course: [[HostRecords.Sighting.State]] = [
      [.alive, .alive, .alive, .alive], [.departed, .alive, .alive, .alive], [.alive, .alive, .alive, .alive],
      [.dead, .suspect, .suspect, .suspect], [.dead, .alive, .alive, .alive],
    ]
    for (index, states) in course.enumerated() { look(&records, at: UInt64(5 * index), states) }
    #expect(rating(records).score == 100)
  }

  @Test func recordsOutliveARestartAndFade() throws {
    var records = HostRecords()
    records.noteViolation(of: hosts[0], points: 160)
    #expect(HostRecords(records.encoded.dropLast()) == nil && HostRecords([2, 0, 0]) == nil)
    records = try #require(HostRecords(records.encoded))
    look(&records, at: 0, [])
    #expect(rating(records).score == 60)
    look(&records, at: 14 * 86_400, [])
    #expect(rating(records).score == 80)
  }
}
