import RathenaFirewall
import RathenaProtocol
import Wire

/// Holds the requests to take a former member's guild-bound items (3056) while a save could bring the items back.
///
/// If a request is dropped, the member keeps the items. See "Rows that the
/// char-server changes" in `docs/internals/across-shards.md`.
struct BoundItemRequests {
  private struct Request {
    let frame: [UInt8]
    let player: PlayerKey
    let reign: Reign
    var ticket: UInt64?
  }

  private struct InventorySave {
    let reign: Reign
    let sequence: UInt64
    /// Of its stored acknowledgement.
    var ticket: UInt64?
  }

  /// More than ten full guilds. A request normally waits for one commit.
  private static let limit: Int = 1_024

  /// By character, because every map-server that knows the guild asks.
  private var requests: [UInt32: Request] = [:]
  /// Each character's latest.
  private var inventories: NewestEntries<UInt32, InventorySave> = NewestEntries(atLeast: Presence.limit)

  mutating func note(save: Frame, of character: UInt32, in reign: Reign, sequence: UInt64) {
    guard save.command == Command.saveStorage, (try? save.u8(at: 4)) == SaveUrgency.inventoryTable else { return }
    inventories.set(InventorySave(reign: reign, sequence: sequence, ticket: nil), for: character)
  }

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
      let row: PresenceRow? = sessions.presence.row(character: character)
      var ticket: UInt64? = request.ticket
      if SaveSettlement.advance(&ticket, for: request.player, hasLeft: row == nil, sessions, &backend, &step) {
        requests[character] = nil
        Self.send(request, sessions, &backend, &step)
        continue
      }
      requests[character]?.ticket = ticket
      if request.ticket == nil, let ticket { noteTicket(ticket, of: character) }
      if let row, SaveSettlement.isWritten(request.player, sessions, backend) {
        settleInventory(of: row, sessions, &backend, &step)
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
    guard holder == reign, SaveSettlement.isWritten(request.player, sessions, backend),
      !mayRepeatInventory(of: character, in: reign, backend.tickets)
    else {
      return step.counters.count(.notHere)
    }
    step.reach(.boundItemsTakenAtEntry)
    Self.send(request, sessions, &backend, &step)
  }

  /// The member may load the inventory again where it was saved.
  private mutating func settleInventory(
    of row: PresenceRow, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    let character = row.player.character
    guard let save = inventories[character], save.ticket == nil,
      let ticket = SaveSettlement.store(
        for: character, in: save.reign, atLeast: save.sequence, sessions, &backend, &step)
    else { return }
    noteTicket(ticket, of: character)
    // The load follows other answers, so it then comes after the commit.
    step.effects.awaitingCommit.append(row.reign.host)
  }

  private mutating func noteTicket(_ ticket: UInt64, of character: UInt32) {
    guard var save = inventories[character], save.ticket == nil else { return }
    save.ticket = ticket
    inventories.set(save, for: character)
  }

  /// A stored entry does not tell two stays on the same shard and host apart.
  private func mayRepeatInventory(of character: UInt32, in reign: Reign, _ tickets: CommitTickets) -> Bool {
    guard let save = inventories[character], save.reign.shard == reign.shard, save.reign.host == reign.host else {
      return false
    }
    return save.ticket.map { tickets.isCommitted($0) } != true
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
