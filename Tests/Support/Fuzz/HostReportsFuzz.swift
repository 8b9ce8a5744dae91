import Control
import HostReports
import Wire

/// A map-server's output, a host's upload, a door's report on a drill, a standby inquiry, and the bridge's measures and census.
enum HostReportsFuzz {
  private static let now: Timestamp = Timestamp(seconds: 1_800_000_000)
  private static let output: [UInt8] = Array(
    "\u{1b}[1m[Error]: a\r\n\tb\n[Crash m]: player 2000001 150001 A b\n[Crash m]: script Bug\n[Crash m]: frame f\n".utf8
  )

  static var seeds: [[UInt8]] {
    let (text, crash): (TextUpload, CrashUpload) = uploads(of: output)
    return [
      output, JSONLine.encode(text), JSONLine.encode(crash),
      JSONLine.encode(MeasureList([CrashMeasure(id: 1, shard: "s", since: now)])), [1, 0, 0, 0, 9, 0, 0, 0],
      StandbyInquiry(.coming, peer: HostID(rawValue: 2), shard: ShardID(rawValue: 1)).bytes,
    ]
  }

  private static func uploads(of output: [UInt8]) -> (text: TextUpload, crash: CrashUpload) {
    var tap = ConsoleTap(shard: "s", mark: "m")
    tap.isServing = true
    tap.read(output, stream: 0, at: now)
    let event = EventReport(sequence: 1, at: now, name: .nodeStalled, text: "late")
    let text = TextUpload(lines: tap.takeLines(at: now), events: [event])
    return (text, CrashUpload(tap.crash(at: now)))
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    let (bytes, host) = (Array(input), HostName(id: "1", name: "h"))
    keep(JSONLine.decode(MeasureList.self, from: bytes)?.file(of: "s").isEmpty == true ? 1 : 0)
    if let inquiry = StandbyInquiry(bytes: bytes) { precondition(StandbyInquiry(bytes: inquiry.bytes) == inquiry) }
    if let report = DrillAnswers.Report(bytes) { precondition(DrillAnswers.Report(report.bytes) == report) }
    var (gate, console, crashes) = (UploadGate(), ConsoleBook(at: now), CrashBook())
    let tapped: (text: TextUpload, crash: CrashUpload) = uploads(of: bytes)
    let upload: TextUpload =
      JSONLine.decode(TextUpload.self, from: bytes).map { gate.admit($0, from: host, trusted: false, at: now) }
      ?? tapped.text
    let sent: CrashUpload = JSONLine.decode(CrashUpload.self, from: bytes) ?? tapped.crash
    let report: CrashReport? = gate.admit(sent, trusted: false, at: now)
    for _ in 0..<2 {
      console.add(upload.lines, of: host)
      guard let crash = report.map({ crashes.add($0, of: host, trusted: false) }) else { continue }
      _ = crashes.judge(crash, CrashBook.Evidence(isOwner: true, hasPlayer: true), at: now)
    }
    var texts: [String] = console.lines(for: ConsoleRequest()).map(\.text)
    texts += upload.events.map(\.text) + crashes.measures.map(\.sentence)
    precondition(texts.allSatisfy { $0 == $0.printable() })
    precondition(JSONLine.decode(CrashBook.self, from: JSONLine.encode(crashes))?.measures == crashes.measures)
  }
}
