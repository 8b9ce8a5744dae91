import RathenaFirewall
import RathenaProtocol
import Wire

/// Which shard has the storage of each guild. A stock map-server locks it against its own players only, so two members
/// at two map-servers could take the same item (`docs/design/bridge.md`).
struct GuildStorages {
  private enum State: Equatable {
    /// The char-server is reading it for this map-server, or for the bridge.
    case asked(StreamID?)
    case open
    case closed
  }

  private struct Leaver {
    let guild: UInt32
    let shard: ShardID
    let until: UInt64
  }

  /// How long a shard may borrow the storage for the items of a member who has left, which may have to wait for another
  /// shard's failover.
  private static let leaversGrace: UInt64 = Nanoseconds.seconds(400)

  /// Beyond it, closed storages are forgotten.
  private static let limit: Int = LinkLimits.guilds

  /// The last holder stays known: its save may be lost with this bridge, and come again to the next.
  private var holders: [UInt32: (shard: ShardID, state: State)] = [:]
  private var requests: StorageRequests = StorageRequests()
  private var returned: [UInt32: (items: ReturnedItems, isPassedOn: Bool)] = [:]
  /// Returned items in a save that the database does not surely have. No host has a copy of that save.
  private var saving: [UInt32: ReturnedItems] = [:]
  /// By character: members who have left their guild while they were on a shard.
  private var leavers: NewestEntries<UInt32, Leaver> = NewestEntries(atLeast: 1_024)
  /// Guilds that have lost a member, by the 16 bits of their number that 3857 has.
  private var leftGuilds: NewestEntries<UInt16, UInt32> = NewestEntries(atLeast: 1_024)

  var pendingItemReturns: Int { returned.count + saving.count }

  /// The next bridge could not tell whether a storage has the returned items, so only the operator gets them.
  mutating func stopServing(_ step: inout Step) {
    for guild in saving.keys.sorted() { saving[guild]?.record(guild: guild, &step) }
    for guild in returned.keys.sorted() { returned[guild]?.items.record(guild: guild, &step) }
    self = GuildStorages()
  }

  func holder(of guild: UInt32) -> ShardID? { holders[guild]?.shard }

  /// It counts as open until the shard's host says otherwise.
  mutating func restore(_ guild: UInt32, heldBy shard: ShardID) { holders[guild] = (shard, .open) }

  mutating func close(_ guild: UInt32, at shard: ShardID) {
    if holders[guild]?.shard == shard, holders[guild]?.state == .open { holders[guild]?.state = .closed }
  }

  private func isTaken(_ guild: UInt32, _ backend: Backend) -> Bool {
    guard let holder = holders[guild], holder.state != .closed else { return false }
    // A shard that has left the world closes nothing any more.
    let shard = backend.shards[holder.shard]
    return holder.state == .asked(nil) || !shard.maps.isEmpty || shard.serving != nil
  }

  /// The contents wait until the new holder is stored, so that the next bridge accepts that shard's saves.
  private mutating func lend(_ guild: UInt32, to server: Downstream?, _ step: inout Step) {
    if let reign = server?.reign, holder(of: guild) != reign.shard { step.effects.awaitingCommit.append(reign.host) }
    give(guild, to: server?.reign.shard ?? .bridge, .asked(server?.id), &step)
  }

  /// - Parameter answer: 3818, or nil when none will come.
  /// - Returns: whether the answer goes on to the map-server that asked.
  @discardableResult
  mutating func end(_ request: ExpectedAnswers.Entry, by answer: Frame?, _ backend: inout Backend, _ step: inout Step)
    -> Bool
  {
    let guild = request.player.character
    guard holders[guild]?.state == .asked(request.stream) else { return false }
    holders[guild]?.state = .closed
    // The last holder's request does not wait for the report on its save.
    guard let answer, !backend.upstream.hasRejectedStorage(ofGuild: guild) else { return false }
    let server = request.stream.flatMap { backend.servers[$0] }
    // The answer for a disbanded guild names no guild.
    guard (try? answer.u32(at: 8)) == guild else {
      returned[guild] = nil
      if let server { step.relay(StorageMessage(.gone, guild: guild).relayed, to: [server.id]) }
      return false
    }
    if request.stream == nil { storeReturnedItems(in: answer, of: guild, &backend, &step) }
    if server?.phase == .serving { holders[guild]?.state = .open }
    return server?.phase == .serving
  }

