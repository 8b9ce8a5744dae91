import RathenaProtocol
import Wire

/// Where each player is, and how a player gets to a map-server: at login, at a crossing, and while a door holds the
/// player's socket (`docs/internals/re-entry.md`).
struct Sessions {
  private let settings: MultiplexerSettings
  private(set) var presence: Presence = Presence()
  private(set) var custody: SaveCustody = SaveCustody()
  /// Accounts whose rows only wait for the char-server to have their saves.
  private var loggingOut: Set<UInt32> = []
  private(set) var departures: Departures = Departures()
  private(set) var logins: KnownLogins = KnownLogins()
  private(set) var doors: DoorTable = DoorTable()
  private(set) var changes: DoorChanges = DoorChanges()
  private var evictions: Evictions = Evictions()
  private var lost: LostSessions = LostSessions()
  /// The map that the char-server has sent each player to. The player's map door does not know it.
  private(set) var chosen: NewestEntries<PlayerKey, LinkMapName> = NewestEntries(atLeast: Presence.limit / 2 + 1)
  /// Where accounts will enter by the bridge's own word, while the char-server is away.
  private(set) var vouched: [UInt32: DoorPlace] = [:]
  /// Accounts that the char-server has banned or changed during their stay.
  private var dismissed: Set<UInt32> = []
  /// This bridge is new, and doors have not had time to report their players.
  private var areDoorsUnknown: Bool = false
  /// An earlier bridge has left its table, so whoever is not in it was not in the game.
  private var hasInherited: Bool = false
  private(set) var activeSince: UInt64 = 0
  /// For operators; nothing is decided by these two.
  private(set) var diary: PlayerDiary = PlayerDiary()
  private(set) var characters: SeenCharacters = SeenCharacters()

  init(settings: MultiplexerSettings) { self.settings = settings }

  /// The door that has the socket of this account's login.
  func door(of account: UInt32) -> DoorID? { logins[account].flatMap { doors.holder(of: $0.player) } }

  // MARK: Taking over from another bridge

  mutating func activate(at time: UInt64) { activeSince = time }

  /// Clients between two doors are in no stored table. After a short outage of home, this bridge serves again before they give up.
  mutating func stopServing() {
    let underWay = changes
    self = Sessions(settings: settings)
    changes = underWay
  }

  /// The last bridge's request for an entry can reach the char-server after this bridge has named the player. The
  /// char-server then sees a second login. A real second login is refused either way, and its next try kicks the player.
  func mayHaveLateEntry(_ row: PresenceRow, at time: UInt64) -> Bool {
    hasInherited && row.isBetweenServers && time < activeSince &+ Nanoseconds.seconds(1)
  }

  mutating func noteInheritance() { hasInherited = true }

  mutating func restore(_ rows: [PresenceRow], shards: inout ShardTable, _ step: inout Step) {
    if !rows.isEmpty {
      hasInherited = true
      waitForDoors(&step)
    }
    for var row in rows {
      shards.awaitResending(of: row.reign)
      row.reign = shards.reignToday(row.reign)
      if !presence.set(row) { step.hitLimit(.players) }
      shards.update(row.reign.shard) { $0.isUnlisted = true }
    }
  }

  mutating func restoreHolder(of character: UInt32, _ reign: Reign, shards: inout ShardTable) {
    custody.restore(character, heldBy: reign)
    shards.awaitResending(of: reign)
  }

  mutating func restore(_ known: [KnownLogin], _ step: inout Step) {
    for login in known {
      guard logins.set(login) else { return step.hitLimit(.players) }
      keepLogin(of: login.player.key.account, &step)
      lost.add(login.player, at: nil)
    }
  }

  /// Until the time is up no player is taken for gone: a door may still report, or a last save come.
  private mutating func waitForDoors(_ step: inout Step) {
    guard !areDoorsUnknown else { return }
    areDoorsUnknown = true
    step.schedule(.doorsKnown, after: settings.doorsGrace)
  }

  /// A host holds all other frames back until it has sent its saves again.
  func noteResent(_ shard: ShardID, shards: inout ShardTable, _ step: inout Step) {
    guard shards[shard].unresent != nil else { return }
    shards.update(shard) { $0.unresent = nil }
    step.wakesDoors = true
  }

  // MARK: Rows

  private mutating func set(_ row: PresenceRow, _ step: inout Step) {
    let account = row.player.account
    let old = presence.row(account: account)
    guard presence.set(row) else { return step.hitLimit(.players) }
    if let old, old.reign.shard != row.reign.shard || old.player != row.player { departures.note(old, at: step.time) }
    step.effects.presence.append(.set(row))
    if row.state == .playing || row.state == .crossing { loggingOut.remove(account) }
    doors.touched.append(account)
    // The client left while it was asking to cross.
    if row.state == .crossing, door(of: account) == nil { awaitReturn(of: account, &step) }
  }

