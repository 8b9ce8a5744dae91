import RathenaProtocol
import Wire

/// Which shard has the storage of each guild. A stock map-server locks it against its own players only, so two members at
/// two map-servers could take the same item (`docs/internals/guild-storage.md`).
struct GuildStorages {
  private enum State: Equatable {
    /// The char-server is reading it for this map-server.
    case asked(StreamID)
    case open
    case closed
  }

  /// Beyond it, closed storages are forgotten.
  private static let limit: Int = LinkLimits.guilds

  /// The last holder stays known: its save may be lost with this bridge, and come again to the next.
  private var holders: [UInt32: (shard: ShardID, state: State)] = [:]

  func holder(of guild: UInt32) -> ShardID? { holders[guild]?.shard }

  /// It counts as open until the shard's host says otherwise.
  mutating func restore(_ guild: UInt32, heldBy shard: ShardID) { holders[guild] = (shard, .open) }

  mutating func close(_ guild: UInt32, at shard: ShardID) {
    if holders[guild]?.shard == shard, holders[guild]?.state == .open { holders[guild]?.state = .closed }
  }

  /// What to tell a player for whom the storage cannot be opened now. Nil when it can.
  mutating func obstacle(toOpening guild: UInt32, _ backend: Backend, _ step: inout Step) -> String? {
    if let holder = holders[guild], holder.state != .closed {
      // A shard that has left the world closes nothing any more.
      let shard = backend.shards[holder.shard]
      if !shard.maps.isEmpty || shard.serving != nil { return "Another member is using it. Try again in a moment." }
    }
    // Should this bridge die, the next one takes an unproven save only while the storage has no other holder.
    let isReachable = backend.upstream.isReady && !backend.upstream.isUnproven(SaveKind(guildStorage: guild))
    return isReachable && makeRoom(for: guild, &step) ? nil : "It cannot be reached now. Try again later."
  }

  mutating func asked(for guild: UInt32, by stream: Downstream, _ step: inout Step) {
    give(guild, to: stream.reign.shard, .asked(stream.id), &step)
  }

  /// - Parameter answer: 3818, or nil when none will come.
  /// - Returns: whether the answer goes on to the map-server that asked.
  @discardableResult
  mutating func end(_ request: ExpectedAnswers.Entry, by answer: Frame?, servers: MapServers) -> Bool {
    let guild = request.player.character
    guard let stream = request.stream, holders[guild]?.state == .asked(stream) else { return false }
    // The answer for a disbanded guild names no guild.
    let opens = servers[stream]?.phase == .serving && (try? answer?.u32(at: 8)) == guild
    holders[guild]?.state = opens ? .open : .closed
    return opens
  }

  /// 3019. A save from another shard is an old one, sent again, and would undo what was saved since.
  mutating func accepts(_ save: Frame, from shard: ShardID, _ step: inout Step) -> Bool {
    guard let guild = try? save.u32(at: 8), (holders[guild]?.shard ?? shard) == shard else { return false }
    // Without a holder, the storage was opened under a bridge that has left no table.
    if holders[guild] != nil || holders.count < GuildStorages.limit / 2 { give(guild, to: shard, .open, &step) }
    return true
  }

  /// Asks the host of a map-server that is let in which storages are closed: it may have told nobody.
  mutating func askHost(of stream: Downstream, _ step: inout Step) {
    for guild in holders.filter({ $0.value.shard == stream.reign.shard }).keys.sorted() {
      holders[guild]?.state = .open
      step.send(GuildStorageFrames.saved(guild), to: stream.id)
    }
  }

  private mutating func give(_ guild: UInt32, to shard: ShardID, _ state: State, _ step: inout Step) {
    let before = holders.updateValue((shard, state), forKey: guild)
    if before?.shard != shard { step.effects.presence.append(.guildStorage(guild, shard)) }
  }

  private mutating func makeRoom(for guild: UInt32, _ step: inout Step) -> Bool {
    guard holders.count >= GuildStorages.limit, holders[guild] == nil else { return true }
    guard let oldest = holders.lazy.filter({ $0.value.state == .closed }).map(\.key).min() else {
      step.hitLimit(.guildStorages)
      return false
    }
    holders[oldest] = nil
    step.effects.presence.append(.guildStorage(oldest, nil))
    return true
  }
}
