import RathenaProtocol
import Wire

/// The bridge's connection to the char-server, reopened with backoff.
struct CharServerLink {
  /// A char-server that has just started refuses links for about a second.
  private static let firstPause: UInt64 = Nanoseconds.milliseconds(500)
  private static let longestPause: UInt64 = Nanoseconds.seconds(5)

  private(set) var connection: PlainConnectionID?
  private var lastConnection: UInt64 = RathenaRole.bridge.connectionBase
  private var pause: UInt64 = firstPause
  private var pending: [UInt8] = []
  private var isResetting: Bool = false

  mutating func open(_ effects: inout RathenaEffects) {
    guard connection == nil else { return }
    lastConnection += 1
    connection = PlainConnectionID(lastConnection)
    effects.actions.append(.open(PlainConnectionID(lastConnection), .charServer(from: nil)))
  }

  /// Returns the pause before the next attempt.
  mutating func closed() -> UInt64 {
    connection = nil
    defer { pause = min(2 * pause, CharServerLink.longestPause) }
    return pause
  }

  mutating func write(_ bytes: UnsafeRawBufferPointer) { pending.append(contentsOf: bytes) }

  mutating func reset() { isResetting = true }

  /// Turns everything written since the last call into one socket write.
  mutating func flush(isLinked: Bool, _ effects: inout RathenaEffects) {
    if let connection {
      if !pending.isEmpty { pending.withUnsafeBytes { effects.write($0, to: connection) } }
      if isResetting { effects.actions.append(.reset(connection)) }
      if isLinked { pause = CharServerLink.firstPause }
    }
    if !pending.isEmpty { pending.removeAll(keepingCapacity: pending.count <= MessageBuffer.idleCapacity) }
    isResetting = false
  }
}
