import RathenaProtocol
import Wire

/// Decides when and where a door may bring its player to a map-server (`docs/design/bridge.md`).
struct DoorRequests {
  /// Who gives the character to the next map-server.
  private enum Source { case cache, cacheAheadOfCharServer, charServer }

  private let settings: MultiplexerSettings
  private var lost: LostSessions = LostSessions()

  init(settings: MultiplexerSettings) { self.settings = settings }

  /// Any door may claim the logins of an earlier bridge.
  mutating func restore(_ known: [KnownLogin], _ sessions: inout Sessions, _ step: inout Step) {
    for login in known {
      guard sessions.logins.restore(login, &step) else { return step.hitLimit(.players) }
      lost.add(login.player, at: nil)
    }
  }

  mutating func receive(
    _ report: DoorReport, of door: DoorID, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    switch sessions.changes.receive(report, of: door, &sessions.doors, &step) {
    case .unrelated: break
    case .handled: return
    case .refused: return sessions.answer(door, .refused, &step)
    case .arrived(let request):
      lookAgain(at: request, of: door, sessions, &step)
      return advance(door, &sessions, &backend, &step)
    }
    switch report {
    case .movable, .intent: break
    case .closed:
      // No door that is out of reach can have this client any more.
      if let player = sessions.doors[door]?.player, sessions.door(of: player.key.account) == door {
        sessions.logins.endKeeping(player.key.account)
      }
      sessions.close(door, &backend, &step)
    case .holds(let player), .tookOver(let player):
      guard !lost.isClaimed(player, from: door) else { return sessions.answer(door, .refused, &step) }
      lost.noteHeld(player)
      if !sessions.doors.open(door, player) { step.hitLimit(.doors) }
    case .claim(let player, let former):
      let holder = sessions.doors.holder(of: player)
      let hasFailed = holder == former && hasFailedWithItsShard(former, sessions, backend.shards)
      let verdict = hasFailed ? .granted : lost.judge(player, from: former, by: door, holder: holder)
      if verdict == .granted {
        receive(.holds(player), of: door, &sessions, &backend, &step)
        lost.noteClaimed(player, from: former)
      }
      if hasFailed { giveUp(former, &sessions, &backend, &step) }
      step.effects.doors.append(DoorAnswer(door: door, verdict: verdict))
    case .enter(let player), .reenter(let player, _, _, _, _):
      guard !lost.isClaimed(player, from: door) else { return sessions.answer(door, .refused, &step) }
      lost.noteHeld(player)
      let finalSaves = report.from.map { backend.shards[$0.shard].finalSaves } ?? 0
      let isKnown = sessions.doors[door]?.player == player
      guard sessions.doors.open(door, player),
        let request = sessions.doors.ask(door, report, finalSaves: finalSaves, now: step.now)
      else {
        step.hitLimit(.doors)
        return sessions.answer(door, .refused, &step)
      }
      if case .reenter(_, let from, _, _, let cause) = report {
        // The map-server was lost while this bridge was away, so nobody can tell whether it was stopping.
        if !isKnown { sessions.doors.update(door) { $0.isStranded = true } }
        sessions.noteLimbo(of: player.key.account, cause, from: from, at: step.now.wall)
      }
      lookAgain(at: request, of: door, sessions, &step)
      advance(door, &sessions, &backend, &step)
    }
  }

  /// Answers the doors' questions that this input has made answerable.
  func answerDoors(_ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step) {
    guard step.wakesDoors || !sessions.doors.touched.isEmpty else { return }
    let concerned =
      step.wakesDoors ? sessions.doors.waiting : sessions.doors.touched.compactMap { sessions.door(of: $0) }
    sessions.doors.touched.removeAll(keepingCapacity: true)
    for door in concerned { advance(door, &sessions, &backend, &step) }
  }

  mutating func fire(
    _ timer: MultiplexerTimer, subject: UInt64, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    let account = UInt32(truncatingIfNeeded: subject)
    switch timer {
    case .door:
      guard let door = sessions.doors.door(ofRequest: subject), let request = sessions.doors[door]?.request else {
        return
      }
      guard step.time &- request.since < settings.doorWait else {
        let isServing = backend.upstream.isReady && !backend.upstream.hasBacklog && !request.isAnnounced
        return sessions.answer(door, isServing ? .notYet : .outage, &step)
      }
      if wasDismissedAlone(request, of: door, &sessions, backend.shards, at: step.time) {
        return sessions.answer(door, .refused, &step)
      }
      lookAgain(at: request, of: door, sessions, &step)
      advance(door, &sessions, &backend, &step)
    case .doorsKnown: sessions.stopWaitingForDoors(&backend, &step)
    case .doorChange:
      if let old = sessions.changes.abandon(account, dueBy: step.time) { sessions.close(old, &backend, &step) }
    case .crossing: sessions.abandonCrossing(of: account, &backend, &step)
    case .doorAway:
      lost.expire(account)
      sessions.logins.endKeeping(account)
      sessions.forgetLogin(account, &backend, &step)
    default: step.invariant(false, "not a timer of sessions")
    }
  }

