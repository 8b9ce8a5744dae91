package import RathenaProtocol

/// What was refused last, for people. Frames of one command and one reason from one reign are one entry, so that a thawed
/// map-server does not push out everything else.
package struct LastRefusals: Sendable {
  package struct Entry: Hashable, Sendable {
    package let reign: Reign
    package let refusal: FrameRefusal
    package let command: UInt16
    package fileprivate(set) var count: UInt64 = 1
    /// Wall time of the last one.
    package fileprivate(set) var at: UInt64
  }

  package static let limit = 64

  /// The latest one comes last.
  package private(set) var entries: [Entry] = []

  mutating func note(_ reign: Reign, _ refusal: FrameRefusal, command: UInt16, at wall: UInt64) {
    var entry = Entry(reign: reign, refusal: refusal, command: command, at: wall)
    let known = entries.lastIndex { $0.reign == reign && $0.refusal == refusal && $0.command == command }
    if let known {
      entry.count = entries.remove(at: known).count &+ 1
    } else if entries.count >= LastRefusals.limit {
      entries.removeFirst()
    }
    entries.append(entry)
  }
}
