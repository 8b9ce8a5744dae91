import RathenaProtocol
import Wire

// Where players are, and when they are nowhere.
extension Multiplexer {
  mutating func setActive(_ active: Bool, into effects: inout MultiplexerEffects) {
    guard active != isActive else { return }
    isActive = active
    if active {
      activeSince = monotonic
      // The char-server holds the players for those of the other bridge until we name them.
      if upstream.phase == .ready { replayUsers(into: &effects) }
    } else {
      // They are another bridge's now; nothing is said of them.
      presence.removeAll()
      waiting.removeAll()
      sent.removeAll()
      entryQuestions = EntryQuestions()
      holders.removeAll()
      doors = DoorTable()
      chosen.removeAll()
      logins.removeAll()
      kept.removeAll()
      vouched.removeAll()
      guildStorages = GuildStorages()
      memberships = UnsavedMemberships()
      castles = [:]
      hasInherited = false
      characters.removeAll()
      diary = PlayerDiary()
      shards.forgetHandled()
      askForLeftovers(into: &effects)
    }
  }

  mutating func restore(_ rows: [PresenceRow], into effects: inout MultiplexerEffects) {
    if !rows.isEmpty {
      hasInherited = true
      waitForDoors(into: &effects)
    }
    for var row in rows {
      row.reign = reignToday(row.reign)
      if !presence.set(row) { hitLimit(.players, into: &effects) }
      shards.update(row.reign.shard) {
        $0.isUnlisted = true
        $0.awaitsResending = true
      }
    }
    if isActive, upstream.phase == .ready { replayUsers(into: &effects) }
  }

  /// Until then nobody is taken for gone: his door may speak still, or his last save come.
  private mutating func waitForDoors(into effects: inout MultiplexerEffects) {
    guard !areDoorsUnknown else { return }
    areDoorsUnknown = true
    let timer = Timer(kind: MultiplexerTimer.doorsKnown.rawValue)
    effects.deadlines.append(Deadline(at: monotonic &+ settings.doorsGrace, timer: timer))
  }

  mutating func set(_ row: PresenceRow, into effects: inout MultiplexerEffects) {
    guard presence.set(row) else { return hitLimit(.players, into: &effects) }
    effects.presence.append(.set(row))
    doors.touched.append(row.player.account)
    // His client went while he was asking to go there.
    if row.state == .crossing, door(of: row.player.account) == nil {
      lookForHimLater(row.player.account, into: &effects)
    }
  }

  mutating func remove(account: UInt32, into effects: inout MultiplexerEffects) {
    guard let row = presence.remove(account: account) else { return }
    effects.presence.append(.removed(account: account))
    keepHolder(of: row.player.character, into: &effects)
    doors.touched.append(account)
    forgetLogin(account, into: &effects)
  }

  /// A bridge that begins anew would take an old save for the newest.
  private mutating func keepHolder(of character: UInt32, into effects: inout MultiplexerEffects) {
    guard shards.oweSaves, let reign = holders.holder(of: character) else { return }
    guard holders.keep(character) else { return hitLimit(.players, into: &effects) }
    effects.presence.append(.holder(character: character, reign))
  }

  /// The next bridge would refuse newer saves if it knew only somebody before.
  mutating func noteHolder(of character: UInt32, _ reign: Reign, into effects: inout MultiplexerEffects) {
    guard holders.note(character, reign), holders.kept.contains(character) else { return }
    effects.presence.append(.holder(character: character, reign))
  }

  mutating func forgetHolders(into effects: inout MultiplexerEffects) {
    guard isActive, !holders.kept.isEmpty, !shards.oweSaves else { return }
    for character in holders.takeKept() { effects.presence.append(.holder(character: character, nil)) }
  }

  mutating func ownerChanged(_ shard: ShardID, to reign: Reign?, into effects: inout MultiplexerEffects) {
    doors.isUnsettled = true
    let old = shards[shard].owner
    guard old != reign, old.map({ old in reign.map { $0.epoch >= old.epoch } ?? true }) ?? true else { return }
    let handled = shards[shard].handled
    // A bridge before this one may have told.
    let known = reign.flatMap { shards.takePast($0) } ?? 0
    shards.change(shard) {
      $0.owner = reign
      $0.handled = known
      guard old?.host != reign?.host else { return }
      $0.isGone = false
      $0.isCaughtUp = false
      $0.isFull = false
    }
    if let old { shards.setHandled(handled, of: old) }
    for id in streamOrder {
      guard let stream = streams[id] else { continue }
      let today = reignToday(stream.reign)
      streams[id]?.reign = today
    }
    // The same host reigns on, so its map-server goes on with its players. Of a bridge that has begun just now the table may be
    // from several reigns ago.
    if old == nil || old?.host == reign?.host {
      for var row in presence.rows(where: { $0.shard == shard && reignToday($0) != $0 }) {
        row.reign = reignToday(row.reign)
        set(row, into: &effects)
      }
    } else if let old {
      shards.update(shard) { $0.serving = nil }
      endPlayers(of: old, into: &effects)
    }
  }

  mutating func mapServerGone(_ reign: Reign, into effects: inout MultiplexerEffects) {
    guard shards[reign.shard].owner == reign else { return }
    shards.change(reign.shard) {
      $0.isGone = true
      $0.awaitsResending = false
      $0.ending = nil
    }
    doors.isUnsettled = true
    for id in streamOrder where streams[id]?.reign == reign && (streams[id]?.phase ?? .opened) >= .serving {
      effects.closedStreams.append(id)
    }
    endPlayers(of: reign, into: &effects)
  }

