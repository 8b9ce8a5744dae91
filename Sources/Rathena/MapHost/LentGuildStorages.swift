import RathenaProtocol
import Wire

/// The guild storages at a map-server whose extension borrows and returns them itself, so that its host infers nothing
/// (`docs/internals/guild-storage.md`).
struct LentGuildStorages {
  /// What to do with a frame about a guild storage.
  enum Step: Equatable {
    case pass
    /// The loan is over: tell the bridge, and confirm it to the extension.
    case end(UInt32)
    /// A save of a storage that is not on loan, repeated after a lost link. The bridge takes it if no other shard has
    /// had the storage since.
    case passAndEnd(UInt32)
  }

  /// The extension's first frame on each link is the return of this guild's storage.
  static let announcement: UInt32 = 0

  /// As many as the bridge lends, which has a limit.
  private var guilds: Set<UInt32> = []

  func contains(_ guild: UInt32) -> Bool { guilds.contains(guild) }

  mutating func lend(_ guild: UInt32) { guilds.insert(guild) }

  /// For a 3018 or 3019 of the map-server.
  mutating func step(for frame: Frame) -> Step {
    if frame.command == Command.saveGuildStorage {
      guard let guild = try? frame.u32(at: 8), !guilds.contains(guild) else { return .pass }
      return .passAndEnd(guild)
    }
    guard (try? frame.u32(at: 2)) == GuildStorageFrames.nobody, let guild = try? frame.u32(at: 6) else { return .pass }
    guilds.remove(guild)
    return .end(guild)
  }
}