  private func lookAgain(at request: DoorTable.Request, of door: DoorID, _ sessions: Sessions, _ step: inout Step) {
    let waited: UInt64 = step.time &- request.since
    var pause = waited == 0 ? settings.databasePatience : settings.doorLook - waited % settings.doorLook
    if case .reenter(_, _, _, _, .dismissed) = request.question, sessions.doors[door]?.isStranded == false {
      pause = settings.dismissalWait
    }
    step.schedule(.door, after: min(pause, request.since &+ settings.doorWait &- step.time), subject: request.number)
  }

  /// The player was sent away by a map-server that goes on. One that stops saves all its players first, which takes a while.
  private func wasDismissedAlone(
    _ request: DoorTable.Request, of door: DoorID, _ sessions: inout Sessions, _ shards: ShardTable, at time: UInt64
  ) -> Bool {
    guard case .reenter(let player, let from, _, _, .dismissed) = request.question,
      sessions.doors[door]?.isStranded == false
    else { return false }
    let finalSaves = shards[from.shard].finalSaves
    sessions.doors.update(door) { $0.request?.finalSaves = finalSaves }
    let isUnsaved = sessions.presence.row(account: player.key.account)?.state == .playing
    return finalSaves == request.finalSaves && !(isUnsaved && time < request.since &+ settings.endingWait)
  }

  private func advance(
    _ door: DoorID, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    guard backend.shards.isActive, let request = sessions.doors[door]?.request else { return }
    guard !request.isAnnounced || isOverdue(request, at: step.time) else { return }
    switch request.question {
    case .enter(let player):
      // A client whose packets its door cannot read crosses by connecting again.
      if let goal = sessions.logins.destinations[player.key.account], let login = sessions.logins.returning(player),
        let from = sessions.presence.row(account: player.key.account)?.reign
      {
        guard hasLetGo(of: player.key, from, sessions, backend),
          let reign = backend.shards.readyReign(of: goal.map, at: step.time),
          let source = source(for: player.key, at: door, &sessions, &backend, &step)
        else { return }
        return admit(login, from: source, at: goal, reign, for: door, &sessions, &backend, &step)
      }
      guard let map = sessions.logins.chosen[player.key] else { return sessions.answer(door, .refused, &step) }
      guard hasAccount(of: player.key, at: door, since: request.since, &sessions, &backend, &step) else { return }
      guard !sessions.awaitsSaves(of: player.key.account, backend) else { return }
      guard !sessions.awaitsLogout(before: player, since: request.since, &backend, &step) else { return }
      // After a return to the character list, a client can be quicker than its final save, which waits for replicas.
      if sessions.awaitsFinalSave(before: player, since: request.since, shards: backend.shards, &step) { return }
      if let reign = backend.shards.readyReign(of: map, at: step.time) {
        sessions.logins.noteRouted(player.key.account)
        sessions.answer(door, .route(reign, map: map), &step)
      }
    case .reenter(let player, let from, let place, let isDead, let cause):
      // Somebody else has logged in since, or the login is unknown.
      guard let login = sessions.logins.returning(player)
      else { return sessions.answer(door, .refused, &step) }
      // Without a row, the account may have gone to another game while this door was out of reach.
      guard
        sessions.presence.row(account: player.key.account) != nil
          || hasAccount(of: player.key, at: door, since: request.since, &sessions, &backend, &step)
      else { return }
      if cause == .dismissed, let session = sessions.doors[door], !session.isStranded {
        guard isDismissingAll(from, enteredAt: session.enteredAt, at: request.since, backend.shards) else { return }
        sessions.doors.update(door) { $0.isStranded = true }
      }
      let warp: DoorPlace? = sessions.logins.destinations[player.key.account]
      let (goal, shard) = backend.shards.destination(
        from: warp ?? place, in: from.shard, isDead: isDead && warp == nil, login.savePoint)
      guard hasLetGo(of: player.key, from, sessions, backend), let shard,
        let reign = backend.shards.readyReign(of: shard, at: step.time)
      else { return }
      if cause == .moved, reign == backend.shards.reignToday(from), sessions.doors[door]?.eviction.isOrdered == false {
        // The shard is about to have another owner, and the char-server takes seconds for the final saves of a full town.
        let isEmptying = backend.shards[from.shard].finalSaveAnsweredAt.map { step.time < $0 &+ settings.doorLook }
        if step.time &- request.since < settings.moveWait || isEmptying == true { return }
      }
      guard let source = source(for: player.key, at: door, &sessions, &backend, &step) else { return }
      switch sessions.changes.passage(of: door, to: reign.host, &sessions.doors, &step) {
      case .undecided: break
      case .sameDoor: admit(login, from: source, at: goal, reign, for: door, &sessions, &backend, &step)
      case .otherDoor(let next):
        sessions.evictions.end(at: door, &sessions.doors, time: step.time)
        if let old = sessions.changes.abandon(player.key.account) { sessions.close(old, &backend, &step) }
        let verdict = sessions.changes.begin(
          request.question, from: door, to: next, goal: goal, within: settings.doorWait, &step)
        sessions.answer(door, verdict, &step)
      }
    case .holds, .closed, .intent, .movable, .claim, .tookOver: break
    }
  }

