import RathenaProtocol
import Testing
import Wire

@Suite struct AddressAliasTests {
  private func alias(_ address: String, port: UInt16 = 1, key: UInt8 = 1) throws -> AddressAlias {
    AddressAlias(of: try #require(Endpoint(address: address, port: port)), key: [key])
  }

  @Test func aliasDependsOnAddressAndKeyOnly() throws {
    #expect(try alias("203.0.113.1") == alias("203.0.113.1", port: 2))
    #expect(try alias("203.0.113.1") != alias("203.0.113.1", key: 2))
    #expect(try alias("2001:db8::1") == alias("2001:db8::2"))
    #expect(try alias("2001:db8::1") != alias("2001:db8:0:1::1"))
    let addresses = try (0...255).map { try alias("203.0.113.\($0)").endpoint.ipv4 }
    #expect(Set(addresses).count == 256 && addresses.allSatisfy { $0 >> 24 == 127 })
  }

  @Test func aliasTravelsInTheStreamNumber() throws {
    let alias = try alias("203.0.113.1")
    #expect(AddressAlias(stream: alias.stream(counter: 9)) == alias)
    #expect(alias.stream(counter: 9) != alias.stream(counter: 10))
    // A door of the first release, and doors that ask for 127.0.0.1 or the broadcast address.
    for stream: UInt64 in [9, 1 << 40, .max] { #expect(AddressAlias(stream: stream) == nil) }
  }
}
