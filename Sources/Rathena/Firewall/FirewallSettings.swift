import Wire

/// What the ledger counts.
package enum Asset: String, CaseIterable, Sendable {
  /// Carried and in the bank.
  case zeny
  /// Cash points and Kafra points.
  case cash
  case experience
  case levels
  case items
}

/// What the firewall does about a finding, from mild to severe.
package enum Response: String, CaseIterable, Comparable, Sendable {
  case log, alert, hold, quarantine

  package static func < (left: Response, right: Response) -> Bool { left.severity < right.severity }

  private var severity: Int {
    switch self {
    case .log: 0
    case .alert: 1
    case .hold: 2
    case .quarantine: 3
    }
  }
}

/// Limits on what one host may create. An asset without an entry has no limit.
package struct FirewallSettings: Hashable, Sendable {
  package static let hardMinutes: Int = 10
  package static let rateMinutes: Int = 60
  static let periodsPerHour: Int64 = Int64(rateMinutes / hardMinutes)

  /// For `hardLimits` and impossible values.
  package var hardResponse: Response = .alert
  /// For `rateLimits` and script mail to other hosts' players.
  package var rateResponse: Response = .alert
  package var duplicateResponse: Response = .alert
  /// Per `hardMinutes`.
  package var hardLimits: [Asset: Int64] = [:]
  /// Per `rateMinutes`.
  package var rateLimits: [Asset: Int64] = [:]
  /// The longest time between the saves of the two sides of a transfer: three of rAthena's autosave periods.
  package var settleTime: UInt64 = Nanoseconds.seconds(900)

  package init() {}
}
