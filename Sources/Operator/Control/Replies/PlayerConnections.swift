/// The quality of players' TCP connections to one door, as the door's kernel measures it.
package struct PlayerConnections: Codable, Hashable, Sendable {
  /// A connection is good below both of the first limits, and poor from either of the second.
  package static let goodBelow: (seconds: Double, resent: Double) = (0.1, 0.01)
  package static let poorFrom: (seconds: Double, resent: Double) = (0.25, 0.05)

  package var good: Int = 0
  package var fair: Int = 0
  package var poor: Int = 0
  package var rttMedianSeconds: Double
  /// 95 of 100 connections are no slower.
  package var rttHighSeconds: Double
  /// Of all segments sent on these connections.
  package var resentRatio: Double

  /// Nil without connections.
  package init?(_ connections: [(rttSeconds: Double, sent: UInt64, resent: UInt64)]) {
    guard !connections.isEmpty else { return nil }
    let times = connections.map(\.rttSeconds).sorted()
    rttMedianSeconds = times[(times.count - 1) / 2]
    rttHighSeconds = times[(times.count * 95 + 99) / 100 - 1]
    let sent = connections.reduce(0) { $0 + $1.sent }
    resentRatio = min(1, Double(connections.reduce(0) { $0 + $1.resent }) / Double(max(1, sent)))
    for connection in connections {
      // One lost segment among the first few says little.
      let resent = Double(connection.resent) / Double(max(200, connection.sent))
      if connection.rttSeconds >= Self.poorFrom.seconds || resent >= Self.poorFrom.resent {
        poor += 1
      } else if connection.rttSeconds < Self.goodBelow.seconds, resent < Self.goodBelow.resent {
        good += 1
      } else {
        fair += 1
      }
    }
  }
}
