import RathenaProtocol
import Wire

/// The guild storages that a map-server has borrowed.
struct LentGuildStorages {
  /// The extension's first frame on each link is the return of this guild's storage.
  fileprivate static let announcement: UInt32 = 0

  /// As many as the bridge lends, which has a limit.
  fileprivate var guilds: Set<UInt32> = []
  /// Which the bridge takes for open here, when a link to it begins.
  fileprivate var askedAbout: Set<UInt32> = []
}

extension HostLink {
  /// Of the same process on its previous connection.
  mutating func inherit(_ storages: LentGuildStorages) { guildStorages.guilds = storages.guilds }

  /// 3818.
  mutating func loadGuildStorage(_ frame: Frame, into effects: inout HostLinkEffects) {
    guard let guild = try? frame.u32(at: 8) else { return }
    guildStorages.guilds.insert(guild)
    sendToMapServer(frame.bytes, into: &effects)
  }

  /// 3019, and the 3018 that returns a storage. Requests for one are relay messages.
  mutating func receive(aboutGuildStorage frame: Frame, into effects: inout HostLinkEffects) {
    if frame.command == Command.saveGuildStorage {
      pass(frame, into: &effects)
      // A save without a loan is repeated after a lost link. The bridge takes it if no other shard has had the storage since.
      if let guild = try? frame.u32(at: 8), !guildStorages.guilds.contains(guild) { endLoan(of: guild, into: &effects) }
    } else if (try? frame.u32(at: 2)) == GuildStorageFrames.nobody, let guild = try? frame.u32(at: 6) {
      endLoan(of: guild, into: &effects)
    }
  }

  /// 3819 of the bridge, in front of its welcome. It is answered behind the saves that were kept.
  mutating func noteQuestionAboutGuildStorage(_ frame: Frame) {
    guard bridge == .opening, let guild = try? frame.u32(at: 6), guildStorages.askedAbout.count < LinkLimits.guilds
    else { return }
    guildStorages.askedAbout.insert(guild)
  }

  mutating func answerAboutGuildStorages(into effects: inout HostLinkEffects) {
    for guild in guildStorages.askedAbout.subtracting(guildStorages.guilds).sorted() { release(guild, into: &effects) }
    guildStorages.askedAbout = []
  }

  private mutating func endLoan(of guild: UInt32, into effects: inout HostLinkEffects) {
    guildStorages.guilds.remove(guild)
    if guild != LentGuildStorages.announcement { release(guild, into: &effects) }
    GuildStorageFrames.saved(guild).withUnsafeBytes { sendToMapServer($0, into: &effects) }
  }

  /// A bridge that is away asks when it is back.
  private mutating func release(_ guild: UInt32, into effects: inout HostLinkEffects) {
    guard bridge == .there else { return }
    GuildStorageFrames.closed(guild).withUnsafeBytes { sendToBridge($0, sequence: nextSequence(), into: &effects) }
  }
}
