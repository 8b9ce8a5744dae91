package import Wire

/// What the serving bridge tells every door so that clients can resume their sessions.
package struct SpareDoors: Hashable, Sendable {
  package struct Entry: Hashable, Sendable {
    package let host: HostID
    package let address: LinkAddress

    package init(host: HostID, address: LinkAddress) {
      self.host = host
      self.address = address
    }
  }

  package static let keySize: Int = 32
  package static let entryLimit: Int = 64
  static let sizeLimit: Int = keySize + 1 + 14 * entryLimit

  /// Authenticates tickets.
  package let key: [UInt8]
  /// Addresses of open doors that have been shown to work.
  package let entries: [Entry]

  package init(key: [UInt8], entries: [Entry]) {
    precondition(key.count == SpareDoors.keySize && entries.count <= SpareDoors.entryLimit)
    self.key = key
    self.entries = entries
  }

  init(from reader: inout Reader) throws(WireError) {
    key = [UInt8](try reader.take(SpareDoors.keySize))
    entries = try (0..<reader.count(atMost: SpareDoors.entryLimit)).map { _ throws(WireError) in
      Entry(host: try reader.hostID(), address: try reader.linkAddress())
    }
  }

  func write(into writer: inout Writer) {
    writer.append(key)
    writer.varint(UInt64(entries.count))
    for entry in entries {
      writer.hostID(entry.host)
      writer.linkAddress(entry.address)
    }
  }
}
