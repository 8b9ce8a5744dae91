import RathenaProtocol
import Wire

/// Where each player is, and how logins, crossings and logouts change that.
struct Sessions {
  private let settings: MultiplexerSettings
  private(set) var presence: Presence = Presence()
  private(set) var custody: SaveCustody = SaveCustody()
  var unjudged: UnjudgedSaves
  /// Accounts whose rows only wait for the char-server to have their saves.
  private var loggingOut: Set<UInt32> = []
  /// By character: final saves that the char-server has answered, and that the database may still have rejected.
  private var unreported: [UInt32: (player: PlayerKey, reign: Reign)] = [:]
  private(set) var departures: Departures = Departures()
  var logins: Logins
  /// `DoorRequests` keeps the progress of each request in these three.
  var doors: DoorTable = DoorTable()
  var changes: DoorChanges = DoorChanges()
  var evictions: Evictions = Evictions()
  var late: LateLogouts = LateLogouts()
  var claims: AccountClaims
  /// This bridge is new, and doors have not had time to report their players.
  private var areDoorsUnknown: Bool = false
  /// An earlier bridge has left its table, so whoever is not in it was not in the game.
  private var hasInherited: Bool = false
  private(set) var activeSince: UInt64 = 0
  /// For operators; nothing is decided by these two.
  private(set) var diary: PlayerDiary = PlayerDiary()
  private(set) var characters: SeenCharacters = SeenCharacters()

  init(settings: MultiplexerSettings) {
    (self.settings, unjudged, logins) = (settings, UnjudgedSaves(settings: settings), Logins(settings: settings))
    claims = AccountClaims(settings: settings)
  }

  /// The door that has the socket of this account's login.
  func door(of account: UInt32) -> DoorID? { logins[account].flatMap { doors.holder(of: $0.player) } }

