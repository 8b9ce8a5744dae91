import RathenaProtocol
import Wire

// How a player comes to a map-server, and to another one while a door keeps his socket.
extension Multiplexer {
  mutating func receive(
    _ report: DoorReport, of door: DoorID, now: Now, into effects: inout MultiplexerEffects
  ) {
    guard isActive else { return }
    switch report {
    case .closed: closeDoor(door, into: &effects)
    case .intent: break
    case .holds(let player):
      if !doors.open(door, player) { hitLimit(.doors, into: &effects) }
    case .enter(let player), .reenter(let player, _, _, _, _):
      let finalSaves = report.from.map { shards[$0.shard].finalSaves } ?? 0
      let isKnown = doors[door]?.player == player
      guard doors.open(door, player), let request = doors.ask(door, report, finalSaves: finalSaves, now: now) else {
        hitLimit(.doors, into: &effects)
        return answer(door, .refused, into: &effects)
      }
      if case .reenter(_, let from, _, _, let cause) = report {
        // He lost his map-server when this bridge was away: whether it stopped then nobody can tell any more.
        if !isKnown { doors.update(door) { $0.isStranded = true } }
        diary.note(player.key.account, .limbo(cause, from: from), at: wall)
      }
      lookAgain(request, now: now, into: &effects)
      advance(door, now: now, into: &effects)
    }
  }

  /// After each input: questions that can be answered now.
  mutating func answerDoors(now: Now, into effects: inout MultiplexerEffects) {
    if doors.isUnsettled {
      doors.isUnsettled = false
      doors.touched.removeAll(keepingCapacity: true)
      for door in doors.waiting { advance(door, now: now, into: &effects) }
    } else if !doors.touched.isEmpty {
      let accounts = doors.touched
      doors.touched.removeAll(keepingCapacity: true)
      for account in accounts {
        if let door = door(of: account) { advance(door, now: now, into: &effects) }
      }
    }
  }

  /// The door that has the socket of this account's login.
  func door(of account: UInt32) -> DoorID? { logins[account].flatMap { doors.holder(of: $0.player) } }

  mutating func answer(_ door: DoorID, _ verdict: DoorVerdict, into effects: inout MultiplexerEffects) {
    doors.endRequest(of: door)
    effects.doors.append(DoorAnswer(door: door, verdict: verdict))
  }

  // MARK: time

  /// Questions that depend on time are looked at again; all are ended by it.
  private func lookAgain(_ request: DoorTable.Request, now: Now, into effects: inout MultiplexerEffects) {
    let age = now.monotonic &- request.since
    var isDismissed = false
    if case .reenter(_, _, _, _, .dismissed) = request.question {
      isDismissed = doors.door(ofRequest: request.number).flatMap { doors[$0] }?.isStranded == false
    }
    let next = min(age &+ (isDismissed ? settings.dismissalWait : settings.doorLook), settings.doorWait)
    let timer = Timer(kind: MultiplexerTimer.door.rawValue, subject: request.number)
    effects.deadlines.append(Deadline(at: request.since &+ next, timer: timer))
  }

  mutating func fireDoor(_ number: UInt64, now: Now, into effects: inout MultiplexerEffects) {
    guard let door = doors.door(ofRequest: number), let request = doors[door]?.request else { return }
    guard now.monotonic &- request.since < settings.doorWait else {
      return answer(door, isCharServerAway ? .outage : .notYet, into: &effects)
    }
    if wasMeant(request) { return answer(door, .refused, into: &effects) }
    lookAgain(request, now: now, into: &effects)
    advance(door, now: now, into: &effects)
  }

  /// Sent away by a map-server that goes on. One that stops saves all its players first, which may take a while to arrive.
  private mutating func wasMeant(_ request: DoorTable.Request) -> Bool {
    guard case .reenter(let player, let from, _, _, .dismissed) = request.question,
      let door = doors.door(ofRequest: request.number), doors[door]?.isStranded == false
    else { return false }
    let finalSaves = shards[from.shard].finalSaves
    doors.update(door) { $0.request?.finalSaves = finalSaves }
    let isUnsaved = presence.row(account: player.key.account)?.state == .playing
    return finalSaves == request.finalSaves && !(isUnsaved && monotonic < request.since &+ settings.endingWait)
  }

  // MARK: the rules

