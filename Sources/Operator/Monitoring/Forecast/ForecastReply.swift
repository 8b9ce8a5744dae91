package import Control
import Wire

/// What the load history says about the next two weeks, and about hosts that are not as usual.
package struct ForecastReply: Encodable, Hashable, Sendable {
  /// Of each kind, for single hosts. The most urgent are kept.
  package static let findingLimit: Int = 8

  let schema: String = "mesh.forecast/1"
  /// The start of the hour in progress, where `past` ends and `expected` begins.
  package let at: Timestamp
  /// False with too little history.
  package let ready: Bool
  package let hoursRecorded: Int
  package let sentence: String
  package let outlooks: [Outlook]
  package let anomalies: [Anomaly]
  package let warnings: [Warning]

  package init(_ history: LoadHistory, members: [MemberReport], at now: Timestamp) {
    let window = HistoryWindow(history, before: now.hour)
    let capacity = Capacity(members)
    var outlooks = [
      Outlook(.players, of: nil, values: window.series(\.players), limit: nil, hour: now.hour),
      Outlook(.cores, of: nil, values: window.series(\.cores), limit: capacity?.coreLimit, hour: now.hour),
      Outlook(
        .memoryBytes, of: nil, values: window.series(\.memoryBytes), limit: capacity?.memoryLimit, hour: now.hour),
    ].compactMap { $0 }
    var isReady = !outlooks.isEmpty
    var shortages: [Outlook] = []
    var anomalies: [Anomaly] = []
    let hasTwoWeeks = window.recorded >= 2 * WeeklyPattern.leastHours
    for member in members where member.isLive && hasTwoWeeks {
      guard let id = HostID(hexadecimal: member.id) else { continue }
      for (resource, values) in window.series(of: id) {
        if let anomaly = Anomaly(resource, of: member.host, values: values) { anomalies.append(anomaly) }
        let limit = (Capacity.usable, "the limit for one host")
        guard resource != .rtt,
          let outlook = Outlook(resource, of: member.host, values: values, limit: limit, hour: now.hour)
        else { continue }
        isReady = true
        if outlook.reachesLimitAt != nil { shortages.append(outlook) }
      }
    }
    let count = outlooks.count { $0.reachesLimitAt != nil } + shortages.count
    outlooks += shortages.sorted { $0.reachesLimitAt ?? now < $1.reachesLimitAt ?? now }.prefix(Self.findingLimit)
    anomalies.sort { abs($0.value - $0.usual) / $0.tolerance > abs($1.value - $1.usual) / $1.tolerance }

    at = Timestamp(hour: now.hour)
    ready = isReady
    hoursRecorded = window.recorded
    self.outlooks = outlooks
    self.anomalies = Array(anomalies.prefix(Self.findingLimit))
    warnings = outlooks.compactMap(\.warning) + self.anomalies.map(\.warning)
    let hasTotals = outlooks.contains { $0.resource == .cores && $0.limit != nil }
    sentence =
      isReady
      ? Self.summary(shortages: count, anomalies: anomalies.count, hasTotals: hasTotals)
      : "Too little history: \(Plural.of(window.recorded, "hour")) recorded. A forecast needs two weeks with at least "
        + "\(WeeklyPattern.leastHours) recorded hours each, including one of the last two."
  }

  private static func summary(shortages: Int, anomalies: Int, hasTotals: Bool) -> String {
    let limits = shortages == 0 ? "No limit is" : "\(Plural.of(shortages, "limit is", "limits are"))"
    return "\(limits) expected to be reached in the next 14 days."
      + (anomalies == 0 ? "" : " \(Plural.of(anomalies, "figure is", "figures are")) unusual.")
      + (hasTotals ? "" : " Only single hosts are checked: totals need the sizes of all hosts, which voters know.")
  }
}

/// The eight weeks before an hour, as series with one value for each hour.
private struct HistoryWindow {
  private var records: [LoadHour?] = Array(repeating: nil, count: LoadHistory.limit)

  init(_ history: LoadHistory, before hour: Int) {
    let first = hour - LoadHistory.limit
    for var record in history.hours where (first..<hour).contains(record.hour) {
      record.hosts.sort { $0.id < $1.id }
      records[record.hour - first] = record
    }
  }

  var recorded: Int { records.count { $0 != nil } }

  func series(_ figure: (LoadHour) -> Float?) -> [Double?] { records.map { $0.flatMap(figure).map(Double.init) } }

  func series(of id: HostID) -> [(Resource, [Double?])] {
    let hours = records.map { $0.flatMap { Self.find(id, in: $0.hosts) } }
    return [
      (.cpu, hours.map { $0?.cpu.map(Double.init) }), (.memory, hours.map { $0?.memory.map(Double.init) }),
      (.rtt, hours.map { $0?.rtt.map(Double.init) }),
    ]
  }

  private static func find(_ id: HostID, in sorted: [LoadHour.Host]) -> LoadHour.Host? {
    var (low, high) = (0, sorted.count)
    while low < high {
      let middle = (low + high) / 2
      if sorted[middle].id < id { low = middle + 1 } else { high = middle }
    }
    return low < sorted.count && sorted[low].id == id ? sorted[low] : nil
  }
}
