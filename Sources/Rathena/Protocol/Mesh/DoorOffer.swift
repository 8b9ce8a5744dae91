package import Wire

/// What a door tells every bridge about itself.
///
/// Layout: {state 1, public port 2 (0: none), addresses {6}, checks {address 6, open 1}, round trips {host 8, ms 2}}. Each
/// list starts with its count as a varint. {Mbit/s 2, busy 1} may follow.
package struct DoorOffer: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    case open
    /// Takes no more players, but keeps those it has.
    case full
    /// Its players should move to other doors, after any fight.
    case draining
    /// Its players must move at once.
    case stopping

    package var isClosing: Bool { self == .draining || self == .stopping }
  }

  /// The result of a probe that a bridge has asked for.
  package struct Check: Hashable, Sendable {
    package let address: LinkAddress
    package let isOpen: Bool

    package init(_ address: LinkAddress, isOpen: Bool) {
      self.address = address
      self.isOpen = isOpen
    }
  }

  package struct Upload: Hashable, Sendable {
    package let megabits: UInt16
    /// The door's players use most of it.
    package let isBusy: Bool

    package init(megabits: UInt16, isBusy: Bool) { (self.megabits, self.isBusy) = (megabits, isBusy) }
  }

  /// Of `local`, of `checks`, and of the addresses in `DoorOrder.check`.
  package static let addressLimit: Int = 16

  package static let roundTripLimit: Int = 1_024

  package var state: State = .open
  /// In milliseconds, to the hosts that own shards or may take them over.
  package var roundTrips: [HostID: UInt16] = [:]
  /// As in `DoorSite`.
  package var publicPort: UInt16?
  package var local: [LinkAddress]
  package var checks: [Check]
  package var upload: Upload?

  package init(publicPort: UInt16? = nil, local: [LinkAddress] = [], checks: [Check] = []) {
    precondition(local.count <= DoorOffer.addressLimit && checks.count <= DoorOffer.addressLimit)
    self.publicPort = publicPort
    self.local = local
    self.checks = checks
  }

  init(from reader: inout Reader) throws(WireError) {
    guard let state = State(rawValue: try reader.u8()) else { throw .invalid }
    self.state = state
    let port = try reader.u16()
    publicPort = port == 0 ? nil : port
    local = try reader.addresses()
    checks = try (0..<reader.count(atMost: DoorOffer.addressLimit)).map { _ throws(WireError) in
      Check(try reader.linkAddress(), isOpen: try reader.u8() != 0)
    }
    for _ in 0..<(try reader.count(atMost: DoorOffer.roundTripLimit)) {
      let host = try reader.hostID()
      roundTrips[host] = try reader.u16()
    }
    if !reader.isAtEnd { upload = try Upload(megabits: reader.u16(), isBusy: reader.u8() != 0) }
  }

  var size: Int { 10 + 6 * local.count + 7 * checks.count + 10 * roundTrips.count }

  func write(into writer: inout Writer) {
    assert(roundTrips.count <= DoorOffer.roundTripLimit)
    writer.u8(state.rawValue)
    writer.u16(publicPort ?? 0)
    writer.addresses(local)
    writer.varint(UInt64(checks.count))
    for check in checks {
      writer.linkAddress(check.address)
      writer.u8(check.isOpen ? 1 : 0)
    }
    writer.varint(UInt64(roundTrips.count))
    for (host, milliseconds) in roundTrips.sorted(by: { $0.key < $1.key }) {
      writer.hostID(host)
      writer.u16(milliseconds)
    }
    guard let upload else { return }
    writer.u16(upload.megabits)
    writer.u8(upload.isBusy ? 1 : 0)
  }
}

/// The players who are left at a door that is draining or stopping.
package struct DoorClearance: Hashable, Sendable {
  /// They will move to another door, or are on their way.
  package var moving: Int
  /// They have no other door, or a client that doors cannot read.
  package var staying: Int

  package init(moving: Int = 0, staying: Int = 0) {
    self.moving = moving
    self.staying = staying
  }
}

/// What the serving bridge tells a door about the door as a whole.
package enum DoorOrder: Hashable, Sendable {
  /// Probe these doors behind the bridge's router from now on, and report in the offer.
  case check([LinkAddress])
  /// Once a second, to a door that is draining or stopping.
  case clearance(DoorClearance)
  case spares(SpareDoors)

  static let sizeLimit: Int = max(2 + 6 * DoorOffer.addressLimit, 1 + SpareDoors.sizeLimit)

  init(from reader: inout Reader) throws(WireError) {
    switch try reader.u8() {
    case 1: self = .check(try reader.addresses())
    case 2: self = try .clearance(DoorClearance(moving: Int(reader.u16()), staying: Int(reader.u16())))
    case 3: self = .spares(try SpareDoors(from: &reader))
    default: throw .invalid
    }
  }

  func write(into writer: inout Writer) {
    switch self {
    case .check(let addresses):
      writer.u8(1)
      writer.addresses(addresses)
    case .clearance(let clearance):
      writer.u8(2)
      for count in [clearance.moving, clearance.staying] { writer.u16(UInt16(clamping: count)) }
    case .spares(let spares):
      writer.u8(3)
      spares.write(into: &writer)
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
