package import RathenaProtocol

/// What a character's data have told in passing.
package struct SeenCharacter: Hashable, Sendable {
  package let player: PlayerKey
  package let name: String
  /// Where he was when his data passed last; his map-server saves him every few seconds.
  package fileprivate(set) var map: LinkMapName
  /// Wall time since when he is in the game, whatever map-servers have served him. Nil: since before this bridge.
  package let since: UInt64?
  /// Wall time of the last data.
  package fileprivate(set) var at: UInt64
}

/// Names and places of characters, for people: nothing is decided by them, and no bridge leaves them to another one.
struct SeenCharacters {
  /// All who can play at once are surely known.
  private var entries = NewestEntries<UInt32, SeenCharacter>(atLeast: Presence.limit)

  subscript(character: UInt32) -> SeenCharacter? { entries[character] }

  /// - Parameter begins: he has come into the game with these data.
  mutating func note(_ player: PlayerKey, _ status: CharStatus?, begins: Bool, at wall: UInt64) {
    guard let status, let map = try? status.lastMap else { return }
    if !begins, var known = self[player.character], known.player == player {
      known.map = map
      known.at = wall
      return set(known)
    }
    guard let name = try? status.name else { return }
    let text = String(decoding: name.prefix { $0 != 0 }, as: UTF8.self)
    set(SeenCharacter(player: player, name: text, map: map, since: begins ? wall : nil, at: wall))
  }

  private mutating func set(_ seen: SeenCharacter) { entries.set(seen, for: seen.player.character) }

  /// As it is written; otherwise without regard to capitals, as a database of rAthena compares them.
  func named(_ name: String) -> SeenCharacter? {
    var similar: SeenCharacter?
    let folded = name.lowercased()
    for seen in entries.values {
      // What was seen later counts.
      guard seen.name.utf8.count == name.utf8.count, self[seen.player.character] == seen else { continue }
      if seen.name == name { return seen }
      if seen.name.lowercased() == folded, similar.map({ $0.at < seen.at }) ?? true { similar = seen }
    }
    return similar
  }
}
