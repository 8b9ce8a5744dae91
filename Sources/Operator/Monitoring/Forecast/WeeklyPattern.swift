/// Models an hourly series as the shape of a typical week, times a level that changes linearly.
///
/// Every estimate is a median, so that a single event or outage does not bend the forecast.
struct WeeklyPattern {
  static let hours: Int = 168
  /// A week with fewer recorded hours is ignored.
  static let leastHours: Int = 126
  /// Older growth says little about the next two weeks.
  private static let trendWeeks: Int = 5

  let weeks: Int
  private let shape: [Double?]
  /// At the hour in progress, and its change per week.
  private let level: Double
  private let slope: Double

  /// Nil without two usable weeks, one of them among the last two.
  ///
  /// - Parameter values: whole weeks, oldest first, ending with the last complete hour.
  init?(_ values: [Double?]) {
    assert(values.count % Self.hours == 0)
    let usable = (0..<values.count / Self.hours).map { age in
      (age: age, values: Array(values.dropLast(age * Self.hours).suffix(Self.hours)))
    }.filter { week in week.values.count { $0 != nil } >= Self.leastHours }
    guard usable.count >= 2, usable[0].age <= 1 else { return nil }
    weeks = usable.count

    let typical = (0..<Self.hours).map { slot in median(usable.compactMap { $0.values[slot] }) ?? 0 }
    // Capacity runs out in the busy hours, so these set the level.
    let busy = typical.indices.sorted { typical[$0] > typical[$1] }.prefix(Self.hours / 4).filter { typical[$0] > 0 }
    let levels = usable.map { week in
      median(busy.compactMap { slot in week.values[slot].map { $0 / typical[slot] } }) ?? 1
    }

    // The Theil-Sen estimator: the median slope between all pairs of weeks.
    let recent = 0..<min(usable.count, Self.trendWeeks)
    let slopes = recent.flatMap { older in
      (0..<older).map { newer in (levels[newer] - levels[older]) / Double(usable[older].age - usable[newer].age) }
    }
    let slope = median(slopes) ?? 0
    // A week's level holds at the middle of its busy hours. Growth within the week is not part of the shape.
    let middle = Double(busy.reduce(0, +)) / Double(max(1, busy.count))
    shape = (0..<Self.hours).map { slot in
      let drift = slope * (Double(slot) - middle) / Double(Self.hours)
      let scaled = zip(usable, levels).compactMap { week, level -> Double? in
        level + drift > 0 ? week.values[slot].map { $0 / (level + drift) } : nil
      }
      // Of two weeks the lower counts: a peak has to repeat.
      return scaled.count == 2 ? scaled.min() : median(scaled)
    }
    self.slope = slope
    level = levels[0] + slope * (Double(usable[0].age + 1) - middle / Double(Self.hours))
  }

  /// As a share of the current level.
  var growthPerWeek: Double { level > 0 ? slope / level : 0 }

  /// Offset 0 is the hour in progress. Nil for an hour of the week that was never recorded.
  func value(hoursAhead offset: Int) -> Double? {
    shape[offset % Self.hours].map { $0 * max(0, level + slope * Double(offset) / Double(Self.hours)) }
  }

  /// How far off this method was for the last week, as a share of that week's mean. Needs three weeks.
  static func pastError(_ values: [Double?]) -> Double? {
    guard let earlier = WeeklyPattern(values.dropLast(hours)) else { return nil }
    var (error, total) = (0.0, 0.0)
    for (offset, actual) in values.suffix(hours).enumerated() {
      guard let actual, let expected = earlier.value(hoursAhead: offset) else { continue }
      error += abs(actual - expected)
      total += actual
    }
    return total > 0 ? error / total : nil
  }
}

func median(_ values: [Double]) -> Double? {
  guard !values.isEmpty else { return nil }
  let sorted = values.sorted()
  return (sorted[(sorted.count - 1) / 2] + sorted[sorted.count / 2]) / 2
}
