import RathenaProtocol
import Wire

// Every map-server reads all castles once, and hears of no conquest at another one. When a guild is disbanded, each frees the
// castles that it believes that guild to have. So only the shard in which a castle was conquered last may free it.
//
// Source: `castle_guild_broken_sub` in `guild.cpp` of rAthena; 3041 is castle 2, field 1, value 4.
extension Multiplexer {
  /// Stock rAthena has 44.
  private static let castleLimit = 1_024
  private static let ownerField: UInt8 = 1

  mutating func maySaveCastle(
    _ frame: Frame, _ shard: ShardID, into effects: inout MultiplexerEffects
  ) throws(WireError) -> Bool {
    guard try frame.u8(at: 4) == Multiplexer.ownerField else { return true }
    let (castle, guild) = (try frame.u16(at: 2), try frame.u32(at: 5))
    let known = castles[castle]
    if guild == 0 || known == shard { return known == nil || known == shard }
    if known == nil, castles.count >= Multiplexer.castleLimit {
      hitLimit(.castles, into: &effects)
    } else {
      castles[castle] = shard
      effects.presence.append(.castle(castle, shard))
    }
    return true
  }
}