  private mutating func remove(_ account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    guard let row = presence.remove(account: account) else { return }
    departures.note(row, at: step.time)
    step.effects.presence.append(.removed(account: account))
    loggingOut.remove(account)
    // The next bridge would take an old save for the newest.
    if backend.shards.oweSaves { custody.keep(row.player.character, &step) }
    doors.touched.append(account)
    forgetLogin(account, &backend, &step)
  }

  /// The row stays until the char-server has the player's saves, because the next bridge would refuse them without it.
  ///
  /// - Parameter isKnown: the char-server learns of the logout from the map-server's frames.
  private mutating func logOut(_ row: PresenceRow, isKnown: Bool = false, _ backend: inout Backend, _ step: inout Step)
  {
    backend.upstream.hastenSaves(of: row.player, &step)
    guard isSettled(row, backend) else {
      if !isKnown || row.state != .leaving { setWithoutServer(row, shards: backend.shards, &step) }
      loggingOut.insert(row.player.account)
      return
    }
    remove(row.player.account, &backend, &step)
    if !isKnown { backend.upstream.setOffline(row.player, of: row.reign, &step) }
  }

  private func isSettled(_ row: PresenceRow, _ backend: Backend) -> Bool {
    !awaitsSaves(of: row.player.account, backend.shards) && !backend.upstream.hasUnprovenSaves(of: row.player)
      || settings.breaks(.savesNotAwaited)
  }

  /// While this is true, the account's characters must not be loaded.
  func awaitsSaves(of account: UInt32, _ shards: ShardTable) -> Bool {
    guard let row = presence.row(account: account), !settings.breaks(.savesNotAwaited) else { return false }
    return custody.awaitsSaves(of: row, shards: shards)
  }

  mutating func finishLogouts(_ backend: inout Backend, _ step: inout Step) {
    let rows = loggingOut.compactMap(presence.row(account:)).filter { isSettled($0, backend) }
    for row in rows.sorted(by: { $0.player.account < $1.player.account }) {
      let account = row.player.account
      loggingOut.remove(account)
      // The player is coming back. If that fails, the session ends again.
      if door(of: account) == nil, !backend.upstream.isEntering(account) { endUnheld(row, &backend, &step) }
    }
  }

  private mutating func setWithoutServer(_ row: PresenceRow, shards: ShardTable, _ step: inout Step) {
    guard row.state != .atDoor else { return }
    var waiting = row.with(.atDoor)
    // The player has not arrived, so saves from that map-server would be of an earlier stay.
    if row.state == .crossing, let holder = custody.holder(of: row.player.character) {
      waiting.reign = shards.reignToday(holder)
    }
    set(waiting, &step)
  }

  /// Ends the session of a player who has no map-server, no door and no entry under way.
  private mutating func endIfUnserved(_ row: PresenceRow, _ backend: inout Backend, _ step: inout Step) {
    let hasServer = backend.shards.isCurrent(row.reign) && row.state != .atDoor
    guard backend.shards.isActive, !hasServer, !backend.upstream.isEntering(row.player.account) else { return }
    end(row, &backend, &step)
  }

  private mutating func end(_ row: PresenceRow, _ backend: inout Backend, _ step: inout Step) {
    guard areDoorsUnknown || door(of: row.player.account) != nil else { return endUnheld(row, &backend, &step) }
    if row.state != .leaving { setWithoutServer(row, shards: backend.shards, &step) }
  }

  private mutating func endUnheld(_ row: PresenceRow, _ backend: inout Backend, _ step: inout Step) {
    logOut(row, isKnown: row.state == .leaving || settings.breaks(.lostStayOnline), &backend, &step)
  }

  /// True if the bridge's state has changed.
  mutating func noteHolder(of character: UInt32, _ reign: Reign, _ step: inout Step) -> Bool {
    custody.note(character, heldBy: reign, &step)
  }

  /// Whether saves of the player may still be with the last holder only.
  func awaitsHolder(of row: PresenceRow, _ backend: Backend) -> Bool {
    guard let holder = custody.keptHolder(of: row.player.character) else { return false }
    return (row.isBetweenServers || backend.shards.mayHoldSaves(of: holder))
      && !backend.upstream.isEntering(row.player.account)
  }

  mutating func releaseHolders(_ backend: Backend, _ step: inout Step) {
    custody.release(presence: presence, backend, &step)
  }

  // MARK: Shards

