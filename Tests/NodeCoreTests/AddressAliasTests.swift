import NodeCore
import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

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

  @Test(arguments: [1, 2] as [UInt8])
  func aDoorsAliasComesFromTheSecretAndNotFromTheWorld(secret: UInt8) throws {
    let mesh = FakeMesh()
    var (roles, effects, duties) = (RathenaRoles(host: mesh.ownHost), RathenaEffects(), RathenaDuties())
    duties.bridge = MultiplexerSettings(user: "s1", password: "p1")
    roles.handle(.begin(duties), mesh, &effects)
    roles.handle(.aliasSecret([secret]), mesh, &effects)
    let (charServer, client) = (effects.opened[0], PlainConnectionID(PlainConnectionID.acceptedBit | 1))
    roles.handle(.opened(charServer), mesh, &effects)
    let maps = written(64) { $0.othersMapsFrame(Made.door(2), [Made.map("map2")]) }
    ([UInt8](hex: "f92a 00") + Made.storageTable + Made.welcome + Made.fameLists + maps).withUnsafeBytes {
      roles.handle(.received(charServer, $0), mesh, &effects)
    }
    roles.handle(.accepted(client, .charClient, from: Endpoint(address: "203.0.113.1", port: 9)), mesh, &effects)
    ([0x65, 0] + [UInt8](repeating: 1, count: 15)).withUnsafeBytes {
      roles.handle(.received(client, $0), mesh, &effects)
    }
    let sources: [AddressAlias] = effects.actions.compactMap {
      if case .open(_, .charServer(let source)) = $0 { source } else { nil }
    }
    #expect(try sources == [alias("203.0.113.1", key: secret)])
  }

  @Test func aliasTravelsInTheStreamNumber() throws {
    let alias = try alias("203.0.113.1")
    #expect(AddressAlias(stream: alias.stream(counter: 9)) == alias)
    #expect(alias.stream(counter: 9) != alias.stream(counter: 10))
    // A door of the first release, and doors that ask for 127.0.0.1 or the broadcast address.
    for stream: UInt64 in [9, 1 << 40, .max] { #expect(AddressAlias(stream: stream) == nil) }
  }
}