  /// False while another game with the same login-server may have the account. That game gets time for its last saves.
  private func hasAccount(
    of player: PlayerKey, at door: DoorID, since: UInt64, _ sessions: inout Sessions, _ backend: inout Backend,
    _ step: inout Step
  ) -> Bool {
    let verdict: AccountClaims.Verdict = sessions.claims.request(
      player.account, at: door, isLinked: backend.upstream.isReady, &step)
    if case .held(let game) = verdict, step.time &- since >= settings.exitWait {
      sessions.claims.noteRefusal(of: player.account, heldBy: game, at: step.time)
      sessions.answer(door, .refused, &step)
      sessions.allowLogin(after: player, &backend, &step)
    }
    return verdict == .granted
  }

  /// The map-server that sent a player away is stopping, or another one has taken its place since.
  private func isDismissingAll(_ reign: Reign, enteredAt: UInt64, at time: UInt64, _ shards: ShardTable) -> Bool {
    let entry = shards[reign.shard]
    let isNew = enteredAt <= entry.servingSince && time < entry.servingSince &+ settings.dismissalWait
    let isEnding = !shards.isCurrent(shards.reignToday(reign)) || entry.serving == nil || entry.isStopping || isNew
    return isEnding
  }

  /// No further save of the player's stay can come: the map-server has sent the final one, or it is gone and its saves
  /// have been handed in.
  private func hasLetGo(of player: PlayerKey, _ from: Reign, _ sessions: Sessions, _ backend: Backend) -> Bool {
    guard !backend.upstream.requests.isEntering(player.account) else { return false }
    if settings.breaks(.finalSaveNotAwaited) { return true }
    if let row = sessions.presence.row(account: player.account), row.state == .playing,
      backend.shards.isCurrent(row.reign)
    {
      return false
    }
    return !sessions.awaitsSaves(of: player.account, backend) && !backend.shards.mayHoldSaves(of: from)
      && !sessions.unjudged.holdsEntry(of: player.account, comingFrom: from.shard)
  }

  private func isOverdue(_ request: DoorTable.Request, at time: UInt64) -> Bool {
    request.awaitsCharServerSince.map { time &- $0 >= settings.databasePatience } ?? false
  }

  /// Nil while the player must wait.
  private func source(
    for player: PlayerKey, at door: DoorID, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step
  ) -> Source? {
    // An announcement must follow all waiting saves.
    backend.upstream.endRounds(holding: player.account, &step)
    guard backend.upstream.isReady else { return backend.cache.isComplete(player) ? .cache : nil }
    let row: PresenceRow? = sessions.presence.row(account: player.account)
    if row?.state == .atDoor, backend.cache.isCurrent(player) { return .cache }
    if sessions.doors[door]?.request?.awaitsCharServerSince == nil {
      sessions.doors.update(door) { [time = step.time] in $0.request?.awaitsCharServerSince = time }
    }
    // The answer to an abandoned announcement would pass for that of a new one.
    guard backend.upstream.hasBacklog || backend.upstream.requests.isAnnouncing(player.account) else {
      return .charServer
    }
    guard let request = sessions.doors[door]?.request, isOverdue(request, at: step.time), row?.isBetweenServers == true,
      backend.cache.isComplete(player), !backend.upstream.requests.isLoading(player.account)
    else { return nil }
    return .cacheAheadOfCharServer
  }

  private func admit(
    _ login: KnownLogin, from source: Source, at goal: DoorPlace, _ reign: Reign, for door: DoorID,
    _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    let player: PlayerKey = login.player.key
    guard source != .charServer else { return announce(login, at: goal, reign, for: door, &sessions, &backend, &step) }
    if source == .cacheAheadOfCharServer {
      step.reach(.entryAheadOfCharServer)
      backend.cache.substitute(for: player)
    }
    sessions.vouch(for: player, at: goal, &step)
    sessions.doors.update(door) { $0.isOnHisWay = true }
    Self.route(player, to: reign, map: goal.map, door, &sessions, &step)
  }