  /// The same host reigns on, so its map-server keeps its players. An inherited table may be several reigns old.
  mutating func followOwner(of shard: ShardID, shards: ShardTable, _ step: inout Step) {
    for var row in presence.rows(where: { $0.shard == shard && shards.reignToday($0) != $0 }) {
      row.reign = shards.reignToday(row.reign)
      set(row, &step)
    }
  }

  /// One by one, because the link to the char-server goes on: it would keep them "already online" for good.
  mutating func endPlayers(of reign: Reign, _ backend: inout Backend, _ step: inout Step) {
    for row in presence.rows(of: reign) { endIfUnserved(row, &backend, &step) }
  }

  /// 2b18: a map-server stops. Passed on, the frame would set the players of all map-servers offline.
  mutating func setAllOffline(at reign: Reign, _ backend: inout Backend, _ step: inout Step) {
    backend.shards.update(reign.shard) { $0.isStopping = true }
    step.wakesDoors = true
    for row in presence.rows(of: reign) where row.state == .playing {
      if door(of: row.player.account) != nil { set(row.with(.atDoor), &step) } else { logOut(row, &backend, &step) }
    }
  }

  /// 2aff. Players that contradict the table are kicked there.
  ///
  /// The char-server would take a player who is just entering for lost, so it gets a list only when it reconnects.
  /// - Parameter mayAdopt: a bridge without a table may believe this host's first list.
  mutating func receive(
    users: [PlayerKey], from stream: Downstream, mayAdopt: Bool, _ backend: inout Backend, _ step: inout Step
  ) {
    let entry = backend.shards[stream.reign.shard]
    backend.shards.update(stream.reign.shard) { ($0.isUnlisted, $0.isKnown) = (false, true) }
    // The map-server that had these players has ended unseen. Their last saves come after the list.
    for row in entry.isUnlisted ? missing(in: users, of: stream.reign) : [] {
      waitForDoors(&step)
      end(row, &backend, &step)
    }
    let adopts = mayAdopt && !hasInherited && !entry.isKnown && step.time < activeSince &+ settings.doorsGrace
    for player in users {
      let row = presence.row(account: player.account)
      if let row, row.player == player, isUnrecordedEntry(row, at: stream.reign, entry, isTrusted: mayAdopt) {
        set(PresenceRow(player: player, reign: stream.reign), &step)
        custody.note(player.character, heldBy: stream.reign, &step)
      } else if let row, row.player == player, row.reign == stream.reign {
        continue
      } else if row == nil, adopts {
        step.counters.usersAdopted &+= 1
        set(PresenceRow(player: player, reign: stream.reign), &step)
        backend.upstream.setOnline(player, &step)
      } else {
        step.counters.usersRefused &+= 1
        step.kick(player.account, from: stream.id)
      }
    }
  }

  /// Whether a listed player has entered after the row was stored. Bridges of 0.2.0 and before do not store an entry first.
  private func isUnrecordedEntry(_ row: PresenceRow, at reign: Reign, _ shard: ShardTable.Entry, isTrusted: Bool)
    -> Bool
  {
    guard shard.isUnlisted else { return false }
    // A host does not list a player who has crossed away.
    if row.reign == reign { return row.state == .crossing }
    // A stay at a later owner of the same shard is the later stay.
    return isTrusted && hasInherited && !shard.isKnown && row.reign.shard == reign.shard
      && row.reign.epoch < reign.epoch
  }

  /// A numbered list follows all saves, so a player who is not in it is gone.
  mutating func endPlayers(missingIn users: [PlayerKey], of reign: Reign, _ backend: inout Backend, _ step: inout Step)
  {
    for row in missing(in: users, of: reign) { end(row, &backend, &step) }
  }

  private func missing(in users: [PlayerKey], of reign: Reign) -> [PresenceRow] {
    let there = Set(users.map(\.account))
    return presence.rows(of: reign).filter { $0.state == .playing && !there.contains($0.player.account) }
  }

  // MARK: Entering

  mutating func choose(_ map: LinkMapName, for player: PlayerKey) { chosen.set(map, for: player) }

  /// Whether a map-server may load a character as an `@autotrade` shop. The char-server checks nothing for a shop, and would
  /// hand out a player who is elsewhere.
  func mayOpenShop(of player: PlayerKey, at reign: Reign, shards: ShardTable) -> Bool {
    guard let row = presence.row(account: player.account), row.reign != reign else { return true }
    // A new bridge keeps the rows of lost map-servers until the doors have reported.
    return row.player == player && row.reign.shard == reign.shard && !shards.isCurrent(row.reign)
      && door(of: player.account) == nil
  }

  /// 2b27. The player's row was spared while the entry was under way.
  mutating func entryRefused(_ account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    doors.touched.append(account)
    if let row = presence.row(account: account) { endIfUnserved(row, &backend, &step) }
  }

