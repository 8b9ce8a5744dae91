import RathenaProtocol
import Wire

/// Which map-server has each character's newest saves, and whether the char-server has them too. See "Whose saves count" in
/// `docs/internals/rathena-link.md`.
///
/// A character's *holder* is the reign that has loaded it from the char-server or saved it last. Usually the player's presence
/// row tells the next bridge. A holder is *kept* in the bridge's state when the row names another reign or is gone.
struct SaveCustody {
  /// The newest half of this many characters is surely known. A late save comes within minutes.
  private static let limit: Int = 262_144
  private static let keptLimit: Int = 16_384

  private var holders: NewestEntries<UInt32, Reign> = NewestEntries(atLeast: SaveCustody.limit / 2)
  private var kept: Set<UInt32> = []

  func holder(of character: UInt32) -> Reign? { holders[character] }

  func keptHolder(of character: UInt32) -> Reign? { kept.contains(character) ? holders[character] : nil }

  mutating func restore(_ character: UInt32, heldBy reign: Reign) {
    holders.set(reign, for: character)
    kept.insert(character)
  }

  /// True if the bridge's state has changed.
  @discardableResult
  mutating func note(_ character: UInt32, heldBy reign: Reign, _ step: inout Step) -> Bool {
    let isNew = holders[character] != reign
    if isNew, let former = holders[character] { step.leftShards.append(former.shard) }
    holders.set(reign, for: character)
    guard isNew, kept.contains(character) else { return false }
    step.effects.entries.append(.holder(character: character, reign))
    return true
  }

  mutating func keep(_ character: UInt32, _ step: inout Step) {
    guard let reign = holders[character] else { return }
    guard kept.count < SaveCustody.keptLimit || kept.contains(character) else { return step.hitLimit(.players) }
    kept.insert(character)
    step.effects.entries.append(.holder(character: character, reign))
  }

  /// Erases the kept holders from which no save can come any more.
  mutating func release(presence: Presence, _ backend: Backend, _ step: inout Step) {
    guard backend.shards.isActive, !kept.isEmpty, !backend.oweSaves else { return }
    let settled = kept.filter { character in
      guard let row = presence.row(character: character) else { return true }
      return !row.isBetweenServers && !backend.upstream.hasUnprovenSaves(of: row.player)
    }
    kept.subtract(settled)
    step.effects.entries += settled.sorted().map { .holder(character: $0, nil) }
  }

  /// Whether a shard's log may have saves of the player that this bridge has not received.
  func awaitsSaves(of row: PresenceRow, shards: ShardTable) -> Bool {
    shards.mayHoldSaves(of: row.reign) || keptHolder(of: row.player.character).map(shards.mayHoldSaves) == true
  }
}
