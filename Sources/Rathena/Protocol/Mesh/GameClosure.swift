package import Wire

/// Whether the bridge has closed the game, because the operator returns to plain rAthena.
///
/// The bridge repeats its notice every second until its node ends. The closure lasts while that host is away, and lapses
/// when it is back and silent, so no host depends on a message that reopens the game.
package struct GameClosure: Sendable {
  /// Longer than a stopping node takes from its last notice to its goodbye.
  package static let patience: UInt64 = Nanoseconds.seconds(8)

  private var notice: (host: HostID, at: UInt64)?

  package init() {}

  package var isClosed: Bool { notice != nil }

  package mutating func note(from host: HostID, now: Now) { notice = (host, now.monotonic) }

  /// Once a second.
  package mutating func tick(_ mesh: any MeshView) {
    guard let (host, time) = notice, mesh.isAlive(host), mesh.now.monotonic &- time >= GameClosure.patience else {
      return
    }
    notice = nil
  }
}