  /// 2afd. Only the char-server's word moves a player.
  mutating func entryAccepted(
    _ accepted: AuthAcceptedFrame, _ entry: ExpectedAnswers.Entry, _ backend: inout Backend, _ step: inout Step
  ) {
    guard let asked = entry.reign, let request = entry.request else { return }
    let (account, reign) = (accepted.player.account, backend.shards.reignToday(asked))
    doors.touched.append(account)
    // 2b17 follows the request.
    guard !entry.isWithdrawn else { return remove(account, &backend, &step) }
    if let old = presence.row(account: account), old.reign != reign, old.state == .playing,
      let stream = backend.shards.servingStream(of: old.reign)
    {
      // The char-server compares links, and both are the bridge's: it does not see that one player is in two places.
      step.counters.takenOver &+= 1
      diary.note(account, .takenOver(from: old.reign), at: step.now.wall)
      step.report(.takenOver(account: account, from: old.reign))
      step.kick(account, from: stream)
    }
    // A map-server that has lost its link has given the player up.
    let isThere = backend.servers.linked(entry.stream) != nil
    let row = PresenceRow(player: accepted.player, reign: reign, state: isThere ? .playing : .atDoor)
    set(row, &step)
    let status = accepted.status.verified(step.dialect.character)
    characters.note(accepted.player, status, begins: !accepted.isChangingServers, at: step.now.wall)
    diary.note(account, accepted.isChangingServers ? .served(reign) : .entered(reign), at: step.now.wall)
    // The char-server takes the sex in a 2b05 as the character's.
    let login = KnownLogin(
      player: DoorPlayer(key: accepted.player, loginID1: accepted.loginID1), loginID2: accepted.loginID2,
      sex: (try? status?.sex) ?? request.sex, clientAddress: request.clientAddress, group: accepted.group,
      savePoint: status?.savePoint, device: Array(accepted.device))
    arrive(login.player)
    dismissed.remove(account)
    remember(login, &step)
    backend.cache.learn(entry: accepted, layout: step.dialect.character)
    custody.note(accepted.player.character, heldBy: reign, &step)
    backend.shards.update(reign.shard) { $0.isKnown = true }
    endIfUnserved(row, &backend, &step)
  }

  /// Lets in a player for whom the bridge has vouched, and returns the 2afd. Nil when the request is for the char-server.
  mutating func admit(
    _ request: AuthRequestFrame, to stream: Downstream, cache: CharacterCache, _ step: inout Step
  ) -> [UInt8]? {
    let account = request.player.account
    guard let place = vouched[account], let login = logins[account],
      login.player == DoorPlayer(key: request.player, loginID1: request.loginID1),
      let row = presence.row(account: account), row.state == .crossing, row.reign == stream.reign,
      let entry = cache.entry(of: login, at: place, layout: step.dialect.character)
    else { return nil }
    vouched[account] = nil
    set(PresenceRow(player: request.player, reign: stream.reign), &step)
    // The holder changes with the first save, which shows that the host has received the copies of the earlier ones.
    arrive(login.player)
    diary.note(account, .served(stream.reign), at: step.now.wall)
    return entry
  }

  private mutating func arrive(_ player: DoorPlayer) {
    if let door = doors.holder(of: player) { doors.update(door) { ($0.isOnHisWay, $0.isStranded) = (false, false) } }
    changes.finish(player, doors)
  }

  // MARK: Leaving

  mutating func saved(_ save: SaveFrame, at reign: Reign, shards: inout ShardTable, _ step: inout Step) {
    let status = save.status.verified(step.dialect.character)
    if let place = status?.savePoint, var login = logins[save.player.account], login.player.key == save.player {
      login.savePoint = place
      remember(login, &step)
    }
    characters.note(save.player, status, begins: false, at: step.now.wall)
    guard save.isFinal else { return }
    shards.update(reign.shard) { $0.finalSaves &+= 1 }
    set(PresenceRow(player: save.player, reign: reign, state: .leaving), &step)
  }

  mutating func recoveredFinalSave(of account: UInt32, _ step: inout Step) {
    if let row = presence.row(account: account) { set(row.with(.leaving), &step) }
  }

  /// 2b21.
  mutating func finalSaveStored(of player: PlayerKey, from reign: Reign, _ backend: inout Backend, _ step: inout Step) {
    let expected = PresenceRow(player: player, reign: backend.shards.reignToday(reign), state: .leaving)
    guard presence.row(account: player.account) == expected else { return }
    backend.shards.update(reign.shard) { $0.finalSaveAnsweredAt = step.time }
    remove(player.account, &backend, &step)
  }

