import RathenaProtocol
import Wire

/// Frames that wait for their evidence: a door's report, which can be slower than the map-server, or a roster.
struct ParkedFrames {
  struct Entry {
    let frame: [UInt8]
    let stream: StreamID
    let epoch: Epoch
    fileprivate(set) var deadline: UInt64
  }

  static let patience: UInt64 = Nanoseconds.seconds(2)
  /// Of one map-server. Beyond it, a frame without evidence is refused at once.
  private static let limit: Int = 256
  private static let frameLimit: Int = 4_096

  private var entries: [Entry] = []
  private var counts: [StreamID: Int] = [:]

  /// False when there is no room.
  mutating func park(_ frame: Frame, from stream: StreamID, epoch: Epoch, until deadline: UInt64) -> Bool {
    guard counts[stream, default: 0] < ParkedFrames.limit, frame.count <= ParkedFrames.frameLimit else { return false }
    counts[stream, default: 0] += 1
    entries.append(Entry(frame: Array(frame.bytes), stream: stream, epoch: epoch, deadline: deadline))
    return true
  }

  func contains(_ command: UInt16) -> Bool { entries.contains { $0.frame.withUnsafeBytes(Command.of) == command } }

  /// False when nothing waits.
  mutating func postponeDeadlines(by span: UInt64) -> Bool {
    for index in entries.indices { entries[index].deadline &+= span }
    return !entries.isEmpty
  }

  mutating func takeAll() -> [Entry] {
    guard !entries.isEmpty else { return [] }
    defer { self = ParkedFrames() }
    return entries
  }
}
