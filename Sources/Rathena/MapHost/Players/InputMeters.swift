import RathenaProtocol
import Wire

/// How much each player's stream has sent lately. It decides who is held first on a full link, and ends a flood.
///
/// Doors limit their clients too, but a door may be faulty or a volunteer's, and all players share one play link.
struct InputMeters {
  /// Bytes, halved every four seconds.
  private struct Meter {
    private var bytes: Int = 0
    private var period: UInt64 = 0

    func value(at now: UInt64) -> Int { bytes >> min(now / InputMeters.halfLife &- period, 63) }

    mutating func add(_ count: Int, at now: UInt64) -> Int {
      (bytes, period) = (value(at: now) + count, now / InputMeters.halfLife)
      return bytes
    }
  }

  private static let halfLife: UInt64 = Nanoseconds.seconds(4)
  /// At least 32 KiB a second, which is eight times what a door lets a client send.
  private static let streamLimit: Int = 256 << 10
  /// For all streams of one door that have not entered, because a new stream would have a new meter.
  private static let strangersLimit: Int = 2 << 20
  private static let costOfOpening: Int = 64

  private var streams: [PlayerStream: Meter] = [:]
  private var strangers: [HostID: Meter] = [:]
  private var heaviest: Meter = Meter()

  /// The recent bytes of the heaviest stream.
  func peak(at now: UInt64) -> Int { heaviest.value(at: now) }

  /// False when the door must wait.
  mutating func noteOpening(at door: HostID, now: UInt64) -> Bool {
    noteStranger(InputMeters.costOfOpening, at: door, now: now)
  }

  /// Returns the stream's recent bytes, or nil when the stream must end.
  mutating func note(_ count: Int, of stream: PlayerStream, hasEntered: Bool, now: UInt64) -> Int? {
    guard hasEntered || noteStranger(count, at: stream.door, now: now) else { return nil }
    let recent = streams[stream, default: Meter()].add(count, at: now)
    _ = heaviest.add(max(0, recent - heaviest.value(at: now)), at: now)
    return recent <= InputMeters.streamLimit ? recent : nil
  }

  mutating func remove(_ stream: PlayerStream) { streams[stream] = nil }

  private mutating func noteStranger(_ count: Int, at door: HostID, now: UInt64) -> Bool {
    guard strangers[door, default: Meter()].value(at: now) + count <= InputMeters.strangersLimit else { return false }
    _ = strangers[door, default: Meter()].add(count, at: now)
    return true
  }
}