  /// The player has gone offline, or to a map-server outside the mesh.
  mutating func left(_ account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    if let row = presence.row(account: account) { logOut(row, isKnown: true, &backend, &step) }
  }

  /// 2b1f for a player without a map-server. False when a door has taken care of it.
  mutating func kickUnserved(_ account: UInt32, reason: UInt8, _ backend: inout Backend, _ step: inout Step) -> Bool {
    if let door = door(of: account) {
      answer(door, .refused, &step)
      // The door may have vanished, and the player's next login must not wait for its link to time out.
      close(door, &backend, &step)
      return false
    }
    step.report(.kickWithoutServer(account: account, reason: reason))
    // A new login need not wait for the doors' reports.
    if let row = presence.row(account: account), row.state == .atDoor || !backend.shards.isCurrent(row.reign) {
      logOut(row, &backend, &step)
    }
    return true
  }

  /// On these frames a map-server closes the player's connection without a word, which a door takes for a crash.
  mutating func noteDismissal(by frame: Frame) {
    guard frame.command == Command.banned || frame.command == Command.sexChanged, let id = try? frame.u32(at: 2) else {
      return
    }
    let isCharacter = frame.command == Command.banned && (try? frame.u8(at: 6)) == 2
    guard let account = isCharacter ? presence.row(character: id)?.player.account : id, logins[account] != nil else {
      return
    }
    dismissed.insert(account)
  }

  // MARK: Crossing

  /// The player's map-server has permission to send the player to the map-server of `map`.
  mutating func beginCrossing(_ row: PresenceRow, to map: LinkMapName, _ backend: inout Backend, _ step: inout Step) {
    // A client whose packets its door cannot read connects to a door again.
    chosen.set(map, for: row.player)
    var row = row.with(.crossing)
    // Without the char-server the saves are still with the old host, and the next bridge takes them only from there.
    if backend.upstream.isReady, let next = backend.shards.owner(of: map) { row.reign = next }
    set(row, &step)
    endIfUnserved(row, &backend, &step)
  }

  /// The crossing is refused, so the map-server will send the player away. The door brings the player back.
  mutating func crossingRefused(_ account: UInt32) {
    if let door = door(of: account) { doors.update(door) { $0.isStranded = true } }
  }

  /// A repeated 2b05, whose answer was lost with a link: a player who has arrived nowhere is still at that map-server.
  mutating func takeBack(_ account: UInt32, to reign: Reign, _ backend: Backend, _ step: inout Step) {
    guard let row = presence.row(account: account), row.reign != reign, row.isBetweenServers,
      custody.holder(of: row.player.character).map(backend.shards.reignToday) == reign,
      !backend.upstream.isEntering(account)
    else { return }
    if let door = door(of: account).flatMap({ doors[$0] }), door.request != nil || door.isOnHisWay { return }
    set(PresenceRow(player: row.player, reign: reign), &step)
  }

  private func awaitReturn(of account: UInt32, _ step: inout Step) {
    step.schedule(.crossing, after: settings.doorWait, subject: UInt64(account))
  }

  /// Ends a crossing whose client has vanished.
  mutating func abandonCrossing(of account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    guard backend.shards.isActive, let row = presence.row(account: account), row.state == .crossing,
      door(of: account) == nil, !backend.upstream.isEntering(account)
    else { return }
    logOut(row, &backend, &step)
  }

  // MARK: Doors

  mutating func receive(_ report: DoorReport, of door: DoorID, _ backend: inout Backend, _ step: inout Step) {
    switch changes.receive(report, of: door, &doors, &step) {
    case .unrelated: break
    case .handled: return
    case .refused: return answer(door, .refused, &step)
    case .arrived(let request):
      lookAgain(at: request, of: door, &step)
      return advance(door, &backend, &step)
    }
    switch report {
    case .movable, .intent: break
    case .closed: close(door, &backend, &step)
    case .holds(let player), .tookOver(let player):
      lost.noteHeld(player)
      if !doors.open(door, player) { step.hitLimit(.doors) }
    case .claim(let player, let former):
      let holder = doors.holder(of: player)
      let hasFailed = holder == former && hasFailedWithItsShard(former, backend.shards)
      let verdict = hasFailed ? .granted : lost.judge(player, from: former, by: door, holder: holder)
      if verdict == .granted { receive(.holds(player), of: door, &backend, &step) }
      if hasFailed { giveUp(former, &backend, &step) }
      step.effects.doors.append(DoorAnswer(door: door, verdict: verdict))
    case .enter(let player), .reenter(let player, _, _, _, _):
      lost.noteHeld(player)
      let finalSaves = report.from.map { backend.shards[$0.shard].finalSaves } ?? 0
      let isKnown = doors[door]?.player == player
      guard doors.open(door, player), let request = doors.ask(door, report, finalSaves: finalSaves, now: step.now)
      else {
        step.hitLimit(.doors)
        return answer(door, .refused, &step)
      }
      if case .reenter(_, let from, _, _, let cause) = report {
        // The map-server was lost while this bridge was away, so nobody can tell whether it was stopping.
        if !isKnown { doors.update(door) { $0.isStranded = true } }
        diary.note(player.key.account, .limbo(cause, from: from), at: step.now.wall)
      }
      lookAgain(at: request, of: door, &step)
      advance(door, &backend, &step)
    }
  }

