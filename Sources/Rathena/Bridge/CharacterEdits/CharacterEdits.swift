import RathenaFirewall
import RathenaProtocol
import Wire

/// The edits that the char-server makes to a character's rows itself. A late or repeated save would undo them, so they wait
/// until the character's saves are settled. See "Rows that the char-server changes" in `docs/internals/across-shards.md`.
struct CharacterEdits {
  enum Kind: Comparable {
    case boundItems, relation, atCharacterSelect

    /// More than ten full guilds, or as many as the char door has clients. An edit normally waits for one entry or commit.
    var limit: Int { self == .atCharacterSelect ? 4_096 : 1_024 }
  }

  private enum Edit: Equatable {
    /// A 3056 for a former member of a guild. If it is dropped, the member keeps the items.
    case takeBoundItems(request: [UInt8], askedIn: Reign)
    /// For a character who was not in play when the relation ended.
    case repeatEnd(of: EndedRelation)
    /// A client at the char door wants to rename, move or delete a character. Only its account is known.
    case atCharacterSelect(until: UInt64)
  }

  private struct Waiting {
    let player: PlayerKey
    let edit: Edit
    var ticket: UInt64?

    var place: (kind: Kind, number: UInt32) {
      switch edit {
      case .takeBoundItems: (.boundItems, player.character)
      case .repeatEnd: (.relation, 0)
      case .atCharacterSelect: (.atCharacterSelect, player.account)
      }
    }
  }

  /// Longer than the char door lets a client wait.
  static let patience: UInt64 = Nanoseconds.seconds(25)

  /// By place, and then by age.
  private var waiting: [Waiting] = []
  private var inventories: InventorySaves = InventorySaves()
  /// By account: the answer to the latest request from the char door.
  private var permissions: NewestEntries<UInt32, Bool> = NewestEntries(atLeast: Kind.atCharacterSelect.limit)
  /// The 2b25 by parent. A deleted child cannot return, so every entry may get it.
  private var deletedChildren: NewestEntries<UInt32, [UInt8]> = NewestEntries(atLeast: Kind.relation.limit)
  /// By character. A row also says `playing` before a crossing is granted, and while an entry is loading.
  private var isInTransit: NewestEntries<UInt32, Bool> = NewestEntries(atLeast: Presence.limit)

  func isPermitted(for account: UInt32) -> Bool { permissions[account] == true }

  /// Hosts resend saves afterwards, which could double guild-bound items. The writes behind the tickets may be lost.
  mutating func stopServing() {
    forgetBoundItems()
    for index in waiting.indices { waiting[index].ticket = nil }
  }

  mutating func forgetBoundItems() {
    waiting.removeAll { $0.place.kind == .boundItems }
    inventories = InventorySaves()
  }

  /// Keeps the deleted children, whose notice can undo nothing.
  mutating func forgetEndedRelations() {
    waiting.removeAll { $0.place.kind == .relation }
    isInTransit.removeAll()
  }

  // MARK: Joining the list

  mutating func askPermission(for account: UInt32, _ step: inout Step) {
    permissions.set(false, for: account)
    waiting.removeAll { $0.place == (.atCharacterSelect, account) }
    add(.atCharacterSelect(until: step.time &+ Self.patience), of: PlayerKey(account: account, character: 0), &step)
  }

