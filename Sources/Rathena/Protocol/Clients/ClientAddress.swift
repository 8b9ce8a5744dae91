package import Wire

/// The unit of connection limits and blocks: an IPv4 address, or the /64 prefix of an IPv6 address.
package struct ClientAddress: Hashable, Comparable, Sendable, CustomStringConvertible {
  static let sizeLimit: Int = 9

  package let isIPv4: Bool
  private let bits: UInt64

  package init(_ peer: Endpoint) {
    isIPv4 = peer.isIPv4
    bits = isIPv4 ? UInt64(peer.ipv4) : peer.high
  }

  private init(isIPv4: Bool, bits: UInt64) {
    self.isIPv4 = isIPv4
    self.bits = bits
  }

  /// The first address of the /24 or /48 network.
  package var subnet: ClientAddress { ClientAddress(isIPv4: isIPv4, bits: bits & (isIPv4 ? ~0xff : ~0xffff)) }

  package var description: String {
    isIPv4
      ? Endpoint(ipv4: UInt32(truncatingIfNeeded: bits), port: 0).addressText
      : Endpoint(high: bits, low: 0, port: 0).addressText + "/64"
  }

  package static func < (left: ClientAddress, right: ClientAddress) -> Bool {
    left.isIPv4 == right.isIPv4 ? left.bits < right.bits : left.isIPv4
  }

  init(from reader: inout Reader) throws(WireError) {
    switch try reader.u8() {
    case 4: self.init(isIPv4: true, bits: UInt64(try reader.u32()))
    case 6: self.init(isIPv4: false, bits: try reader.u64())
    default: throw .invalid
    }
  }

  func write(into writer: inout Writer) {
    writer.u8(isIPv4 ? 4 : 6)
    if isIPv4 { writer.u32(UInt32(truncatingIfNeeded: bits)) } else { writer.u64(bits) }
  }
}
