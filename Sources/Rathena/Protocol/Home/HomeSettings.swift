package import Wire

/// What all hosts take over from home's machine. The serving bridge repeats it to them, and they store it.
///
/// Layout: {origin 8, zone: length (varint) and bytes, rules, proxy 6 (port 0: none), console log 1}. Later bytes are
/// ignored, so a newer host can add fields.
package struct HomeSettings: Hashable, Sendable {
  /// The host at which they were read.
  package var origin: HostID
  package var timeZone: GameTimeZone
  package var rules: AddressRules = AddressRules()
  /// The address that leads to the origin's map door through the operator's proxy.
  package var proxy: LinkAddress?
  /// The map-servers' `console_msg_log`. Settings that 0.4.0 has stored lack it.
  package var consoleLog: UInt8 = 0

  package init(origin: HostID, timeZone: GameTimeZone) {
    self.origin = origin
    self.timeZone = timeZone
  }

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    origin = try reader.hostID()
    let size = try reader.count(atMost: GameTimeZone.sizeLimit)
    guard let zone = GameTimeZone(bytes: Array(try reader.take(size))) else { throw .invalid }
    timeZone = zone
    rules = try AddressRules(from: &reader)
    let address = try reader.linkAddress()
    proxy = address.port == 0 ? nil : address
    consoleLog = reader.remaining > 0 ? try reader.u8() : 0
  }

  /// For a volunteer without a door.
  package var withoutAddresses: HomeSettings {
    var settings: HomeSettings = self
    (settings.rules, settings.proxy) = (AddressRules(), nil)
    return settings
  }

  /// Fewer than `CharLinkMessage.requestLimit`.
  package var bytes: [UInt8] {
    let zone = timeZone.bytes
    return written(25 + zone.count + rules.sizeLimit) {
      $0.hostID(origin)
      $0.varint(UInt64(zone.count))
      $0.append(zone)
      rules.write(into: &$0)
      $0.linkAddress(proxy ?? LinkAddress(ipv4: 0, port: 0))
      $0.u8(consoleLog)
    }
  }
}
