import Glibc

/// An IP address and a UDP/TCP port.
///
/// The address is 16 bytes in network order, kept as two big-endian words; IPv4 is kept as IPv4-mapped IPv6
/// (RFC 4291, 2.5.5.2), so that one address has one representation however a socket reports it.
public struct Endpoint: Hashable, Sendable {
  public let high: UInt64
  public let low: UInt64
  public let port: UInt16

  /// `::ffff:0:0/96` without its low 32 bits.
  @usableFromInline static let mappedPrefix: UInt64 = 0x0000_ffff_0000_0000

  @inlinable public init(high: UInt64, low: UInt64, port: UInt16) {
    self.high = high
    self.low = low
    self.port = port
  }

  /// `ipv4` is the address as a number: 127.0.0.1 is 0x7f000001.
  @inlinable public init(ipv4: UInt32, port: UInt16) {
    self.init(high: 0, low: Endpoint.mappedPrefix | UInt64(ipv4), port: port)
  }

  @inlinable public var isIPv4: Bool { high == 0 && low & 0xffff_ffff_0000_0000 == Endpoint.mappedPrefix }
  /// Only meaningful when `isIPv4`.
  @inlinable public var ipv4: UInt32 { UInt32(truncatingIfNeeded: low) }

  @inlinable public func withPort(_ port: UInt16) -> Endpoint { Endpoint(high: high, low: low, port: port) }

  /// The operator-visible neighbourhood of an address: /24 of IPv4, /48 of IPv6. Rate limits and spread use it.
  @inlinable public var prefix: UInt64 {
    isIPv4 ? (0xffff_ffff_0000_0000 | UInt64(ipv4 & 0xffff_ff00)) : high & 0xffff_ffff_ffff_0000
  }

  /// Where an address can be reached from. A host may only be sent to a class it is in itself (DESIGN 4.1).
  public enum Reach: Sendable { case unusable, loopback, linkLocal, privateRange, global }

  public var reach: Reach {
    if isIPv4 {
      let address = ipv4
      switch address >> 24 {
      case 0, 224...255: return .unusable
      case 127: return .loopback
      case 10: return .privateRange
      default: break
      }
      if address >> 16 == 0xa9fe { return .linkLocal }
      // 172.16/12, 192.168/16 and 100.64/10 (carrier-grade NAT, RFC 6598).
      if address >> 20 == 0xac1 || address >> 16 == 0xc0a8 || address >> 22 == 0x191 { return .privateRange }
      return .global
    }
    if high == 0 { return low == 1 ? .loopback : .unusable }
    if high >> 56 == 0xff { return .unusable }
    if high >> 54 == 0x3fa { return .linkLocal }  // fe80::/10
    if high >> 57 == 0x7e { return .privateRange }  // fc00::/7
    return .global
  }
}

extension Endpoint: CustomStringConvertible, LosslessStringConvertible {
  /// `192.0.2.1:7000` or `[2001:db8::1]:7000`.
  public var description: String {
    isIPv4 ? "\(addressText):\(port)" : "[\(addressText)]:\(port)"
  }

  public var addressText: String {
    if isIPv4 {
      return "\(ipv4 >> 24).\(ipv4 >> 16 & 255).\(ipv4 >> 8 & 255).\(ipv4 & 255)"
    }
    // `inet_ntop` would write the last 32 bits of `::/96` as an IPv4 address, a form that RFC 4291 deprecates.
    if high == 0, 0x1_0000...0xffff_ffff ~= low {
      return "::\(String(low >> 16, radix: 16)):\(String(low & 0xffff, radix: 16))"
    }
    return withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(INET6_ADDRSTRLEN)) { text in
      String(cString: inet_ntop(AF_INET6, [high.bigEndian, low.bigEndian], text.baseAddress, socklen_t(text.count)))
    }
  }

  /// Reads what `description` writes; names are not looked up here.
  public init?(_ text: String) {
    if text.hasPrefix("[") {
      guard let close = text.firstIndex(of: "]") else { return nil }
      let rest = text[text.index(after: close)...]
      guard rest.hasPrefix(":"), let port = Endpoint.portNumber(rest.dropFirst()),
        let words = Endpoint.ipv6Words(text[text.index(after: text.startIndex)..<close])
      else { return nil }
      self.init(high: words.high, low: words.low, port: port)
      return
    }
    guard let colon = text.lastIndex(of: ":"), let port = Endpoint.portNumber(text[text.index(after: colon)...]),
      let address = Endpoint.ipv4Number(text[..<colon])
    else { return nil }
    self.init(ipv4: address, port: port)
  }

  /// Reads an address without a port.
  public init?(address: String, port: UInt16) {
    if let ipv4 = Endpoint.ipv4Number(address[...]) {
      self.init(ipv4: ipv4, port: port)
    } else if let words = Endpoint.ipv6Words(address[...]) {
      self.init(high: words.high, low: words.low, port: port)
    } else {
      return nil
    }
  }

  private static func portNumber(_ text: Substring) -> UInt16? {
    guard !text.isEmpty, text.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else { return nil }
    return UInt16(text)
  }

  /// No leading zeros: some readers take them as octal, so the same text would name two machines.
  private static func ipv4Number(_ text: Substring) -> UInt32? {
    var number: UInt32 = 0
    return !text.utf8.contains(0) && inet_pton(AF_INET, String(text), &number) == 1 ? number.bigEndian : nil
  }

  private static func ipv6Words(_ text: Substring) -> (high: UInt64, low: UInt64)? {
    var words: (UInt64, UInt64) = (0, 0)
    guard !text.utf8.contains(0), inet_pton(AF_INET6, String(text), &words) == 1 else { return nil }
    return (words.0.bigEndian, words.1.bigEndian)
  }
}
