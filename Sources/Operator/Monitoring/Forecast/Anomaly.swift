package import Control

/// A host that differs from its own figures at the same time of earlier weeks.
package struct Anomaly: Encodable, Hashable, Sendable {
  /// One odd hour can be a backup or an update.
  private static let hours: Int = 2
  /// In robust standard deviations.
  private static let threshold: Double = 4

  package let host: HostName
  package let resource: Resource
  /// The mean of the last complete hour.
  package let value: Double
  /// The median of `samples` comparable hours, and how far from it a figure still counts as usual.
  package let usual: Double
  package let tolerance: Double
  package let samples: Int

  /// Nil if the host is as usual, or has fewer than two earlier weeks.
  ///
  /// - Parameter values: hourly, ending with the last complete hour.
  init?(_ resource: Resource, of host: HostName, values: [Double?]) {
    let found = (1...Self.hours).compactMap { Anomaly(resource, of: host, values: values, at: values.count - $0) }
    guard found.count == Self.hours, Set(found.map { $0.value > $0.usual }).count == 1 else { return nil }
    // A faster network is no reason to warn.
    guard resource != .rtt || found[0].value > found[0].usual else { return nil }
    self = found[0]
  }

  private init?(_ resource: Resource, of host: HostName, values: [Double?], at index: Int) {
    // The neighbouring hours count too, which also covers a change to or from summer time.
    let weeks = stride(from: index - WeeklyPattern.hours, through: 1, by: -WeeklyPattern.hours)
      .map { values[$0 - 1...$0 + 1].compactMap { $0 } }.filter { !$0.isEmpty }
    let earlier = weeks.flatMap { $0 }
    guard weeks.count >= 2, let value = values[index], let usual = median(earlier),
      let deviation = median(earlier.map { abs($0 - usual) })
    else { return nil }
    // A very steady host would otherwise be flagged for a change that nobody notices.
    let least = resource == .rtt ? max(0.02, usual / 2) : 0.15
    // 1.4826 scales a median absolute deviation to a standard deviation.
    let tolerance = max(least, Self.threshold * 1.4826 * deviation)
    guard abs(value - usual) > tolerance else { return nil }
    self.host = host
    self.resource = resource
    self.value = value
    self.usual = usual
    self.tolerance = tolerance
    samples = earlier.count
  }

  var warning: Warning {
    let finding =
      "\(resource.noun) of \(host.shown) was \(resource.shown(value)) in the last hour; usual at this time of the week "
      + "is \(resource.shown(usual)) ± \(resource.shown(tolerance)), from \(samples) comparable hours"
    return Warning(.hostUnusual, ["finding": finding], subject: host)
  }
}
