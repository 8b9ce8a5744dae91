package import NodeCore
package import RathenaBridge
import RathenaDoor
import RathenaProtocol

/// What people ask of the bridge and of the door on this host that no core keeps: since when, how fast, and what happened to
/// whom.
package struct BridgeNotes {
  /// Rates are told over so many seconds at most.
  static let span = 10

  private struct Sample {
    var monotonic: UInt64
    var up: UInt64
    var down: UInt64
  }

  /// Wall time since when this host serves as the bridge.
  package private(set) var activeSince: UInt64?
  package private(set) var isLinked = false
  /// Wall time since when the char-server is linked, or is not.
  package private(set) var charServerSince: UInt64
  /// Why it does not take the link, when a person has to mend it.
  package private(set) var trouble: String?
  /// Of players at this host's door.
  package private(set) var diary = PlayerDiary()
  private var samples: [Sample] = []
  /// Nanoseconds from the wake-up of the loop to the last write of a turn, the latest `turnsKept` of them in a ring.
  private var turns: [UInt32] = []
  private var nextTurn = 0
  private static let turnsKept = 4_096

  package init(at wall: UInt64) { charServerSince = wall }

  package mutating func follow(_ event: RathenaEvent, at wall: UInt64) {
    switch event {
    case .bridge(.active(let active)): activeSince = active ? wall : nil
    case .bridge(.multiplexer(.upstreamReady)):
      isLinked = true
      charServerSince = wall
      trouble = nil
    case .bridge(.multiplexer(.upstreamLost)):
      // Also said of a link that was never taken.
      if isLinked { charServerSince = wall }
      isLinked = false
    case .bridge(.multiplexer(.upstreamRefused(let result))):
      trouble = "refuses the link (\(result)): wrong bridge.userid or password, or both its places are taken"
    case .bridge(.multiplexer(.upstreamFault)): trouble = "says what no stock one says"
    case .door(.mapDoor(let account, .limbo(let cause, _))): diary.note(account, .limbo(cause, from: nil), at: wall)
    case .door(.mapDoor(let account, .reentered)): diary.note(account, .served(nil), at: wall)
    case .door(.mapDoorEnded(let account, _)): if account != 0 { diary.note(account, .left, at: wall) }
    default: break
    }
  }

  /// Once a second.
  package mutating func sample(_ counters: MultiplexerCounters, at monotonic: UInt64) {
    if samples.count > BridgeNotes.span { samples.removeFirst() }
    samples.append(Sample(monotonic: monotonic, up: counters.passedUp, down: counters.passedDown))
  }

  /// A turn has written to char-server, map-servers or players.
  package mutating func passed(in nanoseconds: UInt64) {
    let time = UInt32(clamping: nanoseconds)
    if turns.count < BridgeNotes.turnsKept { turns.append(time) } else { turns[nextTurn] = time }
    nextTurn = (nextTurn + 1) % BridgeNotes.turnsKept
  }

  /// What 99 of 100 of the latest turns took at most, in seconds; `nil` before the first.
  package var passedWithin: Double? {
    turns.isEmpty ? nil : Double(turns.sorted()[(turns.count - 1) * 99 / 100]) / 1e9
  }

  /// Frames a second; `nil` in the first second.
  package var rates: (up: Double, down: Double)? {
    guard let first = samples.first, let last = samples.last, last.monotonic > first.monotonic else { return nil }
    let seconds = Double(last.monotonic - first.monotonic) / 1e9
    return (Double(last.up &- first.up) / seconds, Double(last.down &- first.down) / seconds)
  }
}