  /// Answers the doors' questions that this input has made answerable.
  mutating func answerDoors(_ backend: inout Backend, _ step: inout Step) {
    guard step.wakesDoors || !doors.touched.isEmpty else { return }
    let concerned = step.wakesDoors ? doors.waiting : doors.touched.compactMap { door(of: $0) }
    doors.touched.removeAll(keepingCapacity: true)
    for door in concerned { advance(door, &backend, &step) }
  }

  /// The char-server has forgotten what it was asked.
  mutating func forgetAnnouncements() { doors.forgetAnnouncements() }

  mutating func fire(_ timer: MultiplexerTimer, subject: UInt64, _ backend: inout Backend, _ step: inout Step) {
    let account = UInt32(truncatingIfNeeded: subject)
    switch timer {
    case .door:
      guard let door = doors.door(ofRequest: subject), let request = doors[door]?.request else { return }
      guard step.time &- request.since < settings.doorWait else {
        return answer(door, backend.upstream.isReady ? .notYet : .outage, &step)
      }
      if wasDismissedAlone(request, of: door, backend.shards, at: step.time) { return answer(door, .refused, &step) }
      lookAgain(at: request, of: door, &step)
      advance(door, &backend, &step)
    case .doorsKnown:
      areDoorsUnknown = false
      for row in presence.sorted { endIfUnserved(row, &backend, &step) }
    case .doorChange: if let old = changes.abandon(account, dueBy: step.time) { close(old, &backend, &step) }
    case .crossing: abandonCrossing(of: account, &backend, &step)
    case .doorAway:
      logins.endKeeping(account: account)
      lost.expire(account)
      forgetLogin(account, &backend, &step)
    default: assertionFailure("not a timer of sessions")
    }
  }

  private mutating func answer(_ door: DoorID, _ verdict: DoorVerdict, _ step: inout Step) {
    doors.endRequest(of: door)
    if verdict == .refused, let player = doors[door]?.player { changes.refuse(player) }
    step.effects.doors.append(DoorAnswer(door: door, verdict: verdict))
  }

  private func lookAgain(at request: DoorTable.Request, of door: DoorID, _ step: inout Step) {
    var pause = settings.doorLook
    if case .reenter(_, _, _, _, .dismissed) = request.question, doors[door]?.isStranded == false {
      pause = settings.dismissalWait
    }
    step.schedule(.door, after: min(pause, request.since &+ settings.doorWait &- step.time), subject: request.number)
  }

  /// The player was sent away by a map-server that goes on. One that stops saves all its players first, which takes a while.
  private mutating func wasDismissedAlone(
    _ request: DoorTable.Request, of door: DoorID, _ shards: ShardTable, at time: UInt64
  ) -> Bool {
    guard case .reenter(let player, let from, _, _, .dismissed) = request.question, doors[door]?.isStranded == false
    else { return false }
    let finalSaves = shards[from.shard].finalSaves
    doors.update(door) { $0.request?.finalSaves = finalSaves }
    let isUnsaved = presence.row(account: player.key.account)?.state == .playing
    return finalSaves == request.finalSaves && !(isUnsaved && time < request.since &+ settings.endingWait)
  }

