import EventLoop
package import Wire

/// Keeps rAthena's own map port open as a second port of the map door, for as long as the game is served.
///
/// Websites and server lists call a game online if this port accepts a connection.
package struct StockMapPort {
  /// A failover does not count as an outage.
  package static let grace: UInt64 = Nanoseconds.seconds(10)

  private let endpoint: Endpoint
  private let limit: Int
  private var isOpen: Bool = false
  private var lastServed: UInt64?
  private var hasFailed: Bool = false

  package init(_ endpoint: Endpoint, limit: Int) {
    self.endpoint = endpoint
    self.limit = limit
  }

  /// While other machines can connect to it.
  package var publicPort: UInt16? { isOpen && endpoint.reach != .loopback ? endpoint.port : nil }

  /// Once a second. Returns a sentence for the first of a series of failures to listen.
  package mutating func keep(isServed: Bool, at now: UInt64, _ sockets: PlainSockets) -> String? {
    if isServed { lastServed = now }
    let isWanted = lastServed.map { now &- $0 <= StockMapPort.grace } ?? false
    guard isWanted != isOpen else { return nil }
    do throws(UVError) {
      if isWanted { _ = try sockets.listen(on: endpoint, for: .mapDoor, limit: limit) }
    } catch {
      defer { hasFailed = true }
      return hasFailed
        ? nil : "bridge.map_door \(endpoint) is not open: \(error.message). Is a plain map-server running?"
    }
    if !isWanted { sockets.stopListening(on: endpoint) }
    (isOpen, hasFailed) = (isWanted, false)
    return nil
  }
}
