import Wire

/// This host's ends of the connections that pass through relays. Each belongs to a stream or awaits a preface, so the
/// limits on those bound this table. The ends acknowledge bytes to each other, so a relay keeps no state.
struct Tunnels {
  struct Key: Hashable {
    /// The relay's slot in the peer table.
    let relay: Int
    let host: HostID
    let id: UInt64
  }

  private struct Tunnel {
    let key: Key
    var unacknowledged: Int = 0
    var progressAt: UInt64 = 0
    var owed: Int = 0
  }

  /// A tunnel without an acknowledgement for so long is given up, long before the link to a vanished relay times out.
  private static let patience: UInt64 = Nanoseconds.seconds(4)
  /// Smaller amounts are acknowledged with the next upkeep.
  private static let acknowledgementStep: Int = 16 << 10

  private var tunnels: [ConnectionID: Tunnel] = [:]
  private var connections: [Key: ConnectionID] = [:]

  /// In a reproducible order.
  var all: [ConnectionID] { tunnels.keys.sorted { $0.rawValue < $1.rawValue } }

  func key(of connection: ConnectionID) -> Key? { tunnels.isEmpty ? nil : tunnels[connection]?.key }
  func connection(of key: Key) -> ConnectionID? { connections[key] }

  mutating func add(_ connection: ConnectionID, _ key: Key) {
    tunnels[connection] = Tunnel(key: key)
    connections[key] = connection
  }

  mutating func remove(_ connection: ConnectionID) {
    if let tunnel = tunnels.removeValue(forKey: connection) { connections[tunnel.key] = nil }
  }

  mutating func sent(_ count: Int, on connection: ConnectionID, at now: UInt64) {
    if tunnels[connection]?.unacknowledged == 0 { tunnels[connection]?.progressAt = now }
    tunnels[connection]?.unacknowledged += count
  }

  /// Returns the bytes still in flight, or nil if more is acknowledged than was sent.
  mutating func acknowledged(_ count: Int, on connection: ConnectionID, at now: UInt64) -> Int? {
    guard let before = tunnels[connection]?.unacknowledged, count <= before else { return nil }
    tunnels[connection]?.unacknowledged = before - count
    tunnels[connection]?.progressAt = now
    return before - count
  }

  /// Returns whether an acknowledgement is due.
  mutating func received(_ count: Int, on connection: ConnectionID) -> Bool {
    tunnels[connection]?.owed += count
    return tunnels[connection]?.owed ?? 0 >= Tunnels.acknowledgementStep
  }

  mutating func takeOwed(on connection: ConnectionID) -> Int {
    defer { tunnels[connection]?.owed = 0 }
    return tunnels[connection]?.owed ?? 0
  }

  func isStalled(_ connection: ConnectionID, at now: UInt64) -> Bool {
    tunnels[connection].map { $0.unacknowledged > 0 && now &- $0.progressAt >= Tunnels.patience } ?? false
  }

  mutating func shift(by lateness: UInt64, now: UInt64) {
    for (connection, tunnel) in tunnels { tunnels[connection]?.progressAt = min(tunnel.progressAt &+ lateness, now) }
  }
}
