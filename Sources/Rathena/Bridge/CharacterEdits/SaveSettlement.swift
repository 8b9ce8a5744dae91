import RathenaProtocol
import Wire

/// Makes sure that no bridge writes a character's saves again, so that the char-server can edit the character's rows.
/// See "Rows that the char-server changes" in `docs/design/bridge.md`.
enum SaveSettlement {
  static func isWritten(_ player: PlayerKey, _ sessions: Sessions, _ backend: Backend) -> Bool {
    let items = SaveTarget(Command.saveStorage, of: player.character)
    return backend.upstream.isReady && !sessions.awaitsSaves(of: player.account, backend)
      && !backend.upstream.hasUnprovenSaves(of: player) && backend.upstream.checks.unwritten.count(of: items) == 0
  }

  /// True once the player's saves are settled. The caller keeps `ticket`, which begins as nil, for the next call.
  static func advance(
    _ ticket: inout UInt64?, for player: PlayerKey, hasLeft: Bool, _ sessions: Sessions, _ backend: inout Backend,
    _ step: inout Step
  ) -> Bool {
    guard hasLeft, isWritten(player, sessions, backend) else {
      ticket = nil
      return false
    }
    if let taken = ticket, backend.tickets.isValid(taken) { return backend.tickets.isCommitted(taken) }
    ticket = store(for: player.character, sessions, &backend, &step)
    return false
  }

  /// Stores the acknowledgement of an offline character's written saves. Returns its ticket, or nil while it cannot be given.
  private static func store(for character: UInt32, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step)
    -> UInt64?
  {
    if let holder = sessions.custody.holder(of: character) {
      return store(for: character, in: holder, atLeast: 0, sessions, &backend, &step)
    }
    return backend.shards.isCatchingUp ? nil : takeTicket(for: character, sessions, &backend, &step)
  }

  /// The same for one reign, whose acknowledgement must reach `sequence`.
  static func store(
    for character: UInt32, in reign: Reign, atLeast sequence: UInt64, _ sessions: Sessions, _ backend: inout Backend,
    _ step: inout Step
  ) -> UInt64? {
    guard !backend.shards.mayHoldSaves(of: reign) else { return nil }
    if mayRepeatSaves(of: reign, backend.shards) {
      // The stored acknowledgement lists other players' kept saves as exceptions.
      let kept: Set<SaveTarget> = sessions.keptTargets(of: reign, backend)
      guard let taken = backend.upstream.acknowledgement(of: reign, backend.shards), taken.sequence >= sequence,
        kept.count <= SaveTarget.listLimit, !kept.contains(where: { $0.owner == character })
      else { return nil }
      store(taken, except: kept.sorted(), backend.shards, &step)
    }
    return takeTicket(for: character, sessions, &backend, &step)
  }

  /// The same for each shard's owner and its predecessor, once all their saves are written. Nil if no shard has an owner.
  static func storeAll(_ backend: inout Backend, _ step: inout Step) -> UInt64? {
    let shards: [ShardTable.Entry] = backend.shards.entries.sorted { $0.key < $1.key }.map(\.value)
    let reigns: [Reign] = shards.flatMap { [$0.past.last { $0.handled > 0 }?.reign, $0.owner].compactMap(\.self) }
    let all: [MultiplexerEffects.Taken] = reigns.compactMap { backend.upstream.acknowledgement(of: $0, backend.shards) }
    for taken in all { store(taken, except: [], backend.shards, &step) }
    return all.isEmpty ? nil : backend.tickets.take(&step)
  }

  private static func store(
    _ taken: MultiplexerEffects.Taken, except kept: [SaveTarget], _ shards: ShardTable, _ step: inout Step
  ) {
    let isOfOwner: Bool = shards[taken.reign.shard].owner == taken.reign
    step.effects.taken.append(taken)
    step.effects.entries.append(.acknowledgement(taken, except: kept, isOfOwner: isOfOwner))
  }

  private static func mayRepeatSaves(of reign: Reign, _ shards: ShardTable) -> Bool {
    switch shards.handled(of: reign) {
    case .through: true
    // Only the operator can have these saves written.
    case .forgotten: false
    // A shard that has left the world gets no owner who could hand them in.
    case .unheardOf: shards.mapCount == 0 || !shards[reign.shard].maps.isEmpty
    }
  }

  private static func takeTicket(
    for character: UInt32, _ sessions: Sessions, _ backend: inout Backend, _ step: inout Step
  ) -> UInt64 {
    // The ticket needs a write, and this one changes nothing.
    step.effects.entries.append(sessions.custody.stateEntry(of: character))
    return backend.tickets.take(&step)
  }
}
