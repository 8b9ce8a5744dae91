import Control
import HostReports
import Testing

final class UploadTests {
  private var queue: UploadQueue = UploadQueue()
  private var gate: UploadGate = UploadGate()

  private func admit(_ upload: TextUpload) -> TextUpload {
    gate.admit(upload, from: volunteer, trusted: false, at: start)
  }

  private func event(_ name: EventName, _ text: String = "text") -> EventReport {
    EventReport(sequence: 1, at: start, name: name, subject: home, text: text)
  }

  @Test func everyLineArrivesOrIsCounted() throws {
    let long = line(String(repeating: "\"", count: 400), shard: String(repeating: "s", count: 64))
    queue.add(Array(repeating: long, count: UploadQueue.lineLimit + 9))
    var total = 0
    while let upload = queue.next() {
      #expect(JSONLine.encode(upload).count <= TextUpload.sizeLimit)
      total += admit(upload).lines.reduce(0) { $0 + Int($1.count) }
    }
    #expect(total == UploadQueue.lineLimit + 9)
  }

  @Test func eventsNameTheirOriginAndAreLimited() throws {
    queue.add([event(.memberDead), event(.peerLinkUp)] + Array(repeating: event(.nodeStalled, "a\nb"), count: 203))
    let events = try #require(queue.next().map(admit)).events
    #expect(events.count == UploadGate.eventBurst)
    #expect(events[0].text == #"vol reports: a\xab"#)
    #expect([events[0].origin, events[0].subject] == [volunteer, volunteer])
    gate.tick(UploadGate.refillPeriod)
    let next = TextUpload(lines: [], events: [event(.nodeStalled)])
    #expect(admit(next).events.first?.text == "vol reports: text (3 earlier events left out)")
  }

  @Test func aReportIsCutToSizeAndCannotAddALineToTheMeasures() throws {
    var report = CrashReport(at: later(99), shard: "prt")
    report.script = "A\ncharacter 7"
    report.backtrace = Array(repeating: String(repeating: "é", count: 300), count: 50)
    let upload = try #require(JSONLine.decode(CrashUpload.self, from: JSONLine.encode(["crash": report])))
    let admitted = gate.admit(upload, trusted: false, at: start)
    let crash = try #require(admitted)
    #expect(crash.script == #"A\xacharacter 7"#)
    #expect(crash.at == start)
    #expect(crash.backtrace.joined().utf8.count <= 32 * 200)
  }

  @Test func crashesBeyondTheLimitWait() {
    let upload = CrashUpload(CrashReport(at: start, shard: "prt"))
    let admitted = (1...30).count { _ in gate.admit(upload, trusted: false, at: start) != nil }
    #expect(admitted == UploadGate.crashBurst)
  }
}
