import Control
import RathenaBridge
import RathenaProtocol
import Wire

/// Turns the serving bridge's ledger into the reply of `mesh-ctl clients`.
struct ClientsReporter {
  let ledger: ClientLedger
  let now: Now
  /// Nil for the whole mesh.
  let subject: BlockSubject?
  let names: (HostID) -> HostName

  func fill(_ reply: inout ClientsReply) {
    let reports = ledger.currentReports(at: now.monotonic)
    reply.kinds = PacketKind.allCases.enumerated().map { index, kind in
      let rates = reports.map { $0.report.perSecond($0.report.kinds[index]) }
      return ClientsReply.Kind(
        kind: "\(kind)", packetsPerSecond: rates.reduce(0) { $0 + $1.packets },
        bytesPerSecond: rates.reduce(0) { $0 + $1.bytes }, packets: ledger.traffic[index].packets,
        bytes: ledger.traffic[index].bytes)
    }
    reply.counts = zip(ClientCheck.allCases, ledger.counts).map { ClientsReply.Count(check: $0.name, count: $1) }
    reply.sources = sources(in: reports)
    reply.connect = reports.filter { $0.report.tally != ReportTally() }.prefix(ClientsReply.listLimit).map {
      let tally = $0.report.tally
      var users = ClientsReply.ConnectUsers(door: names($0.door), good: tally.good, fair: tally.fair, poor: tally.poor)
      (users.resumed, users.filesPassed, users.filesFailed) = (tally.resumed, tally.filesPassed, tally.filesFailed)
      return users
    }
    let findings = ledger.findings.filter {
      isShown($0.finding.account.map(BlockSubject.account)) || isShown($0.finding.address.map(BlockSubject.address))
    }
    reply.findings = findings.prefix(ClientsReply.listLimit).map(finding)
    let blocks = ledger.blocks(at: now.monotonic).filter { isShown($0.block.subject) }
    reply.blocked = blocks.count
    reply.blocks = blocks.prefix(ClientsReply.listLimit).map {
      ClientsReply.Block(
        subject: $0.block.subject.description, until: Timestamp(nanoseconds: $0.block.end(from: now.wall)),
        cause: $0.block.cause?.name ?? "operator", door: $0.door.map(names))
    }
  }

  private func isShown(_ other: BlockSubject?) -> Bool { subject == nil || other == subject }

  private func sources(in reports: [(door: HostID, report: CheckReport)]) -> [ClientsReply.Source] {
    let all = reports.flatMap { door, report in
      report.sources.filter { isShown(.address($0.address)) }.map { (door, $0, report.perSecond($0.traffic)) }
    }
    return all.sorted { $0.2.bytes > $1.2.bytes }.prefix(ClientsReply.listLimit).map { door, source, rate in
      ClientsReply.Source(
        address: source.address.description, door: names(door), connections: source.connections,
        packetsPerSecond: rate.packets, bytesPerSecond: rate.bytes)
    }
  }

  private func finding(_ entry: ClientLedger.Finding) -> ClientsReply.Finding {
    let found = entry.finding
    var finding = ClientsReply.Finding(
      id: entry.number, at: Timestamp(nanoseconds: entry.wall), door: names(entry.door), check: found.check.name,
      response: found.response.reported, evidence: found.evidence { names($0).shown })
    (finding.trusted, finding.account, finding.address) = (entry.isTrusted, found.account, found.address?.description)
    finding.packets = found.headers.map {
      ClientsReply.Header(
        id: $0.id.paddedHex, length: Int($0.length), millisecondsBefore: Int($0.milliseconds))
    }
    return finding
  }
}

extension CheckReport {
  fileprivate func perSecond(_ traffic: ClientTraffic) -> (packets: Double, bytes: Double) {
    let seconds = Double(max(1, milliseconds)) / 1_000
    return (Double(traffic.packets) / seconds, Double(traffic.bytes) / seconds)
  }
}
