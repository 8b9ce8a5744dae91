package import RathenaFirewall
import RathenaProtocol
package import Wire

/// Makes many map-servers look like one to a char-server, and lets through only what each may say.
///
/// A pure value: the same inputs give the same effects. It routes each input to its parts, which own their state.
package struct Multiplexer {
  package private(set) var counters: MultiplexerCounters = MultiplexerCounters()

  private(set) var parts: BridgeParts
  private var dialect: LinkDialect = .stock
  private var hosts: HostFrames = HostFrames()
  private var charServer: CharServerFrames = CharServerFrames()
  /// The bridge has stopped serving before a commit. An attachment that is restored afterwards may exist only on this host.
  private var hasPausedBeforeCommit: Bool = false
  private var isOnlyBridge: Bool = false

  package init(settings: MultiplexerSettings) { parts = BridgeParts(settings: settings) }

  package var settings: MultiplexerSettings { parts.settings }
  package var refusals: LastRefusals { hosts.lastRefusals }
  package var relay: RelaySight { parts.relay.sight(parts.backend.servers) }
  package var firewall: Firewall { parts.gate.firewall }
  /// Those for whom an answer with value waits.
  package var owedCharacters: [UInt32] { parts.answers.characters }
  /// Lists of guild-bound items that are on their way to a storage, of which the next bridge would know nothing.
  package var pendingItemReturns: Int {
    parts.guildStorages.pendingItemReturns + parts.backend.upstream.requests.count(of: .boundItems)
  }
  var outage: HomeServerOutage? { charServer.outage(isLinked: isLinked) }

  package func repeatedRefusals(at time: UInt64) -> [RepeatedRefusals.Entry] {
    hosts.repeatedRefusals.lasting(at: time, parts.backend.servers)
  }

  package func mayEdit(account: UInt32) -> Bool { parts.edits.isPermitted(for: account) }

  package func changedVariables(_ sweep: inout VariableSweep) -> [SharedVariable] {
    parts.relay.variables.advance(&sweep)
  }

  package var isAtWar: Bool { parts.relay.variables.shelf.singles.contains(where: \.isRunningWar) }

  /// Whether a mail's content may be neither in the database nor among the kept answers.
  func hasMailInFlight(in reigns: [Reign]) -> Bool {
    hosts.hasParkedMail || parts.attachments.contains { reigns.contains($0.reign) } || !parts.claims.isIdle
  }

  /// Whether the char-server's next bytes answer every open keepalive, so that it has read all before them.
  func areKeepalivesAnswered(by pieces: [[UInt8]]) -> Bool {
    let unanswered: Int = parts.backend.upstream.requests.count(of: .keepalive)
    return unanswered > 0 && charServer.countKeepaliveAnswers(in: pieces, dialect: dialect) >= unanswered
  }

  func isFenceOverdue(on connection: UInt32, at time: UInt64) -> Bool {
    parts.backend.upstream.link.connection == connection && parts.backend.upstream.link.isLastAnswerOverdue(at: time)
  }

  package mutating func handle(_ input: MultiplexerInput, now: Now, into effects: inout MultiplexerEffects) {
    let (answeredDoors, changedRows) = (effects.doors.count, effects.presence.count)
    var step = Step(now: now, dialect: dialect, counters: counters, effects: consume effects)
    let mark = FirewallGate.Mark(step.effects)
    dispatch(input, &step)
    parts.gate.advance(&parts.sessions, &parts.backend, &step)
    if step.wakesDoors || step.wakesMapServers || step.effects.presence.count > changedRows {
      SaveDecisions.dropSuperseded(&parts, &step)
    }
    if step.wakesMapServers {
      settleMapServers(&step)
      SaveKeeping.resumeLoads(&parts, &step)
    }
    if parts.backend.upstream.needsFlush { parts.flush(&step) }
    if step.wakesDoors || step.wakesMapServers || step.hasProvenSaves {
      parts.sessions.finishLogouts(&parts.backend, &step)
      parts.advanceEdits(&step)
    }
    if step.hasProvenSaves { hosts.retryCustomEntries(&parts, &step) }
    parts.guildStorages.advance(parts.sessions.unjudged, &parts.backend, &step)
    parts.doorRequests.answerDoors(&parts.sessions, &parts.backend, &step)
    for answer in step.effects.doors[answeredDoors...] {
      guard case .route(let reign, _) = answer.verdict else { continue }
      parts.policy.noteRoute(of: answer.door, to: reign.host, sessions: parts.sessions, &step)
    }
    for index in changedRows..<step.effects.presence.count {
      if case .removed(let account) = step.effects.presence[index] { parts.relay.playerLeft(account: account, &step) }
    }
    if parts.backend.upstream.needsFlush, let connection = parts.backend.upstream.link.connection {
      step.schedule(.flush, after: 0, token: connection)
    }
    for shard in step.leftShards { parts.sessions.unjudged.advanceMark(of: shard, in: parts.backend.shards, &step) }
    parts.askForRosters(&step)
    parts.gate.observe(since: mark, after: input, parts.sessions, parts.backend, &step)
    counters = step.counters
    effects = step.effects
  }

  private mutating func dispatch(_ input: MultiplexerInput, _ step: inout Step) {
    switch input {
    case .vacate, .nextDoor, .probeServers, .onlyBridge, .committed, .editWanted, .restoreFinishedMail: break
    case .frame, .upstream, .leftSave, .door, .chosen, .firewall, .relay, .restoreVariable, .restoreAnswer: break
    default: step.wakesMapServers = true
    }
    switch input {
    case .active(let isActive): setActive(isActive, &step)
    case .stall(let span):
      parts.backend.upstream.link.excuseSilence(for: span, at: step.time)
      parts.backend.upstream.checks.postponeDeadlines(by: span)
      hosts.postponeParked(by: span, &step)
    case .fence: parts.backend.upstream.fence(&step)
    case .dialect(let dialect): self.dialect = dialect
    case .worldRules(let rules):
      parts.relay.adopt(rules, at: step.time)
      parts.policy.adopt(rules, shards: parts.backend.shards)
    case .world(let world): parts.backend.shards.adopt(world)
    case .host(let host, let trust): parts.policy.describe(host, as: trust)
    case .owner(let shard, let reign): setOwner(of: shard, to: reign, &step)
    case .gone(let reign): mapServerGone(reign, &step)
    case .ending(let reign):
      guard isActive, owner(of: reign.shard) == reign else { return }
      let wait = parts.backend.shards[reign.shard].isGone ? settings.moveWait : settings.endingWait
      parts.backend.shards.update(reign.shard) { $0.ending = (reign, step.time &+ wait) }
    case .restore(let rows):
      parts.sessions.restore(rows, shards: &parts.backend.shards, &step)
      parts.policy.inherit(rows, sessions: parts.sessions, &step)
      parts.announceUsers(&step)
    case .restoreHolder(let character, let reign):
      parts.sessions.restoreHolder(of: character, reign, shards: &parts.backend.shards)
    case .restoreCastle(let castle, let shard): hosts.restore(castle: castle, conqueredIn: shard)
    case .restoreGuildStorage(let guild, let shard): parts.guildStorages.restore(guild, heldBy: shard)
    case .restoreAccount(let record): parts.policy.restore(record)
    case .restoreLogins(let known): parts.doorRequests.restore(known, &parts.sessions, &step)
    case .handled(let reign, let sequence):
      parts.sessions.noteInheritance()
      parts.backend.shards.setHandled(sequence, of: reign)
    case .written(let reign, let sequence, let targets): hosts.restore(writtenOf: reign, sequence, except: targets)
    case .chosen(let player, let map, let isExposed):
      parts.sessions.choose(map, for: player)
      parts.policy.noteChoice(for: player, isExposed: isExposed)
    case .door(let door, let report):
      guard isActive else { return }
      parts.policy.receive(report, of: door, sessions: parts.sessions, &step)
      parts.doorRequests.receive(report, of: door, &parts.sessions, &parts.backend, &step)
      if case .intent = report { hosts.retryParked(&parts, &step) }
    case .doorsGone(let host): parts.doorRequests.closeDoors(of: host, &parts.sessions, &parts.backend, &step)
    case .closeGame:
      parts.backend.upstream.isGameClosed = true
      parts.doorRequests.refuseAllDoors(&parts.sessions, &step)
    case .doorLost(let door): parts.doorRequests.giveUp(door, &parts.sessions, &parts.backend, &step)
    case .vacate(let door, let atOnce):
      parts.doorRequests.vacate(door, atOnce: atOnce, &parts.sessions, parts.backend, &step)
    case .nextDoor(let door, let next):
      parts.doorRequests.decide(door, next: next, &parts.sessions, &parts.backend, &step)
    case .upstreamOpened:
      // The attachment is back in its mail. A mark now could lose it, and without one its player could ask again.
      guard !parts.hasUncommittedAttachment else { return charServer.reset(&parts, &step) }
      charServer.closeUpstream(&parts, &step)
      parts.backend.upstream.open(&step)
    case .upstream(let bytes): charServer.receiveUpstream(bytes, &hosts, &parts, &step)
    case .upstreamClosed: charServer.closeUpstream(&parts, &step)
    case .probeServers:
      guard isLinked, isActive else { return }
      charServer.probeServers(&step)
      SaveKeeping.tick(&parts, &step)
      hosts.retryCustomEntries(&parts, &step)
      parts.advanceEdits(only: .atCharacterSelect, &step)
    case .editWanted(let account):
      parts.edits.askPermission(for: account, &step)
      parts.advanceEdits(only: .atCharacterSelect, &step)
    case .keptSaves(let order): SaveDecisions.obey(order, &hosts, &parts, &step)
    case .databaseMayHaveRestarted: parts.backend.upstream.link.doubtDatabaseConnections()
    case .storedMail(let stamps):
      parts.backend.upstream.storedMail.noteRead(stamps, at: step.now.wall)
      if settings.isDatabaseReplicated { parts.attachments = UnsavedAttachments() }
    case .upstreamAbandoned(let bytes): charServer.abandonUpstream(after: bytes, &hosts, &parts, &step)
    case .hostBegins(let host): parts.backend.shards.makeRoom(for: host)
    case .streamOpened(let id, let reign, let process, let door):
      openStream(Downstream(id: id, reign: reign, process: process, door: door), &step)
    case .streamExtended(let id, let isLogged, let hasRelay, let allowsMerging):
      parts.backend.servers.noteExtension(
        of: id, isLogged: isLogged, hasRelay: hasRelay, allowsMerging: allowsMerging, shards: &parts.backend.shards)
    case .stopMerging:
      parts.isStopping = true
      parts.edits.forgetBoundItems()
    case .sync: parts.backend.upstream.sync(&step)
    case .relay(let message, let id): parts.receive(message, from: id, until: step.time &+ ParkedFrames.patience, &step)
    case .restoreMark(let shard, let mark): parts.sessions.unjudged.restore(mark, of: shard)
    case .restoreCreationMark(let shard, let mark): parts.creations.restore(mark, of: shard)
    case .unverifiedAnswer(let number, let character): parts.answers.noteUnverified(number, of: character)
    case .onlyBridge(let isOnly):
      isOnlyBridge = isOnly
      parts.claims.isExclusive = isOnly || settings.isDatabaseReplicated
    case .committed(let ticket):
      parts.backend.tickets.noteCommit(through: ticket)
      AnswerDelivery.releaseAttachments(&parts, &step)
      parts.advanceEdits(&step)
      AnswerDelivery.releaseRefunds(&parts, &step)
      parts.claims.advance(&parts.answers, &parts.backend, &step)
    case .restoreAnswer(let answer):
      parts.claims.restore(answer)
      parts.answers.restore(answer)
      answer.frame.asFrame(.toMapServer) {
        parts.backend.upstream.storedMail.note(answer: $0, &step)
      }
    case .restoreFinishedMail(let mail, let serial):
      parts.backend.upstream.storedMail.restore(finished: mail, serial: serial)
    case .restoreVariable(let variable): parts.relay.restore(variable)
    case .frame(let bytes, let id, let epoch, let sequence):
      step.sequence = sequence
      hosts.receive(bytes, from: id, epoch: epoch, sequence: sequence, &parts, &step)
    case .leftSave(let bytes, let reign, let sequence, let mayCheckMail):
      step.sequence = sequence
      hosts.recover(bytes, of: reign, sequence: sequence, mayCheckMail: mayCheckMail, &parts, &step)
    case .caughtUp(let reign):
      guard owner(of: reign.shard) == reign, !parts.backend.shards[reign.shard].isFull else { return }
      parts.backend.shards.update(reign.shard) { $0.isCaughtUp = true }
      step.leftShards.append(reign.shard)
      step.wakesDoors = true
    case .streamClosed(let id):
      guard parts.backend.servers[id] != nil else { return }
      parts.backend.servers.close(id, shards: &parts.backend.shards, &step)
      parts.announceUserCount(&step)
    case .firewall(let input): parts.gate.obey(input, &parts.sessions, &parts.backend, &step)
    case .deadline(let timer): fire(timer, &step)
    }
  }

  private mutating func fire(_ timer: Timer, _ step: inout Step) {
    guard let kind = MultiplexerTimer(rawValue: timer.kind) else { return }
    switch kind {
    case .door, .doorsKnown, .crossing, .doorAway, .doorChange:
      parts.doorRequests.fire(kind, subject: timer.subject, &parts.sessions, &parts.backend, &step)
    case .parked: hosts.retryParked(&parts, &step)
    case .round: step.wakesMapServers = true
    case _ where timer.token != parts.backend.upstream.link.connection: break
    case .flush: parts.flush(&step)
    case .lastRead: step.schedule(.leftovers, after: UpstreamLink.lastReadTime, token: timer.token)
    case .keepalive, .proof, .leftovers:
      if !parts.backend.upstream.isAlive(after: kind, isActive: isActive, &step) {
        charServer.giveUpUpstream(.upstreamSilent, &parts, &step)
      }
    }
  }

  private mutating func setActive(_ active: Bool, _ step: inout Step) {
    guard active != isActive else { return }
    parts.backend.shards.isActive = active
    // Under another bridge, a character can marry or make friends again, which a repetition would undo.
    if !isOnlyBridge { parts.edits.forgetEndedRelations() }
    guard !active else {
      parts.sessions.activate(at: step.time)
      if hasPausedBeforeCommit { AnswerDelivery.holdRestoredAttachments(&parts, &step) }
      if parts.hasUncommittedAttachment { charServer.reset(&parts, &step) }
      // The char-server counts the players as the other bridge's until this one names them.
      return parts.announceUsers(&step)
    }
    parts.sessions.stopServing()
    parts.doorRequests = DoorRequests(settings: parts.settings)
    parts.guildStorages.stopServing(&step)
    parts.attachments = UnsavedAttachments()
    let dropsAttachment: Bool = parts.answers.hasHeld
    hasPausedBeforeCommit = parts.hasUncommittedAttachment
    parts.answers = KeptAnswers()
    parts.edits.stopServing()
    AnswerDelivery.recordRefunds(&parts, &step)
    parts.creations.stopServing()
    parts.claims.stopServing()
    parts.postponedLoads = PostponedLoads()
    parts.relay = Relay()
    hosts.stopServing()
    parts.policy.forgetPlayers()
    parts.backend.cache.forgetAll()
    parts.backend.shards.forgetHandled()
    parts.backend.upstream.stopServing(&step)
    // Its write may be lost, and only a new link puts it back into its mail.
    if dropsAttachment, isLinked { charServer.reset(&parts, &step) }
  }

  private mutating func setOwner(of shard: ShardID, to reign: Reign?, _ step: inout Step) {
    step.wakesDoors = true
    let old = owner(of: shard)
    // A crossing can be answered before the next owner has caught up, and the mark stands still until then.
    if isActive, old != reign { parts.sessions.unjudged.advanceMark(of: shard, in: parts.backend.shards, &step) }
    guard parts.backend.shards.setOwner(of: shard, to: reign) else { return }
    if old?.host != reign?.host { parts.policy.ownerChanged(of: shard) }
    parts.backend.servers.followOwners(in: parts.backend.shards)
    if let old, old.host != reign?.host {
      parts.sessions.endPlayers(of: old, &parts.backend, &step)
    } else {
      parts.sessions.followOwner(of: shard, shards: parts.backend.shards, &step)
    }
  }

  private mutating func mapServerGone(_ reign: Reign, _ step: inout Step) {
    guard owner(of: reign.shard) == reign else { return }
    parts.backend.shards.update(reign.shard) { ($0.isGone, $0.unresent, $0.ending) = (true, nil, nil) }
    step.wakesDoors = true
    step.effects.closedStreams += parts.backend.servers.all.filter { $0.reign == reign && $0.phase >= .serving }.map(
      \.id)
    parts.sessions.endPlayers(of: reign, &parts.backend, &step)
  }

  private mutating func openStream(_ stream: Downstream, _ step: inout Step) {
    guard parts.policy.mayServe(stream.reign.shard, host: stream.reign.host) else {
      return hosts.refuseForClass(stream, &step)
    }
    guard let reign = parts.backend.servers.open(stream, shards: &parts.backend.shards, &step),
      parts.backend.shards.isCurrent(reign)
    else { return }
    // A host that has lost count goes on from the acknowledged sequence.
    parts.backend.upstream.acknowledge(reign, shards: parts.backend.shards, &step)
  }

  private mutating func settleMapServers(_ step: inout Step) {
    parts.backend.servers.settle(
      shards: &parts.backend.shards, upstream: parts.backend.upstream, quarantined: firewall.quarantined, &step
    ) { stream, step in
      parts.guildStorages.askHost(of: stream, &step)
      parts.relay.admit(stream, trustClass: parts.policy.trust(in: stream.reign.host).trustClass, &step)
    }
    for stream in parts.backend.servers.takeWithdrawn() { parts.chat.forget(stream, &step) }
    let joined = parts.relay.follow(parts.backend.servers, parts.policy, quarantined: firewall.quarantined, &step)
    AnswerDelivery.serversJoin(joined, &parts, &step)
    parts.backend.upstream.link.announceMaps(of: parts.backend.shards, &step)
    parts.reviewRounds(&step)
    parts.sessions.releaseHolders(parts.backend, &step)
  }
}
