package import RathenaFirewall
import RathenaProtocol
package import Wire

/// Makes many map-servers look like one to a char-server, and lets through only what each may say.
///
/// A pure value: the same inputs give the same effects. It routes each input to its parts, which own their state.
package struct Multiplexer {
  package private(set) var counters: MultiplexerCounters = MultiplexerCounters()

  private(set) var scene: Scene
  private(set) var guards: Safeguards
  private var doorRequests: DoorRequests
  private var dialect: LinkDialect = .stock
  private var hosts: HostFrames = HostFrames()
  private var charServer: CharServerFrames = CharServerFrames()
  private var stop: GameStop = GameStop()

  package init(settings: MultiplexerSettings) {
    (scene, guards) = (Scene(settings: settings), Safeguards(settings: settings))
    doorRequests = DoorRequests(settings: settings)
  }

  package var settings: MultiplexerSettings { scene.settings }
  package var refusals: LastRefusals { hosts.lastRefusals }
  package var relay: RelaySight { scene.relay.sight(scene.backend.servers) }
  package var firewall: Firewall { guards.gate.firewall }
  /// Those for whom an answer with value waits.
  package var owedCharacters: [UInt32] { scene.backend.upstream.paid.owedCharacters }
  /// Lists of guild-bound items that are on their way to a storage, of which the next bridge would know nothing.
  package var pendingItemReturns: Int {
    scene.guildStorages.pendingItemReturns + scene.backend.upstream.requests.count(of: .boundItems)
  }
  /// The players who have not logged out. Shops do not count.
  package var openSessions: Int { scene.openSessions.count }
  package var stopPhase: StopPhase? { scene.backend.shards.stopPhase }
  /// Empty only when the game has stopped, and the database has everything.
  package var stopObstacles: [StopObstacle] { stop.obstacles(keeping: keptSaves, guards, scene) }
  var outage: HomeServerOutage? { charServer.outage(isLinked: isLinked) }

  package func repeatedRefusals(at time: UInt64) -> [RepeatedRefusals.Entry] {
    hosts.repeatedRefusals.lasting(at: time, scene.backend.servers)
  }

  /// The last account that another game has kept out, for ten minutes.
  package func claimedAccount(at time: UInt64) -> ClaimedAccount? { scene.sessions.claims.refusal(at: time) }

  package func mayEdit(account: UInt32) -> Bool { guards.edits.isPermitted(for: account) }

  package func changedVariables(_ sweep: inout VariableSweep) -> [SharedVariable] {
    scene.relay.variables.advance(&sweep)
  }

  package var variableLineage: UInt64? { GameStart.lineage(of: scene.relay.variables) }

  package var isAtWar: Bool { scene.relay.variables.shelf.singles.contains(where: \.isRunningWar) }

  /// Whether a mail's content may be neither in the database nor among the kept answers.
  func hasMailInFlight(in reigns: [Reign]) -> Bool {
    hosts.hasParkedMail || !guards.paid.claims.isIdle
      || scene.backend.upstream.paid.contains { $0.isUnsavedAttachment && $0.reign.map(reigns.contains) == true }
  }

  /// Whether the char-server's next bytes answer every open keepalive, so that it has read all before them.
  func areKeepalivesAnswered(by pieces: [[UInt8]]) -> Bool {
    let unanswered: Int = scene.backend.upstream.requests.count(of: .keepalive)
    return unanswered > 0 && charServer.countKeepaliveAnswers(in: pieces, dialect: dialect) >= unanswered
  }

  func isFenceOverdue(on connection: UInt32, at time: UInt64) -> Bool {
    scene.backend.upstream.link.connection == connection && scene.backend.upstream.link.isLastAnswerOverdue(at: time)
  }

  package mutating func handle(_ input: MultiplexerInput, now: Now, into effects: inout MultiplexerEffects) {
    var step = Step(now: now, dialect: dialect, counters: counters, effects: consume effects)
    advance(input, &step)
    counters = step.counters
    effects = step.effects
  }

  private mutating func advance(_ input: MultiplexerInput, _ step: inout Step) {
    let (answeredDoors, firstEntry) = (step.effects.doors.count, step.effects.entries.count)
    let mark = FirewallGate.Mark(step.effects)
    dispatch(input, &step)
    // Saves that have become due during a stall may be older than those of the next bridge.
    if case .fence = input { return }
    guards.advanceFirewall(&scene, &step)
    if step.wakesDoors || step.wakesMapServers || step.effects.entries.count > firstEntry {
      SaveDecisions.dropSuperseded(&scene, &step)
    }
    if step.wakesMapServers {
      settleMapServers(&step)
      guards.resumeLoads(&scene, &step)
    }
    if scene.backend.upstream.needsFlush { scene.flush(&step) }
    if step.wakesDoors || step.wakesMapServers || step.hasProvenSaves {
      scene.sessions.finishLogouts(&scene.backend, &step)
      guards.advanceEdits(&scene, &step)
    }
    if step.hasProvenSaves { hosts.retryCustomEntries(&guards, &scene, &step) }
    scene.guildStorages.advance(scene.sessions.unjudged, &scene.backend, &step)
    doorRequests.answerDoors(&scene.sessions, &scene.backend, &step)
    for answer in step.effects.doors[answeredDoors...] {
      guard case .route(let reign, _) = answer.verdict else { continue }
      guards.policy.noteRoute(of: answer.door, to: reign.host, sessions: scene.sessions, &step)
    }
    for case .player(let account, nil) in step.effects.entries[firstEntry...] { scene.relay.playerLeft(account: account, &step) }
    if scene.backend.upstream.needsFlush, let connection = scene.backend.upstream.link.connection {
      step.schedule(.flush, after: 0, token: connection)
    }
    for shard in step.leftShards { scene.sessions.unjudged.advanceMark(of: shard, in: scene.backend.shards, &step) }
    guards.askForRosters(scene, &step)
    guards.observe(since: mark, after: input, scene, &step)
  }

  private mutating func dispatch(_ input: MultiplexerInput, _ step: inout Step) {
    switch input {
    case .vacate, .nextDoor, .probeServers, .onlyBridge, .committed, .editWanted: break
    case .frame, .upstream, .leftSave, .door, .chosen, .firewall, .relay, .inherit: break
    default: step.wakesMapServers = true
    }
    switch input {
    case .active(let isActive): setActive(isActive, &step)
    case .stall(let span):
      scene.backend.upstream.link.excuseSilence(for: span, at: step.time)
      scene.backend.upstream.checks.postponeDeadlines(by: span)
      hosts.postponeParked(by: span, &step)
    case .start(let start): scene.relay.start = start
    case .ownerCutOff(let isCutOff): scene.relay.noteOwner(isCutOff: isCutOff, &step)
    case .fence: scene.backend.upstream.fence(&step)
    case .dialect(let dialect): self.dialect = dialect
    case .worldRules(let rules):
      scene.relay.adopt(rules, at: step.time)
      guards.policy.adopt(rules, shards: scene.backend.shards)
    case .world(let world): scene.backend.shards.adopt(world)
    case .host(let host, let trustClass): guards.policy.describe(host, trustClass: trustClass)
    case .owner(let shard, let reign): setOwner(of: shard, to: reign, &step)
    case .gone(let reign): mapServerGone(reign, &step)
    case .ending(let reign):
      guard isActive, owner(of: reign.shard) == reign else { return }
      let wait = scene.backend.shards[reign.shard].isGone ? settings.moveWait : settings.endingWait
      scene.backend.shards.update(reign.shard) { $0.ending = (reign, step.time &+ wait) }
    case .restore(let rows):
      scene.sessions.restore(rows, shards: &scene.backend.shards, &step)
      guards.policy.inherit(rows, sessions: scene.sessions, &step)
      guards.resume(&scene, &step)
    case .inherit(.holder(let character, let reign?, let entry)):
      scene.sessions.restoreHolder(of: character, reign, entry: entry, shards: &scene.backend.shards)
    case .inherit(.castle(let castle, let shard)): hosts.restore(castle: castle, conqueredIn: shard)
    case .inherit(.guildStorage(let guild, let shard?)): scene.guildStorages.restore(guild, heldBy: shard)
    case .inherit(.account(_, let record?)): guards.policy.restore(record)
    case .inherit(.mark(let shard, let mark)): scene.sessions.unjudged.restore(mark, of: shard)
    case .inherit(.carried(_, let message?)): scene.relay.restore(carried: message)
    case .inherit(.variable(let variable)): scene.relay.restore(variable)
    case .inherit(.finishedMail(let mail, let serial)): scene.backend.upstream.storedMail.restore(finished: mail, serial: serial)
    case .inherit(.acknowledgement(let taken, [], _)):
      scene.sessions.noteInheritance()
      scene.backend.shards.setHandled(taken.sequence, of: taken.reign)
    // The host may have missed it, and then resends all.
    case .inherit(.acknowledgement(let taken, let kept, _)): hosts.restore(writtenOf: taken.reign, taken.sequence, except: Set(kept))
    case .unverifiedAnswer(let number, let character): scene.backend.upstream.paid.noteUnverified(number, of: character)
    case .storedMail(let stamps):
      scene.backend.upstream.storedMail.noteRead(stamps, at: step.now.wall)
      if settings.isDatabaseReplicated { scene.backend.upstream.paid.takeUnsaved(of: nil) }
    case .restoreLogins(let known): doorRequests.restore(known, &scene.sessions, &step)
    case .chosen(let player, let map, let isExposed):
      scene.sessions.logins.choose(map, for: player)
      guards.policy.noteChoice(for: player, isExposed: isExposed)
    case .door(let door, let report):
      guard isActive else { return }
      guards.policy.receive(report, of: door, sessions: scene.sessions, &step)
      doorRequests.receive(report, of: door, &scene.sessions, &scene.backend, &step)
      if case .intent = report { hosts.retryParked(&guards, &scene, &step) }
    case .notArrived(let player): scene.sessions.allowLogin(after: player, &scene.backend, &step)
    case .doorsGone(let host): doorRequests.closeDoors(of: host, &scene.sessions, &scene.backend, &step)
    case .closeGame:
      scene.backend.upstream.isGameClosed = true
      doorRequests.refuseAllDoors(&scene.sessions, &step)
    case .openGame:
      scene.backend.upstream.isGameClosed = false
      guards.handle(input, &scene, &step)
    case .stopPhase(let phase): stop.advance(to: phase, guards, &scene, &step)
    case .announce(let text):
      step.send(to: scene.backend.servers.serving, upTo: 17 + text.count) { $0.announcementFrame(text) }
    case .doorLost(let door): doorRequests.giveUp(door, &scene.sessions, &scene.backend, &step)
    case .vacate(let door, let atOnce):
      doorRequests.vacate(door, atOnce: atOnce, &scene.sessions, scene.backend, &step)
    case .nextDoor(let door, let next):
      doorRequests.decide(door, next: next, &scene.sessions, &scene.backend, &step)
    case .upstreamOpened:
      // The attachment is back in its mail. A mark now could lose it, and without one its player could ask again.
      guard !scene.backend.hasUncommittedAttachment else { return charServer.reset(&guards, &scene, &step) }
      charServer.closeUpstream(&guards, &scene, &step)
      scene.backend.upstream.open(&step)
    case .upstream(let bytes): charServer.receiveUpstream(bytes, &hosts, &guards, &scene, &step)
    case .upstreamClosed: charServer.closeUpstream(&guards, &scene, &step)
    case .probeServers:
      guard isLinked, isActive else { return }
      charServer.probeServers(&step)
      scene.sessions.reviewClaims(scene.backend, &step)
      SaveKeeping.tick(guards.policy, &scene, &step)
      guards.resumeLoads(&scene, &step)
      hosts.retryCustomEntries(&guards, &scene, &step)
      guards.advanceEdits(only: .atCharacterSelect, &scene, &step)
    case .editWanted, .firewall, .stopMerging, .committed, .onlyBridge, .inherit: guards.handle(input, &scene, &step)
    case .keptSaves(let order): hosts.obey(order, &guards, &scene, &step)
    case .databaseMayHaveRestarted: scene.backend.upstream.link.doubtDatabaseConnections()
    case .upstreamAbandoned(let bytes): charServer.abandonUpstream(after: bytes, &hosts, &guards, &scene, &step)
    case .hostBegins(let host): scene.backend.shards.makeRoom(for: host)
    case .streamOpened(let id, let reign, let process, let door):
      openStream(Downstream(id: id, reign: reign, process: process, door: door), &step)
    case .streamExtended(let id, let isLogged):
      scene.backend.servers.noteLog(of: id, isLogged: isLogged, shards: &scene.backend.shards)
      step.wakesMapServers = true
    case .sync: scene.backend.upstream.sync(&step)
    case .relay(let message, let id):
      hosts.receive(message, from: id, until: step.time &+ ParkedFrames.patience, &guards, &scene, &step)
    case .frame(let bytes, let id, let epoch, let sequence):
      step.sequence = sequence
      hosts.receive(bytes, from: id, epoch: epoch, sequence: sequence, &guards, &scene, &step)
    case .leftSave(let bytes, let reign, let sequence):
      step.sequence = sequence
      hosts.recover(bytes, of: reign, sequence: sequence, &guards, &scene, &step)
    case .caughtUp(let reign):
      guard owner(of: reign.shard) == reign, !scene.backend.shards[reign.shard].isFull else { return }
      scene.backend.shards.update(reign.shard) { $0.isCaughtUp = true }
      step.leftShards.append(reign.shard)
      step.wakesDoors = true
    case .streamClosed(let id):
      guard scene.backend.servers[id] != nil else { return }
      scene.backend.servers.close(id, shards: &scene.backend.shards, &step)
      scene.announceUserCount(&step)
    case .deadline(let timer): fire(timer, &step)
    }
  }

  private mutating func fire(_ timer: Timer, _ step: inout Step) {
    guard let kind = MultiplexerTimer(rawValue: timer.kind) else { return }
    switch kind {
    case .door, .doorsKnown, .crossing, .doorAway, .doorChange:
      doorRequests.fire(kind, subject: timer.subject, &scene.sessions, &scene.backend, &step)
    case .lateLogouts: scene.sessions.advanceLateLogouts(&scene.backend, &step)
    case .parked: hosts.retryParked(&guards, &scene, &step)
    case .round: step.wakesMapServers = true
    case _ where timer.token != scene.backend.upstream.link.connection: break
    case .flush: scene.flush(&step)
    case .lastRead: step.schedule(.leftovers, after: UpstreamLink.lastReadTime, token: timer.token)
    case .keepalive, .proof, .leftovers:
      if !scene.backend.upstream.isAlive(after: kind, isActive: isActive, &step) {
        charServer.giveUpUpstream(.upstreamSilent, &guards, &scene, &step)
      }
    }
  }

  private mutating func setActive(_ active: Bool, _ step: inout Step) {
    guard active != isActive else { return }
    scene.backend.shards.isActive = active
    guard !active else {
      scene.sessions.activate(at: step.time)
      guards.paid.beginServing(&scene.backend, &step)
      if scene.backend.hasUncommittedAttachment { charServer.reset(&guards, &scene, &step) }
      // The char-server counts the players as the other bridge's until this one names them.
      return guards.resume(&scene, &step)
    }
    scene.sessions.stopServing()
    doorRequests = DoorRequests(settings: scene.settings)
    scene.guildStorages.stopServing(&step)
    let dropsAttachment: Bool = scene.backend.upstream.paid.escrowTicket != nil
    guards.stopServing(scene.backend)
    (scene.relay, stop) = (Relay(), GameStop())
    hosts.stopServing()
    scene.backend.cache.forgetAll()
    scene.backend.shards.forgetHandled()
    scene.backend.upstream.stopServing(&step)
    // Its write may be lost, and only a new link puts it back into its mail.
    if dropsAttachment, isLinked { charServer.reset(&guards, &scene, &step) }
  }

  private mutating func setOwner(of shard: ShardID, to reign: Reign?, _ step: inout Step) {
    step.wakesDoors = true
    let old = owner(of: shard)
    // A crossing can be answered before the next owner has caught up, and the mark stands still until then.
    if isActive, old != reign { scene.sessions.unjudged.advanceMark(of: shard, in: scene.backend.shards, &step) }
    guard scene.backend.shards.setOwner(of: shard, to: reign) else { return }
    if old?.host != reign?.host { guards.policy.ownerChanged(of: shard) }
    scene.backend.servers.followOwners(in: scene.backend.shards)
    if let old, old.host != reign?.host {
      scene.sessions.endPlayers(of: old, &scene.backend, &step)
    } else {
      scene.sessions.followOwner(of: shard, shards: scene.backend.shards, &step)
    }
  }

  private mutating func mapServerGone(_ reign: Reign, _ step: inout Step) {
    guard owner(of: reign.shard) == reign else { return }
    scene.backend.shards.update(reign.shard) { ($0.isGone, $0.unresent, $0.ending) = (true, nil, nil) }
    step.wakesDoors = true
    step.effects.closedStreams += scene.backend.servers.all.filter { $0.reign == reign && $0.phase >= .serving }.map(
      \.id)
    scene.sessions.endPlayers(of: reign, &scene.backend, &step)
  }

  private mutating func openStream(_ stream: Downstream, _ step: inout Step) {
    guard guards.policy.mayServe(stream.reign.shard, host: stream.reign.host) else {
      return hosts.refuseForClass(stream, &step)
    }
    guard let reign = scene.backend.servers.open(stream, shards: &scene.backend.shards, &step),
      scene.backend.shards.isCurrent(reign)
    else { return }
    // A host that has lost count goes on from the acknowledged sequence.
    scene.backend.upstream.acknowledge(reign, shards: scene.backend.shards, &step)
  }

  private mutating func settleMapServers(_ step: inout Step) {
    scene.backend.servers.settle(
      shards: &scene.backend.shards, upstream: scene.backend.upstream, quarantined: firewall.quarantined, &step
    ) { stream, joined, step in
      scene.guildStorages.askHost(of: stream, &step)
      scene.relay.admit(stream, joining: joined, trustClass: guards.policy.trustClass(of: stream.reign.host), &step)
    }
    for stream in scene.backend.servers.takeWithdrawn() { scene.chat.forget(stream, &step) }
    let joined = scene.relay.follow(scene.backend.servers, guards.policy, quarantined: firewall.quarantined, &step)
    PaidAnswers.serversJoin(joined, &scene, &step)
    scene.backend.upstream.link.announceMaps(of: scene.backend.shards, &step)
    guards.reviewRounds(&scene.backend, &step)
    scene.sessions.releaseHolders(scene.backend, &step)
  }
}
