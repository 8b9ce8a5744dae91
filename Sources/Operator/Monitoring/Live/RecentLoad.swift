import Control

/// The load of each host over the last hour.
package struct RecentLoad: Sendable {
  package static let interval: Double = 5
  package static let length: Int = 720
  /// Further hosts get no charts and no forecast.
  package static let hostLimit: Int = 1_024

  package struct Point: Encodable, Hashable, Sendable {
    /// Unix time.
    package let seconds: UInt64
    package let load: HostLoad
  }

  /// The last five minutes of a host in whole percent and bytes per second, oldest first.
  package struct Sparklines: Encodable, Hashable, Sendable {
    let id: String
    let cpu: [Int?]
    let memory: [Int?]
    let traffic: [Int?]
  }

  private struct Track: Sendable {
    var points: [Point] = []
    var bytes: (count: UInt64, at: Timestamp)?
  }

  private var tracks: [String: Track] = [:]
  private var sampledAt: Timestamp?
  package private(set) var sparklines: [Sparklines] = []

  /// Returns false, and does nothing, if the last sample is too recent.
  mutating func sample(_ observation: Observation) -> Bool {
    let at = observation.members.at
    // A reply that comes a little early still counts.
    if let sampledAt, abs(at.seconds(since: sampledAt)) < Self.interval * 0.9 { return false }
    sampledAt = at
    var previous = tracks
    tracks = [:]
    sparklines = []
    let own = observation.status.own
    for member in observation.members.members.prefix(Self.hostLimit) {
      var track = previous.removeValue(forKey: member.id) ?? Track()
      let bytes =
        member.isSelf ? (own.receivedBytes &+ own.sentBytes, observation.status.at) : member.linkBytes.map { ($0, at) }
      let load = HostLoad(member, traffic: Self.rate(from: track.bytes, to: bytes))
      track.bytes = bytes
      if track.points.count == Self.length { track.points.removeFirst() }
      track.points.append(Point(seconds: at.seconds, load: load))
      sparklines.append(Self.sparklines(member.id, track.points))
      tracks[member.id] = track
    }
    return true
  }

  package func points(of host: String) -> [Point]? { tracks[host]?.points }

  func traffic(of host: String) -> Float? { tracks[host]?.points.last?.load.traffic }

  /// Nil if the counter fell, as it does when a link closes or the node restarts.
  private static func rate(from old: (count: UInt64, at: Timestamp)?, to new: (count: UInt64, at: Timestamp)?) -> Float?
  {
    guard let old, let new, new.count >= old.count, new.at > old.at else { return nil }
    return Float(Double(new.count - old.count) / new.at.seconds(since: old.at)).rounded()
  }

  private static func sparklines(_ id: String, _ points: [Point]) -> Sparklines {
    let window = points.suffix(60)
    // Every other point of a full window is enough for the width of a table cell.
    let step = window.count > 30 ? 2 : 1
    let loads = stride(from: window.endIndex - 1, through: window.startIndex, by: -step).reversed().map {
      window[$0].load
    }
    func line(_ scale: Float, _ figure: (HostLoad) -> Float?) -> [Int?] {
      let values = loads.map { load in figure(load).flatMap { Int(exactly: ($0 * scale).rounded()) } }
      return values.contains { $0 != nil } ? values : []
    }
    return Sparklines(id: id, cpu: line(100, \.cpu), memory: line(100, \.memory), traffic: line(1, \.traffic))
  }
}