  private mutating func advance(_ door: DoorID, now: Now, into effects: inout MultiplexerEffects) {
    guard isActive, let request = doors[door]?.request, !request.isAnnounced else { return }
    let age = now.monotonic &- request.since
    switch request.question {
    case .enter(let player):
      // The char-server has sent nobody here who is not on its list.
      guard let map = chosen[player.key] else { return answer(door, .refused, into: &effects) }
      guard let reign = readyReign(of: map) else { return }
      answer(door, .route(reign, map: map), into: &effects)
    case .reenter(let player, let from, let place, let isDead, let cause):
      // Somebody else has logged in since, or nobody knows him.
      guard let login = logins[player.key.account], login.player == player else {
        return answer(door, .refused, into: &effects)
      }
      if cause == .dismissed, doors[door]?.isStranded == false {
        guard isEnding(from, at: request.since) else { return }
        doors.update(door) { $0.isStranded = true }
      }
      let goal = self.place(of: login, isDead ? nil : place) ?? place
      guard hasLetGo(of: player.key, from), let reign = readyReign(of: goal.map) else { return }
      // The shard is about to have another owner. If it gets none, he goes back.
      if cause == .moved, reign == reignToday(from), age < settings.moveWait || isEmptying(from.shard) { return }
      announce(login, at: goal, reign, for: door, into: &effects)
    case .holds, .closed, .intent: break
    }
  }

  /// The char-server takes seconds for the final saves of a full town.
  private func isEmptying(_ shard: ShardID) -> Bool {
    shards[shard].finalSaveAnsweredAt.map { monotonic < $0 &+ settings.doorLook } ?? false
  }

  /// Dead players return to the save point, as after a logout. So do players in an instance, which ends with its
  /// map-server; the client knows an instance by the name of its template.
  private func place(of login: KnownLogin, _ place: DoorPlace?) -> DoorPlace? {
    if let place, shards.hasMap(place.map), !shards.isTemplate(place.map) { return place }
    return login.savePoint
  }

  /// A map-server plays there, and goes on doing so as far as is known.
  private func readyReign(of map: LinkMapName) -> Reign? {
    guard let reign = shards.owner(of: map), isCurrent(reign) else { return nil }
    let entry = shards[reign.shard]
    guard !entry.isEnding(reign, at: monotonic) else { return nil }
    return entry.serving != nil && !entry.isStopping ? reign : nil
  }

  mutating func endReign(_ reign: Reign) {
    guard isActive, shards[reign.shard].owner == reign else { return }
    let wait = shards[reign.shard].isGone ? settings.moveWait : settings.endingWait
    shards.update(reign.shard) { $0.ending = (reign, monotonic &+ wait) }
  }

  /// The map-server that sent somebody away does so with all, or another one has taken its place meanwhile.
  private func isEnding(_ reign: Reign, at time: UInt64) -> Bool {
    let entry = shards[reign.shard]
    let isNew = time < entry.servingSince &+ settings.dismissalWait
    let isEnding = !isCurrent(reignToday(reign)) || entry.serving == nil || entry.isStopping || isNew
    return isEnding && !settings.breaks(.stopNotSeen)
  }

  /// No save of his time there can come any more that he would enter without: his map-server has sent the final one (what
  /// follows it on the one link is behind it), or is gone and what it left has been handed in.
  private func hasLetGo(of player: PlayerKey, _ from: Reign) -> Bool {
    guard !expected.hasAuth(account: player.account) else { return false }
    if settings.breaks(.finalSaveNotAwaited) { return true }
    if let row = presence.row(account: player.account), row.state == .playing, isCurrent(row.reign) { return false }
    let entry = shards[from.shard]
    if entry.owner == from, entry.awaitsResending, areDoorsUnknown { return false }
    return entry.owner == reignToday(from) || (entry.owner != nil && entry.isCaughtUp)
  }

  /// 2b05 in the name of the map-server that he has left: the next one is told to expect him, where the door saw him last.
  private mutating func announce(
    _ login: KnownLogin, at place: DoorPlace, _ reign: Reign, for door: DoorID, into effects: inout MultiplexerEffects
  ) {
    if isCharServerAway { return vouch(for: login, at: place, reign, door, into: &effects) }
    // Behind all saves that wait.
    guard upstream.phase == .ready, waiting.isEmpty else { return }
    let entry = ExpectedAnswers.Entry(.changeServer, reign: reign, player: login.player.key, door: door)
    guard expect(entry, into: &effects) else { return }
    doors.update(door) { $0.request?.isAnnounced = true }
    counters.announced &+= 1
    let address = settings.address
    send(upTo: 53, into: &effects) { $0.changeServerFrame(login, place, address) }
  }

  /// The 2b06 of that, which no map-server gets.
  mutating func receiveAnnouncementAnswer(
    _ answer: ChangeServerFrame, of door: DoorID, into effects: inout MultiplexerEffects
  ) {
    // Without a question his client is gone, and he has been set offline behind the 2b05.
    guard doors[door]?.request?.isAnnounced == true else { return }
    let isGranted = answer.loginID1 != 0
    if isGranted { doors.update(door) { $0.isOnHisWay = true } }
    guard isGranted, let reign = readyReign(of: answer.map) else {
      return doors.update(door) { $0.request?.isAnnounced = false }
    }
    set(PresenceRow(player: answer.player, reign: reign, state: .crossing), into: &effects)
    self.answer(door, .route(reign, map: answer.map), into: &effects)
  }

