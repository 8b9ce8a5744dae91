import Wire

/// The frames by which the storage of a guild is open at one map-server at a time (`docs/design/bridge.md`).
///
/// | frame | layout |
/// |---|---|
/// | 3018, ask | account 4, guild 4 |
/// | 3818, load | length 2, account 4, guild 4, opens 1, `s_storage` |
/// | 3019, save | length 2, account 4, guild 4, `s_storage` |
/// | 3819, saved | account 4, guild 4, failed 1 |
///
/// Source: `intif.cpp` of rAthena.
package enum GuildStorageFrames {
  package static let loadHeader = 13
  package static let saveHeader = 12
  /// No player has this account. With it 3819 is the bridge's "is it closed?", and 3018 the host's "it is closed".
  package static let nobody: UInt32 = 0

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
}
