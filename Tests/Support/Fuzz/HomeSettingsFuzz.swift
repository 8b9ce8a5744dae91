import RathenaProtocol
import Wire

/// What hosts take over from home: the message, and the zone files and rules inside it.
enum HomeSettingsFuzz {
  /// One type, UTC+8, in both blocks.
  private static var zoneFile: [UInt8] {
    let header: [UInt8] = Array("TZif2".utf8) + [UInt8](repeating: 0, count: 34) + [1, 0, 0, 0, 4]
    let block: [UInt8] = header + [0, 0, 0x70, 0x80, 0, 0] + Array("PST\0".utf8)
    return block + block + Array("\nPST-8\n".utf8)
  }

  static var seeds: [[UInt8]] {
    guard let zone = GameTimeZone(file: zoneFile) else { preconditionFailure("the seed is a zone file") }
    var settings = HomeSettings(origin: HostID(rawValue: 1), timeZone: zone)
    settings.rules.allowed = [AddressRules.Range(address: 0xc633_6409, mask: .max)]
    settings.rules.denied = [AddressRules.Range(address: 0, mask: 0)]
    settings.proxy = LinkAddress(ipv4: 0xc633_6409, port: 5_121)
    return [settings.bytes, zoneFile, Array("<+0545>-5:45".utf8)]
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    if let zone = GameTimeZone(bytes: Array(bytes)) {
      precondition(zone.agrees(with: zone, from: 1_800_000_000) && !zone.rule.hasPrefix("/"))
    }
    guard let settings = try? HomeSettings(bytes) else { return }
    precondition(settings.bytes.withUnsafeBytes { try? HomeSettings($0) } == settings)
    keep(settings.rules.verdict(for: Endpoint(ipv4: 0xc633_6409, port: 1)) == .refused ? 1 : 0)
  }
}
