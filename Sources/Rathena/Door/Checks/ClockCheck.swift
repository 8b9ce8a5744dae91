import Wire

/// Measures the speed of a client's clock from its tick packets.
///
/// Lag only makes a tick look late, so each window keeps the tick that is furthest ahead. A step of the clock, as after
/// sleep, spoils one window only.
struct ClockCheck {
  private static let window: UInt64 = Nanoseconds.seconds(60)
  private static let windowsNeeded: Int = 3
  /// Quartz clocks are off by less than 0.01 %.
  static let suspectPercent: Int = 104
  static let certainPercent: Int = 120

  private var last: (tick: UInt32, milliseconds: Int64)?
  /// How far the client's clock has run ahead since its first tick, in milliseconds.
  private var lead: Int64 = 0
  private var windowStart: UInt64 = 0
  private var greatestLead: Int64 = .min
  private var previousLead: Int64?
  private var fastWindows: Int = 0
  private var lowestSpeed: Int = .max

  /// The clock's speed in per cent, each time that it has been too fast for three windows in a row.
  mutating func note(tick: UInt32, at now: UInt64) -> Int? {
    let milliseconds = Int64(now / Nanoseconds.milliseconds(1))
    if let last {
      lead &+= Int64(Int32(bitPattern: tick &- last.tick)) - (milliseconds - last.milliseconds)
    } else {
      windowStart = now
    }
    last = (tick, milliseconds)
    greatestLead = max(greatestLead, lead)
    guard now &- windowStart >= ClockCheck.window else { return nil }
    let span = Int64((now &- windowStart) / Nanoseconds.milliseconds(1))
    let speed = previousLead.map { Int(100 &+ ((greatestLead &- $0) &* 100 &+ span / 2) / span) } ?? 100
    (previousLead, greatestLead, windowStart) = (greatestLead, .min, now)
    (fastWindows, lowestSpeed) =
      speed >= ClockCheck.suspectPercent ? (fastWindows + 1, min(lowestSpeed, speed)) : (0, .max)
    guard fastWindows == ClockCheck.windowsNeeded else { return nil }
    defer { (fastWindows, lowestSpeed) = (0, .max) }
    return lowestSpeed
  }
}
