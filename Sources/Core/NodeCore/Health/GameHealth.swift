package import RathenaBridge
package import Wire

/// Whether a player can log in, play and be saved. The serving bridge works it out and tells all linked hosts every second.
///
/// Layout: {kind 171, online, waiting, frozen and unreported doors 4 each, count 1, per trouble: kind 1, subject 8,
/// detail 2, count 1, per door: host 8, players 4}.
package struct GameHealth: Hashable, Sendable {
  package enum Trouble: Hashable, Sendable {
    /// Found by a host that hears from no bridge.
    case noBridge
    case home(HomeServerOutage)
    case noDoor
    /// No shard has a map-server that answers.
    case noShard
    case mapsLeftOut(UInt16)
    case stalled(players: UInt16)
    case shard(ShardID)
    case silentDoor(HostID)
  }

  /// Of troubles and of doors in a message. The totals cover all doors.
  package static let listLimit: Int = 24

  /// Empty if all is well. Those of the whole game come first.
  package var troubles: [Trouble]
  package var online: Int = 0
  package var waiting: Int = 0
  package var frozen: Int = 0
  package var unreportedDoors: Int = 0
  /// Players by door.
  package var doors: [HostID: Int] = [:]

  package init(troubles: [Trouble]) { self.troubles = troubles }

  var size: Int { 19 + 23 * GameHealth.listLimit }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.health.rawValue)
    for count in [online, waiting, frozen, unreportedDoors] { writer.u32(UInt32(clamping: count)) }
    writer.u8(UInt8(min(troubles.count, GameHealth.listLimit)))
    for trouble in troubles.prefix(GameHealth.listLimit) { trouble.write(into: &writer) }
    let fullest = doors.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(GameHealth.listLimit)
    writer.u8(UInt8(fullest.count))
    for (host, players) in fullest {
      writer.hostID(host)
      writer.u32(UInt32(clamping: players))
    }
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    troubles = []
    (online, waiting) = try (Int(reader.u32()), Int(reader.u32()))
    (frozen, unreportedDoors) = try (Int(reader.u32()), Int(reader.u32()))
    for _ in try GameHealth.indices(&reader) { troubles.append(try Trouble(&reader)) }
    for _ in try GameHealth.indices(&reader) {
      let host = try reader.hostID()
      doors[host] = Int(try reader.u32())
    }
  }

  private static func indices(_ reader: inout Reader) throws(WireError) -> Range<UInt8> {
    let count = try reader.u8()
    guard count <= listLimit else { throw .tooLarge }
    return 0..<count
  }
}

extension GameHealth.Trouble {
  fileprivate func write(into writer: inout Writer) {
    let (kind, subject, detail): (UInt8, UInt64, UInt16) =
      switch self {
      case .noBridge: (0, 0, 0)
      case .home(let outage): (1, 0, UInt16(outage.rawValue))
      case .noDoor: (2, 0, 0)
      case .noShard: (3, 0, 0)
      case .mapsLeftOut(let count): (4, 0, count)
      case .stalled(let players): (5, 0, players)
      case .shard(let shard): (6, shard.rawValue, 0)
      case .silentDoor(let host): (7, host.rawValue, 0)
      }
    writer.u8(kind)
    writer.u64(subject)
    writer.u16(detail)
  }

  fileprivate init(_ reader: inout Reader) throws(WireError) {
    let (kind, subject, detail) = try (reader.u8(), reader.u64(), reader.u16())
    switch kind {
    case 0: self = .noBridge
    case 1:
      guard let outage = HomeServerOutage(rawValue: UInt8(clamping: detail)) else { throw .invalid }
      self = .home(outage)
    case 2: self = .noDoor
    case 3: self = .noShard
    case 4: self = .mapsLeftOut(detail)
    case 5: self = .stalled(players: detail)
    case 6: self = .shard(ShardID(rawValue: subject))
    case 7: self = .silentDoor(HostID(rawValue: subject))
    default: throw .invalid
    }
  }
}
