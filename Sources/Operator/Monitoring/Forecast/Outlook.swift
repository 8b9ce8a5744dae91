package import Control

/// The next two weeks of one resource, with the figures behind them.
package struct Outlook: Encodable, Hashable, Sendable {
  package static let horizonHours: Int = 2 * WeeklyPattern.hours

  package let resource: Resource
  /// Nil for the whole mesh.
  package let host: HostName?
  package let limit: Double?
  package let limitBasis: String?
  package let reachesLimitAt: Timestamp?
  package let peak: Double
  package let peakAt: Timestamp
  package let lastWeekPeak: Double?
  package let growthPerWeek: Double
  package let weeks: Int
  package let pastError: Double?
  /// Hourly means of the last two weeks, and the expected ones from the hour in progress on.
  package let past: [Float?]
  package let expected: [Float?]

  /// Nil with too little history.
  init?(_ resource: Resource, of host: HostName?, values: [Double?], limit: (value: Double, basis: String)?, hour: Int)
  {
    guard let pattern = WeeklyPattern(values) else { return nil }
    let coming = (0..<Self.horizonHours).map(pattern.value(hoursAhead:))
    self.resource = resource
    self.host = host
    self.limit = limit?.value
    limitBasis = limit?.basis
    reachesLimitAt = limit.flatMap { limit in coming.firstIndex { $0 ?? 0 >= limit.value } }
      .map { Timestamp(hour: hour + $0) }
    let highest = coming.indices.max { coming[$0] ?? 0 < coming[$1] ?? 0 } ?? 0
    peak = coming[highest] ?? 0
    peakAt = Timestamp(hour: hour + highest)
    lastWeekPeak = values.suffix(WeeklyPattern.hours).compactMap { $0 }.max()
    growthPerWeek = pattern.growthPerWeek
    weeks = pattern.weeks
    // Hosts that stay below their limit are not reported, so the second fit is spared.
    pastError = host == nil || reachesLimitAt != nil ? WeeklyPattern.pastError(values) : nil
    past = values.suffix(Self.horizonHours).map { $0.map(Float.init) }
    expected = coming.map { $0.map(Float.init) }
  }

  var warning: Warning? {
    guard let reachesLimitAt, let limit, let limitBasis else { return nil }
    let time = CalendarTime(reachesLimitAt)
    let figures: [String?] = [
      "expected peak \(resource.shown(peak))", lastWeekPeak.map { "last week's peak \(resource.shown($0))" },
      "\(growthPerWeek < 0 ? "falling" : "growing") \(Figures.finePercent(abs(growthPerWeek))) a week over \(weeks) weeks",
      pastError.map { "last week's forecast was off by \(Figures.percent($0))" },
    ]
    let finding =
      "\(resource.noun) of \(host?.shown ?? "the mesh") is expected to reach \(resource.shown(limit)) (\(limitBasis)) "
      + "on \(time.dateText) at \(time.clockText.prefix(5)) UTC: " + figures.compactMap { $0 }.joined(separator: ", ")
    return Warning(.capacityShort, ["finding": finding], subject: host)
  }
}
