import RathenaProtocol
import Synchronization

/// What a stage's clients have sent to map-servers. Any thread may add to it.
final class SentPackets: Sendable {
  private let byMap: Mutex<[String: Set<Occurrence>]> = Mutex([:])

  func note(_ packet: GamePacket, on map: String) {
    let intent = packet.bytes.withUnsafeBytes { ClientIntent(packet: $0) }
    byMap.withLock { byMap in
      byMap[map, default: []].insert(.packet(packet.id))
      if let request = intent.flatMap(Occurrence.init) { byMap[map, default: []].insert(request) }
    }
  }

  /// Everything since the last call, by the sender's map.
  func take() -> [String: Set<Occurrence>] {
    byMap.withLock { byMap in
      defer { byMap = [:] }
      return byMap
    }
  }
}
