import Wire

/// Which map-servers have read the storage of a guild. Each keeps its copy until it ends, and opens that again without a
/// question: what somebody has taken out at another one since would be there a second time.
struct GuildStorages {
  /// As many as there may be before it is begun anew.
  static let limit = 65_536

  /// By guild; one that is not here may have been read by all, also at the bridge before.
  private var readers: [UInt32: Set<ShardID>] = [:]

  /// Whether the map-server of this shard may have read it since it was changed last.
  func isRead(_ guild: UInt32, in shard: ShardID) -> Bool { readers[guild]?.contains(shard) ?? true }

  mutating func read(_ guild: UInt32, in shard: ShardID) { readers[guild]?.insert(shard) }

  mutating func changed(_ guild: UInt32, in shard: ShardID) {
    if readers[guild] == nil, readers.count >= GuildStorages.limit { readers = [:] }
    readers[guild] = [shard]
  }
}

extension Multiplexer {
  /// After a 3019 the copies of all other map-servers are old.
  mutating func outdateGuildStorage(_ save: Frame, savedIn shard: ShardID, into effects: inout MultiplexerEffects) {
    guard save.count >= 28, let guild = try? save.u32(at: 8) else { return }
    let readers = serving.filter { id in
      guard let other = streams[id]?.reign.shard else { return false }
      return other != shard && guildStorages.isRead(guild, in: other)
    }
    guildStorages.changed(guild, in: shard)
    counters.mirrored &+= 1
    send(to: readers, upTo: save.count + 1, into: &effects) { $0.staleGuildStorageFrame(save) }
  }
}

extension Writer {
  /// 3818 in place of what a map-server has of this guild's storage, after the 3019 that has changed it. One that may hold nothing
  /// is not what the guild has, so the next who opens it gets it from the char-server.
  mutating func staleGuildStorageFrame(_ save: Frame) {
    let owner = save.bytes.dropFirst(20).prefix(8)
    u16(0x3818)
    u16(UInt16(truncatingIfNeeded: save.count + 1))
    u32(0)
    u32((try? save.u32(at: 8)) ?? 0)
    u8(0)
    zeros(8)
    append(Array(owner))
    zeros(save.count - 12 - 8 - owner.count)
  }
}
