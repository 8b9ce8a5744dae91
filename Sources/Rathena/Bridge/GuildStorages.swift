import RathenaProtocol
import Wire

/// Which shard has the storage of each guild. A stock map-server locks it against its own players only, so two members at two
/// map-servers could take the same item (`docs/internals/guild-storage.md`).
struct GuildStorages {
  enum State: Equatable {
    /// The char-server reads it for this map-server.
    case asked(StreamID)
    case open
    case closed
  }

  /// Beyond it those that are closed are forgotten.
  static let limit = LinkLimits.guilds

  /// The last holder stays known: its save may be lost with this bridge, and come again to the next.
  var holders: [UInt32: (shard: ShardID, state: State)] = [:]
}

extension Multiplexer {
  /// 3018: a player wants it, or the host says that it is closed.
  mutating func askForGuildStorage(
    _ frame: Frame, from stream: Downstream, into effects: inout MultiplexerEffects
  ) throws(WireError) -> FrameRefusal? {
    let (account, guild, shard) = (try frame.u32(at: 2), try frame.u32(at: 6), stream.reign.shard)
    let holder = guildStorages.holders[guild]
    guard account != GuildStorageFrames.nobody else {
      if holder?.shard == shard, holder?.state == .open { guildStorages.holders[guild]?.state = .closed }
      return nil
    }
    guard let player = presence.row(account: account)?.player else { return .notHere }
    if let holder, holder.state != .closed, exists(holder.shard) {
      whisper("Another member is using it. Try again in a moment.", to: player, at: stream.id, into: &effects)
    } else if isCharServerAway || isUnproven(guild) || !hasRoom(forGuild: guild, into: &effects) {
      whisper("It cannot be reached now. Try again later.", to: player, at: stream.id, into: &effects)
    } else {
      if let refusal = take(frame, from: stream, into: &effects) { return refusal }
      give(guild, to: shard, .asked(stream.id), into: &effects)
    }
    return nil
  }

  /// 3818, or nil when none will come. Whether it goes on to who asked.
  @discardableResult
  mutating func endGuildStorageRequest(_ request: ExpectedAnswers.Entry, by answer: Frame?) -> Bool {
    let guild = request.player.character
    guard let stream = request.stream, guildStorages.holders[guild]?.state == .asked(stream) else { return false }
    // That of a guild that is no more names none.
    let opens = streams[stream]?.phase == .serving && (try? answer?.u32(at: 8)) == guild
    guildStorages.holders[guild]?.state = opens ? .open : .closed
    return opens
  }

  /// 3019. That of another shard is one from before, said again, and would undo what was saved since.
  mutating func maySaveGuildStorage(_ save: Frame, _ shard: ShardID, into effects: inout MultiplexerEffects) -> Bool {
    guard let guild = try? save.u32(at: 8), (guildStorages.holders[guild]?.shard ?? shard) == shard else {
      return false
    }
    // Without a holder it was opened under a bridge that has left nothing. Or it is made up: it must not fill the table.
    if guildStorages.holders[guild] != nil || guildStorages.holders.count < GuildStorages.limit / 2 {
      give(guild, to: shard, .open, into: &effects)
    }
    return true
  }

  /// Of a map-server that is let in: its host may have said "closed" to nobody, or it is a new one.
  mutating func askAboutGuildStorages(of stream: Downstream, into effects: inout MultiplexerEffects) {
    for guild in guildStorages.holders.filter({ $0.value.shard == stream.reign.shard }).keys.sorted() {
      guildStorages.holders[guild]?.state = .open
      let question = GuildStorageFrames.saved(guild)
      send(to: stream.id, upTo: question.count, into: &effects) { $0.append(question) }
    }
  }

  /// Should this bridge die, the next one takes that save only while the storage has no other holder.
  private func isUnproven(_ guild: UInt32) -> Bool {
    waiting.contains(SaveKind(guildStorage: guild)) || sent.contains(SaveKind(guildStorage: guild))
  }

  /// A shard that has left the world closes nothing any more.
  private func exists(_ shard: ShardID) -> Bool { !shards[shard].maps.isEmpty || shards[shard].serving != nil }

  private mutating func give(
    _ guild: UInt32, to shard: ShardID, _ state: GuildStorages.State, into effects: inout MultiplexerEffects
  ) {
    let before = guildStorages.holders.updateValue((shard, state), forKey: guild)
    if before?.shard != shard { effects.presence.append(.guildStorage(guild, shard)) }
  }

  private mutating func hasRoom(forGuild guild: UInt32, into effects: inout MultiplexerEffects) -> Bool {
    guard guildStorages.holders.count >= GuildStorages.limit, guildStorages.holders[guild] == nil else { return true }
    guard let oldest = guildStorages.holders.lazy.filter({ $0.value.state == .closed }).map(\.key).min() else {
      hitLimit(.guildStorages, into: &effects)
      return false
    }
    guildStorages.holders[oldest] = nil
    effects.presence.append(.guildStorage(oldest, nil))
    return true
  }

  /// 3801 under a number that the char-server does not give: the map-server's answer ends here.
  private mutating func whisper(
    _ text: String, to player: PlayerKey, at stream: StreamID, into effects: inout MultiplexerEffects
  ) {
    counters.answeredHere &+= 1
    guard let name = characters[player.character]?.name else { return }
    let size = 60 + text.utf8.count + 1
    send(to: stream, upTo: size, into: &effects) {
      $0.command(Command.whisperToServers)
      $0.u16(UInt16(size))
      $0.u32(.max)
      $0.u32(0)
      $0.linkText("Guild storage", size: 24)
      $0.linkText(name, size: 24)
      $0.linkText(text, size: text.utf8.count + 1)
    }
  }
}
