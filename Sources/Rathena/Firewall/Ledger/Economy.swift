package import Wire

/// How much of each asset all class 0 hosts together create in ten busy minutes.
package struct Economy: Hashable, Sendable {
  package static let encodedSize: Int = 8 * Asset.allCases.count

  /// A volunteer is recalled at half of a limit, so it can create twice as much as all class 0 hosts.
  private static let headroom: Int64 = 4
  /// A peak halves in five days, so one weekend reaches the next.
  private static let decay: Int64 = 1_024
  /// No product of it overflows.
  private static let ceiling: Int64 = 1 << 52

  private var peaks: [Asset: Int64] = [:]

  init() {}

  package init(from reader: inout Reader) throws(WireError) {
    for asset in Asset.allCases { peaks[asset] = min(Int64(clamping: try reader.u64()), Economy.ceiling) }
  }

  package func write(into writer: inout Writer) {
    for asset in Asset.allCases { writer.u64(UInt64(peaks[asset] ?? 0)) }
  }

  /// Once in ten minutes, with the sums of the last two such periods. The smaller counts, so a GM's gift does not.
  mutating func learn(_ latest: [Asset: Int64], after earlier: [Asset: Int64]) {
    for asset in Asset.allCases {
      let peak: Int64 = peaks[asset] ?? 0
      let lasting: Int64 = min(latest[asset] ?? 0, earlier[asset] ?? 0, Economy.ceiling)
      let next: Int64 = max(peak - peak / Economy.decay, lasting)
      if next != peak { peaks[asset] = next }
    }
  }

  /// Raises the limits that are too low for this economy.
  func applied(to settings: FirewallSettings) -> FirewallSettings {
    var raised: FirewallSettings = settings
    for (asset, peak) in peaks {
      let short: Int64 = peak * Economy.headroom
      raised.hardLimits[asset] = settings.hardLimits[asset].map { max($0, short) }
      raised.rateLimits[asset] = settings.rateLimits[asset].map { max($0, short * FirewallSettings.periodsPerHour) }
    }
    return raised
  }
}
