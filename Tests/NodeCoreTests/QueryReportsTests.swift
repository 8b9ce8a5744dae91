import NodeCore
import RathenaProtocol
import Testing
import Wire

@Suite struct QueryReportsTests {
  private let shard: ShardID = ShardID(rawValue: 1)

  private func host(_ id: UInt64) -> MeshHost {
    MeshHost(id: HostID(rawValue: id), roles: .host, trustClass: 0)
  }

  @Test func onlyLastingQueriesOfTheOwnerCount() {
    func at(_ seconds: UInt64) -> Now { Now(monotonic: Nanoseconds.seconds(seconds), wall: 0) }
    var reports = QueryReports()
    func report(_ seconds: ClosedRange<UInt64>, rate: Double, owns: Bool = true) -> Bool {
      for second in seconds where second % 5 == 0 {
        reports.note(QueryReport(roundTrip: 0, rates: [shard: rate]), from: host(1).id, now: at(second)) { _ in owns }
      }
      return reports.isFrequent(shard, now: at(seconds.upperBound))
    }
    #expect(!report(0...200, rate: 50) && !report(201...900, rate: 4) && !report(901...1_500, rate: 50, owns: false))
    #expect(!report(1_501...1_700, rate: 5) && report(1_701...1_900, rate: 5))
    #expect(report(1_901...3_600, rate: 0) && !report(3_601...3_700, rate: 0))
    let near = [8, 5, 8, 11].map { (milliseconds: UInt64) in
      let report = QueryReport(roundTrip: Nanoseconds.milliseconds(milliseconds), rates: [:])
      reports.note(report, from: host(2).id, now: at(4_000)) { _ in true }
      return reports.isNear(host(2).id)
    }
    #expect(near == [false, true, true, false])
  }
}
