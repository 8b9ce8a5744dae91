import RathenaFirewall
import RathenaProtocol
import Wire

/// Repeats the end of a marriage, an adoption or a friendship for a character who was not in play, and whose saves or
/// next entry could bring it back. See "Ended relations" in `docs/internals/across-shards.md`.
struct EndedRelations {
  private enum Relation: Equatable {
    case partner(UInt32)
    /// The account is nil if that friend has left the game.
    case friend(UInt32, account: UInt32?)
  }

  private struct Ending {
    let player: PlayerKey
    let relation: Relation
    var ticket: UInt64?
  }

  /// An ending normally waits for one entry or one commit.
  private static let limit: Int = 1_024

  private var endings: [Ending] = []
  /// The 2b25 by parent. A deleted child cannot return, so every entry may get it.
  private var deletedChildren: NewestEntries<UInt32, [UInt8]> = NewestEntries(atLeast: EndedRelations.limit)
  /// By character. A row also says `playing` before a crossing is granted, and while an entry is loading.
  private var isInTransit: NewestEntries<UInt32, Bool> = NewestEntries(atLeast: Presence.limit)

  mutating func noteEntry(of character: UInt32) { isInTransit.set(true, for: character) }

  /// The writes behind the tickets may be lost.
  mutating func stopServing() { for index in endings.indices { endings[index].ticket = nil } }

  /// Keeps the deleted children, whose notice can undo nothing.
  mutating func forgetReversibleEndings() {
    endings = []
    isInTransit.removeAll()
  }

  mutating func note(announcement frame: Frame, _ presence: Presence, _ step: inout Step) {
    guard frame.command == Command.divorced || frame.command == Command.adoptionEnded,
      let first = try? frame.u32(at: 2), let second = try? frame.u32(at: 6)
    else { return }
    if frame.command == Command.adoptionEnded {
      for parent in [first, second] { deletedChildren.set([UInt8](frame.bytes), for: parent) }
    } else if first != 0, second != 0 {
      add(.partner(second), of: first, presence, &step)
      add(.partner(first), of: second, presence, &step)
    }
  }

  /// For a frame that the firewall has let pass.
  mutating func note(submitted frame: Frame, _ presence: Presence, _ step: inout Step) {
    guard frame.command == Command.removeFriend, let character = try? frame.u32(at: 2),
      let friend = try? frame.u32(at: 6)
    else { return }
    let account: UInt32? = presence.row(character: friend)?.player.account
    add(.friend(friend, account: account), of: character, presence, &step)
  }

  /// For a map-server's authorised request, before the cache or the char-server gets it.
  mutating func prepare(
    for frame: Frame, from stream: Downstream, isLinked: Bool, _ step: inout Step
  ) throws(WireError) {
    switch frame.command {
    case Command.changeServer:
      let character: UInt32 = try ChangeServerFrame(frame).player.character
      isInTransit.set(true, for: character)
    case Command.askStorage:
      guard isLinked, try frame.u8(at: 2) == SaveUrgency.inventoryTable else { return }
      let character: UInt32 = try frame.u32(at: 7)
      for ending in endings where ending.player.character == character { Self.write(ending, &step) }
    // The map-server now has the inventory with the ring, and the player cannot act before the answer.
    case Command.askStatusChanges: finishEntry(of: try frame.u32(at: 6), at: stream, &step)
    default: break
    }
  }

  /// Repeats the endings of characters who have logged out.
  mutating func advance(_ sessions: Sessions, _ gate: FirewallGate, _ backend: inout Backend, _ step: inout Step) {
    guard !endings.isEmpty, backend.shards.isActive, !gate.firewall.isAwaitingDisk, !gate.isEditing else { return }
    var waiting: [Ending] = []
    for var ending in endings {
      let player: PlayerKey = ending.player
      let row: PresenceRow? = sessions.presence.row(character: player.character)
      if let row, isInPlay(row) { continue }
      if SaveSettlement.advance(&ending.ticket, for: player, hasLeft: row == nil, sessions, &backend, &step) {
        Self.write(ending, &step)
      } else {
        waiting.append(ending)
      }
    }
    endings = waiting
  }

  /// Such a character can marry or make friends again, which a repetition would undo.
  private func isInPlay(_ row: PresenceRow) -> Bool {
    row.state == .playing && isInTransit[row.player.character] != true
  }

  private mutating func add(_ relation: Relation, of character: UInt32, _ presence: Presence, _ step: inout Step) {
    guard let row = presence.row(character: character), !isInPlay(row),
      !endings.contains(where: { $0.player == row.player && $0.relation == relation })
    else { return }
    guard endings.count < EndedRelations.limit else { return step.hitLimit(.players) }
    endings.append(Ending(player: row.player, relation: relation, ticket: nil))
  }

  private mutating func finishEntry(of character: UInt32, at stream: Downstream, _ step: inout Step) {
    isInTransit.set(false, for: character)
    if let notice = deletedChildren[character] { step.send(notice, to: stream.id) }
    for ending in endings where ending.player.character == character {
      switch ending.relation {
      case .partner(let partner): step.send(Self.frame(Command.divorced, character, partner), to: stream.id)
      case .friend(let friend, let account):
        guard stream.hasRelay, let account else { continue }
        let target: [UInt8] = written(4) { $0.u32(character) }
        var notice = RelayMessage(topic: RelayTopic.friendRemoval.rawValue, .character, target: target)
        (notice.actor, notice.account) = (friend, account)
        step.relay(notice, to: [stream.id])
      }
    }
    endings.removeAll { $0.player.character == character }
  }

  /// Never joins the backlog, where it could wait until the character is in play.
  private static func write(_ ending: Ending, _ step: inout Step) {
    let request: [UInt8]
    switch ending.relation {
    // The former partner may have married again.
    case .partner: request = frame(Command.divorce, ending.player.character, 0)
    case .friend(let friend, _): request = frame(Command.removeFriend, ending.player.character, friend)
    }
    step.sendUp(upTo: request.count) { $0.append(request) }
  }

  private static func frame(_ command: UInt16, _ character: UInt32, _ other: UInt32) -> [UInt8] {
    written(10) {
      $0.command(command)
      $0.u32(character)
      $0.u32(other)
    }
  }
}
