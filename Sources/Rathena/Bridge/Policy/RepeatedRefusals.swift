package import RathenaProtocol
import Wire

/// Frames that the operator's own map-servers keep sending in vain. A failover or a crossing explains none of them.
package struct RepeatedRefusals: Sendable {
  package struct Entry: Hashable, Sendable {
    package let reign: Reign
    package let refusal: FrameRefusal
    package let command: UInt16
    fileprivate let stream: StreamID
    fileprivate var bursts: Int = 0
    fileprivate var lastBurst: UInt64 = 0
  }

  private static let limit: Int = 64
  private static let burstsToWarn: Int = 3
  private static let burstLength: UInt64 = Nanoseconds.seconds(5)
  /// Twice rAthena's default time between two autosaves.
  private static let memory: UInt64 = Nanoseconds.seconds(600)
  /// Longer than a map-server goes on reporting on a player who has left.
  private static let echoTime: UInt64 = Nanoseconds.seconds(60)
  /// Map-servers send these without knowing where the player is, and the refusal is the bridge's answer.
  private static let guesses: [UInt16] = [Command.authRequest, Command.characterOffline, Command.returnBoundItems]

  private var entries: [Entry] = []

  /// Of map-servers that are still linked. The latest one comes last.
  func lasting(at time: UInt64, _ servers: MapServers) -> [Entry] {
    entries.filter {
      $0.bursts >= RepeatedRefusals.burstsToWarn && time < $0.lastBurst &+ RepeatedRefusals.memory
        && servers[$0.stream] != nil
    }
  }

  mutating func note(
    _ refusal: FrameRefusal, command: UInt16, about ids: PlayerIDs?, from stream: Downstream, _ policy: Policy,
    _ sessions: Sessions, at time: UInt64
  ) {
    guard !policy.isVolunteer(stream.reign.host) else { return }
    switch refusal {
    case .staleReign, .notServing, .noRoom: return
    case .notHere:
      let departed = ids.flatMap {
        sessions.departures.player($0, whoLeft: stream.reign.shard, within: RepeatedRefusals.echoTime, at: time)
      }
      guard departed == nil, !RepeatedRefusals.guesses.contains(command) else { return }
    case .otherBuild, .malformed, .unauthorised: break
    }
    entries.removeAll { time >= $0.lastBurst &+ RepeatedRefusals.memory }
    let known = entries.firstIndex { $0.stream == stream.id && $0.refusal == refusal && $0.command == command }
    var entry =
      known.map { entries.remove(at: $0) }
      ?? Entry(reign: stream.reign, refusal: refusal, command: command, stream: stream.id)
    // A character that enters unseen asks for its variables once, and then waits for ever.
    if known == nil || command == Command.askRegistry || time >= entry.lastBurst &+ RepeatedRefusals.burstLength {
      (entry.bursts, entry.lastBurst) = (entry.bursts + 1, time)
    }
    entries = entries.suffix(RepeatedRefusals.limit - 1) + [entry]
  }
}
