import RathenaFirewall
import RathenaProtocol
import Wire

/// Holds the requests to take a former member's guild-bound items (3056) while a save could bring the items back.
///
/// No other frame waits for these requests. If one is dropped, the member keeps the items. See "Rows that the
/// char-server changes" in `docs/internals/across-shards.md`.
struct BoundItemRequests {
  private struct Request {
    let frame: [UInt8]
    let player: PlayerKey
    let reign: Reign
    var ticket: UInt64?
  }

  /// More than ten full guilds. A request normally waits for one commit.
  private static let limit: Int = 1_024

  /// By character, because every map-server that knows the guild asks.
  private var requests: [UInt32: Request] = [:]

  mutating func add(_ frame: Frame, askedIn reign: Reign, _ step: inout Step) throws(WireError) {
    let player = PlayerKey(account: try frame.u32(at: 6), character: try frame.u32(at: 2))
    guard requests[player.character] == nil else { return }
    guard requests.count < BoundItemRequests.limit else { return step.hitLimit(.guildStorages) }
    requests[player.character] = Request(frame: [UInt8](frame.bytes), player: player, reign: reign, ticket: nil)
  }

  /// Sends the requests for members who are offline.
  mutating func advance(_ sessions: Sessions, _ gate: FirewallGate, _ backend: inout Backend, _ step: inout Step) {
    // Behind a backlog, the removed items would wait in this bridge's memory.
    guard !requests.isEmpty, !backend.upstream.hasBacklog, !gate.firewall.isAwaitingDisk, !gate.isEditing else {
      return
    }
    for (character, request) in requests.sorted(by: { $0.key < $1.key }) {
      if sessions.presence.row(character: character) != nil || !Self.isWritten(request.player, sessions, backend) {
        requests[character]?.ticket = nil
      } else if let ticket = request.ticket {
        guard backend.tickets.isCommitted(ticket) else { continue }
        requests[character] = nil
        Self.send(request, sessions, &backend, &step)
      } else if Self.storeAcknowledgement(for: character, sessions, backend, &step) {
        // The ticket needs a write, and this one changes nothing.
        step.effects.presence.append(.holder(character: character, sessions.custody.keptHolder(of: character)))
        let ticket = backend.tickets.take(&step)
        requests[character]?.ticket = ticket
      }
    }
  }

  /// Sends or drops the request for a member whose inventory this 308a loads. The member's entry is already stored, so
  /// the next bridge refuses the saves of other map-servers.
  mutating func finish(
    before load: Frame, in reign: Reign, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    guard (try? load.u8(at: 2)) == SaveUrgency.inventoryTable, let character = try? load.u32(at: 7),
      let request = requests.removeValue(forKey: character)
    else { return }
    backend.upstream.endRounds(holding: request.player.account, &step)
    // After an entry from the cache, the previous holder's saves still count.
    let holder = backend.shards.reignToday(sessions.custody.holder(of: character) ?? reign)
    guard holder == reign, Self.isWritten(request.player, sessions, backend) else {
      return step.counters.count(.notHere)
    }
    Self.send(request, sessions, &backend, &step)
  }

  private static func isWritten(_ player: PlayerKey, _ sessions: Sessions, _ backend: Backend) -> Bool {
    let items = SaveTarget(Command.saveStorage, of: player.character)
    return backend.upstream.isReady && !sessions.awaitsSaves(of: player.account, backend)
      && !backend.upstream.hasUnprovenSaves(of: player) && backend.upstream.checks.unwritten.count(of: items) == 0
  }

  /// A bridge writes an offline character's orphaned save unless the state has its acknowledgement. False while that
  /// acknowledgement cannot be given.
  private static func storeAcknowledgement(
    for character: UInt32, _ sessions: Sessions, _ backend: Backend, _ step: inout Step
  ) -> Bool {
    guard let holder = sessions.custody.holder(of: character) else { return !backend.shards.isCatchingUp }
    guard !backend.shards.mayHoldSaves(of: holder) else { return false }
    // Only the operator can have the saves of a forgotten epoch written.
    guard backend.shards.handled(of: holder) != .forgotten else { return true }
    guard let taken = backend.upstream.acknowledgement(of: holder, backend.shards),
      backend.upstream.checks.unwritten.rejectedTargets(of: holder).isEmpty,
      sessions.unjudged.targets(of: holder).isEmpty
    else { return false }
    step.effects.taken.append(taken)
    step.effects.storedTaken.append(taken)
    return true
  }

  /// The request never joins the backlog, where the load of the inventory could overtake it.
  private static func send(_ request: Request, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step) {
    request.frame.asFrame(step.dialect.toCharServer) { frame -> Void in
      // A save may have put the inventory into the cache again.
      backend.cache.watch(frame, sessions.presence)
      backend.upstream.send(frame, stream: nil, reign: request.reign, &step)
    }
  }
}