  private mutating func advance(_ door: DoorID, _ backend: inout Backend, _ step: inout Step) {
    guard backend.shards.isActive, let request = doors[door]?.request, !request.isAnnounced else { return }
    switch request.question {
    case .enter(let player):
      guard let map = chosen[player.key] else { return answer(door, .refused, &step) }
      guard !awaitsSaves(of: player.key.account, backend.shards) else { return }
      // After a return to the character list, a client can be quicker than its final save, which waits for replicas.
      if let row = presence.row(account: player.key.account), row.state == .playing || row.state == .leaving,
        backend.shards.isCurrent(row.reign), step.time &- request.since < settings.exitWait
      {
        return
      }
      if let reign = backend.shards.readyReign(of: map, at: step.time) { answer(door, .route(reign, map: map), &step) }
    case .reenter(let player, let from, let place, let isDead, let cause):
      // Somebody else has logged in since, or the login is unknown.
      guard let login = logins[player.key.account], login.player == player, !dismissed.contains(player.key.account)
      else { return answer(door, .refused, &step) }
      if cause == .dismissed, doors[door]?.isStranded == false {
        guard isDismissingAll(from, at: request.since, backend.shards) else { return }
        doors.update(door) { $0.isStranded = true }
      }
      let (goal, shard) = backend.shards.destination(from: place, in: from.shard, isDead: isDead, login.savePoint)
      guard hasLetGo(of: player.key, from, backend), let shard,
        let reign = backend.shards.readyReign(of: shard, at: step.time)
      else { return }
      if cause == .moved, reign == backend.shards.reignToday(from), doors[door]?.eviction.isOrdered == false {
        // The shard is about to have another owner, and the char-server takes seconds for the final saves of a full town.
        let isEmptying = backend.shards[from.shard].finalSaveAnsweredAt.map { step.time < $0 &+ settings.doorLook }
        if step.time &- request.since < settings.moveWait || isEmptying == true { return }
      }
      // An announcement must follow all waiting saves.
      backend.upstream.endRounds(holding: player.key.account, &step)
      guard backend.upstream.isReady ? !backend.upstream.hasBacklog : backend.cache.isComplete(player.key) else {
        return
      }
      switch changes.passage(of: door, to: reign.host, &doors, &step) {
      case .undecided: break
      case .sameDoor: announce(login, at: goal, reign, for: door, &backend, &step)
      case .otherDoor(let next):
        evictions.end(at: door, &doors, time: step.time)
        if let old = changes.abandon(player.key.account) { close(old, &backend, &step) }
        let verdict = changes.begin(
          request.question, from: door, to: next, goal: goal, within: settings.doorWait, &step)
        answer(door, verdict, &step)
      }
    case .holds, .closed, .intent, .movable, .claim, .tookOver: break
    }
  }

  /// The map-server that sent a player away is stopping, or another one has taken its place since.
  private func isDismissingAll(_ reign: Reign, at time: UInt64, _ shards: ShardTable) -> Bool {
    let entry = shards[reign.shard]
    let isNew = time < entry.servingSince &+ settings.dismissalWait
    let isEnding = !shards.isCurrent(shards.reignToday(reign)) || entry.serving == nil || entry.isStopping || isNew
    return isEnding && !settings.breaks(.stopNotSeen)
  }

  /// No further save of the player's stay can come: the map-server has sent the final one, or it is gone and its saves
  /// have been handed in.
  private func hasLetGo(of player: PlayerKey, _ from: Reign, _ backend: Backend) -> Bool {
    guard !backend.upstream.isEntering(player.account) else { return false }
    if settings.breaks(.finalSaveNotAwaited) { return true }
    if let row = presence.row(account: player.account), row.state == .playing, backend.shards.isCurrent(row.reign) {
      return false
    }
    return !awaitsSaves(of: player.account, backend.shards) && !backend.shards.mayHoldSaves(of: from)
  }

  /// Sends a 2b05 in the name of the map-server that the player has left. Without the char-server, the bridge vouches for
  /// a player whose data it has in full.
  private mutating func announce(
    _ login: KnownLogin, at place: DoorPlace, _ reign: Reign, for door: DoorID, _ backend: inout Backend,
    _ step: inout Step
  ) {
    guard backend.upstream.isReady else {
      step.counters.vouched &+= 1
      vouched[login.player.key.account] = place
      // The next host gets the unwritten saves only when the player enters.
      custody.keep(login.player.key.character, &step)
      doors.update(door) { $0.isOnHisWay = true }
      return route(login.player.key, to: reign, map: place.map, door, &step)
    }
    doors.update(door) {
      $0.request?.isAnnounced = true
      $0.request?.shard = reign.shard
    }
    step.counters.announced &+= 1
    login.changeServerFrame(to: place, settings.address, step.dialect).asFrame(step.dialect.toCharServer) {
      backend.upstream.send($0, stream: nil, reign: reign, door: door, &step)
    }
  }

  /// The 2b06 of an announcement, which no map-server gets.
  mutating func announcementAnswered(
    _ answer: ChangeServerFrame, of door: DoorID, shards: ShardTable, _ step: inout Step
  ) {
    // Without a question the client is gone, and the player has been set offline behind the 2b05.
    guard doors[door]?.request?.isAnnounced == true else { return }
    let isGranted = answer.loginID1 != 0
    if isGranted { doors.update(door) { $0.isOnHisWay = true } }
    guard isGranted, let shard = doors[door]?.request?.shard, let reign = shards.readyReign(of: shard, at: step.time)
    else {
      return doors.update(door) { $0.request?.isAnnounced = false }
    }
    route(answer.player, to: reign, map: answer.map, door, &step)
  }

