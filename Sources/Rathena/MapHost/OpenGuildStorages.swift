import RathenaProtocol
import Wire

/// The storages of guilds that a map-server may have open. It does not say when it closes one, and would open its copy again
/// without a question; `docs/internals/guild-storage.md` has how its host finds out the first and prevents the second.
package struct OpenGuildStorages {
  struct Entry {
    /// `s_storage`, as it was loaded or saved last.
    var content: [UInt8]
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

  /// At one map-server at once, some 50 KB each.
  static let limit = 1_024

  /// Four rounds of saves and more. Who was in none is not there: his client went while he was being let in.
  static func countsLimit(players: Int) -> Int { 3 + players / 100 }

  var entries: [UInt32: Entry] = [:]
  /// Which the bridge takes for open here, when a link to it begins.
  var askedAbout: Set<UInt32> = []
  /// It has been seen to ask for a storage that is void. One built without `OFFICIAL_GUILD_STORAGE` does not.
  var asksAnew = false
  /// In place of the entries, once the map-server's extension has announced that it borrows storages itself.
  var lent: LentGuildStorages?
}

extension HostLink {
  /// Of the same process on its connection before. Nothing is decided until it has listed its users again.
  package mutating func inherit(_ storages: OpenGuildStorages) {
    (guildStorages.asksAnew, guildStorages.lent) = (storages.asksAnew, storages.lent)
    guildStorages.entries = storages.entries.mapValues {
      OpenGuildStorages.Entry(content: $0.content, toldBy: .max, stays: $0.stays)
    }
  }

  /// 3818.
  mutating func loadGuildStorage(_ frame: Frame, into effects: inout HostLinkEffects) {
    guard let account = try? frame.u32(at: 4), let guild = try? frame.u32(at: 8) else { return }
    guard guildStorages.lent == nil else {
      guildStorages.lent?.lend(guild)
      return sendToMapServer(frame.bytes, into: &effects)
    }
    let content = [UInt8](frame.bytes.dropFirst(GuildStorageFrames.loadHeader))
    guard GuildStorageFrames.sizes.contains(content.count), guildStorages.entries.count < OpenGuildStorages.limit else {
      effects.events.append(.guildStorageNotOpened)
      return release(guild, into: &effects)
    }
    open(content, of: guild, for: account, into: &effects)
  }

  /// 3018 and 3019.
  mutating func receive(aboutGuildStorage frame: Frame, into effects: inout HostLinkEffects) {
    if guildStorages.lent == nil, frame.bytes.elementsEqual(GuildStorageFrames.closed(LentGuildStorages.announcement)) {
      guildStorages.lent = LentGuildStorages()
    }
    switch guildStorages.lent?.step(for: frame) {
    case nil where frame.command == Command.askGuildStorage: askForGuildStorage(frame, into: &effects)
    case nil:
      pass(frame, into: &effects)
      guildStorageIsSaved(frame, into: &effects)
    case .pass: pass(frame, into: &effects)
    case .passAndEnd(let guild):
      pass(frame, into: &effects)
      fallthrough
    case .end(let guild):
      if guild != LentGuildStorages.announcement { release(guild, into: &effects) }
      GuildStorageFrames.saved(guild).withUnsafeBytes { sendToMapServer($0, into: &effects) }
    }
  }

  /// 3019: it has been closed, or its player has been saved.
  private mutating func guildStorageIsSaved(_ frame: Frame, into effects: inout HostLinkEffects) {
    guard let guild = try? frame.u32(at: 8), var entry = guildStorages.entries[guild],
      frame.count == GuildStorageFrames.saveHeader + entry.content.count
    else { return }
    entry.content = [UInt8](frame.bytes.dropFirst(GuildStorageFrames.saveHeader))
    entry.stays = !entry.isRecalled && !guildStorages.asksAnew
    guildStorages.entries[guild] = entry
    recall(guild, into: &effects)
  }

  /// 3018. What this host still has it hands over itself. The question is no sign that it is closed: a guild that has just got a
  /// larger storage asks too.
  private mutating func askForGuildStorage(_ frame: Frame, into effects: inout HostLinkEffects) {
    guard let account = try? frame.u32(at: 2), let guild = try? frame.u32(at: 6),
      let entry = guildStorages.entries[guild]
    else { return pass(frame, into: &effects) }
    if answeredPings >= entry.loadedBy {
      open(entry.content, of: guild, for: account, into: &effects)
    } else if answeredPings + 1 == entry.loadedBy {
      guildStorages.asksAnew = true
    }
  }

  /// Until it is known whether the map-server asks for a void one, that is tried first.
  private mutating func open(
    _ content: [UInt8], of guild: UInt32, for account: UInt32, into effects: inout HostLinkEffects
  ) {
    ping(into: &effects)
    if !guildStorages.asksAnew {
      // By itself: two storages do not fit into one message to the extension.
      GuildStorageFrames.void(guild, size: content.count, openedBy: account).withUnsafeBytes {
        sendToMapServer($0, into: &effects)
      }
    }
    guildStorages.entries[guild] = OpenGuildStorages.Entry(content: content, loadedBy: pings + 1)
    tell(GuildStorageFrames.changed(guild, content, openedBy: account), about: guild, into: &effects)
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
    case Command.userList: for guild in guildStorages.entries.keys.sorted() { recall(guild, into: &effects) }
    case Command.keepalive: acquit(into: &effects) { _ in }
    default: break
    }
  }

  /// 3819 of the bridge, in front of its welcome. It is answered behind the saves that were kept.
  mutating func noteQuestionAboutGuildStorage(_ frame: Frame) {
    guard bridge == .opening, let guild = try? frame.u32(at: 6), guildStorages.askedAbout.count < LinkLimits.guilds
    else { return }
    guildStorages.askedAbout.insert(guild)
  }

  mutating func answerAboutGuildStorages(into effects: inout HostLinkEffects) {
    for guild in guildStorages.askedAbout.sorted()
    where guildStorages.entries[guild] == nil && guildStorages.lent?.contains(guild) != true {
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
      guard entry.isRecalled else {
        recall(guild, into: &effects)
        continue
      }
      // Who teleports to another map-server leaves it open behind him.
      let bytes = GuildStorageFrames.shut(guild) + GuildStorageFrames.recall(guild, size: entry.content.count)
      bytes.withUnsafeBytes { sendToMapServer($0, into: &effects) }
      release(guild, into: &effects)
    }
  }

  private mutating func recall(_ guild: UInt32, into effects: inout HostLinkEffects) {
    guard let entry = guildStorages.entries[guild], !entry.stays || guildStorages.asksAnew else { return }
    guildStorages.entries[guild]?.isRecalled = true
    tell(GuildStorageFrames.recall(guild, size: entry.content.count), about: guild, into: &effects)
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