  /// Whether the account's character has entered without a login, as a shop or a fork's bot does.
  func isClientless(_ account: UInt32) -> Bool { logins[account]?.isShop == true }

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
    for row in rows {
      shards.awaitResending(of: row.reign)
      let reign: Reign = shards.reignToday(row.reign)
      if presence.apply(.inherited(row.state), to: row.player, at: reign, &step) == nil { step.hitLimit(.players) }
      shards.update(row.reign.shard) { $0.isUnlisted = true }
      if row.state == .crossing { awaitReturn(of: row.player.account, &step) }
    }
  }

  mutating func restoreHolder(of character: UInt32, _ reign: Reign, entry: HandledMark?, shards: inout ShardTable) {
    custody.restore(character, heldBy: reign, entry: entry)
    shards.awaitResending(of: reign)
  }

  /// Until the time is up no player is taken for gone: a door may still report, or a last save come.
  private mutating func waitForDoors(_ step: inout Step) {
    guard !areDoorsUnknown else { return }
    areDoorsUnknown = true
    step.schedule(.doorsKnown, after: settings.doorsGrace)
  }

  mutating func stopWaitingForDoors(_ backend: inout Backend, _ step: inout Step) {
    areDoorsUnknown = false
    for row in presence.sorted {
      // The previous bridge may have had the answer to the final save.
      if row.state == .leaving { endUnheld(row, &backend, &step) } else { endIfUnserved(row, &backend, &step) }
    }
  }

  /// A host holds all other frames back until it has sent its saves again.
  func noteResent(_ shard: ShardID, shards: inout ShardTable, _ step: inout Step) {
    guard shards[shard].unresent != nil else { return }
    shards.update(shard) { $0.unresent = nil }
    step.wakesDoors = true
  }

  // MARK: Rows

  private mutating func apply(
    _ transition: PresenceTransition, to player: PlayerKey, at reign: Reign, _ step: inout Step
  ) {
    let account = player.account
    let old = presence.row(account: account)
    guard let row = presence.apply(transition, to: player, at: reign, &step) else { return step.hitLimit(.players) }
    if let old, old.reign.shard != row.reign.shard || old.player != row.player { departures.note(old, at: step.time) }
    if let old, old.reign != row.reign || old.player != row.player { step.leftShards.append(old.reign.shard) }
    step.effects.entries.append(.player(account: account, row))
    if row.state == .playing || row.state == .crossing { loggingOut.remove(account) }
    if row.state == .playing || row.state == .leaving { logins.note(isLoggedOut: row.state == .leaving, account) }
    doors.touched.append(account)
    // The client left while it was asking to cross.
    if row.state == .crossing, door(of: account) == nil { awaitReturn(of: account, &step) }
  }

  /// - Parameter isWithdrawn: the client left during its entry, which began only after all earlier saves.
  private mutating func remove(
    _ account: UInt32, isWithdrawn: Bool = false, _ backend: inout Backend, _ step: inout Step
  ) {
    if backend.upstream.checks.unwritten.isRejected(account: account), let row = presence.row(account: account) {
      setWithoutServer(row, shards: backend.shards, &step)
      loggingOut.insert(account)
      return
    }
    guard let row = presence.remove(account: account) else { return }
    step.invariant(
      isWithdrawn || !custody.awaitsSaves(of: row, shards: backend.shards) || settings.breaks(.savesNotAwaited),
      "a row outlives the saves that a shard's log may have")
    backend.cache.doubt(row.player)
    departures.note(row, at: step.time)
    step.leftShards.append(row.reign.shard)
    step.effects.entries.append(.player(account: account, nil))
    loggingOut.remove(account)
    late.end(account)
    // The next bridge would take an old save for the newest.
    if backend.oweSaves { custody.keep(row.player.character, &step) }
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
    if !isKnown, logOutLate(row, &backend, &step) { return }
    remove(row.player.account, &backend, &step)
    if !isKnown { backend.upstream.setOffline(row.player, of: row.reign, &step) }
  }

  /// False if the session needs no map-server to end, or none is to be waited for any longer.
  private mutating func logOutLate(_ row: PresenceRow, _ backend: inout Backend, _ step: inout Step) -> Bool {
    let account: UInt32 = row.player.account
    guard let login = logins.withSession(row.player), backend.shards.stopPhase != .endingServers,
      !settings.breaks(.logoutNotRun)
    else { return false }
    // The limit keeps nobody out of a closed game, so a stop waits for every shard that still exists.
    let owing: ShardID = backend.shards.successor(of: late.shard(of: account) ?? row.reign.shard)
    let isAwaited: Bool = backend.shards.stopPhase == .loggingOut && !backend.shards[owing].maps.isEmpty
    guard isAwaited || !late.isExhausted(account, at: step.time) else {
      step.report(.logoutLost(account: account))
      return false
    }
    setWithoutServer(row, shards: backend.shards, &step)
    late.owe(login.player, on: (presence.row(account: account) ?? row).reign.shard, &step)
    // A door that is out of reach may still have the client.
    guard !logins.isKept(account) || backend.upstream.isGameClosed, let shard = late.shard(of: account) else {
      return true
    }
    let isLinked: Bool = backend.upstream.isReady && !backend.upstream.hasBacklog
    let successor: ShardID = backend.shards.successor(of: shard)
    let isGone: Bool = backend.upstream.isGameClosed && !isAwaited || backend.shards[successor].maps.isEmpty
    let reign: Reign? =
      isLinked ? backend.shards.readyReign(of: successor, at: step.time) : nil
    guard reign != nil || isGone, late.countRequest(for: account, at: step.time), let reign,
      let stream = backend.shards.servingStream(of: reign)
    else { return true }
    logins.vouched[account] = nil
    step.relay(login.lateLogoutRequest, to: [stream])
    return true
  }

  /// A login event must see what the logout event of the last session saves. A shard that stays down keeps nobody out.
  mutating func awaitsLogout(before player: DoorPlayer, since: UInt64, _ backend: inout Backend, _ step: inout Step)
    -> Bool
  {
    let account: UInt32 = player.key.account
    guard let row = presence.row(account: account), let last = logins.withSession(row.player), last.player != player,
      row.isBetweenServers || !backend.shards.isCurrent(row.reign)
    else { return false }
    logins.endKeeping(account)
    if late.shard(of: account) == nil, !loggingOut.contains(account) {
      _ = kickUnserved(account, reason: KickReason.someoneElseLoggedIn, &backend, &step)
      abandonCrossing(of: account, &backend, &step)
    }
    guard presence.row(account: account) != nil else { return false }
    let shard: ShardID = backend.shards.successor(of: late.shard(of: account) ?? row.reign.shard)
    return backend.shards.readyReign(of: shard, at: step.time) != nil || step.time &- since < settings.doorWait / 2
  }

  /// Whether a map-server still has the account's last session, whose final save a new entry would make invalid.
  func awaitsFinalSave(before player: DoorPlayer, since: UInt64, shards: ShardTable, _ step: inout Step) -> Bool {
    let account: UInt32 = player.key.account
    guard let row = presence.row(account: account), !row.isBetweenServers, shards.isCurrent(row.reign),
      step.time &- since < settings.endingWait
    else { return false }
    // A char-server that has lost its link admits a second login without kicking the first. A door's word is not enough.
    if row.state == .playing, logins.isUnrouted[account] == true, logins[account]?.player.loginID1 != player.loginID1,
      late.shard(of: account) == nil, let stream = shards.servingStream(of: row.reign)
    {
      step.kick(account, from: stream)
    }
    return true
  }

  mutating func advanceLateLogouts(_ backend: inout Backend, _ step: inout Step) {
    let limit: Int = step.effects.relays.count + LateLogouts.requestsPerPeriod
    for account in late.look(&step) where step.effects.relays.count < limit {
      guard let row = presence.row(account: account), door(of: account) == nil else {
        late.end(account)
        continue
      }
      if row.state == .atDoor, !backend.upstream.requests.isEntering(account) { logOut(row, &backend, &step) }
    }
  }

  /// The login for which this shard's map-server may load the character without a client.
  func lateLogin(of request: AuthRequestFrame, on shard: ShardID, shards: ShardTable) -> KnownLogin? {
    let (account, player) = (request.player.account, DoorPlayer(key: request.player, loginID1: request.loginID1))
    guard late.hasRequested(player), late.shard(of: account).map(shards.successor) == shard, door(of: account) == nil,
      presence.row(account: account)?.state == .atDoor
    else { return nil }
    return logins[account].flatMap { $0.player == player ? $0 : nil }
  }

  private func isSettled(_ row: PresenceRow, _ backend: Backend) -> Bool {
    !awaitsSaves(of: row.player.account, backend) && !backend.upstream.hasUnprovenSaves(of: row.player)
      || settings.breaks(.savesNotAwaited)
  }

  /// While this is true, the account's characters must not be loaded.
  func awaitsSaves(of account: UInt32, _ backend: Backend) -> Bool {
    if hasKeptSaves(of: account, backend) { return true }
    guard let row = presence.row(account: account), !settings.breaks(.savesNotAwaited) else { return false }
    return custody.awaitsSaves(of: row, shards: backend.shards)
  }

  func keptTargets(of reign: Reign, _ backend: Backend) -> Set<SaveTarget> {
    backend.upstream.checks.unwritten.rejectedTargets(of: reign).union(unjudged.targets(of: reign))
  }

  func hasKeptSaves(of account: UInt32, _ backend: Backend) -> Bool {
    backend.upstream.checks.unwritten.isRejected(account: account) || unjudged.holdsEntry(of: account)
  }

  /// The database has rejected a save, which the next bridge must accept again. Quests and companions are saved after the row has ended.
  mutating func retain(_ player: PlayerKey, savedIn reign: Reign, shards: ShardTable, _ step: inout Step) {
    custody.keep(player.character, &step)
    guard presence.row(account: player.account) == nil else { return }
    linger(player, at: shards.reignToday(reign), &step)
  }

  /// The operator says that the player's last stay was in this reign.
  mutating func recognize(_ player: PlayerKey, at reign: Reign, shards: ShardTable, _ step: inout Step) {
    custody.note(player.character, heldBy: reign, &step)
    linger(player, at: shards.reignToday(reign), &step)
  }

  private mutating func linger(_ player: PlayerKey, at reign: Reign, _ step: inout Step) {
    apply(.keptForSave, to: player, at: reign, &step)
    loggingOut.insert(player.account)
  }

  mutating func finishLogouts(_ backend: inout Backend, _ step: inout Step) {
    let rows = loggingOut.compactMap(presence.row(account:)).filter { isSettled($0, backend) }
    for row in rows.sorted(by: { $0.player.account < $1.player.account }) {
      let account = row.player.account
      loggingOut.remove(account)
      // The player is coming back. If that fails, the session ends again.
      if backend.upstream.requests.isEntering(account) || (row.state != .leaving && door(of: account) != nil) {
        continue
      }
      endUnheld(row, &backend, &step)
    }
  }

  private mutating func setWithoutServer(_ row: PresenceRow, shards: ShardTable, _ step: inout Step) {
    guard row.state != .atDoor else { return }
    // The player has not arrived, so saves from that map-server would be of an earlier stay.
    let holder: Reign? = row.state == .crossing ? custody.holder(of: row.player.character) : nil
    apply(.lostServer, to: row.player, at: holder.map(shards.reignToday) ?? row.reign, &step)
  }

  /// Ends the session of a player who has no map-server, no door and no entry under way.
  private mutating func endIfUnserved(_ row: PresenceRow, _ backend: inout Backend, _ step: inout Step) {
    let hasServer = backend.shards.isCurrent(row.reign) && row.state != .atDoor
    guard backend.shards.isActive, !hasServer, !backend.upstream.requests.isEntering(row.player.account) else { return }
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
      && !backend.upstream.requests.isEntering(row.player.account)
  }

  mutating func releaseHolders(_ backend: Backend, _ step: inout Step) {
    custody.release(presence: presence, backend, &step)
  }

  // MARK: Other games

  /// Once a second while the char-server is linked.
  mutating func reviewClaims(_ backend: Backend, _ step: inout Step) {
    if claims.isInUse { for row in presence.all { claims.want(row.player.account) } }
    for account in claims.wanted { releaseClaim(on: account, backend, &step) }
    claims.tick(&step)
  }

  /// Does nothing while this game may still change the account's variables.
  private mutating func releaseClaim(on account: UInt32, _ backend: Backend, _ step: inout Step) {
    guard claims.isInUse, presence.row(account: account) == nil, claims.door(of: account).flatMap({ doors[$0] }) == nil,
      !backend.upstream.requests.isEntering(account), !hasKeptSaves(of: account, backend)
    else { return }
    claims.release(account, isLinked: backend.upstream.isReady, &step)
  }

  // MARK: Shards

  /// The same host reigns on, so its map-server keeps its players. An inherited table may be several reigns old.
  mutating func followOwner(of shard: ShardID, shards: ShardTable, _ step: inout Step) {
    for row in presence.rows(where: { $0.shard == shard && shards.reignToday($0) != $0 }) {
      apply(.followedOwner, to: row.player, at: shards.reignToday(row.reign), &step)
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
      if door(of: row.player.account) != nil {
        apply(.lostServer, to: row.player, at: reign, &step)
      } else {
        logOut(row, &backend, &step)
      }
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
        apply(.listed, to: player, at: stream.reign, &step)
        custody.note(player.character, heldBy: stream.reign, &step)
      } else if let row, row.player == player, row.reign == stream.reign {
        // A bridge has taken the reign for ended while its host was cut off.
        if row.state == .atDoor { apply(.listed, to: player, at: stream.reign, &step) }
      } else if row == nil, adopts {
        step.counters.usersAdopted &+= 1
        apply(.listed, to: player, at: stream.reign, &step)
        backend.upstream.link.setOnline(player, &step)
      } else {
        step.counters.usersRefused &+= 1
        step.kick(player.account, from: stream.id)
      }
    }
  }

  /// Whether a listed player has entered after the row was stored. The bridge's state can be outdated.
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

  /// Whether a map-server may load a character as an `@autotrade` shop. The char-server checks nothing for a shop, and would
  /// hand out a player who is elsewhere.
  func mayOpenShop(of player: PlayerKey, at reign: Reign, shards: ShardTable) -> Bool {
    guard let row = presence.row(account: player.account), row.reign != reign else { return true }
    // A new bridge keeps the rows of lost map-servers until the doors have reported.
    return row.player == player && row.reign.shard == reign.shard && !shards.isCurrent(row.reign)
      && door(of: player.account) == nil
  }

  /// The char-server counts a selected character as online, and would refuse the next login. Its permission to enter stays.
  func allowLogin(after player: PlayerKey, _ backend: inout Backend, _ step: inout Step) {
    guard backend.shards.isActive, presence.row(account: player.account) == nil,
      !backend.upstream.requests.isEntering(player.account),
      let reign = logins.chosen[player].flatMap({ backend.shards.owner(of: $0) })
    else { return }
    backend.upstream.setOffline(player, of: reign, &step)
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
    guard let asked = entry.reign else { return }
    let (account, reign) = (accepted.player.account, backend.shards.reignToday(asked))
    doors.touched.append(account)
    // 2b17 follows the request.
    guard !entry.isWithdrawn else {
      if let row = presence.row(account: account), logins.withSession(row.player) != nil {
        return end(row, &backend, &step)
      }
      return remove(account, isWithdrawn: true, &backend, &step)
    }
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
    apply(.loaded(isServed: isThere), to: accepted.player, at: reign, &step)
    let status = accepted.status.verified(step.dialect.character)
    characters.note(accepted.player, status, begins: !accepted.isChangingServers, at: step.now.wall)
    diary.note(account, accepted.isChangingServers ? .served(reign) : .entered(reign), at: step.now.wall)
    // The char-server takes the sex in a 2b05 as the character's.
    let login = KnownLogin(
      player: DoorPlayer(key: accepted.player, loginID1: accepted.loginID1), loginID2: accepted.loginID2,
      sex: (try? status?.sex) ?? entry.request?.sex ?? 0, clientAddress: entry.request?.clientAddress ?? 0,
      group: accepted.group, savePoint: status?.savePoint, device: Array(accepted.device))
    arrive(login.player, at: step.time)
    if entry.request?.isLate != true { late.end(account) }
    logins.begin(login, &step)
    backend.cache.learn(entry: accepted, layout: step.dialect.character)
    custody.note(accepted.player.character, heldBy: reign, &step)
    backend.shards.update(reign.shard) { $0.isKnown = true }
    endIfUnserved(
      PresenceRow(player: accepted.player, reign: reign, state: isThere ? .playing : .atDoor), &backend, &step)
  }

  /// Lets in a player for whom the bridge has vouched, and returns the 2afd. Nil when the request is for the char-server.
  mutating func admit(
    _ request: AuthRequestFrame, to stream: Downstream, _ backend: Backend, _ step: inout Step
  ) -> [UInt8]? {
    let account = request.player.account
    guard let place = logins.vouched[account], let login = logins[account],
      login.player == DoorPlayer(key: request.player, loginID1: request.loginID1),
      let row = presence.row(account: account), row.state == .crossing, row.reign == stream.reign,
      let entry = backend.cache.entry(of: login, at: place, layout: step.dialect.character)
    else { return nil }
    logins.vouched[account] = nil
    late.end(account)
    apply(.enteredFromCache, to: request.player, at: stream.reign, &step)
    // The holder changes with the first save, which shows that the host has received the copies of the earlier ones.
    if let holder = custody.keptHolder(of: request.player.character), holder.shard != stream.reign.shard {
      let mark: HandledMark = HandledMark(stream.reign.epoch, sequence: backend.shards[stream.reign.shard].handled)
      custody.keep(request.player.character, entry: mark, &step)
    }
    arrive(login.player, at: step.time)
    diary.note(account, .served(stream.reign), at: step.now.wall)
    return entry
  }

  private mutating func arrive(_ player: DoorPlayer, at time: UInt64) {
    logins.note(destination: nil, of: player.key.account)
    if let door = doors.holder(of: player) {
      doors.update(door) { ($0.isOnHisWay, $0.isStranded, $0.enteredAt) = (false, false, time) }
    }
    changes.finish(player, doors)
  }

  // MARK: Leaving

  mutating func saved(_ save: SaveFrame, at reign: Reign, shards: inout ShardTable, _ step: inout Step) {
    let status = save.status.verified(step.dialect.character)
    if let place = status?.savePoint { logins.note(savePoint: place, of: save.player, &step) }
    characters.note(save.player, status, begins: false, at: step.now.wall)
    guard save.isFinal else { return }
    shards.update(reign.shard) { $0.finalSaves &+= 1 }
    apply(.savedFinally, to: save.player, at: reign, &step)
  }

  mutating func recoveredFinalSave(of account: UInt32, _ step: inout Step) {
    if let row = presence.row(account: account) { apply(.savedFinally, to: row.player, at: row.reign, &step) }
  }

  /// 2b21.
  mutating func finalSaveStored(of player: PlayerKey, from reign: Reign, _ backend: inout Backend, _ step: inout Step) {
    let expected = PresenceRow(player: player, reign: backend.shards.reignToday(reign), state: .leaving)
    guard presence.row(account: player.account) == expected else { return }
    guard !backend.upstream.checks.awaitsReport(on: player) else {
      return unreported[player.character] = (player, reign)
    }
    backend.shards.update(reign.shard) { $0.finalSaveAnsweredAt = step.time }
    // An answer from before a change of bridges can overtake the resent save, which would be doubtful without the row.
    guard !custody.awaitsSaves(of: expected, shards: backend.shards) else {
      step.reach(.logoutAnsweredBeforeResend)
      return logOut(expected, isKnown: true, &backend, &step)
    }
    remove(player.account, &backend, &step)
  }

  mutating func noteReport(on character: UInt32, _ backend: inout Backend, _ step: inout Step) {
    guard let (player, reign) = unreported.removeValue(forKey: character) else { return }
    finalSaveStored(of: player, from: reign, &backend, &step)
  }

  /// Reports are lost with the char-server's link.
  mutating func reviewUnreported(_ backend: inout Backend, _ step: inout Step) {
    for character in unreported.keys.sorted() { noteReport(on: character, &backend, &step) }
  }

  /// 2b17. A map-server gives up an entry or a crossing without a logout, so the session may still be waiting.
  mutating func givenUp(_ account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    guard let row = presence.row(account: account), let login = logins.withSession(row.player),
      row.state != .playing || !late.hasRequested(login.player)
    else { return left(account, &backend, &step) }
    end(row, &backend, &step)
  }

  /// The player has gone offline, or to a map-server outside the mesh.
  mutating func left(_ account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    logins.note(isLoggedOut: true, account)
    if let row = presence.row(account: account) { logOut(row, isKnown: true, &backend, &step) }
  }

  /// 2b1f for a player without a map-server. False when a door has taken care of it.
  mutating func kickUnserved(_ account: UInt32, reason: UInt8, _ backend: inout Backend, _ step: inout Step) -> Bool {
    // The player has left any door that is out of reach.
    logins.endKeeping(account)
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

  // MARK: Crossing

  /// The row keeps its reign, because the saves are still with that host, and the next bridge takes them only from there.
  mutating func beginCrossing(_ row: PresenceRow, to place: DoorPlace, _ backend: inout Backend, _ step: inout Step) {
    logins.note(destination: place, of: row.player.account)
    apply(.beganCrossing, to: row.player, at: row.reign, &step)
    if let row = presence.row(account: row.player.account) { endIfUnserved(row, &backend, &step) }
  }

  /// The crossing is refused, so the map-server will send the player away. The door brings the player back.
  mutating func crossingRefused(_ account: UInt32) {
    if let door = door(of: account) { doors.update(door) { $0.isStranded = true } }
  }

  private func awaitReturn(of account: UInt32, _ step: inout Step) {
    step.schedule(.crossing, after: settings.doorWait, subject: UInt64(account))
  }

  /// Ends a crossing whose client has vanished.
  mutating func abandonCrossing(of account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    guard backend.shards.isActive, let row = presence.row(account: account), row.state == .crossing,
      door(of: account) == nil, !backend.upstream.requests.isEntering(account)
    else { return }
    logOut(row, &backend, &step)
  }

  // MARK: Doors

  mutating func answer(_ door: DoorID, _ verdict: DoorVerdict, _ step: inout Step) {
    doors.endRequest(of: door)
    if verdict == .refused, let player = doors[door]?.player { changes.refuse(player) }
    step.effects.doors.append(DoorAnswer(door: door, verdict: verdict))
  }

  mutating func noteLimbo(of account: UInt32, _ cause: LimboCause, from reign: Reign, at wall: UInt64) {
    diary.note(account, .limbo(cause, from: reign), at: wall)
  }

  mutating func vouch(for player: PlayerKey, at place: DoorPlace, _ step: inout Step) {
    step.counters.vouched &+= 1
    logins.vouched[player.account] = place
    // The next host gets the unwritten saves only when the player enters.
    custody.keep(player.character, &step)
  }

  /// A door is bringing the player to this map-server.
  mutating func expect(_ player: PlayerKey, at reign: Reign, _ step: inout Step) {
    apply(.expected, to: player, at: reign, &step)
  }

  mutating func close(_ door: DoorID, _ backend: inout Backend, _ step: inout Step) {
    guard changes.release(door, doors) else { return }
    let isHolder = doors[door].map { doors.holder(of: $0.player) == door } ?? false
    guard let session = doors.close(door), isHolder else { return }
    let account = session.player.key.account
    guard logins[account]?.player == session.player, !settings.breaks(.goneClientNotTold) else { return }
    let row = presence.row(account: account)
    let isAnnounced = session.isOnHisWay || session.request?.isAnnounced == true
    if isAnnounced, row?.state != .playing, !backend.upstream.requests.isEntering(account) {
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

  /// Does nothing while the player has a row or a door.
  mutating func forgetLogin(_ account: UInt32, _ backend: inout Backend, _ step: inout Step) {
    releaseClaim(on: account, backend, &step)
    guard presence.row(account: account) == nil, door(of: account) == nil, let login = logins.remove(account, &step)
    else { return }
    backend.cache.forget(login.player.key)
    diary.note(account, .left, at: step.now.wall)
  }
}
