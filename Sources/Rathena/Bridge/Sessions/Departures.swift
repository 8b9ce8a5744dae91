import RathenaProtocol
import Wire

/// When players last left each shard. A map-server still sends frames about a player for some seconds after that.
struct Departures {
  private enum Key: Hashable {
    case account(UInt32, ShardID)
    case character(UInt32, ShardID)
  }

  private var entries: NewestEntries<Key, (player: PlayerKey, at: UInt64)> = NewestEntries(atLeast: Presence.limit)

  mutating func note(_ row: PresenceRow, at time: UInt64) {
    entries.set((row.player, time), for: .account(row.player.account, row.reign.shard))
    entries.set((row.player, time), for: .character(row.player.character, row.reign.shard))
  }

  func player(_ ids: PlayerIDs, whoLeft shard: ShardID, within span: UInt64, at time: UInt64) -> PlayerKey? {
    guard let key = ids.account.map({ Key.account($0, shard) }) ?? ids.character.map({ .character($0, shard) }),
      let entry = entries[key], ids.names(entry.player), time &- entry.at <= span
    else { return nil }
    return entry.player
  }
}
