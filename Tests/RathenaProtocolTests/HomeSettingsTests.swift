import RathenaProtocol
import Testing
import Wire

/// A zone file of version 2 that alternates between UTC+1 and UTC+2 at these times.
private func zoneFile(changes: [Int64], rule: String) -> [UInt8] {
  func block(_ times: [Int64]) -> [UInt8] {
    written(1_024) { writer in
      writer.append(Array("TZif2".utf8))
      writer.zeros(27)
      for count in [times.count, 2, 4] { writer.u32(UInt32(count).byteSwapped) }
      for time in times { writer.u64(UInt64(bitPattern: time).byteSwapped) }
      for index in times.indices { writer.u8(index.isMultiple(of: 2) ? 1 : 0) }
      for offset: UInt32 in [3_600, 7_200] {
        writer.u32(offset.byteSwapped)
        writer.zeros(2)
      }
      writer.append(Array("CET\0".utf8))
    }
  }
  return block([]) + block(changes) + Array("\n\(rule)\n".utf8)
}

@Suite("Home's settings")
struct HomeSettingsTests {
  private static let europe: String = "CET-1CEST,M3.5.0,M10.5.0/3"

  @Test(
    arguments: [
      (.denyAllow, [.exempt, .refused, .refused, .accepted]), (.allowDeny, [.exempt, .exempt, .refused, .accepted]),
      (.mutualFailure, [.exempt, .refused, .refused, .refused]), (.disabled, [.exempt, .exempt, .exempt, .exempt]),
    ] as [(AddressRules.Order, [AddressRules.Verdict])])
  func ordersDecideAsInRathena(order: AddressRules.Order, expected: [AddressRules.Verdict]) {
    var rules = AddressRules()
    rules.order = order
    rules.allowed = [AddressRules.Range(address: 0xc633_6401, mask: 0xffff_ff01)]
    rules.denied = [AddressRules.Range(address: 0xc633_6402, mask: 0xffff_fffe)]
    // Allowed only, both, denied only, neither.
    #expect([1, 3, 2, 4].map { rules.verdict(for: Endpoint(ipv4: 0xc633_6400 | $0, port: 1)) } == expected)
    #expect(rules.verdict(for: Endpoint(ipv4: 0x7f00_0001, port: 1)) == .accepted)
    rules.monitors = rules.denied
    #expect(rules.verdict(for: Endpoint(ipv4: 0xc633_6402, port: 1)) == .exempt)
  }

  @Test func onlyAllCoversIPv6() throws {
    let peer = try #require(Endpoint(address: "2001:db8::c633:6401", port: 1))
    var rules = AddressRules()
    rules.denied = [AddressRules.Range(address: 0xc633_6401, mask: .max)]
    #expect(rules.verdict(for: peer) == .accepted)
    rules.denied = [AddressRules.Range(address: 0, mask: 0)]
    #expect(rules.verdict(for: peer) == .refused)
  }

  @Test func aRuleCannotNameAFile() {
    #expect(["PHT-8", "UTC0", "<+0545>-5:45", Self.europe].allSatisfy { GameTimeZone(rule: $0)?.rule == $0 })
    let others = ["", "Asia/Manila", "/etc/shadow", ":UTC0", "UTC0/../../etc/shadow", "UTC0\nPATH=x", "A1", "<abc"]
    #expect(others.compactMap { GameTimeZone(rule: $0) } == [])
  }

  @Test func damagedZoneFilesAreRefused() {
    let file = zoneFile(changes: [100, 200], rule: Self.europe)
    #expect(GameTimeZone(file: file)?.rule == Self.europe)
    #expect(file.indices.allSatisfy { GameTimeZone(file: Array(file[..<$0])) == nil })
    #expect(GameTimeZone(file: zoneFile(changes: [200, 100], rule: Self.europe)) == nil)
    #expect(GameTimeZone(file: zoneFile(changes: [], rule: "../x")) == nil)
  }

  @Test func zonesAgreeIfOnlyTheirPastDiffers() throws {
    let zone = try #require(GameTimeZone(file: zoneFile(changes: [100, 200, 500, 600], rule: Self.europe)))
    let corrected = try #require(GameTimeZone(file: zoneFile(changes: [110, 200, 500, 600], rule: Self.europe)))
    let rule = try #require(GameTimeZone(rule: Self.europe))
    #expect(zone.agrees(with: corrected, from: 300) && !zone.agrees(with: corrected, from: 50))
    #expect(zone.agrees(with: rule, from: 700) && !zone.agrees(with: rule, from: 300))
    #expect(!rule.agrees(with: .utc, from: 700))
  }

  @Test func theLargestSettingsFitIntoOneMessage() throws {
    let zone = try #require(GameTimeZone(file: zoneFile(changes: [100], rule: Self.europe)))
    var settings = HomeSettings(origin: HostID(rawValue: 7), timeZone: zone)
    let list = (0..<UInt32(AddressRules.limit)).map { AddressRules.Range(address: $0, mask: .max) }
    (settings.rules.allowed, settings.rules.denied, settings.rules.monitors) = (list, list, list)
    settings.proxy = LinkAddress(ipv4: 0, port: 5_121)
    #expect(Array(settings.bytes.dropLast()).withUnsafeBytes { try? HomeSettings($0) } == settings, "stored by 0.4.0")
    settings.consoleLog = 7
    #expect(settings.bytes.count + GameTimeZone.sizeLimit < CharLinkMessage.requestLimit)
    #expect((settings.bytes + [1, 2, 3]).withUnsafeBytes { try? HomeSettings($0) } == settings)
  }
}
