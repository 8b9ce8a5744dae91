import RathenaProtocol
import Wire

/// Scripts that go by the clock announce the same on every map-server, each to its own players. One of the others is enough.
struct RepeatedAnnouncements {
  /// Clocks of hosts are not equal, and a busy map-server is late.
  static let span = Nanoseconds.seconds(10)
  static let limit = 64

  private var said: [(frame: [UInt8], by: StreamID, at: UInt64)] = []

  /// Whether another map-server has said this a moment ago.
  mutating func isRepeated(_ frame: Frame, by stream: StreamID, at time: UInt64) -> Bool {
    said.removeAll { time &- $0.at >= RepeatedAnnouncements.span }
    if let known = said.first(where: { $0.frame.elementsEqual(frame.bytes) }) { return known.by != stream }
    if said.count >= RepeatedAnnouncements.limit { said.removeFirst() }
    said.append(([UInt8](frame.bytes), stream, time))
    return false
  }
}
