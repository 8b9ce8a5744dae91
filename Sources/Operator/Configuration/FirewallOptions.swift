/// `p2p_settings.firewall`. A limit of 0 is no limit.
package struct FirewallOptions: Sendable {
  package enum Response: String, CaseIterable, Sendable { case log, alert, hold, quarantine }

  package var onHardLimit: Response = .quarantine
  package var onDuplicate: Response = .hold
  package var onRateLimit: Response = .alert
  /// A quarter of what one character can carry.
  package var hardZeny: Int = 500_000_000
  package var hardCash: Int = 1_000_000
  package var hourlyZeny: Int = 200_000_000
  package var hourlyCash: Int = 100_000
  package var hourlyExperience: Int = 100_000_000_000
  package var hourlyLevels: Int = 5_000
  package var hourlyItems: Int = 2_000_000
  package var settleTime: Span = Span(seconds: 900)
  package var historyBytes: UInt64 = 2_000_000_000
}
