import Control
import HostReports
import Testing

let start: Timestamp = Timestamp(seconds: 1_800_000_000)
let home: HostName = HostName(id: "1", name: "home")
let volunteer: HostName = HostName(id: "2", name: "vol")

func later(_ seconds: UInt64) -> Timestamp { Timestamp(seconds: start.seconds + seconds) }

final class CrashBookTests {
  private var book: CrashBook = CrashBook()
  private var list: String { MeasureList(book.measures).file(of: "prt") }

  private func crash(
    _ character: UInt32?, in script: String? = nil, times: Int = 1, on shard: String = "prt", host: HostName = home,
    after seconds: UInt64 = 0, isOwner: Bool = true, hasPlayer: Bool = true, wasServing: Bool = true
  ) {
    var report = CrashReport(at: start, shard: shard)
    report.player = character.map { CrashReport.Player(account: 1, character: $0, name: "Ayla") }
    (report.script, report.wasServing) = (script, wasServing)
    for _ in 0..<times {
      let crash = book.add(report, of: host, trusted: host == home)
      _ = book.judge(crash, CrashBook.Evidence(isOwner: isOwner, hasPlayer: hasPlayer), at: later(seconds))
    }
  }

  @Test func oneCharacterIsKeptOutAndASecondConvictsTheScript() {
    crash(7, in: "Bug")
    #expect(list == "")
    crash(7, in: "Bug", times: 2)
    #expect(list == "character 7\n")
    crash(8, in: "Bug")
    #expect(list == "character 7\nscript Bug\n")
    #expect(MeasureList(book.measures).file(of: "gef") == "")
  }

  @Test func unrelatedCrashesDoNotAddUp() {
    crash(nil, times: 2)
    crash(nil, in: "Start", times: 2, wasServing: false)
    crash(7)
    crash(8)
    crash(7, on: "gef")
    crash(8, after: CrashBook.memorySeconds)
    #expect(book.measures == [])
  }

  @Test func aLiftedMeasureNeedsTwoNewCrashes() {
    crash(nil, in: "Bug", times: 2)
    #expect(book.lift(1) == nil)
    #expect(book.lift(2)?.script == "Bug")
    crash(nil, in: "Bug")
    #expect(list == "")
    crash(nil, in: "Bug")
    #expect(list == "script Bug\n")
  }

  @Test func aVolunteerIsBelievedOnlyAboutItsShardAndItsPlayers() {
    crash(nil, in: "Kafra", times: 2, host: volunteer, isOwner: false)
    crash(7, times: 2, host: volunteer, hasPlayer: false)
    crash(7, in: "Kafra")
    #expect(book.measures == [])
  }

  @Test func aMeasureThatNeedsAVolunteersWordEnds() {
    crash(6, times: 2)
    crash(7, host: volunteer)
    crash(7)
    crash(8, times: 2, host: volunteer, after: 10)
    let expired = book.expire(at: later(CrashBook.memorySeconds)) { _ in true }
    #expect(expired.map(\.player?.character) == [7])
    _ = book.expire(at: start) { $0 != volunteer }
    #expect(list == "character 6\n")
  }

  @Test func aFloodDisplacesNeitherReportsNorStrikesOfOthers() {
    crash(7)
    for character: UInt32 in 100..<300 { crash(character, times: 2, host: volunteer) }
    #expect(book.measures.count == CrashBook.volunteerLimit)
    #expect(book.crashes.count == 100)
    #expect(book.crashes.first?.host == home)
    crash(7)
    #expect(list.hasSuffix("character 7\n"))
    #expect(JSONLine.decode(CrashBook.self, from: JSONLine.encode(book)) == book)
  }
}
