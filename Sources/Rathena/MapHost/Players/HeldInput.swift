import RathenaProtocol
import Wire

/// Players' packets that wait while a link is full.
///
/// No output may be dropped, so only fewer actions can relieve the link. Of the walks and skills that a player asks for in
/// one moment, rAthena shows the crowd one or two.
struct HeldInput {
  /// A door gives up a map-server that is silent for 15 s.
  private static let longest: UInt64 = Nanoseconds.seconds(10)
  /// rAthena reads 2 KiB at once, and disconnects a client if that ends inside a packet.
  private static let sizeLimit: Int = 1 << 10

  private var entries: [PlainConnectionID: (door: HostID, since: UInt64, bytes: [UInt8])] = [:]

  var isEmpty: Bool { entries.isEmpty }

  /// False when there is no room. The caller then delivers what waits, and these bytes.
  mutating func hold(
    _ bytes: UnsafeRawBufferPointer, for connection: PlainConnectionID, from door: HostID, at now: UInt64
  ) -> Bool {
    guard (entries[connection]?.bytes.count ?? 0) + bytes.count <= HeldInput.sizeLimit else { return false }
    entries[connection, default: (door, now, [])].bytes.append(contentsOf: bytes)
    return true
  }

  mutating func take(_ connection: PlainConnectionID) -> [UInt8]? {
    isEmpty ? nil : entries.removeValue(forKey: connection)?.bytes
  }

  func due(at now: UInt64, isSlowed: (HostID) -> Bool) -> [PlainConnectionID] {
    let slowed = Set(entries.values.map(\.door)).filter(isSlowed)
    return entries.filter { !slowed.contains($1.door) || now &- $1.since >= HeldInput.longest }.keys.sorted()
  }
}
