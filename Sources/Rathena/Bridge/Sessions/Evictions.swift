import RathenaProtocol
import Wire

/// Starts a re-entry for the players of a door that is draining or stopping, so that they can change doors.
///
/// The map-server is asked to let the player cross to itself, which keeps the session. If it does not, the door
/// closes the player's stream, which the map-server takes for a logout.
struct Evictions {
  /// Kept with each session at a door, until its next re-entry.
  struct Notes {
    /// The door was told to take the player off the map-server, though the shard stays where it is.
    fileprivate(set) var isOrdered: Bool = false
    fileprivate var requests: Requests?
  }

  /// To the player's map-server.
  fileprivate struct Requests {
    var last: UInt64
    /// From then on the player is not waited for.
    var urgentFrom: UInt64
  }

  /// As long as a door waits for the end of a fight.
  private static let patience: UInt64 = Nanoseconds.seconds(30)
  /// For an extension that does not act on an urgent request. With the 10 s for which rAthena keeps a fighting player,
  /// this stays within the time that a stopping node waits.
  private static let grace: UInt64 = Nanoseconds.milliseconds(1_500)
  /// Requests come every second, so a longer pause means that an earlier drain was cancelled.
  private static let longestPause: UInt64 = Nanoseconds.seconds(5)

  /// When a map-server last acted on a request. A crowd leaves in portions.
  private var lastProgress: UInt64 = 0

  /// To be repeated every second.
  ///
  /// - Parameter server: the player's map-server, if it has one.
  func evict(_ door: DoorID, atOnce: Bool, from server: StreamID?, _ doors: inout DoorTable, _ step: inout Step) {
    guard let session = doors[door], session.request == nil else { return }
    if let server {
      let earlier = session.eviction.requests.flatMap { step.time &- $0.last <= Evictions.longestPause ? $0 : nil }
      let urgentFrom = min(earlier?.urgentFrom ?? .max, step.time &+ (atOnce ? 0 : Evictions.patience))
      doors.update(door) { $0.eviction.requests = Requests(last: step.time, urgentFrom: urgentFrom) }
      guard step.time >= max(urgentFrom, lastProgress) &+ Evictions.grace else {
        var request = RelayMessage(.doorChange, body: [step.time >= urgentFrom ? 1 : 0])
        request.actor = session.player.key.character
        return step.relay(request, to: [server])
      }
    }
    doors.update(door) { $0.eviction.isOrdered = true }
    step.effects.doors.append(DoorAnswer(door: door, verdict: .leave(atOnce: atOnce)))
  }

  /// The door's request for a re-entry has been answered with a route or another door.
  mutating func end(at door: DoorID, _ doors: inout DoorTable, time: UInt64) {
    guard let notes = doors[door]?.eviction else { return }
    if notes.requests != nil, !notes.isOrdered { lastProgress = time }
    doors.update(door) { $0.eviction = Notes() }
  }
}
