import RathenaProtocol
import Wire

/// Each character's latest save of the inventory, whose repetition would bring guild-bound items back.
struct InventorySaves {
  private struct Save {
    let reign: Reign
    let sequence: UInt64
    /// Of its stored acknowledgement.
    var ticket: UInt64?
  }

  private var saves: NewestEntries<UInt32, Save> = NewestEntries(atLeast: Presence.limit)

  mutating func note(_ save: Frame, of character: UInt32, in reign: Reign, sequence: UInt64) {
    guard save.command == Command.saveStorage, (try? save.u8(at: 4)) == SaveUrgency.inventoryTable else { return }
    saves.set(Save(reign: reign, sequence: sequence, ticket: nil), for: character)
  }

  /// For a member who is in the game, and may load the inventory again where it was saved.
  mutating func settle(_ row: PresenceRow, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step) {
    let character = row.player.character
    guard let save = saves[character], !backend.tickets.isValid(save.ticket),
      let ticket = SaveSettlement.store(
        for: character, in: save.reign, atLeast: save.sequence, sessions, &backend, &step)
    else { return }
    noteTicket(ticket, of: character, backend.tickets)
    // The load follows other answers, so it then comes after the commit.
    step.effects.awaitingCommit.append(row.reign.host)
  }

  mutating func noteTicket(_ ticket: UInt64, of character: UInt32, _ tickets: CommitTickets) {
    guard var save = saves[character], !tickets.isValid(save.ticket) else { return }
    save.ticket = ticket
    saves.set(save, for: character)
  }

  /// A stored entry does not tell two stays on the same shard and host apart.
  func mayRepeat(of character: UInt32, in reign: Reign, _ tickets: CommitTickets) -> Bool {
    guard let save = saves[character], save.reign.shard == reign.shard, save.reign.host == reign.host else {
      return false
    }
    return !tickets.isValid(save.ticket) || save.ticket.map(tickets.isCommitted) != true
  }
}
