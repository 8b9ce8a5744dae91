package import Control
import Glibc
package import Wire

/// What this host has seen of the others' failures, violations and lines, and the rating that follows from it.
package struct HostRecords {
  package struct Sighting {
    package enum State { case alive, suspect, dead, departed }

    let host: HostID
    let state: State
    /// In seconds.
    let roundTrip: Double?
    let loss: Double?

    package init(_ host: HostID, _ state: State, roundTrip: Double? = nil, loss: Double? = nil) {
      self.host = host
      self.state = state
      self.roundTrip = roundTrip
      self.loss = loss
    }
  }

  private struct Record {
    /// Both fade with `halfLife`.
    var failures: Double = 0
    var violations: Double = 0
    /// Means over about `lineMemory`, or since the start if that is shorter. They are not stored.
    var roundTrip: Double?
    var loss: Double = 0
    var samples: Double = 0
    var wasUp: Bool = false
  }

  private static let halfLife: Double = 14 * 86_400
  private static let lineMemory: Double = 3_600
  private static let limit: Int = 4_096
  private static let format: UInt8 = 1
  package static let sizeLimit: Int = 3 + limit * 16

  private var records: [HostID: Record] = [:]
  private var lastLook: UInt64?

  package init() {}

  /// Every few seconds, with all other hosts. Nothing counts while half of the mesh seems away, because this host's own
  /// line may be at fault.
  package mutating func look(at sightings: [Sighting], monotonic now: UInt64) {
    let step = lastLook.map { Double(now &- $0) / 1e9 } ?? 0
    lastLook = now
    let members = sightings.count { $0.state != .departed } + 1
    let isConnected = (sightings.count { $0.state == .alive } + 1) * 2 > members && step <= Attendance.longestStep
    let (fading, known) = (exp2(-step / HostRecords.halfLife), Set(sightings.map(\.host)))
    records = records.compactMapValues { record in
      var record = record
      (record.failures, record.violations) = (record.failures * fading, record.violations * fading)
      return record
    }.filter { known.contains($0.key) || $0.value.failures + $0.value.violations >= 0.1 }
    for sighting in sightings {
      update(sighting.host) { record in
        if isConnected, record.wasUp, sighting.state == .dead { record.failures += 1 }
        record.wasUp = sighting.state == .alive || sighting.state == .suspect && record.wasUp
        guard isConnected, sighting.state == .alive, let roundTrip = sighting.roundTrip else { return }
        record.samples += 1
        let share = max(1 / record.samples, step / HostRecords.lineMemory)
        record.roundTrip = (record.roundTrip ?? 0) * (1 - share) + roundTrip * share
        record.loss += ((sighting.loss ?? 0) - record.loss) * share
      }
    }
  }

  /// In the points of the secure channel, where 100 lead to a ban.
  package mutating func noteViolation(of host: HostID, points: Int) { update(host) { $0.violations += Double(points) } }

  private mutating func update(_ host: HostID, _ change: (inout Record) -> Void) {
    if records[host] != nil || records.count < HostRecords.limit { change(&records[host, default: Record()]) }
  }

  /// - Parameter uptime: of the last month, in thousandths.
  package func rating(of host: HostID, uptime: Int, isQuarantined: Bool) -> HostRating {
    let record = records[host] ?? Record()
    func points(_ value: Double, atMost limit: Double) -> Int { Int(min(max(value, 0), limit).rounded()) }
    let (milliseconds, lossPercent) = (record.roundTrip.map { $0 * 1_000 }, record.loss * 100)
    let line = milliseconds.map { "round trip \(Int($0.rounded())) ms, \(Int(lossPercent.rounded())) % loss" }
    return HostRating(reasons: [
      .init(
        .uptime, points: points(Double(1_000 - uptime) * 0.4, atMost: 40),
        text: "uptime \(uptime / 10).\(uptime % 10) %"),
      .init(
        .latency, points: points(max(0, (milliseconds ?? 0) - 50) / 10 + lossPercent, atMost: 20),
        text: line ?? "round trip not measured"),
      .init(
        .failures, points: points(record.failures * 5, atMost: 30),
        text: Plural.of(Int(record.failures.rounded()), "recent failure")),
      isQuarantined
        ? .init(.violations, points: 100, text: "quarantined by the firewall")
        : .init(
          .violations, points: points(record.violations / 4, atMost: 60),
          text: Plural.of(Int(record.violations.rounded()), "recent violation point")),
    ])
  }

  // MARK: On the disk

  /// {format 1, count 2, per host: id 8, thousandths of failures 4, thousandths of violation points 4}
  package var encoded: [UInt8] {
    let kept = records.filter { $0.value.failures + $0.value.violations > 0 }.sorted { $0.key < $1.key }
    return written(HostRecords.sizeLimit) { writer in
      writer.u8(HostRecords.format)
      writer.u16(UInt16(kept.count))
      for (host, record) in kept {
        writer.hostID(host)
        for value in [record.failures, record.violations] { writer.u32(UInt32(min(value * 1_000, 4e9))) }
      }
    }
  }

  package init?(_ bytes: [UInt8]) {
    let records: [HostID: Record]? = StateBody.read(bytes) { reader throws(WireError) in
      guard try reader.u8() == HostRecords.format else { throw .invalid }
      var records: [HostID: Record] = [:]
      for _ in 0..<(try reader.u16()) {
        let host = try reader.hostID()
        records[host] = try Record(failures: Double(reader.u32()) / 1_000, violations: Double(reader.u32()) / 1_000)
      }
      guard records.count <= HostRecords.limit else { throw .invalid }
      return records
    }
    guard let records else { return nil }
    self.records = records
  }
}
