import Wire

/// What clients have sent.
package struct ClientTraffic: Hashable, Sendable {
  package var packets: UInt64
  package var bytes: UInt64

  package init(packets: UInt64 = 0, bytes: UInt64 = 0) {
    self.packets = packets
    self.bytes = bytes
  }

  package mutating func add(_ other: ClientTraffic) {
    packets &+= other.packets
    bytes &+= other.bytes
  }

  fileprivate init(from reader: inout Reader) throws(WireError) {
    try self.init(packets: UInt64(reader.u32()), bytes: UInt64(reader.u32()))
  }

  fileprivate func write(into writer: inout Writer) {
    writer.u32(UInt32(clamping: packets))
    writer.u32(UInt32(clamping: bytes))
  }
}

/// What a door has seen of its clients since its last report.
package struct CheckReport: Hashable, Sendable {
  package struct Source: Hashable, Sendable {
    package var address: ClientAddress
    package var connections: Int
    package var traffic: ClientTraffic

    package init(address: ClientAddress, connections: Int, traffic: ClientTraffic) {
      self.address = address
      self.connections = connections
      self.traffic = traffic
    }
  }

  /// The time between reports when there are no findings.
  package static let period: UInt64 = Nanoseconds.seconds(5)
  package static let sourceLimit: Int = 20
  package static let findingLimit: Int = 32

  /// Counts from 1 in each run of the door.
  package var number: UInt32 = 0
  /// The span that the counts cover.
  package var milliseconds: UInt32 = 0
  /// By `PacketKind`.
  package var kinds: [ClientTraffic] = Array(repeating: ClientTraffic(), count: PacketKind.count)
  /// Findings by `ClientCheck`, including those that are not listed.
  package var counts: [UInt32] = Array(repeating: 0, count: ClientCheck.allCases.count)
  /// The addresses that have sent the most bytes.
  package var sources: [Source] = []
  package var findings: [ClientFinding] = []
  /// Blocks at this door that the bridge may not know.
  package var blocks: [ClientBlock] = []
  package var tally: ReportTally = ReportTally()

  package init() {}

  init(from reader: inout Reader) throws(WireError) {
    (number, milliseconds) = try (reader.u32(), reader.u32())
    for index in kinds.indices { kinds[index] = try ClientTraffic(from: &reader) }
    for index in counts.indices { counts[index] = try reader.u32() }
    for _ in 0..<(try reader.count(atMost: CheckReport.sourceLimit)) {
      sources.append(
        try Source(
          address: ClientAddress(from: &reader), connections: Int(reader.u16()), traffic: ClientTraffic(from: &reader)))
    }
    for _ in 0..<(try reader.count(atMost: CheckReport.findingLimit)) {
      findings.append(try ClientFinding(from: &reader))
    }
    blocks = try ClientBlock.list(from: &reader, atMost: ClientBlock.listLimit)
    tally = try ReportTally(from: &reader)
  }

  var sizeLimit: Int {
    10 + ReportTally.size + 8 * kinds.count + 4 * counts.count + (10 + ClientAddress.sizeLimit) * sources.count
      + ClientFinding.sizeLimit * findings.count + ClientBlock.sizeLimit(ofList: blocks.count)
  }

  func write(into writer: inout Writer) {
    assert(sources.count <= CheckReport.sourceLimit && findings.count <= CheckReport.findingLimit)
    assert(blocks.count <= ClientBlock.listLimit)
    writer.u32(number)
    writer.u32(milliseconds)
    for traffic in kinds { traffic.write(into: &writer) }
    for count in counts { writer.u32(count) }
    writer.varint(UInt64(sources.count))
    for source in sources {
      source.address.write(into: &writer)
      writer.u16(UInt16(clamping: source.connections))
      source.traffic.write(into: &writer)
    }
    writer.varint(UInt64(findings.count))
    for finding in findings { finding.write(into: &writer) }
    ClientBlock.write(blocks, into: &writer)
    tally.write(into: &writer)
  }
}
