import Wire

/// The frames by which the storage of a guild is open at one map-server at a time (`docs/internals/guild-storage.md`).
///
/// | frame | layout |
/// |---|---|
/// | 3018, ask | account 4, guild 4 |
/// | 3818, load | length 2, account 4, guild 4, opens 1, `s_storage` |
/// | 3019, save | length 2, account 4, guild 4, `s_storage` |
/// | 3819, saved | account 4, guild 4, failed 1 |
///
/// `s_storage` begins with dirty 1, open 1, amount 2, locked 1, padding 3, guild 4, table 4, capacity 2. Source: `intif.cpp`,
/// `storage.cpp` and `mmo.hpp` of rAthena.
package enum GuildStorageFrames {
  package static let loadHeader = 13
  package static let saveHeader = 12
  /// Of `s_storage`, with room for a longer header than that of the frame in which it came.
  package static let sizes = 18...FrameTable.largest - loadHeader
  /// No player has this account. With it 3819 is the bridge's "is it closed?", and 3018 the host's "it is closed".
  package static let nobody: UInt32 = 0
  private static let table: UInt32 = 4

  package static func closed(_ guild: UInt32) -> [UInt8] { ask(guild, for: nobody) }

  package static func ask(_ guild: UInt32, for account: UInt32) -> [UInt8] {
    written(10) {
      $0.command(Command.askGuildStorage)
      $0.u32(account)
      $0.u32(guild)
    }
  }

  package static func save(_ guild: UInt32, _ content: [UInt8]) -> [UInt8] {
    written(saveHeader + content.count) {
      $0.command(Command.saveGuildStorage)
      $0.u16(UInt16(truncatingIfNeeded: saveHeader + content.count))
      $0.u32(nobody)
      $0.u32(guild)
      $0.append(content)
    }
  }

  /// 3856, which unlocks a map-server's copy after its 3056.
  package static func unlocked(after request: Frame) -> [UInt8] {
    written(8) {
      $0.command(Command.boundItemsRemoved)
      $0.u32((try? request.u32(at: 6)) ?? nobody)
      $0.u16((try? request.u16(at: 10)) ?? 0)
    }
  }

  package static func saved(_ guild: UInt32) -> [UInt8] {
    written(11) {
      $0.command(Command.guildStorageSaved)
      $0.u32(nobody)
      $0.u32(guild)
      $0.u8(0)
    }
  }

  /// A locked storage without capacity. A map-server takes it in place of one that is closed and saved, and asks anew when
  /// somebody opens it, because the guild has another capacity.
  package static func void(_ guild: UInt32, size: Int, openedBy account: UInt32 = nobody) -> [UInt8] {
    let content = written(size) {
      $0.append([0, 0, 0, 0, 1, 0, 0, 0])
      $0.u32(guild)
      $0.u32(table)
      $0.zeros(size - 16)
    }
    return load(guild, content, openedBy: account)
  }

  /// To be written in one piece: between the two frames the storage could be opened as unchanged.
  package static func recall(_ guild: UInt32, size: Int) -> [UInt8] { saved(guild) + void(guild, size: size) }

  /// As changed, so that each save of the player who has it open brings it along.
  package static func changed(_ guild: UInt32, _ content: [UInt8], openedBy account: UInt32) -> [UInt8] {
    var content = content
    (content[0], content[1], content[4]) = (1, 0, 0)
    return load(guild, content, openedBy: account)
  }

  /// 3857 without items, after which a storage counts as closed. It has 15 bits for the guild: empty for a greater number.
  package static func shut(_ guild: UInt32) -> [UInt8] {
    guard guild <= Int16.max else { return [] }
    return written(8) {
      $0.command(Command.boundItems)
      $0.u16(8)
      $0.u16(0)
      $0.u16(UInt16(guild))
    }
  }

  private static func load(_ guild: UInt32, _ content: [UInt8], openedBy account: UInt32) -> [UInt8] {
    written(loadHeader + content.count) {
      $0.command(Command.guildStorage)
      $0.u16(UInt16(truncatingIfNeeded: loadHeader + content.count))
      $0.u32(account)
      $0.u32(guild)
      $0.u8(account == nobody ? 0 : 1)
      $0.append(content)
    }
  }
}
