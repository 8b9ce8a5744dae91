/// A `subnet:` line of rAthena: clients in the network of `charAddress` are sent to these two addresses.
package struct SubnetLine: Hashable, Sendable {
  package let mask: UInt32
  package let charAddress: UInt32
  package let mapAddress: UInt32

  /// Nil for a line that rAthena rejects.
  package init?(mask: UInt32, charAddress: UInt32, mapAddress: UInt32) {
    guard charAddress & mask == mapAddress & mask else { return nil }
    (self.mask, self.charAddress, self.mapAddress) = (mask, charAddress, mapAddress)
  }

  package func contains(_ client: UInt32) -> Bool { client & mask == charAddress & mask }
}
