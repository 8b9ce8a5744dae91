import RathenaProtocol
import Wire

/// The bridge's connection to the char-server, reopened with backoff. It stays closed while the database accepts no writes.
struct CharServerLink {
  /// What the char-server has sent.
  enum Bytes {
    case checked([[UInt8]])
    /// Of a connection that must end.
    case unchecked([UInt8])
  }

  /// A char-server that has just started refuses links for about a second.
  private static let firstPause: UInt64 = Nanoseconds.milliseconds(500)
  private static let longestPause: UInt64 = Nanoseconds.seconds(5)
  /// A connection that is being drained may delay the next one for this many of the checks of each second.
  private static let drainChecks: Int = 10

  private(set) var connection: PlainConnectionID?
  private var lastConnection: UInt64 = RathenaRole.bridge.connectionBase
  private var pause: UInt64 = firstPause
  private var pending: [UInt8] = []
  private var isResetting: Bool = false
  private var gate: DatabaseGate = DatabaseGate()
  /// How many of the checks of each second have found the same earlier check still running.
  private var skippedChecks: Int = 0
  /// How many checks remain for a connection that must end. Each failed check starts the count again.
  private var checksLeft: Int?

  /// Received bytes must go through `hold`.
  var isGated: Bool { !gate.isOpen }
  var heldPieces: [[UInt8]] { gate.heldPieces }
  var isDatabaseDown: Bool { gate.state == .unwritable || gate.state == .writable && skippedChecks >= 2 }

  mutating func open(_ effects: inout RathenaEffects) {
    guard connection == nil, gate.state != .unwritable else { return }
    lastConnection += 1
    connection = PlainConnectionID(lastConnection)
    effects.actions.append(.open(PlainConnectionID(lastConnection), .charServer(from: nil)))
  }

  /// Returns the pause before the next attempt, and the bytes that were held.
  mutating func closed() -> (pause: UInt64, rest: Bytes) {
    (connection, checksLeft) = (nil, nil)
    defer { pause = min(2 * pause, CharServerLink.longestPause) }
    return (pause, gate.isHolding ? .unchecked(gate.takeUnchecked()) : .checked([]))
  }

  mutating func hold(_ bytes: UnsafeRawBufferPointer) -> Bytes {
    let pieces = gate.hold(bytes)
    return pieces.isEmpty && gate.isFull ? abandon() : .checked(pieces)
  }

  /// True if the caller must now have the database checked.
  mutating func beginCheck(evenIfIdle: Bool) -> Bool {
    let begins = (evenIfIdle || gate.wantsCheck) && gate.beginCheck()
    if evenIfIdle, !begins { skippedChecks += 1 }
    if evenIfIdle, gate.state != .unwritable, let left = checksLeft {
      checksLeft = left - 1
      if left == 1 { reset() }
    }
    return begins
  }

  mutating func endCheck(with result: DatabaseState, _ effects: inout RathenaEffects) -> Bytes {
    skippedChecks = 0
    let wasUnwritable = gate.state == .unwritable
    let pieces = gate.endCheck(with: result)
    guard result != .unwritable else { return abandon() }
    if wasUnwritable { open(&effects) }
    return .checked(pieces)
  }

  private mutating func abandon() -> Bytes {
    if connection != nil { checksLeft = CharServerLink.drainChecks }
    return .unchecked(gate.takeUnchecked())
  }

  mutating func write(_ bytes: UnsafeRawBufferPointer) { pending.append(contentsOf: bytes) }

  mutating func reset() { isResetting = true }

  mutating func discardOutput() { (pending, isResetting) = ([], false) }

  /// Turns everything written since the last call into one socket write.
  mutating func flush(isLinked: Bool, _ effects: inout RathenaEffects) {
    if let connection {
      if !pending.isEmpty { pending.withUnsafeBytes { effects.write($0, to: connection) } }
      if isResetting { effects.actions.append(.reset(connection)) }
      if isLinked { (pause, checksLeft) = (CharServerLink.firstPause, nil) }
    }
    if !pending.isEmpty { pending.removeAll(keepingCapacity: pending.count <= MessageBuffer.idleCapacity) }
    isResetting = false
  }
}
