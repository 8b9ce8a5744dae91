import RathenaProtocol
import Wire

/// Gathers findings and traffic for the door's next report.
struct ClientReporter {
  /// Addresses beyond this in one report are not listed.
  private static let addressLimit: Int = 65_536
  private static let eventRate: Rate = Rate(1, burst: 20)

  /// Findings for the node's log. A flood must not push everything else out of it.
  var events: [ClientFinding] = []

  private var report: CheckReport = CheckReport()
  private var sources: [ClientAddress: CheckReport.Source] = [:]
  private var eventAllowance: Allowance = Allowance()
  private var since: UInt64?
  private var lastNumber: UInt32 = 0

  var nextNumber: UInt32 { lastNumber + 1 }

  mutating func count(_ check: ClientCheck) { report.counts[Int(check.rawValue)] &+= 1 }

  /// Returns the number of packets.
  mutating func takeTraffic(from inspector: inout PacketInspector) -> UInt64 {
    inspector.moveTraffic(into: &report.kinds)
  }

  mutating func list(_ finding: ClientFinding, at now: UInt64) {
    if eventAllowance.take(of: ClientReporter.eventRate, at: now) { events.append(finding) }
    if report.findings.count < CheckReport.findingLimit {
      report.findings.append(finding)
    } else if let index = report.findings.firstIndex(where: { $0.response < finding.response }) {
      report.findings[index] = finding
    }
  }

  mutating func note(_ traffic: ClientTraffic, connections: Int, from address: ClientAddress?) {
    guard let address, sources.count < ClientReporter.addressLimit || sources[address] != nil else { return }
    var source = sources[address] ?? CheckReport.Source(address: address, connections: 0, traffic: ClientTraffic())
    source.traffic.add(traffic)
    source.connections += connections
    sources[address] = source
  }

  /// Findings and blocks do not wait for the end of the period.
  mutating func isDue(hasBlocks: Bool, at now: UInt64) -> Bool {
    guard let since else {
      since = now
      return false
    }
    return hasBlocks || !report.findings.isEmpty || now &- since >= CheckReport.period
  }

  /// Nil when there is nothing to say.
  mutating func finish(blocks: [ClientBlock], tally: ReportTally, at now: UInt64) -> CheckReport? {
    defer { (report, sources, since) = (CheckReport(), [:], now) }
    let ranked = sources.values.sorted { ($1.traffic.bytes, $0.address) < ($0.traffic.bytes, $1.address) }
    report.sources = Array(ranked.prefix(CheckReport.sourceLimit))
    (report.blocks, report.tally) = (blocks, tally)
    guard report != CheckReport() else { return nil }
    lastNumber += 1
    report.number = lastNumber
    report.milliseconds = UInt32(clamping: (now &- (since ?? now)) / Nanoseconds.milliseconds(1))
    return report
  }
}