  /// Sends a 2b05 in the name of the map-server that the player has left.
  private func announce(
    _ login: KnownLogin, at place: DoorPlace, _ reign: Reign, for door: DoorID, _ sessions: inout Sessions,
    _ backend: inout Backend,
    _ step: inout Step
  ) {
    sessions.logins.vouched[login.player.key.account] = nil
    backend.cache.doubt(login.player.key)
    sessions.doors.update(door) {
      $0.request?.isAnnounced = true
      $0.request?.shard = reign.shard
    }
    step.counters.announced &+= 1
    login.changeServerFrame(to: place, settings.address, step.dialect).asFrame(step.dialect.toCharServer) {
      backend.upstream.send($0, stream: nil, reign: reign, door: door, &step)
    }
  }

  /// The 2b06 of an announcement, which no map-server gets.
  static func announcementAnswered(
    _ answer: ChangeServerFrame, of door: DoorID, _ sessions: inout Sessions, _ backend: Backend, _ step: inout Step
  ) {
    // Without a question the player has entered from the cache, or has been set offline behind the 2b05.
    guard sessions.doors[door]?.request?.isAnnounced == true else {
      return sessions.doors.touched.append(answer.player.account)
    }
    let isGranted = answer.loginID1 != 0
    if isGranted { sessions.doors.update(door) { $0.isOnHisWay = true } }
    guard isGranted, let shard = sessions.doors[door]?.request?.shard,
      let reign = backend.shards.readyReign(of: shard, at: step.time),
      !sessions.hasKeptSaves(of: answer.player.account, backend)
    else {
      return sessions.doors.update(door) { $0.request?.isAnnounced = false }
    }
    route(answer.player, to: reign, map: answer.map, door, &sessions, &step)
  }

  private static func route(
    _ player: PlayerKey, to reign: Reign, map: LinkMapName, _ door: DoorID, _ sessions: inout Sessions,
    _ step: inout Step
  ) {
    sessions.expect(player, at: reign, &step)
    sessions.evictions.end(at: door, &sessions.doors, time: step.time)
    sessions.answer(door, .route(reign, map: map), &step)
  }

  /// The host is dead or cut off. In the second case its doors still hold their players, so the logins are kept.
  mutating func closeDoors(of host: HostID, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step) {
    for door in sessions.doors.doors(of: host) { lose(door, &sessions, &backend, &step) }
  }

  func refuseAllDoors(_ sessions: inout Sessions, _ step: inout Step) {
    for door in sessions.doors.all { sessions.answer(door, .refused, &step) }
  }

  /// If the door's host comes back, it closes the session.
  mutating func giveUp(_ door: DoorID, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step) {
    guard sessions.doors[door] != nil else { return }
    step.effects.doors.append(DoorAnswer(door: door, verdict: .refused))
    lose(door, &sessions, &backend, &step)
  }

  private mutating func lose(_ door: DoorID, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step) {
    if let player = sessions.doors[door]?.player {
      sessions.logins.keep(player.key.account, &step)
      if sessions.doors.holder(of: player) == door { lost.add(player, at: door) }
    }
    sessions.close(door, &backend, &step)
  }

  /// The door's host has lost the player's shard, and the door has not asked for another map-server. This shows a failure
  /// seconds before gossip does.
  private func hasFailedWithItsShard(_ door: DoorID, _ sessions: Sessions, _ shards: ShardTable) -> Bool {
    guard let session = sessions.doors[door], session.request == nil, !session.isOnHisWay,
      !sessions.changes.isUnderWay(session.player),
      let reign = sessions.presence.row(account: session.player.key.account)?.reign
    else { return false }
    return reign.host == door.host && shards[reign.shard].owner.map { $0.host != door.host } == true
  }

  /// The door is draining or stopping.
  func vacate(_ door: DoorID, atOnce: Bool, _ sessions: inout Sessions, _ backend: Backend, _ step: inout Step) {
    let row = sessions.doors[door].flatMap { sessions.presence.row(account: $0.player.key.account) }
    let server = row.flatMap { backend.shards.servingStream(of: $0.reign) }
    sessions.evictions.evict(door, atOnce: atOnce, from: server, &sessions.doors, &step)
  }

  /// Answers a `DoorQuestion`.
  func decide(
    _ door: DoorID, next: DoorAddress?, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    if sessions.changes.choose(next, for: door, &sessions.doors) { advance(door, &sessions, &backend, &step) }
  }
}
