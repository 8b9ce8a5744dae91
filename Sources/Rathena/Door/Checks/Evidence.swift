import RathenaProtocol
import Wire

/// The headers of a client's last packets.
struct RecentPackets {
  /// `milliseconds` holds the low bits of the time of arrival.
  private var ring: [PacketHeader] = Array(
    repeating: PacketHeader(id: 0, length: 0, milliseconds: 0), count: ClientFinding.headerLimit)
  private var count: Int = 0

  mutating func note(id: UInt16, length: Int, at now: UInt64) {
    ring[count % ClientFinding.headerLimit] = PacketHeader(
      id: id, length: UInt16(clamping: length), milliseconds: RecentPackets.stamp(now))
    count += 1
  }

  func headers(at now: UInt64) -> [PacketHeader] {
    (max(0, count - ring.count)..<count).map { number in
      var header = ring[number % ring.count]
      header.milliseconds = RecentPackets.stamp(now) &- header.milliseconds
      return header
    }
  }

  private static func stamp(_ now: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: now / Nanoseconds.milliseconds(1)) }
}

/// Lets through one finding a minute for each check and response.
struct RepeatFilter {
  private static let span: UInt64 = Nanoseconds.seconds(60)

  /// One bit for each check, by response.
  private var seen: SIMD4<UInt32> = .zero
  private var until: UInt64 = 0

  func hasLapsed(at now: UInt64) -> Bool { now >= until }

  mutating func isNew(_ check: ClientCheck, _ response: ClientResponse, at now: UInt64) -> Bool {
    if hasLapsed(at: now) { (seen, until) = (.zero, now &+ RepeatFilter.span) }
    let (index, bit) = (Int(response.rawValue), UInt32(1) << check.rawValue)
    defer { seen[index] |= bit }
    return seen[index] & bit == 0
  }
}
