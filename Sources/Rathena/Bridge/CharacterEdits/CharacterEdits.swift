import RathenaFirewall
import RathenaProtocol
import Wire

/// What waits for each character's saves: the edits that the char-server makes to its rows, which a late or repeated
/// save would undo, and loads. See "Rows that the char-server changes" in `docs/design/bridge.md`.
struct CharacterEdits {
  enum Kind: Comparable {
    case boundItems, relation, atCharacterSelect, load

    /// More than ten full guilds, or as many as the char door has clients. An edit normally waits for one entry or commit.
    var limit: Int { self == .load ? 16_384 : self == .atCharacterSelect ? 4_096 : 1_024 }
  }

  /// A request for a storage or for variables, whose answer was older than a rejected save.
  struct Load: Equatable {
    let request: [UInt8]
    let stream: StreamID
    fileprivate let target: SaveTarget
  }

  private enum Edit: Equatable {
    /// A 3056 for a former member of a guild. If it is dropped, the member keeps the items.
    case takeBoundItems(request: [UInt8], askedIn: Reign)
    /// For a character who was not in play when the relation ended.
    case repeatEnd(of: EndedRelation)
    /// A client at the char door wants to rename, move or delete a character. Only its account is known.
    case atCharacterSelect(until: UInt64)
    case load(Load)
  }

  private struct Waiting {
    let player: PlayerKey
    let edit: Edit
    var ticket: UInt64?
    /// The request whose answer shows that the char-server has repeated an ending.
    var proof: UInt64?

    var place: (kind: Kind, number: UInt32) {
      switch edit {
      case .takeBoundItems: (.boundItems, player.character)
      case .repeatEnd: (.relation, 0)
      case .atCharacterSelect: (.atCharacterSelect, player.account)
      case .load: (.load, player.character)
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

  /// Hosts resend saves afterwards, which could double guild-bound items. The next term inherits the endings, and a
  /// deleted child's notice can undo nothing.
  mutating func stopServing() {
    waiting = waiting.filter { $0.place.kind == .atCharacterSelect }.map { Waiting(player: $0.player, edit: $0.edit) }
    (inventories, isInTransit) = (InventorySaves(), NewestEntries(atLeast: Presence.limit))
  }

  mutating func charServerLost() { for index in waiting.indices { waiting[index].proof = nil } }

  mutating func forgetBoundItems() {
    waiting.removeAll { $0.place.kind == .boundItems }
    inventories = InventorySaves()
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
      for (one, other) in [(first, second), (second, first)] {
        add(EndedRelation(kind: .marriage, other: PlayerKey(account: 0, character: other)), of: one, presence, &step)
      }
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
    let other: PlayerKey = presence.row(character: friend)?.player ?? PlayerKey(account: 0, character: friend)
    add(EndedRelation(kind: .friendship, other: other), of: character, presence, &step)
  }

  /// Even a character without a row can have a save that the next bridge would repeat.
  private mutating func add(_ relation: EndedRelation, of character: UInt32, _ presence: Presence, _ step: inout Step) {
    let row: PresenceRow? = presence.row(character: character)
    guard row.map(isInPlay) != true, !endedRelations(of: character).contains(relation) else { return }
    let player: PlayerKey = row?.player ?? PlayerKey(account: 0, character: character)
    if add(.repeatEnd(of: relation), of: player, &step) {
      step.effects.entries.append(.ending(player, relation, isOpen: true))
    }
  }

  mutating func restore(_ relation: EndedRelation, of player: PlayerKey, _ step: inout Step) {
    add(.repeatEnd(of: relation), of: player, &step)
  }

  /// True if the answer loads something that is older than a rejected save.
  mutating func postpones(_ answer: Frame, _ route: AnswerRoute, _ scene: Scene, _ step: inout Step) -> Bool {
    guard scene.backend.upstream.checks.hasRejections, case .account(let offset) = route,
      let account = try? answer.u32(at: offset), let row = scene.presence.row(account: account),
      answer.command == Command.storage || answer.command == Command.registry
    else { return false }
    let save: UInt16 = answer.command == Command.storage ? Command.saveStorage : Command.saveRegistry
    let target = SaveTarget(save, of: row.player.character)
    guard scene.backend.upstream.checks.isRejected(target) else { return false }
    if let request = scene.backend.upstream.requests.question(repeating: answer),
      let stream = scene.backend.shards.servingStream(of: row.reign)
    {
      postpone(Load(request: request, stream: stream, target: target), of: row.player, &step)
    }
    return true
  }

  mutating func postpone(_ load: Load, of player: PlayerKey, _ step: inout Step) {
    // A host asks again on each new stream.
    waiting.removeAll {
      guard case .load(let other) = $0.edit, other.target == load.target else { return false }
      return other.stream != load.stream || other == load
    }
    // An entry asks for three storages, and for three kinds of variables.
    guard waiting.count(where: { $0.place == (.load, player.character) }) < 32 else { return step.hitLimit(.players) }
    add(.load(load), of: player, &step)
  }

  mutating func takeDueLoads(_ checks: SaveChecks) -> [(player: PlayerKey, load: Load)] {
    var due: [(player: PlayerKey, load: Load)] = []
    waiting.removeAll {
      guard case .load(let load) = $0.edit, !checks.isRejected(load.target) else { return false }
      due.append(($0.player, load))
      return true
    }
    return due
  }

  @discardableResult
  private mutating func add(_ edit: Edit, of player: PlayerKey, _ step: inout Step) -> Bool {
    let entry = Waiting(player: player, edit: edit)
    let kind: Kind = entry.place.kind
    guard waiting.count(where: { $0.place.kind == kind }) < kind.limit else {
      step.hitLimit(kind == .boundItems ? .guildStorages : .players)
      return false
    }
    waiting.insert(entry, at: waiting.firstIndex { $0.place > entry.place } ?? waiting.endIndex)
    return true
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
    case .load: return false
    case .repeatEnd(let relation):
      if row.map(isInPlay) == true || entry.proof.map({ $0 <= backend.upstream.requests.settled }) == true {
        step.effects.entries.append(.ending(player, relation, isOpen: false))
        return true
      }
      guard entry.proof == nil else { return false }
    case .atCharacterSelect:
      row = sessions.presence.row(account: account)
      // Character 0 has no holder, so an unknown account waits for the orphaned saves of all shards.
      player = row?.player ?? policy.accounts[account]?.player ?? entry.player
      // An inherited row stays `leaving` for a while if the previous bridge has acknowledged the final save.
      if row?.state == .leaving { row = nil }
    }
    let earlier: UInt64? = entry.ticket
    if SaveSettlement.advance(&entry.ticket, for: player, hasLeft: row == nil, sessions, &backend, &step) {
      make(entry, sessions, &backend, &step)
      entry.proof = backend.upstream.requests.asked + 1
      return entry.place.kind != .relation
    }
    guard case .takeBoundItems = entry.edit else { return false }
    if let ticket = entry.ticket, ticket != earlier { inventories.noteTicket(ticket, of: character, backend.tickets) }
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
    case .load: step.invariant(false, "`takeDueLoads` ends a load")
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
      for relation in endedRelations(of: character) {
        relation.tell(character, at: stream, &step)
        step.effects.entries.append(.ending(PlayerKey(account: 0, character: character), relation, isOpen: false))
      }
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