  // MARK: Loans to extensions

  /// 3834.
  mutating func noteDeparture(_ frame: Frame, presence: Presence, at time: UInt64) {
    guard let guild = try? frame.u32(at: 2), let character = try? frame.u32(at: 10) else { return }
    leftGuilds.set(guild, for: UInt16(truncatingIfNeeded: guild))
    guard let shard = presence.row(character: character)?.reign.shard else { return }
    leavers.set(Leaver(guild: guild, shard: shard, until: time &+ GuildStorages.leaversGrace), for: character)
  }

  func hasLeft(_ guild: UInt32, character: UInt32, on shard: ShardID, at time: UInt64) -> Bool {
    leavers[character].map { $0.guild == guild && $0.shard == shard && time < $0.until } ?? false
  }

  /// - Parameter mayBorrow: whether the sender may ask for this guild's storage.
  mutating func receive(
    _ message: StorageMessage, from stream: Downstream, account: UInt32, mayBorrow: Bool, _ step: inout Step
  ) {
    let guild = message.guild
    let isHolder = holders[guild].map { $0.shard == stream.reign.shard && $0.state != .closed } ?? false
    switch message.verb {
    case .inUse where isHolder: step.relay(message.relayed, to: requests.remove(for: guild) { $0.verb == .open })
    // The holder's request has crossed its answer, and must not bring a second loan.
    case .open where !isHolder, .use where !isHolder, .evict where !isHolder:
      let request = StorageRequests.Request(
        stream: stream.id, account: account, verb: message.verb, deadline: step.time &+ StorageRequests.lifetime)
      if mayBorrow, !requests.add(request, for: guild) { step.hitLimit(.guildStorages) }
    default: break
    }
  }

  /// After each input: asks holders for the storages that are wanted, and hands on those that are free.
  mutating func advance(_ unjudged: UnjudgedSaves, _ backend: inout Backend, _ step: inout Step) {
    if !saving.isEmpty { saving = saving.filter { backend.upstream.hasUnprovenStorage(ofGuild: $0.key) } }
    guard !requests.isEmpty || !returned.isEmpty else { return }
    for guild in Set(requests.guilds).union(returned.keys).sorted() {
      requests.remove(for: guild) { [time = step.time] in
        time >= $0.deadline || backend.servers[$0.stream]?.phase != .serving
      }
      guard !unjudged.holdsStorage(ofGuild: guild) else { continue }
      if isTaken(guild, backend) { recall(guild, backend, &step) } else { handOn(guild, &backend, &step) }
    }
  }

  private mutating func recall(_ guild: UInt32, _ backend: Backend, _ step: inout Step) {
    guard let holder = holders[guild], holder.state == .open, let stream = backend.shards[holder.shard].serving
    else { return }
    var verb = requests.takeNews(for: guild)
    if returned[guild]?.isPassedOn == false { verb = .evict }
    returned[guild]?.isPassedOn = true
    if let verb { step.relay(StorageMessage(verb, guild: guild).relayed, to: [stream]) }
  }

  /// Returned items go first, so that nobody sees the storage without them.
  private mutating func handOn(_ guild: UInt32, _ backend: inout Backend, _ step: inout Step) {
    let request = returned[guild] == nil ? requests.first(for: guild) : nil
    let server = request.flatMap { backend.servers[$0.stream] }
    guard server != nil || returned[guild] != nil, backend.upstream.isReady, !backend.upstream.hasBacklog else {
      return
    }
    guard !backend.upstream.hasRejectedStorage(ofGuild: guild) else { return }
    let shard = server?.reign.shard ?? .bridge
    // Should this bridge die, the next one takes an unproven save only while the storage has no other holder.
    guard holders[guild]?.shard == shard || !backend.upstream.hasUnprovenStorage(ofGuild: guild) else {
      return backend.upstream.prove(&step)
    }
    guard makeRoom(for: guild, &step) else { return }
    requests.remove(for: guild) { $0.stream == server?.id }
    lend(guild, to: server, &step)
    GuildStorageFrames.ask(guild, for: request?.account ?? GuildStorageFrames.nobody).asFrame(.toCharServer) {
      backend.upstream.send($0, stream: server?.id, reign: server?.reign, &step)
    }
  }

