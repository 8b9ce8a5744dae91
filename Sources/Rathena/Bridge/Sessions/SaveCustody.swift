import RathenaProtocol
import Wire

/// Which map-server has each character's newest saves, and whether the char-server has them too. See "Whose saves
/// count" in `docs/design/bridge.md`.
///
/// A character's *holder* is the reign that has loaded it from the char-server or saved it last. Usually the player's presence
/// row tells the next bridge. A holder is *kept* in the bridge's state when the row names another reign or is gone.
struct SaveCustody {
  private struct Kept {
    /// The last frame of another shard before the character entered that shard from the cache.
    var entry: HandledMark?
  }

  /// The newest half of this many characters is surely known. A late save comes within minutes.
  private static let limit: Int = 262_144
  private static let keptLimit: Int = 16_384

  private var holders: NewestEntries<UInt32, Reign> = NewestEntries(atLeast: SaveCustody.limit / 2)
  private var kept: [UInt32: Kept] = [:]

  func holder(of character: UInt32) -> Reign? { holders[character] }

  func keptHolder(of character: UInt32) -> Reign? { kept[character] != nil ? holders[character] : nil }

  func stateEntry(of character: UInt32) -> StateEntry {
    .holder(character: character, keptHolder(of: character), entry: kept[character]?.entry)
  }

  /// Whether a save is from an earlier stay on the shard to which its player has returned. The holder's saves are newer.
  func precedesReturn(_ save: Frame, _ sequence: UInt64, of reign: Reign, _ presence: Presence) -> Bool {
    guard !kept.isEmpty, SaveKind.isKept(save.command), save.command != Command.saveGuildStorage,
      let row = (try? save.subject()).flatMap(presence.row(of:)),
      row.reign.shard == reign.shard, row.state != .crossing, let entry = kept[row.player.character]?.entry
    else { return false }
    return holders[row.player.character]?.shard != reign.shard && HandledMark(reign.epoch, sequence: sequence) <= entry
  }

  mutating func restore(_ character: UInt32, heldBy reign: Reign, entry: HandledMark?) {
    holders.set(reign, for: character)
    kept[character] = Kept(entry: entry)
  }

  /// True if the bridge's state has changed.
  @discardableResult
  mutating func note(_ character: UInt32, heldBy reign: Reign, _ step: inout Step) -> Bool {
    let isNew = holders[character] != reign
    if isNew, let former = holders[character] { step.leftShards.append(former.shard) }
    holders.set(reign, for: character)
    guard isNew, kept[character] != nil else { return false }
    kept[character] = Kept()
    step.effects.entries.append(stateEntry(of: character))
    return true
  }

  mutating func keep(_ character: UInt32, entry: HandledMark? = nil, _ step: inout Step) {
    guard holders[character] != nil else { return }
    guard kept.count < SaveCustody.keptLimit || kept[character] != nil else { return step.hitLimit(.players) }
    kept[character] = Kept(entry: entry ?? kept[character]?.entry)
    step.effects.entries.append(stateEntry(of: character))
  }

  /// Erases the kept holders from which no save can come any more.
  mutating func release(presence: Presence, _ backend: Backend, _ step: inout Step) {
    guard backend.shards.isActive, !kept.isEmpty, !backend.oweSaves else { return }
    let settled = kept.keys.filter { character in
      guard let row = presence.row(character: character) else { return true }
      return !row.isBetweenServers && !backend.upstream.hasUnprovenSaves(of: row.player)
    }
    for character in settled { kept[character] = nil }
    step.effects.entries += settled.sorted().map { .holder(character: $0, nil) }
  }

  /// Whether a shard's log may have saves of the player that this bridge has not received.
  func awaitsSaves(of row: PresenceRow, shards: ShardTable) -> Bool {
    shards.mayHoldSaves(of: row.reign) || keptHolder(of: row.player.character).map(shards.mayHoldSaves) == true
  }
}
