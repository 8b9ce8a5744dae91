import Control
import HostReports
import Testing

final class UploadTests {
  private var queue: UploadQueue = UploadQueue(at: start)
  private var gate: UploadGate = UploadGate()

  private func admit(_ upload: Upload) -> Upload? {
    gate.admit(upload.bytes, from: volunteer, trusted: false, at: start)
  }

  private func event(_ name: EventName, _ text: String = "text") -> EventReport {
    EventReport(sequence: 1, at: start, name: name, subject: home, text: text)
  }

  @Test func aCrashOvertakesTextAndCountsOnceWhenRepeated() throws {
    queue.add([line("a")])
    let text = try #require(queue.tick().first)
    queue.add(CrashReport(at: start, shard: "prt"))
    let next = queue.nextCrash()
    let crash = try #require(next)
    #expect(admit(crash)?.crash?.shard == "prt")
    #expect(admit(text)?.lines.count == 1)
    queue.acknowledge(text.receipt)
    #expect(queue.tick() + queue.tick() == [crash])
    #expect(admit(crash) == Upload(number: crash.number))
  }

  @Test func everyLineArrivesOrIsCounted() throws {
    let long = line(String(repeating: "\"", count: 400), shard: String(repeating: "s", count: 64))
    queue.add(Array(repeating: long, count: UploadQueue.lineLimit + 9))
    var total = 0
    while let upload = queue.tick().first {
      gate.tick(1)
      total += try #require(admit(upload)).lines.reduce(0) { $0 + Int($1.count) }
      queue.acknowledge(upload.receipt)
    }
    #expect(total == UploadQueue.lineLimit + 9)
  }

  @Test func eventsNameTheirOriginAndAreLimited() throws {
    queue.add([event(.memberDead), event(.peerLinkUp)] + Array(repeating: event(.nodeStalled, "a\nb"), count: 203))
    let events = try #require(queue.tick().first.flatMap(admit)).events
    #expect(events.count == UploadGate.eventBurst)
    #expect(events[0].text == #"vol reports: a\xab"#)
    #expect([events[0].origin, events[0].subject] == [volunteer, volunteer])
    gate.tick(UploadGate.refillPeriod)
    var next = Upload(number: 1)
    next.events = [event(.nodeStalled)]
    #expect(admit(next)?.events.first?.text == "vol reports: text (3 earlier events left out)")
  }

  @Test func aReportIsCutToSizeAndCannotAddALineToTheMeasures() throws {
    var upload = Upload(number: 1)
    upload.crash = CrashReport(at: later(99), shard: "prt")
    upload.crash?.script = "A\ncharacter 7"
    upload.crash?.backtrace = Array(repeating: String(repeating: "é", count: 300), count: 50)
    let crash = try #require(admit(upload)?.crash)
    #expect(crash.script == #"A\xacharacter 7"#)
    #expect(crash.at == start)
    #expect(crash.backtrace.joined().utf8.count <= 32 * 200)
  }

  @Test func crashesBeyondTheLimitWait() {
    let admitted = (1...30).count { number in
      var upload = Upload(number: UInt64(number))
      upload.crash = CrashReport(at: start, shard: "prt")
      return admit(upload) != nil
    }
    #expect(admitted == UploadGate.crashBurst)
  }
}
