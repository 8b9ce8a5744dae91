import RathenaProtocol
import Wire

package enum RelayRefusal: Hashable, Sendable, CaseIterable {
  case notServing, quarantined, operatorOnly, notVisitor, noGMCommand, tooFrequent, unrequestedReply, malformed
  /// Kept messages or variables have reached their limit.
  case noRoom
  case notInScripts, overBudget
}

/// Decides which relay messages a host may send, and fills in what the bridge vouches for.
struct RelayPolicy {
  enum Verdict {
    case pass(RelayMessage)
    /// Refused unless the door's report comes soon.
    case wait
    case refuse(RelayRefusal)
  }

  /// A reply or a last message may follow its player's departure.
  private static let visitGrace: UInt64 = Nanoseconds.seconds(5)

  /// A map-server repeats its players and variables for each new bridge. A message counts once more per KiB.
  private(set) var budget: HostBudget = HostBudget(
    for: "messages to other shards", burst: 8_192, period: Nanoseconds.milliseconds(1))

  private struct Request: Hashable {
    let asker: UInt32
    let number: UInt32
  }

  /// Volunteers' typed commands for a character. One may pass again each time that its character was absent.
  private var commands: NewestEntries<Request, (typed: ClientIntent, actor: UInt32, mayRepeat: Bool)> = NewestEntries(
    atLeast: 1_024)

  mutating func noteAbsence(request number: UInt32, of asker: UInt32) {
    let request = Request(asker: asker, number: number)
    if let command = commands[request] { commands.set((command.typed, command.actor, true), for: request) }
  }

  mutating func authorise(
    _ message: RelayMessage, from sender: Downstream, _ policy: inout Policy, _ sessions: Sessions, at time: UInt64
  ) -> Verdict {
    // The bridge repeats a variable for ever, so no other kind of message may take that route.
    guard (message.route == .variable) == SharedVariables.topics.contains(message.topic) else {
      return .refuse(.malformed)
    }
    let trustClass = policy.trustClass(of: sender.reign.host)
    let present = sessions.presence.row(character: message.actor).flatMap {
      $0.reign.shard == sender.reign.shard ? $0.player : nil
    }
    let actor =
      present
      ?? sessions.departures.player(
        PlayerIDs(character: message.actor), whoLeft: sender.reign.shard, within: RelayPolicy.visitGrace, at: time)
    if present == nil, message.route == .player || message.route == .carry { return .refuse(.notVisitor) }
    let login = actor.flatMap { sessions.logins[$0.account] }
    if trustClass > 0 {
      guard budget.spend(UInt64(1 + message.size >> 10), for: sender.reign.host, at: time) else {
        return .refuse(.tooFrequent)
      }
      switch message.purpose {
      // The request was authorised, and `Relay` admits one reply to it.
      case _ where message.route == .reply: break
      case .mesh, .script: break
      case .operatorOnly: return .refuse(.operatorOnly)
      case .player: if actor == nil { return .refuse(.notVisitor) }
      case .command:
        guard trustClass == 1, let login, policy.hasPowers(login), let typed = message.typedText.map(ClientIntent.typed)
        else {
          return .refuse(.noGMCommand)
        }
        let request = Request(asker: sender.id.relayNumber, number: message.request)
        let isRepeated = message.isRepeatable && commands[request].map { $0 == (typed, message.actor, true) } == true
        guard isRepeated || policy.consume(typed, of: login, at: time) else { return .wait }
        if message.isRepeatable { commands.set((typed, message.actor, false), for: request) }
      }
    }
    var stamped = message
    (stamped.source, stamped.trustClass) = (sender.id.relayNumber, trustClass)
    // The operator's map-servers may act for a player who is elsewhere.
    let vouched = actor ?? (trustClass == 0 ? sessions.presence.row(character: message.actor)?.player : nil)
    stamped.actor = vouched?.character ?? (trustClass == 0 ? message.actor : 0)
    stamped.account = vouched?.account ?? 0
    stamped.name = vouched.flatMap { policy.accounts.record(of: PlayerIDs($0))?.name } ?? []
    stamped.group = vouched.flatMap { sessions.logins[$0.account] }.map(policy.effectiveGroup) ?? 0
    return .pass(stamped)
  }
}

extension StreamID {
  /// What extensions call this map-server.
  var relayNumber: UInt32 { UInt32(truncatingIfNeeded: rawValue) }
}
