import Wire

/// The frames by which the storage of a guild is open at one map-server at a time (`docs/guild-storage.md`).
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
enum GuildStorageFrames {
  static let loadHeader = 13
  static let saveHeader = 12
  /// Of `s_storage`, with room for a longer header than that of the frame in which it came.
  static let sizes = 18...FrameTable.largest - loadHeader
  /// No player has this account. With it 3819 is the bridge's "is it closed?", and 3018 the host's "it is closed".
  static let nobody: UInt32 = 0
  private static let table: UInt32 = 4

  static func closed(_ guild: UInt32) -> [UInt8] {
    written(10) {
      $0.command(Command.askGuildStorage)
      $0.u32(nobody)
      $0.u32(guild)
    }
  }

  static func saved(_ guild: UInt32) -> [UInt8] {
    written(11) {
      $0.command(Command.guildStorageSaved)
      $0.u32(nobody)
      $0.u32(guild)
      $0.u8(0)
    }
  }

  /// A locked storage without capacity. A map-server takes it in place of one that is closed and saved, and asks anew when
  /// somebody opens it, because the guild has another capacity.
  static func void(_ guild: UInt32, size: Int, openedBy account: UInt32 = nobody) -> [UInt8] {
    written(loadHeader + size) {
      $0.command(Command.guildStorage)
      $0.u16(UInt16(truncatingIfNeeded: loadHeader + size))
      $0.u32(account)
      $0.u32(guild)
      $0.u8(account == nobody ? 0 : 1)
      $0.append([0, 0, 0, 0, 1, 0, 0, 0])
      $0.u32(guild)
      $0.u32(table)
      $0.zeros(size - 16)
    }
  }
}