  private mutating func route(
    _ player: PlayerKey, to reign: Reign, map: LinkMapName, _ door: DoorID, _ step: inout Step
  ) {
    set(PresenceRow(player: player, reign: reign, state: .crossing), &step)
    evictions.end(at: door, &doors, time: step.time)
    answer(door, .route(reign, map: map), &step)
  }

  private mutating func close(_ door: DoorID, _ backend: inout Backend, _ step: inout Step) {
    guard changes.release(door, doors) else { return }
    let isHolder = doors[door].map { doors.holder(of: $0.player) == door } ?? false
    guard let session = doors.close(door), isHolder else { return }
    let account = session.player.key.account
    guard logins[account]?.player == session.player, !settings.breaks(.goneClientNotTold) else { return }
    let row = presence.row(account: account)
    let isAnnounced = session.isOnHisWay || session.request?.isAnnounced == true
    if isAnnounced, row?.state != .playing, !backend.upstream.isEntering(account) {
      // The char-server would wait for the player for ever.
      if let row {
        logOut(row, &backend, &step)
      } else if let reign = session.request?.question.from {
        backend.upstream.setOffline(session.player.key, of: reign, &step)
      }
    } else if let row {
      if row.state == .crossing { awaitReturn(of: account, &step) }
      endIfUnserved(row, &backend, &step)
    }
    forgetLogin(account, &backend, &step)
  }

  /// The host is dead or cut off. In the second case its doors still hold their players, so the logins are kept.
  mutating func closeDoors(of host: HostID, _ backend: inout Backend, _ step: inout Step) {
    for door in doors.doors(of: host) { lose(door, &backend, &step) }
  }

  mutating func refuseAllDoors(_ step: inout Step) { for door in doors.all { answer(door, .refused, &step) } }

  /// If the door's host comes back, it closes the session.
  mutating func giveUp(_ door: DoorID, _ backend: inout Backend, _ step: inout Step) {
    guard doors[door] != nil else { return }
    step.effects.doors.append(DoorAnswer(door: door, verdict: .refused))
    lose(door, &backend, &step)
  }

  private mutating func lose(_ door: DoorID, _ backend: inout Backend, _ step: inout Step) {
    if let player = doors[door]?.player {
      keepLogin(of: player.key.account, &step)
      if doors.holder(of: player) == door { lost.add(player, at: door) }
    }
    close(door, &backend, &step)
  }

  /// The door's host has lost the player's shard, and the door has not asked for another map-server. This shows a failure
  /// seconds before gossip does.
  private func hasFailedWithItsShard(_ door: DoorID, _ shards: ShardTable) -> Bool {
    guard let session = doors[door], session.request == nil, !session.isOnHisWay, !changes.isUnderWay(session.player),
      let reign = presence.row(account: session.player.key.account)?.reign
    else { return false }
    return reign.host == door.host && shards[reign.shard].owner.map { $0.host != door.host } == true
  }

  /// The door is draining or stopping.
  mutating func vacate(_ door: DoorID, atOnce: Bool, _ backend: Backend, _ step: inout Step) {
    let row = doors[door].flatMap { presence.row(account: $0.player.key.account) }
    let server = row.flatMap { backend.shards.servingStream(of: $0.reign) }.flatMap { backend.servers[$0] }
    evictions.evict(door, atOnce: atOnce, from: server?.hasRelay == true ? server?.id : nil, &doors, &step)
  }

  /// Answers a `DoorQuestion`.
  mutating func decide(_ door: DoorID, next: DoorAddress?, _ backend: inout Backend, _ step: inout Step) {
    if changes.choose(next, for: door, &doors) { advance(door, &backend, &step) }
  }

  // MARK: Logins

  private mutating func remember(_ login: KnownLogin, _ step: inout Step) {
    guard logins[login.player.key.account] != login else { return }
    guard logins.set(login) else { return step.hitLimit(.players) }
    step.effects.logins.append(.set(login))
  }

  private mutating func keepLogin(of account: UInt32, _ step: inout Step) {
    logins.keep(account: account)
    step.schedule(.doorAway, after: settings.doorAway, subject: UInt64(account))
  }

  private mutating func forgetLogin(_ account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    guard presence.row(account: account) == nil, door(of: account) == nil, let login = logins.remove(account: account)
    else { return }
    backend.cache.forget(login.player.key)
    vouched[account] = nil
    dismissed.remove(account)
    step.effects.logins.append(.removed(account: account))
    diary.note(account, .left, at: step.now.wall)
  }
}
