import RathenaProtocol
import Wire

/// Looks for half an hour of play with at least three `BotFeatures`.
struct RegularityCheck {
  private static let span: UInt64 = Nanoseconds.seconds(600)
  private static let windowsNeeded: Int = 3
  private static let actionsNeeded: Int = 200
  static let featuresNeeded: Int = 3
  /// Network jitter and the resolution of timers.
  private static let tolerance: UInt64 = Nanoseconds.milliseconds(15)
  private static let binWidth: UInt64 = Nanoseconds.milliseconds(40)
  private static let binCount: Int = 64
  private static let rest: UInt64 = Nanoseconds.seconds(20)

  private struct Window {
    let start: UInt64
    var actions: Int = 0
    var repeats: Int = 0
    var hasRested: Bool = false
    var hasSpoken: Bool = false
  }

  private var window: Window?
  /// Long intervals wrap around.
  private var histogram: [UInt32] = Array(repeating: 0, count: RegularityCheck.binCount)
  private var lastAction: UInt64 = 0
  private var lastInterval: UInt64 = 0
  private var suspectWindows: Int = 0

  /// The features of the last window, each time that three windows in a row were suspect.
  mutating func note(_ kind: PacketKind, at now: UInt64) -> BotFeatures? {
    switch kind {
    case .chat, .emote, .name: window?.hasSpoken = true
    // Packets of one read are one action.
    case .move, .action, .skill, .item: if now != lastAction { return noteAction(at: now) }
    default: break
    }
    return nil
  }

  private mutating func noteAction(at now: UInt64) -> BotFeatures? {
    let interval = now &- lastAction
    defer { (lastAction, lastInterval) = (now, interval) }
    guard var current = window else {
      window = Window(start: now)
      return nil
    }
    current.actions += 1
    if max(interval, lastInterval) - min(interval, lastInterval) <= RegularityCheck.tolerance { current.repeats += 1 }
    if interval >= RegularityCheck.rest { current.hasRested = true }
    histogram[Int(interval / RegularityCheck.binWidth) % RegularityCheck.binCount] &+= 1
    window = current
    guard now &- current.start >= RegularityCheck.span else { return nil }
    let features = features(of: current)
    window = Window(start: now)
    for index in histogram.indices { histogram[index] = 0 }
    suspectWindows = features.rawValue.nonzeroBitCount >= RegularityCheck.featuresNeeded ? suspectWindows + 1 : 0
    guard suspectWindows == RegularityCheck.windowsNeeded else { return nil }
    suspectWindows = 0
    return features
  }

  private func features(of window: Window) -> BotFeatures {
    guard window.actions >= RegularityCheck.actionsNeeded else { return [] }
    let actions = Double(window.actions)
    // The chance that two intervals fall into the same bin.
    let collisions = histogram.reduce(0) { $0 + Double($1) * Double($1) } / (actions * actions)
    var features: BotFeatures = []
    if Double(window.repeats) >= 0.7 * actions { features.insert(.repeating) }
    if collisions >= 0.3 { features.insert(.uniform) }
    if !window.hasRested { features.insert(.tireless) }
    if !window.hasSpoken { features.insert(.mute) }
    return features
  }
}
