import Hashing
package import Wire

/// The loopback address from which the mesh connects to a local rAthena server for a player.
///
/// The alias is a keyed hash of the player's address, so scripts can tell addresses apart, and all doors agree.
/// Whoever has the key can try all addresses, so it never leaves class 0.
package struct AddressAlias: Hashable, Sendable {
  /// The low 24 bits of the address. 127.0.0.x is left to other programs, and the last address is the broadcast address.
  private static let range: Range<UInt32> = 0x100..<0xff_ffff
  /// The alias travels above this bit of a player's stream number.
  private static let streamShift: UInt64 = 40

  private let suffix: UInt32

  /// An IPv6 address counts by its /64 prefix.
  package init(of player: Endpoint, key: [UInt8]) {
    var hash = Blake2b()
    hash.update("player-address/1")
    hash.update(key)
    hash.update(
      written(16) {
        $0.u64(player.high)
        $0.u64(player.isIPv4 ? player.low : 0)
      })
    suffix = AddressAlias.range.lowerBound + UInt32(Digest(of: hash).low % UInt64(AddressAlias.range.count))
  }

  /// Nil when the door has sent no alias.
  package init?(stream: UInt64) {
    suffix = UInt32(truncatingIfNeeded: stream >> AddressAlias.streamShift)
    guard AddressAlias.range.contains(suffix) else { return nil }
  }

  /// Nil for any other address.
  package init?(ipv4: UInt32) {
    guard ipv4 >> 24 == 0x7f else { return nil }
    self.init(stream: UInt64(ipv4 & 0xff_ffff) << AddressAlias.streamShift)
  }

  package func stream(counter: UInt64) -> UInt64 { UInt64(suffix) << AddressAlias.streamShift | counter }

  package var endpoint: Endpoint { Endpoint(ipv4: 0x7f00_0000 | suffix, port: 0) }
}
