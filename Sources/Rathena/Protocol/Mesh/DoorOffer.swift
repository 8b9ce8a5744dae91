import Wire

/// What a door tells every bridge about itself. Needs `LinkRevision.doors`.
///
/// Layout: {public port 2 (0: none), count, addresses 6 each, count, checks {address 6, open 1} each}. Counts are varints.
package struct DoorOffer: Hashable, Sendable {
  /// The result of a probe that a bridge has asked for.
  package struct Check: Hashable, Sendable {
    package let address: LinkAddress
    package let isOpen: Bool

    package init(_ address: LinkAddress, isOpen: Bool) {
      self.address = address
      self.isOpen = isOpen
    }
  }

  /// Of `local`, of `checks`, and of the addresses in `DoorOrder.check`.
  package static let addressLimit: Int = 16

  /// As in `DoorSite`.
  package var publicPort: UInt16?
  package var local: [LinkAddress]
  package var checks: [Check]

  package init(publicPort: UInt16? = nil, local: [LinkAddress] = [], checks: [Check] = []) {
    precondition(local.count <= DoorOffer.addressLimit && checks.count <= DoorOffer.addressLimit)
    self.publicPort = publicPort
    self.local = local
    self.checks = checks
  }

  init(from reader: inout Reader) throws(WireError) {
    let port = try reader.u16()
    publicPort = port == 0 ? nil : port
    local = try reader.addresses()
    checks = try (0..<reader.count(atMost: DoorOffer.addressLimit)).map { _ throws(WireError) in
      Check(try reader.linkAddress(), isOpen: try reader.u8() != 0)
    }
  }

  var size: Int { 4 + 6 * local.count + 7 * checks.count }

  func write(into writer: inout Writer) {
    writer.u16(publicPort ?? 0)
    writer.addresses(local)
    writer.varint(UInt64(checks.count))
    for check in checks {
      writer.linkAddress(check.address)
      writer.u8(check.isOpen ? 1 : 0)
    }
  }
}

/// What the serving bridge tells a door about the door as a whole. Needs `LinkRevision.doors`.
package enum DoorOrder: Hashable, Sendable {
  /// Probe these doors behind the bridge's router from now on, and report in the offer.
  case check([LinkAddress])

  static let sizeLimit: Int = 2 + 6 * DoorOffer.addressLimit

  init(from reader: inout Reader) throws(WireError) {
    switch try reader.u8() {
    case 1: self = .check(try reader.addresses())
    default: throw .invalid
    }
  }

  func write(into writer: inout Writer) {
    switch self {
    case .check(let addresses):
      writer.u8(1)
      writer.addresses(addresses)
    }
  }
}

extension Reader {
  fileprivate mutating func addresses() throws(WireError) -> [LinkAddress] {
    try (0..<count(atMost: DoorOffer.addressLimit)).map { _ throws(WireError) in try linkAddress() }
  }
}

extension Writer {
  fileprivate mutating func addresses(_ addresses: [LinkAddress]) {
    varint(UInt64(addresses.count))
    for address in addresses { linkAddress(address) }
  }
}
