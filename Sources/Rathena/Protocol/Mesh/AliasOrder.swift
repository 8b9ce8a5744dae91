package import Wire

/// Tells a volunteer's door, which lacks the secret, the alias of a player who is about to enter a map-server.
///
/// The door cannot ask for the alias of an address, or it could try them all. Layout: {session 8, alias 4}.
package struct AliasOrder: Hashable, Sendable {
  package let session: UInt64
  package let alias: AddressAlias

  package init(session: UInt64, alias: AddressAlias) { (self.session, self.alias) = (session, alias) }

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    session = try reader.u64()
    guard let alias = AddressAlias(ipv4: try reader.u32()) else { throw .invalid }
    self.alias = alias
    try reader.expectEnd()
  }

  package var bytes: [UInt8] {
    written(12) {
      $0.u64(session)
      $0.u32(alias.endpoint.ipv4)
    }
  }
}
