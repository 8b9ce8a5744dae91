import Wire

/// Sends a backlog no faster than the char-server writes it, so that a slow database delays saves and not logins.
///
/// A *slice* is a number of characters. The next slice follows the proof of the last one, and doubles if that came quickly.
struct BacklogPace {
  private static let firstSlice: Int = 8
  private static let quickSlice: UInt64 = Nanoseconds.milliseconds(250)
  private static let slowSlice: UInt64 = Nanoseconds.milliseconds(500)
  /// The longest round, after which a new measurement is due.
  private static let measurementLife: UInt64 = Nanoseconds.seconds(60)

  private var slice: Int = firstSlice
  private var sent: Int = 0
  private var awaited: (request: UInt64, since: UInt64)?
  /// When this backlog's first slice was full.
  private var beganAt: UInt64?
  private var restsUntil: UInt64 = 0
  private var slowness: (perSave: UInt64, at: UInt64)?

  /// The backlog is longer than one slice.
  var isPacing: Bool { beganAt != nil }
  var hasRoom: Bool { sent < slice }
  var needsProof: Bool { !hasRoom && awaited == nil }

  /// Whether a round may end because its time is up. Until then its saves go on merging.
  func admitsRound(at time: UInt64) -> Bool { !isPacing && time >= restsUntil }

  /// Nanoseconds for one character, if the last slice was slow.
  func slowSaveTime(at time: UInt64) -> UInt64? {
    slowness.flatMap { time < $0.at &+ BacklogPace.measurementLife ? $0.perSave : nil }
  }

  mutating func noteSave() { sent += 1 }

  mutating func awaitProof(_ request: UInt64, at time: UInt64) {
    awaited = (request, time)
    beganAt = beganAt ?? time
  }

  /// True if the next slice may go.
  mutating func noteAnswers(through request: UInt64, at time: UInt64) -> Bool {
    guard let awaited, request >= awaited.request else { return false }
    let span = time &- awaited.since
    slowness = span >= BacklogPace.slowSlice ? (span / UInt64(slice), time) : nil
    if span < BacklogPace.quickSlice { slice = min(2 * slice, WaitingFrames.countLimit) }
    if span >= BacklogPace.slowSlice { slice = max(slice / 2, BacklogPace.firstSlice) }
    (self.awaited, sent) = (nil, 0)
    return true
  }

  /// The backlog is empty. The char-server rests for as long as it has worked, up to a round's longest time.
  /// Returns that time, or nil if there was only one slice.
  mutating func finish(at time: UInt64) -> UInt64? {
    (slice, sent, awaited) = (BacklogPace.firstSlice, 0, nil)
    guard let start = beganAt.take() else { return nil }
    let rest = min(time &- start, BacklogPace.measurementLife)
    restsUntil = time &+ rest
    return rest
  }
}