  // MARK: ends

  private mutating func closeDoor(_ door: DoorID, into effects: inout MultiplexerEffects) {
    let isHolder = doors[door].map { doors.holder(of: $0.player) == door } ?? false
    guard let session = doors.close(door), isHolder else { return }
    let account = session.player.key.account
    guard logins[account]?.player == session.player else { return }
    let row = presence.row(account: account)
    let isAnnounced = session.isOnHisWay || session.request?.isAnnounced == true
    if settings.breaks(.goneClientNotTold) { return }
    if isAnnounced, row?.state != .playing, !expected.hasAuth(account: account) {
      // The char-server would wait for him for ever.
      remove(account: account, into: &effects)
      if let reign = row?.reign ?? session.request?.question.from {
        setOffline(session.player.key, of: reign, into: &effects)
      }
    } else if let row {
      if row.state == .crossing { lookForHimLater(account, into: &effects) }
      endIfNobodyHas(row, into: &effects)
    }
    forgetLogin(account, into: &effects)
  }

  /// The char-server expects him at another map-server. A client that goes there by itself comes to a door again.
  func lookForHimLater(_ account: UInt32, into effects: inout MultiplexerEffects) {
    let timer = Timer(kind: MultiplexerTimer.crossing.rawValue, subject: UInt64(account))
    effects.deadlines.append(Deadline(at: monotonic &+ settings.doorWait, timer: timer))
  }

  mutating func endCrossing(_ account: UInt32, into effects: inout MultiplexerEffects) {
    guard isActive, let row = presence.row(account: account), row.state == .crossing, door(of: account) == nil,
      !expected.hasAuth(account: account)
    else { return }
    remove(account: account, into: &effects)
    setOffline(row.player, of: row.reign, into: &effects)
  }

  /// A host with doors is dead, or this bridge was cut off from it: then its doors still hold their players.
  mutating func closeDoors(of host: HostID, into effects: inout MultiplexerEffects) {
    for door in doors.doors(of: host) {
      if let account = doors[door]?.player.key.account { keepLogin(of: account, into: &effects) }
      closeDoor(door, into: &effects)
    }
  }

  /// The char-server wants somebody out who has no map-server: his door closes. True when there is one.
  mutating func dismiss(_ account: UInt32, into effects: inout MultiplexerEffects) -> Bool {
    guard let door = door(of: account) else { return false }
    answer(door, .refused, into: &effects)
    return true
  }

  // MARK: logins

  /// What the bridge before knew. Doors that hold these players have to find this one first.
  mutating func restore(_ known: [KnownLogin], into effects: inout MultiplexerEffects) {
    for login in known {
      guard logins.set(login) else { return hitLimit(.players, into: &effects) }
      keepLogin(of: login.player.key.account, into: &effects)
    }
  }

  private mutating func keepLogin(of account: UInt32, into effects: inout MultiplexerEffects) {
    logins.keep(account: account)
    let timer = Timer(kind: MultiplexerTimer.doorAway.rawValue, subject: UInt64(account))
    effects.deadlines.append(Deadline(at: monotonic &+ settings.doorAway, timer: timer))
  }

  /// 2afd: he is in.
  mutating func learnLogin(
    _ accepted: AuthAcceptedFrame, _ request: AuthRequestFrame, into effects: inout MultiplexerEffects
  ) {
    let player = DoorPlayer(key: accepted.player, loginID1: accepted.loginID1)
    let status = accepted.status.verified(dialect.character)
    // The char-server takes that of a 2b05 for the character's.
    let known = try? status?.sex
    let login = KnownLogin(
      player: player, loginID2: accepted.loginID2, sex: known ?? request.sex, clientAddress: request.clientAddress,
      group: accepted.group, savePoint: status?.savePoint)
    if let door = doors.holder(of: player) {
      doors.update(door) {
        $0.isOnHisWay = false
        $0.isStranded = false
      }
    }
    guard logins[player.key.account] != login else { return }
    guard logins.set(login) else { return hitLimit(.players, into: &effects) }
    effects.logins.append(.set(login))
  }

  /// 2b01: he may have another save point now.
  mutating func learnSavePoint(_ save: SaveFrame, into effects: inout MultiplexerEffects) {
    guard let place = save.status.verified(dialect.character)?.savePoint, var login = logins[save.player.account],
      login.player.key == save.player,
      login.savePoint != place
    else { return }
    login.savePoint = place
    if logins.set(login) { effects.logins.append(.set(login)) }
  }

  mutating func forgetLogin(_ account: UInt32, into effects: inout MultiplexerEffects) {
    guard presence.row(account: account) == nil, door(of: account) == nil, let login = logins.remove(account: account)
    else { return }
    kept.forget(login.player.key)
    vouched[account] = nil
    effects.logins.append(.removed(account: account))
    diary.note(account, .left, at: wall)
  }
}