  /// One by one, because the link itself goes on: without it they would stay "already online" for good.
  private mutating func endPlayers(of reign: Reign, into effects: inout MultiplexerEffects) {
    guard isActive else { return }
    for row in presence.rows(of: reign) { endIfNobodyHas(row, into: &effects) }
  }

  /// Who came with the table of another bridge, and has neither a map-server nor a door.
  mutating func endUnclaimed(into effects: inout MultiplexerEffects) {
    areDoorsUnknown = false
    for row in presence.sorted { endIfNobodyHas(row, into: &effects) }
  }

  /// No map-server has him, no door, and he is not on his way in elsewhere.
  mutating func endIfNobodyHas(_ row: PresenceRow, into effects: inout MultiplexerEffects) {
    let account = row.player.account
    let hasServer = isCurrent(row.reign) && row.state != .atDoor
    guard isActive, !hasServer, !expected.hasAuth(account: account) else { return }
    end(row, into: &effects)
  }

  mutating func end(_ row: PresenceRow, into effects: inout MultiplexerEffects) {
    let account = row.player.account
    if areDoorsUnknown || door(of: account) != nil {
      guard row.state == .playing || row.state == .crossing else { return }
      var row = row
      row.state = .atDoor
      return set(row, into: &effects)
    }
    remove(account: account, into: &effects)
    guard row.state != .leaving, !settings.breaks(.lostStayOnline) else { return }
    setOffline(row.player, of: row.reign, into: &effects)
  }

  mutating func setOffline(_ player: PlayerKey, of reign: Reign, into effects: inout MultiplexerEffects) {
    counters.setOffline &+= 1
    if waiting.isEmpty {
      // While the char-server is away nothing is owed: it learns who is there when it is back.
      guard upstream.phase == .ready else { return }
      send(upTo: 10, into: &effects) { $0.characterFrame(Command.characterOffline, player) }
      return
    }
    // Behind saves of his that wait: a save of somebody offline can set him online again.
    let bytes = [UInt8](unsafeUninitializedCapacity: 10) { buffer, count in
      var writer = Writer(UnsafeMutableRawBufferPointer(buffer))
      writer.characterFrame(Command.characterOffline, player)
      count = writer.count
    }
    bytes.withUnsafeBytes { bytes in
      guard let frame = try? Frame(bytes, table: .toCharServer) else { return }
      if !waiting.append(frame, stream: nil, reigns: [reign], at: wall, limit: settings.waitingLimit) {
        hitLimit(.waitingFrames, into: &effects)
      }
    }
  }

  /// 2aff of one map-server: who is there. What contradicts the table is not believed, and kicked there.
  ///
  /// The char-server takes everybody who is not in a list for lost, also one who is on his way in by a request that it
  /// has answered and we have not seen yet. So it gets a list only when it is back, and 2b19 for those we learn of here.
  mutating func receiveUsers(
    _ frame: Frame, from stream: Downstream, into effects: inout MultiplexerEffects
  ) throws(WireError) {
    let users = try UserListFrame(frame).players
    if shards[stream.reign.shard].isUnlisted {
      shards.update(stream.reign.shard) { $0.isUnlisted = false }
      for row in missing(in: users, of: stream.reign) {
        // The map-server that had him has ended, and no bridge was there to see it. His last save comes after the list.
        waitForDoors(into: &effects)
        end(row, into: &effects)
      }
    }
    // Later no map-server has anybody who is not known: it would be somebody else's player.
    let adopts = !hasInherited && !shards[stream.reign.shard].isKnown && monotonic < activeSince &+ settings.doorsGrace
    shards.update(stream.reign.shard) { $0.isKnown = true }
    for player in users {
      let row = presence.row(account: player.account)
      if let row, row.reign == stream.reign, row.player == player { continue }
      if row == nil, adopts {
        // A bridge that began without a table: the first list of each shard is all there is to know.
        counters.usersAdopted &+= 1
        set(PresenceRow(player: player, reign: stream.reign), into: &effects)
        if upstream.phase == .ready {
          send(upTo: 10, into: &effects) { $0.characterFrame(Command.characterOnline, player) }
        }
        continue
      }
      counters.usersRefused &+= 1
      kick(player.account, from: stream.id, into: &effects)
    }
  }

  /// Who plays there by the table, and not by its list.
  func missing(in users: [PlayerKey], of reign: Reign) -> [PresenceRow] {
    let there = Set(users.map(\.account))
    return presence.rows(of: reign).filter { $0.state == .playing && !there.contains($0.player.account) }
  }

  /// 2b18: a map-server stops. Behind the shared link it would set everybody of all map-servers offline.
  mutating func setAllOffline(of stream: Downstream, into effects: inout MultiplexerEffects) {
    shards.update(stream.reign.shard) { $0.isStopping = true }
    doors.isUnsettled = true
    for var row in presence.rows(of: stream.reign) where row.state == .playing {
      if door(of: row.player.account) != nil {
        row.state = .atDoor
        set(row, into: &effects)
        continue
      }
      remove(account: row.player.account, into: &effects)
      setOffline(row.player, of: row.reign, into: &effects)
    }
  }

  mutating func kick(_ account: UInt32, from stream: StreamID, into effects: inout MultiplexerEffects) {
    send(to: stream, upTo: 7, into: &effects) {
      $0.kickFrame(account: account, reason: KickReason.someoneElseLoggedIn)
    }
  }
}
