import MapShard
package import Wire

/// How far a host is from the operator's database, and which of its shards query it a lot. Sent to the voters with each
/// `HostReport`.
///
/// Layout: {kind 163, round trip to the bridge in ms 2, count 2, shards 8 each}.
package struct QueryReport: Hashable, Sendable {
  /// Statements per second. At 40 ms each, they hold the database's turn for a fifth of the time.
  private static let busyRate: Double = 5

  let milliseconds: UInt16
  package let busy: [ShardID]

  package init(roundTrip: UInt64, rates: [ShardID: Double]) {
    milliseconds = UInt16(clamping: roundTrip / Nanoseconds.milliseconds(1))
    busy = Array(rates.filter { $0.value >= QueryReport.busyRate }.keys.sorted().prefix(PlacementView.shardsLimit))
  }

  var size: Int { 5 + 8 * busy.count }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.queries.rawValue)
    writer.u16(milliseconds)
    writer.u16(UInt16(busy.count))
    for shard in busy { writer.shardID(shard) }
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    milliseconds = try reader.u16()
    let count = Int(try reader.u16())
    guard count <= PlacementView.shardsLimit else { throw .tooLarge }
    busy = try (0..<count).map { _ throws(WireError) in try reader.shardID() }
  }
}

/// What a voter concludes from query reports. Its answers change slowly, because each change can move a shard.
package struct QueryReports: Sendable {
  /// A host becomes near at the lower bound, and stays so up to the upper.
  private static let nearMilliseconds: ClosedRange<UInt16> = 5...10
  /// Longer than the wave of logins after a restart.
  private static let onset: UInt64 = Nanoseconds.seconds(300)
  private static let memory: UInt64 = Nanoseconds.seconds(1_800)

  private var near: Set<HostID> = []
  private var busy: [ShardID: (since: UInt64, last: UInt64)] = [:]
  private var frequentUntil: [ShardID: UInt64] = [:]

  package init() {}

  package mutating func note(_ report: QueryReport, from host: HostID, now: Now, owns: (ShardID) -> Bool) {
    if report.milliseconds <= QueryReports.nearMilliseconds.lowerBound { near.insert(host) }
    if report.milliseconds > QueryReports.nearMilliseconds.upperBound { near.remove(host) }
    busy = busy.filter { now.monotonic &- $0.value.last < Stewardship.reportLife }
    frequentUntil = frequentUntil.filter { $0.value > now.monotonic }
    for shard in report.busy where owns(shard) {
      let since = busy[shard]?.since ?? now.monotonic
      busy[shard] = (since, now.monotonic)
      if now.monotonic &- since >= QueryReports.onset { frequentUntil[shard] = now.monotonic &+ QueryReports.memory }
    }
  }

  mutating func forget(_ host: HostID) { near.remove(host) }

  package func isNear(_ host: HostID) -> Bool { near.contains(host) }
  package func isFrequent(_ shard: ShardID, now: Now) -> Bool { frequentUntil[shard] ?? 0 > now.monotonic }
}
