package import Wire

/// How much of the time the other hosts were there, as this one sees it; for `host_requirements.min_uptime_percent`. Nobody is
/// asked about himself.
///
/// A host begins with a month of presence, and what is long ago fades away. Time counts only while most hosts are there: else it
/// may be this one that is cut off, and a mesh that rests at night makes nobody unreliable.
package struct Attendance {
  /// In seconds: who was away for a twentieth of it has an uptime of 95 %.
  package static let memory = 30.0 * 86_400
  /// Seconds between two looks; after a longer pause this process stood still.
  static let longestStep = 60.0
  private static let limit = 4_096
  package static let sizeLimit = 2 + limit * 12

  /// Seconds of the last month, each host's own; none for who was always there.
  private var missed: [HostID: Double] = [:]
  private var lastLook: UInt64?

  package init() {}

  package mutating func look(at hosts: some Collection<(host: HostID, isThere: Bool)>, monotonic now: UInt64) {
    let step = lastLook.map { Double(now &- $0) / 1e9 } ?? 0
    lastLook = now
    guard step > 0, step <= Attendance.longestStep, hosts.count(where: \.isThere) * 2 > hosts.count else { return }
    for (host, seconds) in missed {
      let rest = seconds * (1 - step / Attendance.memory)
      missed[host] = rest < 1 ? nil : rest
    }
    for (host, isThere) in hosts where !isThere && (missed[host] != nil || missed.count < Attendance.limit) {
      missed[host, default: 0] += step
    }
  }

  /// Of those who were not always there.
  package var uptimes: [HostID: Int] {
    missed.mapValues { 1_000 - Int((1_000 * min(1, $0 / Attendance.memory)).rounded()) }
  }

  // MARK: On the disk

  /// {count 2, per host: id 8, seconds missed 4}
  package var encoded: [UInt8] {
    written(Attendance.sizeLimit) { writer in
      writer.u16(UInt16(missed.count))
      for (host, seconds) in missed.sorted(by: { $0.key < $1.key }) {
        writer.hostID(host)
        writer.u32(UInt32(min(seconds, Attendance.memory)))
      }
    }
  }

  /// `nil` for content that is not whole.
  package init?(_ bytes: [UInt8]) {
    let missed: [HostID: Double]? = StateBody.read(bytes) { reader throws(WireError) in
      var missed: [HostID: Double] = [:]
      for _ in 0..<(try reader.u16()) { missed[try reader.hostID()] = Double(try reader.u32()) }
      guard missed.count <= Attendance.limit else { throw .invalid }
      return missed
    }
    guard let missed else { return nil }
    self.missed = missed
  }
}