  mutating func add(boundItems request: Frame, askedIn reign: Reign, _ step: inout Step) throws(WireError) {
    let player = PlayerKey(account: try request.u32(at: 6), character: try request.u32(at: 2))
    // Every map-server that knows the guild asks.
    guard !waiting.contains(where: { $0.place == (.boundItems, player.character) }) else { return }
    add(.takeBoundItems(request: [UInt8](request.bytes), askedIn: reign), of: player, &step)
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
  mutating func note(submitted frame: Frame, in reign: Reign, _ presence: Presence, _ step: inout Step) {
    if frame.command == Command.saveStorage, let character = try? frame.subject().character {
      inventories.note(frame, of: character, in: reign, sequence: step.sequence)
    }
    guard frame.command == Command.removeFriend, let character = try? frame.u32(at: 2),
      let friend = try? frame.u32(at: 6)
    else { return }
    add(.friend(friend, account: presence.row(character: friend)?.player.account), of: character, presence, &step)
  }

  private mutating func add(_ relation: EndedRelation, of character: UInt32, _ presence: Presence, _ step: inout Step) {
    guard let row = presence.row(character: character), !isInPlay(row),
      !waiting.contains(where: { $0.player == row.player && $0.edit == .repeatEnd(of: relation) })
    else { return }
    add(.repeatEnd(of: relation), of: row.player, &step)
  }

  private mutating func add(_ edit: Edit, of player: PlayerKey, _ step: inout Step) {
    let entry = Waiting(player: player, edit: edit, ticket: nil)
    let kind: Kind = entry.place.kind
    guard waiting.count(where: { $0.place.kind == kind }) < kind.limit else {
      return step.hitLimit(kind == .boundItems ? .guildStorages : .players)
    }
    waiting.insert(entry, at: waiting.firstIndex { $0.place > entry.place } ?? waiting.endIndex)
  }

  /// Such a character can marry or make friends again, which a repetition would undo.
  private func isInPlay(_ row: PresenceRow) -> Bool {
    row.state == .playing && isInTransit[row.player.character] != true
  }

  // MARK: The character has logged out

  /// Makes the edits whose characters' saves are settled.
  mutating func advance(
    only kind: Kind?, _ sessions: Sessions, _ policy: Policy, _ gate: FirewallGate, _ backend: inout Backend,
    _ step: inout Step
  ) {
    guard !waiting.isEmpty else { return }
    let maySettle: Bool = backend.shards.isActive && !gate.firewall.isAwaitingDisk && !gate.isEditing
    for var entry in exchange(&waiting, with: []) {
      if kind == nil || kind == entry.place.kind {
        if case .atCharacterSelect(let until) = entry.edit, step.time >= until { continue }
        if maySettle, isOver(&entry, sessions, policy, &backend, &step) { continue }
      }
      waiting.append(entry)
    }
  }

  /// Takes the edit one step further. True if it is made or void.
  private mutating func isOver(
    _ entry: inout Waiting, _ sessions: Sessions, _ policy: Policy, _ backend: inout Backend, _ step: inout Step
  ) -> Bool {
    let (account, character) = (entry.player.account, entry.player.character)
    var (player, row) = (entry.player, sessions.presence.row(character: character))
    switch entry.edit {
    // Behind a backlog, the removed items would wait in this bridge's memory.
    case .takeBoundItems: if backend.upstream.hasBacklog { return false }
    case .repeatEnd: if let row, isInPlay(row) { return true }
    case .atCharacterSelect:
      row = sessions.presence.row(account: account)
      // Character 0 has no holder, so an unknown account waits for the orphaned saves of all shards.
      player = row?.player ?? policy.accounts[account]?.player ?? entry.player
      // An inherited row stays `leaving` if the previous bridge has acknowledged the final save.
      if row?.state == .leaving { row = nil }
    }
    let hadTicket: Bool = entry.ticket != nil
    if SaveSettlement.advance(&entry.ticket, for: player, hasLeft: row == nil, sessions, &backend, &step) {
      make(entry, sessions, &backend, &step)
      return true
    }
    guard case .takeBoundItems = entry.edit else { return false }
    if !hadTicket, let ticket = entry.ticket { inventories.noteTicket(ticket, of: character) }
    if let row, SaveSettlement.isWritten(player, sessions, backend) {
      inventories.settle(row, sessions, &backend, &step)
    }
    return false
  }

  /// No edit joins the backlog, where a load could overtake it, or it could wait until the character is in play.
  private mutating func make(_ entry: Waiting, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step) {
    switch entry.edit {
    case .takeBoundItems(let request, let reign):
      request.asFrame(step.dialect.toCharServer) { frame -> Void in
        // A save may have put the inventory into the cache again.
        backend.cache.watch(frame, sessions.presence)
        backend.upstream.send(frame, stream: nil, reign: reign, &step)
      }
    case .repeatEnd(let relation): relation.write(for: entry.player.character, &step)
    case .atCharacterSelect: permissions.set(true, for: entry.player.account)
    }
  }

  // MARK: The character enters again

  mutating func noteEntry(of character: UInt32) { isInTransit.set(true, for: character) }

  /// For a map-server's authorised request, before the cache or the char-server gets it.
  mutating func prepare(
    for frame: Frame, from stream: Downstream, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step
  ) throws(WireError) {
    switch frame.command {
    case Command.changeServer: isInTransit.set(true, for: try ChangeServerFrame(frame).player.character)
    case Command.askStorage where try frame.u8(at: 2) == SaveUrgency.inventoryTable:
      let character: UInt32 = try frame.u32(at: 7)
      finishBoundItems(of: character, in: stream.reign, sessions, &backend, &step)
      guard backend.upstream.isReady else { return }
      for relation in endedRelations(of: character) { relation.write(for: character, &step) }
    // The map-server now has the inventory with the ring, and the player cannot act before the answer.
    case Command.askStatusChanges:
      let character: UInt32 = try frame.u32(at: 6)
      isInTransit.set(false, for: character)
      if let notice = deletedChildren[character] { step.send(notice, to: stream.id) }
      for relation in endedRelations(of: character) { relation.tell(character, at: stream, &step) }
      waiting.removeAll { $0.place.kind == .relation && $0.player.character == character }
    default: break
    }
  }

  private func endedRelations(of character: UInt32) -> [EndedRelation] {
    waiting.compactMap { if $0.player.character == character, case .repeatEnd(let end) = $0.edit { end } else { nil } }
  }

  /// Sends or drops the request for a member whose inventory is about to be loaded. The member's entry is already stored,
  /// so the next bridge refuses the saves of other map-servers.
  private mutating func finishBoundItems(
    of character: UInt32, in reign: Reign, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    guard let index = waiting.firstIndex(where: { $0.place == (.boundItems, character) }) else { return }
    let entry: Waiting = waiting.remove(at: index)
    backend.upstream.endRounds(holding: entry.player.account, &step)
    // After an entry from the cache, the previous holder's saves still count.
    let holder = backend.shards.reignToday(sessions.custody.holder(of: character) ?? reign)
    guard holder == reign, SaveSettlement.isWritten(entry.player, sessions, backend),
      !inventories.mayRepeat(of: character, in: reign, backend.tickets)
    else { return step.counters.count(.notHere) }
    step.reach(.boundItemsTakenAtEntry)
    make(entry, sessions, &backend, &step)
  }
}