  // MARK: Guild-bound items of offline members

  /// 3857. No map-server gets it: the one that asked need not have the storage, and would not save it.
  mutating func receive(boundItems list: Frame, askedIn reign: Reign, _ step: inout Step) {
    guard let bits = try? list.u16(at: 6) else { return }
    let guild = leftGuilds[bits] ?? UInt32(bits)
    guard returned[guild] != nil || returned.count < GuildStorages.limit else { return step.hitLimit(.guildStorages) }
    var items = returned[guild]?.items ?? ReturnedItems(reign: reign)
    if !items.add(list, measured: step.dialect.measured) { step.hitLimit(.guildStorages) }
    returned[guild] = (items, false)
  }

  private mutating func storeReturnedItems(
    in load: Frame, of guild: UInt32, _ backend: inout Backend, _ step: inout Step
  ) {
    guard let items = returned[guild]?.items else { return }
    let loaded = PackedStruct([UInt8](load.bytes.dropFirst(GuildStorageFrames.loadHeader)))
    let content: [UInt8] = ItemList.storage(loaded, with: items.items, SaveLayout(step.dialect.measured)).whole
    let isKept = GuildStorageFrames.save(guild, content).asFrame(.toCharServer) {
      backend.upstream.submit($0, stream: nil, reign: items.reign, shards: backend.shards, &step)
    }
    guard isKept == true else { return }
    returned[guild] = nil
    saving[guild] = items
  }

  // MARK: Saves

  /// 3019. A save from another shard is an old one, sent again, and would undo what was saved since.
  mutating func accepts(_ save: Frame, from shard: ShardID, _ step: inout Step) -> Bool {
    guard let guild = try? save.u32(at: 8), (holders[guild]?.shard ?? shard) == shard else { return false }
    // Without a holder, the storage was opened under a bridge that has left no table.
    if holders[guild] != nil || holders.count < GuildStorages.limit / 2 { give(guild, to: shard, .open, &step) }
    return true
  }

  /// The operator says that this shard had the storage last. False while another one has it open.
  mutating func recognize(_ guild: UInt32, at shard: ShardID, _ backend: Backend, _ step: inout Step) -> Bool {
    guard holder(of: guild) == shard || !isTaken(guild, backend) else { return false }
    give(guild, to: shard, .open, &step)
    // A host answers `askHost` only on a new link.
    if let host = backend.shards[shard].owner?.host { step.effects.calledAnew.append(host) }
    return true
  }

  /// Asks the host of a map-server that is let in which storages are closed: it may have told nobody.
  mutating func askHost(of stream: Downstream, _ step: inout Step) {
    for guild in holders.filter({ $0.value.shard == stream.reign.shard }).keys.sorted() {
      holders[guild]?.state = .open
      returned[guild]?.isPassedOn = false
      step.send(GuildStorageFrames.saved(guild), to: stream.id)
    }
  }

  private mutating func give(_ guild: UInt32, to shard: ShardID, _ state: State, _ step: inout Step) {
    let before = holders.updateValue((shard, state), forKey: guild)
    if before?.state != state {
      requests.holderChanged(of: guild)
      returned[guild]?.isPassedOn = false
    }
    if let former = before?.shard, former != shard { step.leftShards.append(former) }
    if before?.shard != shard { step.effects.entries.append(.guildStorage(guild, shard)) }
  }

  private mutating func makeRoom(for guild: UInt32, _ step: inout Step) -> Bool {
    guard holders.count >= GuildStorages.limit, holders[guild] == nil else { return true }
    guard let oldest = holders.lazy.filter({ $0.value.state == .closed }).map(\.key).min() else {
      step.hitLimit(.guildStorages)
      return false
    }
    holders[oldest] = nil
    step.effects.entries.append(.guildStorage(oldest, nil))
    return true
  }
}
