import RathenaProtocol
import Wire

/// The shard in which each castle was conquered last. Only that shard may free the castle.
///
/// Every map-server reads all castles once and hears of no conquest elsewhere. When a guild is disbanded, each one frees
/// the castles that it believes the guild to have (`castle_guild_broken_sub` in rAthena).
struct Castles {
  /// Stock rAthena has 44.
  private static let limit: Int = 1_024
  private static let ownerField: UInt8 = 1

  private var conquered: [UInt16: ShardID] = [:]

  mutating func restore(_ castle: UInt16, conqueredIn shard: ShardID) { conquered[castle] = shard }

  /// 3041: castle 2, field 1, value 4.
  mutating func accepts(_ frame: Frame, from shard: ShardID, _ shards: ShardTable, _ step: inout Step) throws(WireError)
    -> Bool
  {
    guard try frame.u8(at: 4) == Castles.ownerField else { return true }
    let (castle, guild) = (try frame.u16(at: 2), try frame.u32(at: 5))
    // A shard that has left the world frees nothing any more.
    let known: ShardID? = conquered[castle].map(shards.successor).flatMap { shards[$0].maps.isEmpty ? nil : $0 }
    if guild == 0 || known == shard { return known == nil || known == shard }
    if known == nil, conquered.count >= Castles.limit {
      step.hitLimit(.castles)
    } else {
      conquered[castle] = shard
      step.effects.entries.append(.castle(castle, shard))
    }
    return true
  }
}
