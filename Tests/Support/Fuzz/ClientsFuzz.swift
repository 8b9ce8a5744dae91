import RathenaDoor
import RathenaProtocol
import Wire

/// What the targets for link messages and addresses need for client checks.
enum ClientsFuzz {
  /// A seed with every field.
  static var report: CheckReport {
    let address = ClientAddress(Endpoint(high: 0x2001_0db8 << 32, low: 1, port: 0))
    var finding = ClientFinding(.packetRate, .block, limit: 60, packet: 0x035f)
    (finding.account, finding.address, finding.host) = (2_000_000, address, HostID(rawValue: 2))
    finding.headers = [PacketHeader(id: 0x035f, length: 5, milliseconds: 1)]
    var report = CheckReport()
    report.sources = [CheckReport.Source(address: address, connections: 1, traffic: ClientTraffic(packets: 1))]
    report.findings = [finding]
    report.blocks = [
      ClientBlock(.account(2_000_000), seconds: 600, cause: .packetRate),
      ClientBlock(.address(address), seconds: 1, cause: nil),
    ]
    return report
  }

  static func read(_ text: String) {
    if let subject = BlockSubject(text) { precondition(BlockSubject(subject.description) == subject) }
    keep(AllowedRange(text) == nil ? 0 : 1)
  }
}
