import Wire

/// The storages of guilds that a map-server may have open. It does not say when it closes one, and would open its copy again
/// without a question; `docs/guild-storage.md` has how its host finds out the first and prevents the second.
struct OpenGuildStorages {
  struct Entry {
    /// Of `s_storage`.
    let size: Int
    /// The map-server has the storage when it has answered this ping.
    var loadedBy: UInt64 = 0
    /// The same of all that it was told about the storage.
    var toldBy: UInt64 = 0
    /// Whoever may have it open.
    var suspects: Set<UInt32> = []
    /// 2afe since then, which come every 10 s of the map-server's own time.
    var counts = 0
    /// Unless it is open, the copy is void.
    var isRecalled = false
    /// The map-server does not ask anew for a void one: this copy stays the guild's storage as long as it lives.
    var stays = false
  }

  /// Four rounds of saves and more. Who was in none is not there: his client went while he was being let in.
  static func countsLimit(players: Int) -> Int { 3 + players / 100 }

  var entries: [UInt32: Entry] = [:]
  /// Which the bridge takes for open here, when a link to it begins.
  var askedAbout: Set<UInt32> = []
  /// It has been seen to ask for a storage that is void. One built without `OFFICIAL_GUILD_STORAGE` does not.
  var asksAnew = false
}

extension HostLink {
  /// 3818. It comes as changed, so that each save of the player who has it open brings it along.
  mutating func loadGuildStorage(_ frame: Frame, into effects: inout HostLinkEffects) {
    let size = frame.count - GuildStorageFrames.loadHeader
    guard GuildStorageFrames.sizes.contains(size), let account = try? frame.u32(at: 4),
      let guild = try? frame.u32(at: 8), guildStorages.entries.count < GuildStorages.limit
    else {
      counters.malformed &+= 1
      return
    }
    var bytes = [UInt8](frame.bytes)
    bytes[GuildStorageFrames.loadHeader] = 1
    if !guildStorages.asksAnew { bytes = GuildStorageFrames.void(guild, size: size, openedBy: account) + bytes }
    ping(into: &effects)
    guildStorages.entries[guild] = OpenGuildStorages.Entry(size: size, loadedBy: pings + 1)
    tell(bytes, about: guild, into: &effects)
  }

  /// 3019: it has been closed, or its player has been saved.
  mutating func guildStorageIsSaved(_ frame: Frame, into effects: inout HostLinkEffects) {
    let size = frame.count - GuildStorageFrames.saveHeader
    guard GuildStorageFrames.sizes.contains(size), let guild = try? frame.u32(at: 8) else { return }
    if let entry = guildStorages.entries[guild] {
      guildStorages.entries[guild]?.stays = !entry.isRecalled && !guildStorages.asksAnew
    } else if guildStorages.entries.count < GuildStorages.limit {
      // It was opened on an earlier connection of this map-server.
      guildStorages.entries[guild] = OpenGuildStorages.Entry(size: size)
    }
    recall(guild, into: &effects)
  }

  /// 3018: the map-server has no copy. False when it is about to get one.
  mutating func mayAskForGuildStorage(_ frame: Frame, into effects: inout HostLinkEffects) -> Bool {
    guard let guild = try? frame.u32(at: 6), let entry = guildStorages.entries[guild] else { return true }
    guard answeredPings >= entry.loadedBy else {
      if answeredPings + 1 == entry.loadedBy { guildStorages.asksAnew = true }
      return false
    }
    release(guild, into: &effects)
    return true
  }

  /// Who has left, or is saved without a storage, does not have it open.
  mutating func watchGuildStorages(_ frame: Frame, into effects: inout HostLinkEffects) {
    guard !guildStorages.entries.isEmpty else { return }
    switch frame.command {
    case Command.saveCharacter:
      guard let save = try? SaveFrame(frame) else { return }
      acquit(into: &effects) { $0.suspects.remove(save.player.account) }
    case Command.userCount:
      let limit = OpenGuildStorages.countsLimit(players: users.count)
      acquit(into: &effects) {
        $0.counts += 1
        if $0.counts >= limit { $0.suspects = [] }
      }
    case Command.keepalive: acquit(into: &effects) { _ in }
    default: break
    }
  }

  /// 3819 of the bridge, in front of its welcome. It is answered behind the saves that were kept.
  mutating func noteQuestionAboutGuildStorage(_ frame: Frame) {
    guard bridge == .opening, let guild = try? frame.u32(at: 6), guildStorages.askedAbout.count < GuildStorages.limit
    else { return }
    guildStorages.askedAbout.insert(guild)
  }

  mutating func answerAboutGuildStorages(into effects: inout HostLinkEffects) {
    for guild in guildStorages.askedAbout.sorted() where guildStorages.entries[guild] == nil {
      release(guild, into: &effects)
    }
    guildStorages.askedAbout = []
  }

  private mutating func acquit(into effects: inout HostLinkEffects, _ body: (inout OpenGuildStorages.Entry) -> Void) {
    for guild in guildStorages.entries.filter({ answeredPings >= $0.value.toldBy }).keys.sorted() {
      guard var entry = guildStorages.entries.removeValue(forKey: guild) else { continue }
      body(&entry)
      guildStorages.entries[guild] = entry
      guard !entry.suspects.contains(where: users.contains) else { continue }
      if entry.isRecalled { release(guild, into: &effects) } else { recall(guild, into: &effects) }
    }
  }

  private mutating func recall(_ guild: UInt32, into effects: inout HostLinkEffects) {
    guard let entry = guildStorages.entries[guild], !entry.stays || guildStorages.asksAnew else { return }
    guildStorages.entries[guild]?.isRecalled = true
    // In one piece: between the two it could be opened as unchanged.
    let bytes = GuildStorageFrames.saved(guild) + GuildStorageFrames.void(guild, size: entry.size)
    tell(bytes, about: guild, into: &effects)
  }

  /// Any member may open it until the map-server has read this.
  private mutating func tell(_ bytes: [UInt8], about guild: UInt32, into effects: inout HostLinkEffects) {
    bytes.withUnsafeBytes { sendToMapServer($0, into: &effects) }
    ping(into: &effects)
    guildStorages.entries[guild]?.toldBy = pings
    guildStorages.entries[guild]?.suspects = users.accounts
    guildStorages.entries[guild]?.counts = 0
  }

  /// A bridge that is away asks when it is back.
  private mutating func release(_ guild: UInt32, into effects: inout HostLinkEffects) {
    guildStorages.entries[guild] = nil
    guard bridge == .there else { return }
    GuildStorageFrames.closed(guild).withUnsafeBytes { sendToBridge($0, sequence: nextSequence(), into: &effects) }
  }
}
