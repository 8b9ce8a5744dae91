package import RathenaFirewall
import RathenaProtocol
package import Wire

/// Makes many map-servers look like one to a char-server, and lets through only what each may say.
///
/// A pure value: the same inputs give the same effects. It routes each input to its parts, which own their state.
package struct Multiplexer {
  package let settings: MultiplexerSettings
  package private(set) var counters: MultiplexerCounters = MultiplexerCounters()
  package private(set) var refusals: LastRefusals = LastRefusals()

  private(set) var backend: Backend
  private(set) var sessions: Sessions
  private(set) var policy: Policy
  private var dialect: LinkDialect = .stock
  private var cutter: FrameCutter = FrameCutter(table: .toMapServer)
  private var parked: ParkedFrames = ParkedFrames()
  private var chat: Chat = Chat()
  private var guildStorages: GuildStorages = GuildStorages()
  private var castles: Castles = Castles()
  private var gate: FirewallGate = FirewallGate()

  package init(settings: MultiplexerSettings) {
    self.settings = settings
    backend = Backend(servers: MapServers(settings: settings), upstream: Upstream(settings: settings))
    sessions = Sessions(settings: settings)
    policy = Policy(settings: settings.policy)
  }

  package var firewall: Firewall { gate.firewall }

  private var scene: Scene { Scene(sessions: sessions, backend: backend, guildStorages: guildStorages) }

  package mutating func handle(_ input: MultiplexerInput, now: Now, into effects: inout MultiplexerEffects) {
    let answeredDoors = effects.doors.count
    var step = Step(now: now, dialect: dialect, counters: counters, effects: consume effects)
    let mark = FirewallGate.Mark(step.effects)
    dispatch(input, &step)
    gate.advance(&sessions, &backend, &step)
    if step.wakesMapServers { settleMapServers(&step) }
    sessions.answerDoors(&backend, &step)
    for answer in step.effects.doors[answeredDoors...] {
      guard case .route(let reign, _) = answer.verdict else { continue }
      policy.noteRoute(of: answer.door, to: reign.host, sessions: sessions, &step)
    }
    askForRosters(&step)
    gate.observe(since: mark, after: input, sessions, backend, &step)
    counters = step.counters
    effects = step.effects
  }

  private mutating func dispatch(_ input: MultiplexerInput, _ step: inout Step) {
    switch input {
    case .frame, .upstream, .leftSave, .door, .chosen, .firewall: break
    default: step.wakesMapServers = true
    }
    switch input {
    case .active(let isActive): setActive(isActive, &step)
    case .dialect(let dialect): self.dialect = dialect
    case .worldRules(let rules): policy.adopt(rules, shards: backend.shards)
    case .world(let world): backend.shards.adopt(world)
    case .host(let host, let trust): policy.describe(host, as: trust)
    case .owner(let shard, let reign): setOwner(of: shard, to: reign, &step)
    case .gone(let reign): mapServerGone(reign, &step)
    case .ending(let reign):
      guard isActive, owner(of: reign.shard) == reign else { return }
      let wait = backend.shards[reign.shard].isGone ? settings.moveWait : settings.endingWait
      backend.shards.update(reign.shard) { $0.ending = (reign, step.time &+ wait) }
    case .restore(let rows):
      sessions.restore(rows, shards: &backend.shards, &step)
      policy.inherit(rows, sessions: sessions, &step)
      announceUsers(&step)
    case .restoreHolder(let character, let reign): sessions.restoreHolder(of: character, reign)
    case .restoreCastle(let castle, let shard): castles.restore(castle, conqueredIn: shard)
    case .restoreGuildStorage(let guild, let shard): guildStorages.restore(guild, heldBy: shard)
    case .restoreAccount(let record): policy.restore(record)
    case .restoreLogins(let known): sessions.restore(known, &step)
    case .handled(let reign, let sequence):
      sessions.noteInheritance()
      backend.shards.setHandled(sequence, of: reign)
    case .chosen(let player, let map, let isExposed):
      sessions.choose(map, for: player)
      policy.noteChoice(for: player, isExposed: isExposed)
    case .door(let door, let report):
      guard isActive else { return }
      policy.receive(report, of: door, sessions: sessions, &step)
      sessions.receive(report, of: door, &backend, &step)
      if case .intent = report { retryParked(&step) }
    case .doorsGone(let host): sessions.closeDoors(of: host, &backend, &step)
    case .upstreamOpened:
      closeUpstream(&step)
      backend.upstream.open(&step)
    case .upstream(let bytes): receiveUpstream(bytes, &step)
    case .upstreamClosed: closeUpstream(&step)
    case .hostBegins(let host): backend.shards.makeRoom(for: host)
    case .streamOpened(let id, let reign, let process, let door):
      openStream(Downstream(id: id, reign: reign, process: process, door: door), &step)
    case .frame(let bytes, let id, let epoch, let sequence):
      receive(bytes, from: id, epoch: epoch, sequence: sequence, &step)
    case .leftSave(let bytes, let reign, let sequence): recover(bytes, of: reign, sequence: sequence, &step)
    case .caughtUp(let reign):
      guard owner(of: reign.shard) == reign, !backend.shards[reign.shard].isFull else { return }
      backend.shards.update(reign.shard) { $0.isCaughtUp = true }
      step.wakesDoors = true
    case .streamClosed(let id):
      guard backend.servers[id] != nil else { return }
      backend.servers.close(id, shards: &backend.shards, &step)
      announceUserCount(&step)
    case .firewall(let input): gate.obey(input, &sessions, &backend, &step)
    case .deadline(let timer): fire(timer, &step)
    }
  }

  private mutating func fire(_ timer: Timer, _ step: inout Step) {
    guard let kind = MultiplexerTimer(rawValue: timer.kind) else { return }
    switch kind {
    case .door, .doorsKnown, .crossing, .doorAway: sessions.fire(kind, subject: timer.subject, &backend, &step)
    case .parked: retryParked(&step)
    case _ where timer.token != backend.upstream.connection: break
    case .flush: flush(&step)
    case .keepalive, .proof, .leftovers:
      if !backend.upstream.isAlive(after: kind, isActive: isActive, &step) { giveUpUpstream(.upstreamSilent, &step) }
    }
  }

  // MARK: Bridge and shards

  private mutating func setActive(_ active: Bool, _ step: inout Step) {
    guard active != isActive else { return }
    backend.shards.isActive = active
    guard !active else {
      sessions.activate(at: step.time)
      // The char-server counts the players as the other bridge's until this one names them.
      return announceUsers(&step)
    }
    (sessions, parked) = (Sessions(settings: settings), ParkedFrames())
    (guildStorages, castles) = (GuildStorages(), Castles())
    policy.forgetPlayers()
    backend.cache.forgetAll()
    backend.shards.forgetHandled()
    backend.upstream.stopServing(&step)
  }

  private mutating func setOwner(of shard: ShardID, to reign: Reign?, _ step: inout Step) {
    step.wakesDoors = true
    let old = owner(of: shard)
    guard backend.shards.setOwner(of: shard, to: reign) else { return }
    if old?.host != reign?.host { policy.ownerChanged(of: shard) }
    backend.servers.followOwners(in: backend.shards)
    if let old, old.host != reign?.host {
      sessions.endPlayers(of: old, &backend, &step)
    } else {
      sessions.followOwner(of: shard, shards: backend.shards, &step)
    }
  }

  private mutating func mapServerGone(_ reign: Reign, _ step: inout Step) {
    guard owner(of: reign.shard) == reign else { return }
    backend.shards.change(reign.shard) { ($0.isGone, $0.awaitsResending, $0.ending) = (true, false, nil) }
    step.wakesDoors = true
    step.effects.closedStreams += backend.servers.all.filter { $0.reign == reign && $0.phase >= .serving }.map(\.id)
    sessions.endPlayers(of: reign, &backend, &step)
  }

  private mutating func openStream(_ stream: Downstream, _ step: inout Step) {
    guard policy.mayServe(stream.reign.shard, host: stream.reign.host) else {
      step.effects.closedStreams.append(stream.id)
      return count(.unauthorised(.trustClass), command: Command.login, of: stream.reign, from: stream.id, &step)
    }
    guard let reign = backend.servers.open(stream, shards: &backend.shards, &step), backend.shards.isCurrent(reign)
    else { return }
    // A host that has lost count goes on from the acknowledged sequence.
    backend.upstream.acknowledge(reign, shards: backend.shards, &step)
  }

  private mutating func settleMapServers(_ step: inout Step) {
    backend.servers.settle(shards: &backend.shards, upstream: backend.upstream, &step) { stream, step in
      guildStorages.askHost(of: stream, &step)
    }
    for stream in backend.servers.takeWithdrawn() { chat.forget(stream, &step) }
    backend.upstream.announceMaps(of: backend.shards, &step)
    sessions.releaseHolders(shards: backend.shards, &step)
  }

  // MARK: Frames of map-servers

  private mutating func receive(
    _ bytes: UnsafeRawBufferPointer, from id: StreamID, epoch: Epoch, sequence: UInt64, _ step: inout Step
  ) {
    guard let stream = backend.servers[id] else {
      step.counters.framesWithoutStream &+= 1
      return
    }
    let (reign, shard) = (stream.reign, stream.reign.shard)
    // A frame that the char-server cannot cut would cost every shard the link.
    guard let frame = try? Frame(bytes, table: dialect.toCharServer) else {
      return count(.malformed, command: Command.of(bytes), of: reign, from: id, &step)
    }
    if sequence == 0, Command.isNumbered(frame.command) { return refuse(frame, from: stream, .malformed, &step) }
    // Only the owner's frames are counted: others would have their sequence taken for the owner's.
    let isCounted = sequence > 0 && isInReign(stream, epoch)
    if isCounted, !isDue(sequence, of: reign, &step) { return }
    if let refusal = process(frame, from: stream, epoch: epoch, until: step.time &+ ParkedFrames.patience, &step) {
      if refusal == .noRoom, isCounted { return leaveOut(shard, &step) }
      refuse(frame, from: stream, refusal, &step)
    } else if frame.command == Command.userList, sequence > 0, let users = try? UserListFrame(frame).players {
      sessions.endPlayers(missingIn: users, of: reign, &backend, &step)
    }
    guard isCounted else { return }
    if !SaveKind.isKept(frame.command) { sessions.noteResent(shard, shards: &backend.shards, &step) }
    backend.shards.setHandled(sequence, of: reign)
    backend.upstream.acknowledge(reign, shards: backend.shards, &step)
  }

  /// Handles a save that an owner had received before it ended, handed in by the shard's present owner.
  private mutating func recover(_ bytes: UnsafeRawBufferPointer, of reign: Reign, sequence: UInt64, _ step: inout Step)
  {
    let handled = backend.shards.handled(of: reign)
    guard isActive, handled != .unheardOf else {
      step.counters.leftSavesEarly &+= 1
      return
    }
    guard isDue(sequence, of: reign, &step) else { return }
    let sender = Sender(reign: reign, host: owner(of: reign.shard)?.host ?? reign.host, stream: nil)
    let frame = (try? Frame(bytes, table: .toCharServer)).flatMap { SaveKind.isKept($0.command) ? $0 : nil }
    var refusal: FrameRefusal? = .malformed
    if let frame { refusal = handled == .forgotten ? .staleReign : authorise(frame, from: sender, &step) }
    if refusal == .noRoom { return leaveOut(reign.shard, &step) }
    if let refusal {
      step.counters.leftSavesRefused &+= 1
      step.report(.leftSaveRefused(reign, refusal, sequence: sequence))
      count(refusal, command: Command.of(bytes), of: reign, from: nil, &step)
      if let frame { journal(frame, of: reign, from: nil, refusal, &step) }
    } else {
      step.counters.leftSavesPassed &+= 1
    }
    // Nothing is known of a forgotten reign, but its host is to forget the save too.
    guard handled != .forgotten else {
      return step.effects.taken.append(MultiplexerEffects.Taken(reign: reign, sequence: sequence))
    }
    backend.shards.setHandled(sequence, of: reign)
    backend.upstream.acknowledge(reign, shards: backend.shards, &step)
  }

  private func isInReign(_ stream: Downstream, _ epoch: Epoch) -> Bool {
    stream.reign.epoch == epoch && backend.shards.isCurrent(stream.reign) && stream.phase != .fenced
  }

  /// False for a frame that has been handled before, and for those behind one that had no room.
  private func isDue(_ sequence: UInt64, of reign: Reign, _ step: inout Step) -> Bool {
    if case .through(let handled) = backend.shards.handled(of: reign), sequence <= handled {
      step.counters.repeated &+= 1
      backend.upstream.acknowledge(reign, shards: backend.shards, &step)
      return false
    }
    let isFull = backend.shards[reign.shard].isFull
    if isFull { step.counters.noRoom &+= 1 }
    return !isFull
  }

  /// The host keeps a frame that had no room, and hands it in again with all that came after it.
  private mutating func leaveOut(_ shard: ShardID, _ step: inout Step) {
    step.counters.noRoom &+= 1
    backend.shards.update(shard) { $0.isFull = true }
  }

  /// - Parameter deadline: until when the frame may wait for its evidence.
  private mutating func process(
    _ frame: Frame, from stream: Downstream, epoch: Epoch, until deadline: UInt64, _ step: inout Step
  ) -> FrameRefusal? {
    let isHandshake = try? backend.servers.receiveHandshake(
      frame, from: stream, shards: backend.shards, isCharServerAway: !isLinked, &step)
    guard isHandshake == false else { return isHandshake == nil ? .malformed : nil }
    // A warm standby asks for clans before it is let in, and for castles at a host of an older release.
    let isPreparing =
      (stream.phase == .loggedIn || stream.phase == .listed)
      && (frame.command == Command.askClans || frame.command == Command.askCastles)
    guard isPreparing || isInReign(stream, epoch) || settings.breaks(.nobodyFenced) else { return .staleReign }
    guard isPreparing || stream.phase == .serving else { return .notServing }
    if frame.command == Command.changeServer, let account = try? frame.subject().account {
      sessions.takeBack(account, to: stream.reign, backend, &step)
    }
    let sender = Sender(reign: stream.reign, host: stream.reign.host, stream: stream.id)
    return authorise(frame, from: sender, until: deadline, &step)
  }

  private mutating func authorise(
    _ frame: Frame, from sender: Sender, until deadline: UInt64 = 0, _ step: inout Step
  ) -> FrameRefusal? {
    let verdict = try? policy.authorise(frame, from: sender, in: scene, &step)
    switch verdict {
    case nil: return .malformed
    case .refuse(let refusal): return refusal
    case .pass: return carryOut(frame, from: sender, &step)
    case .passCorrected(let bytes, let denial):
      count(.unauthorised(denial), command: frame.command, of: sender.reign, from: sender.stream, &step)
      return bytes.asFrame(dialect.toCharServer) { carryOut($0, from: sender, &step) } ?? .malformed
    case .wait(_, needsCharServer: true) where !isLinked:
      step.counters.droppedAway &+= 1
      if let stream = sender.stream { refund(frame, to: stream, &step) }
    case .wait(let denial, _):
      guard step.time < deadline, let stream = sender.stream,
        parked.park(frame, from: stream, epoch: sender.reign.epoch, until: deadline)
      else { return .unauthorised(denial) }
      if deadline == step.time &+ ParkedFrames.patience { step.schedule(.parked, after: ParkedFrames.patience) }
    case .drop: step.counters.droppedUnneeded &+= 1
    }
    return nil
  }

  private mutating func retryParked(_ step: inout Step) {
    for entry in parked.takeAll() {
      guard let stream = backend.servers[entry.stream] else { continue }
      entry.frame.asFrame(dialect.toCharServer) { frame in
        if let refusal = process(frame, from: stream, epoch: entry.epoch, until: entry.deadline, &step) {
          refuse(frame, from: stream, refusal, &step)
        }
      }
    }
  }

  /// Acts on an authorised frame.
  private mutating func carryOut(_ frame: Frame, from sender: Sender, _ step: inout Step) -> FrameRefusal? {
    do throws(WireError) {
      switch frame.command {
      case Command.saveCharacter: return try save(frame, from: sender, &step)
      case Command.saveGuildStorage:
        guard guildStorages.accepts(frame, from: sender.reign.shard, &step) else { return .notHere }
      case Command.saveCastle:
        guard try castles.accepts(frame, from: sender.reign.shard, &step) else { return .notHere }
      default:
        guard let stream = sender.stream.flatMap({ backend.servers[$0] }), !SaveKind.isKept(frame.command) else {
          break
        }
        return try carryOut(request: frame, from: stream, &step)
      }
    } catch {
      return .malformed
    }
    return take(frame, stream: sender.stream, reign: sender.reign, &step)
  }

  private mutating func carryOut(request frame: Frame, from stream: Downstream, _ step: inout Step) throws(WireError)
    -> FrameRefusal?
  {
    if !isLinked, try answerFromCache(frame, from: stream, &step) { return nil }
    let isVolunteer = policy.isVolunteer(stream.reign.host)
    switch frame.command {
    case Command.userCount:
      let limit = isVolunteer ? presence.all.count { $0.reign == stream.reign } : .max
      backend.servers.setUsers(min(try frame.u16(at: 2), UInt16(clamping: limit)), of: stream.id)
      announceUserCount(&step)
    case Command.userList:
      sessions.receive(users: try UserListFrame(frame).players, from: stream, mayAdopt: !isVolunteer, &backend, &step)
    case Command.allOffline: sessions.setAllOffline(at: stream.reign, &backend, &step)
    case Command.authRequest: return try enter(frame, at: stream, &step)
    case Command.askGuildStorage: return try openGuildStorage(frame, at: stream, &step)
    case Command.changeServer, Command.backToCharSelect:
      return try withStatedLogin(frame, isVolunteer: isVolunteer).asFrame(dialect.toCharServer) {
        take($0, stream: stream.id, reign: stream.reign, &step)
      } ?? .malformed
    case Command.characterOffline:
      let ids = try frame.subject()
      if let refusal = take(frame, stream: stream.id, reign: stream.reign, &step) { return refusal }
      if let account = ids.account, presence.isHere(ids, at: stream.reign) { sessions.left(account, &backend, &step) }
    default:
      let isForCharServer = try chat.receive(frame, from: stream.id, &step) { [policy, scene] command in
        guard case .everyone(let audience) = FrameCatalogue.route(of: command) else { return [] }
        return policy.readers(of: frame, audience, in: scene)
      }
      if isForCharServer { return take(frame, stream: stream.id, reign: stream.reign, &step) }
    }
    return nil
  }

  /// Sends a frame to the char-server, or keeps it for later. `stream` is nil for a recovered save.
  private mutating func take(_ frame: Frame, stream: StreamID?, reign: Reign, _ step: inout Step) -> FrameRefusal? {
    switch gate.inspect(frame, from: stream, in: reign, policy, backend.shards, &step) {
    case .pass: return submit(frame, stream: stream, reign: reign, &step)
    case .replace(let bytes):
      return bytes.asFrame(.toCharServer) { submit($0, stream: stream, reign: reign, &step) } ?? .malformed
    case .refund: if let stream { refund(frame, to: stream, &step) }
    case .withhold: break
    case .noRoom: return .noRoom
    case nil: return .malformed
    }
    return nil
  }

  private mutating func submit(_ frame: Frame, stream: StreamID?, reign: Reign, _ step: inout Step) -> FrameRefusal? {
    if SaveKind.isKept(frame.command), let character = try? frame.subject().character {
      sessions.noteHolder(of: character, reign, &step)
      backend.cache.learn(save: frame, layout: dialect.character)
    }
    return backend.upstream.submit(frame, stream: stream, reign: reign, shards: backend.shards, &step) ? nil : .noRoom
  }

  private mutating func save(_ frame: Frame, from sender: Sender, _ step: inout Step) throws(WireError) -> FrameRefusal?
  {
    let save = try SaveFrame(frame)
    if sender.stream == nil, !save.isFinal, presence.row(of: PlayerIDs(save.player)) == nil {
      // The char-server surely writes the save of an offline character only when it is a final one.
      var bytes = [UInt8](frame.bytes)
      bytes[SaveFrame.finalOffset] = 1
      return bytes.asFrame(.toCharServer) { take($0, stream: nil, reign: sender.reign, &step) } ?? .malformed
    }
    if let refusal = take(frame, stream: sender.stream, reign: sender.reign, &step) { return refusal }
    policy.learn(save: frame, from: sender.stream, &step)
    if sender.stream != nil {
      sessions.saved(save, at: sender.reign, shards: &backend.shards, &step)
    } else if save.isFinal {
      sessions.recoveredFinalSave(of: save.player.account, &step)
    }
    return nil
  }

  /// 2b26.
  private mutating func enter(_ frame: Frame, at stream: Downstream, _ step: inout Step) throws(WireError)
    -> FrameRefusal?
  {
    let request = try AuthRequestFrame(frame)
    // For a shop the char-server checks nothing, and would hand out a player who is elsewhere.
    if request.isAutotrade, let row = presence.row(account: request.player.account), row.reign != stream.reign {
      return .notHere
    }
    guard let entry = sessions.admit(request, to: stream, cache: backend.cache, &step) else {
      return take(frame, stream: stream.id, reign: stream.reign, &step)
    }
    step.counters.answeredHere &+= 1
    entry.asFrame(.toMapServer) { deliver(entry: $0, to: stream, &step) }
    // Should this bridge die, the next one refuses saves from before the entry. So the new host keeps them too.
    for save in backend.upstream.unprovenSaves(of: request.player, goingTo: stream.reign) {
      step.effects.comeAlong.append((stream.id, save.notFinal))
    }
    return nil
  }

  /// A 2b05 or 2b02 with the login ids and the group that the char-server has stated.
  private func withStatedLogin(_ frame: Frame, isVolunteer: Bool) throws(WireError) -> [UInt8] {
    let ids = try frame.subject()
    var bytes = [UInt8](frame.bytes)
    guard let login = ids.account.flatMap({ sessions.logins[$0] }), ids.names(login.player.key) else {
      if isVolunteer, frame.command == Command.changeServer { bytes.overwrite(at: 49) { $0.u32(0) } }
      return bytes
    }
    if frame.command == Command.changeServer {
      let change = try ChangeServerFrame(frame)
      return login.changeServerFrame(to: DoorPlace(map: change.map, x: change.x, y: change.y), change.address)
    }
    bytes.overwrite(at: 6) {
      $0.u32(login.player.loginID1)
      $0.u32(login.loginID2)
    }
    return bytes
  }

  /// 3018: a player wants the storage, or the host says that it is closed.
  private mutating func openGuildStorage(_ frame: Frame, at stream: Downstream, _ step: inout Step) throws(WireError)
    -> FrameRefusal?
  {
    let (account, guild) = (try frame.u32(at: 2), try frame.u32(at: 6))
    guard account != GuildStorageFrames.nobody else {
      guildStorages.close(guild, at: stream.reign.shard)
      return nil
    }
    guard let player = presence.row(account: account)?.player else { return .notHere }
    if let obstacle = guildStorages.obstacle(toOpening: guild, backend, &step) {
      step.counters.answeredHere &+= 1
      if let name = policy.accounts.record(of: PlayerIDs(player))?.name, !name.isEmpty {
        step.whisper(obstacle, from: "Guild storage", to: name, at: stream.id)
      }
      return nil
    }
    if let refusal = take(frame, stream: stream.id, reign: stream.reign, &step) { return refusal }
    guildStorages.asked(for: guild, by: stream, &step)
    return nil
  }

  /// Answers a request while the char-server is away. False when the request has to wait.
  private mutating func answerFromCache(_ frame: Frame, from stream: Downstream, _ step: inout Step) throws(WireError)
    -> Bool
  {
    if frame.command == Command.changeServer {
      // The map-server would drop the player after a minute without an answer, so the player waits at the door instead.
      let change = try ChangeServerFrame(frame)
      guard backend.shards.hasMap(change.map), let row = presence.row(account: change.player.account) else {
        return false
      }
      step.answer(stream.id, upTo: ChangeServerFrame.answerSize) { $0.changeGrantedFrame(frame) }
      sessions.beginCrossing(row, to: change.map, &backend, &step)
      return true
    }
    guard let answers = try backend.cache.answers(to: frame) else { return false }
    for answer in answers { step.send(answer, to: stream.id) }
    step.counters.answeredHere &+= 1
    return true
  }

  // MARK: Refusals

  /// Counts a refusal, and answers where an honest map-server would otherwise wait or lose a player's items.
  private mutating func refuse(_ frame: Frame, from stream: Downstream, _ refusal: FrameRefusal, _ step: inout Step) {
    count(refusal, command: frame.command, of: stream.reign, from: stream.id, &step)
    journal(frame, of: stream.reign, from: stream.id, refusal, &step)
    guard refusal != .malformed else { return }
    switch frame.command {
    // The host reigns anew, and would not say "closed" a second time without being asked.
    case Command.askGuildStorage where refusal == .staleReign && stream.phase == .serving:
      step.effects.calledAnew.append(stream.reign.host)
    case Command.changeServer:
      if let change = try? ChangeServerFrame(frame) {
        refuseCrossing(of: change.player, change.address, stream.id, &step)
      }
    case Command.authRequest where refusal == .notHere || refusal.denial != nil:
      if let request = try? AuthRequestFrame(frame) {
        step.answer(stream.id, upTo: 19) { $0.authRefusedFrame(request) }
      }
    case Command.saveCharacter where refusal == .staleReign || refusal == .notHere || refusal.denial != nil:
      guard let save = try? SaveFrame(frame) else { return }
      if save.isFinal, !settings.breaks(.staleFinalsUnanswered) {
        step.counters.staleFinalsAnswered &+= 1
        step.answer(stream.id, upTo: 10) { $0.saveAnswerFrame(save.player) }
      } else if !save.isFinal, refusal == .notHere {
        step.kick(save.player.account, from: stream.id)
      }
    default: if refusal.denial != nil { refund(frame, to: stream.id, &step) }
    }
  }

  private func refund(_ frame: Frame, to stream: StreamID, _ step: inout Step) {
    if let failure = Refund.answer(to: frame) { step.answer(stream, upTo: failure.count) { $0.append(failure) } }
  }

  private mutating func refuseCrossing(
    of player: PlayerKey, _ address: LinkAddress, _ stream: StreamID, _ step: inout Step
  ) {
    step.send(to: stream, upTo: ChangeServerFrame.answerSize) { $0.changeRefusedFrame(player, address) }
    sessions.crossingRefused(player.account)
  }

  private mutating func count(
    _ refusal: FrameRefusal, command: UInt16, of reign: Reign, from stream: StreamID?, _ step: inout Step
  ) {
    if let stream { step.report(.refused(stream, refusal, command: command)) }
    refusals.note(reign, refusal, command: command, at: step.now.wall)
    step.counters.count(refusal)
  }

  /// Hands a refused save to the caller, who keeps it for the operator.
  private func journal(
    _ frame: Frame, of reign: Reign, from stream: StreamID?, _ refusal: FrameRefusal, _ step: inout Step
  ) {
    guard SaveKind.isKept(frame.command) else { return }
    step.counters.savesRefused &+= 1
    guard let message = step.effects.buffer.append(frame.bytes) else { return step.hitLimit(.buffer) }
    let ids = try? frame.subject()
    step.effects.journal.append(
      MultiplexerEffects.Journal(
        stream: stream, reign: reign, refusal: refusal, account: ids?.account, character: ids?.character,
        message: message))
  }

  // MARK: The link to the char-server

  private mutating func receiveUpstream(_ bytes: UnsafeRawBufferPointer, _ step: inout Step) {
    guard let connection = backend.upstream.connection else { return }
    backend.upstream.heard(at: step.time)
    // Taken out of the state while its frames are handled, so that it is not copied.
    var cutter = cutter
    self.cutter = FrameCutter(table: .toMapServer)
    cutter.table = dialect.toMapServer
    do {
      try cutter.cut(bytes) { bytes in
        // An earlier frame may have ended the connection.
        guard backend.upstream.connection == connection, let frame = try? Frame(bytes, table: dialect.toMapServer)
        else { return }
        receive(frame, &step)
      }
    } catch {
      return giveUpUpstream(.upstreamFault(error), &step)
    }
    guard backend.upstream.connection == connection else { return }
    self.cutter = cutter
    if backend.upstream.releaseProven(shards: backend.shards, &step) { flush(&step) }
  }

  private mutating func giveUpUpstream(_ event: MultiplexerEvent, _ step: inout Step) {
    step.report(event)
    step.effects.closesUpstream = true
    closeUpstream(&step)
  }

  /// Requests without a key are dropped on both sides. Map-servers, players and the backlog are kept.
  private mutating func closeUpstream(_ step: inout Step) {
    guard let loss = backend.upstream.close() else { return }
    cutter = FrameCutter(table: .toMapServer)
    step.counters.unanswered &+= UInt64(loss.requests.count)
    for entry in loss.requests { giveUp(entry, &step) }
    for (question, id) in loss.questions {
      guard let stream = backend.servers[id] else { continue }
      question.asFrame(.toCharServer) { frame in
        guard (try? answerFromCache(frame, from: stream, &step)) != true else { return }
        _ = take(frame, stream: id, reign: stream.reign, &step)
      }
    }
    sessions.forgetAnnouncements()
    chat.charServerLost()
    policy.charServerLost()
    for neighbour in loss.neighbours { backend.servers.forget(neighbour, &step) }
    step.report(.upstreamLost)
  }

  /// A map-server would wait a minute for a lost answer. It sends the player away instead, and the door brings the player back.
  private mutating func giveUp(_ entry: ExpectedAnswers.Entry, _ step: inout Step) {
    if entry.kind == .guildStorage { guildStorages.end(entry, by: nil, servers: backend.servers) }
    guard let stream = entry.stream.flatMap({ backend.servers[$0] }) else { return }
    if let request = entry.request, !entry.isWithdrawn {
      step.answer(stream.id, upTo: 19) { $0.authRefusedFrame(request) }
    } else if entry.kind == .changeServer, let address = entry.address {
      step.counters.answeredHere &+= 1
      refuseCrossing(of: entry.player, address, stream.id, &step)
    } else if entry.kind == .clans, stream.phase == .listed, !step.effects.closedStreams.contains(stream.id) {
      // A map-server asks for clans once per link.
      step.effects.closedStreams.append(stream.id)
    }
  }

  private mutating func flush(_ step: inout Step) {
    backend.upstream.flush(presence: presence, servers: backend.servers, shards: &backend.shards, &step)
  }

  private mutating func announceUsers(_ step: inout Step) {
    guard isActive, isLinked else { return }
    backend.upstream.announce(presence.sorted.filter { $0.state != .leaving }.map(\.player), &step)
    announceUserCount(&step)
  }

  private mutating func announceUserCount(_ step: inout Step) {
    if isActive { backend.upstream.announce(userCount: backend.servers.users, &step) }
  }

  /// The requests go ahead of any backlog: a roster must reach a map-server before an entering member's variables do.
  private mutating func askForRosters(_ step: inout Step) {
    guard isLinked else { return }
    for request in policy.takeRequests() { step.sendUp(upTo: request.count) { $0.append(request) } }
  }

  // MARK: Frames of the char-server

  private mutating func receive(_ frame: Frame, _ step: inout Step) {
    if gate.takes(answer: frame, &sessions, &backend, &step) { return }
    // A frame that the operator's build has added names no known receiver.
    let route = FrameCatalogue.route(of: frame.command) ?? .everyone(.all)
    if route == .bridge { return receiveHandshake(frame, &step) }
    guard isActive else {
      if frame.command == Command.whisperToServers { chat.expectResult(of: frame, from: [], &step) }
      if frame.command == Command.keepaliveAnswer { _ = backend.upstream.request(answeredBy: .keepalive, &step) }
      return
    }
    backend.upstream.endQuestion(answeredBy: frame)
    switch route {
    case .account(let offset):
      let row = (try? frame.u32(at: offset)).flatMap { presence.row(account: $0) }
      if let row { backend.cache.learn(answer: frame, about: row.player, layout: dialect.character) }
      forward(frame, toPlayer: row, &step)
    case .character(let offset):
      backend.cache.learn(answer: frame, about: nil, layout: dialect.character)
      forward(frame, toPlayer: (try? frame.u32(at: offset)).flatMap { presence.row(character: $0) }, &step)
    case .asker(.auth): receiveEntry(frame, &step)
    case .asker(.changeServer): receiveCrossing(frame, &step)
    case .asker(.finalSave): receiveFinalSave(frame, &step)
    case .asker(let kind): receiveAnswer(frame, kind, &step)
    case .senderName(let offset):
      forward(frame, to: (try? frame.bytes(at: offset, count: 24)).flatMap(chat.stream), &step)
    case .everyone(let audience):
      sessions.noteDismissal(by: frame)
      if frame.command == Command.famePoints { backend.servers.replay.applyFamePoints(frame) }
      let readers = policy.publish(frame, to: audience, in: scene, &step)
      if frame.command == Command.whisperToServers { chat.expectResult(of: frame, from: readers, &step) }
      if case .roster = audience { retryParked(&step) }
    case .bridge: break
    }
  }

  private mutating func receiveHandshake(_ frame: Frame, _ step: inout Step) {
    step.wakesMapServers = true
    switch frame.command {
    case Command.loginAnswer where backend.upstream.isLoggingIn:
      // After a refusal the char-server leaves the socket open.
      let result = (try? frame.u8(at: 2)) ?? .max
      guard result == 0 else { return giveUpUpstream(.upstreamRefused(result), &step) }
      backend.upstream.loginAccepted()
      backend.upstream.announceMaps(of: backend.shards, &step)
    case Command.welcome:
      let result = (try? frame.u8(at: 4)) ?? .max
      guard result == 0 else { return giveUpUpstream(.upstreamRefused(result), &step) }
      backend.servers.replay.keepWelcome(frame)
      guard backend.upstream.mapListAccepted() else { return }
      step.report(.upstreamReady)
      announceUsers(&step)
      askForRosters(&step)
      flush(&step)
    case Command.storageTable: backend.servers.replay.keepStorageTable(frame)
    case Command.fameLists:
      guard backend.servers.replay.keepFameLists(frame) else { return }
      step.send(to: backend.servers.serving, upTo: frame.count) { $0.append(frame.bytes) }
    case Command.othersMaps:
      // The other bridge announces the same address.
      guard let other = try? ServerMapsFrame(frame), other.address != settings.address else { return }
      backend.upstream.meet(other)
      backend.servers.introduce(other, &step)
    case Command.serverGone:
      guard let other = (try? ServerMapsFrame(frame)).flatMap({ backend.upstream.part(from: $0.address) }) else {
        return
      }
      backend.servers.forget(other, &step)
    default: break
    }
  }

  private func forward(_ frame: Frame, to stream: StreamID?, _ step: inout Step) {
    guard let stream = backend.servers.linked(stream) else {
      step.counters.withoutReceiver &+= 1
      return
    }
    step.send(to: stream, upTo: frame.count) { $0.append(frame.bytes) }
  }

  private mutating func forward(_ frame: Frame, toPlayer row: PresenceRow?, _ step: inout Step) {
    let stream = row.flatMap { $0.state == .atDoor ? nil : backend.shards.servingStream(of: $0.reign) }
    policy.learn(answer: frame, for: row?.player, &step)
    switch frame.command {
    case Command.kick:
      guard let account = try? frame.u32(at: 2), let reason = try? frame.u8(at: 6) else { break }
      guard stream != nil else {
        if sessions.kickUnserved(account, reason: reason, &backend, &step) { break } else { return }
      }
      // No map-server has a player whose client vanished during a crossing, so none would answer the kick.
      sessions.abandonCrossing(of: account, &backend, &step)
    case Command.attachment where stream == nil:
      ReturnedAttachment.mail(with: frame, layout: dialect.mail)?.asFrame(.toCharServer) {
        backend.upstream.send($0, stream: nil, reign: nil, &step)
      }
    case Command.vipStatus:
      guard let stream, let row, let bytes = policy.withoutGroup(frame, for: row.player.account) else { break }
      return step.send(bytes, to: stream)
    // 3056 has one of two answers.
    case Command.boundItemsRemoved: _ = backend.upstream.request(answeredBy: .boundItems, &step)
    default: break
    }
    forward(frame, to: stream, &step)
  }

  private mutating func receiveAnswer(_ frame: Frame, _ kind: AnswerKind, _ step: inout Step) {
    if kind == .clans {
      chat.learn(clans: frame)
      backend.servers.replay.clans = [UInt8](frame.bytes)
    }
    policy.learn(answer: frame, for: nil, &step)
    let character = kind == .name ? try? frame.u32(at: 2) : nil
    let entry = backend.upstream.request(answeredBy: kind, character: character, &step)
    if let entry,
      kind == .keepalive || kind == .guildStorage && !guildStorages.end(entry, by: frame, servers: backend.servers)
    {
      return
    }
    forward(frame, to: entry?.stream, &step)
  }

  /// 2afd and 2b27.
  private mutating func receiveEntry(_ frame: Frame, _ step: inout Step) {
    let isAccepted = frame.command == Command.authAccepted
    guard let account = try? frame.u32(at: isAccepted ? 4 : 2),
      let entry = backend.upstream.request(answeredBy: .auth, account: account, &step)
    else { return forward(frame, to: nil, &step) }
    guard isAccepted, let accepted = try? AuthAcceptedFrame(frame) else {
      forward(frame, to: entry.stream, &step)
      return sessions.entryRefused(account, &backend, &step)
    }
    if let request = entry.request, request.isAutotrade, let reign = entry.reign, !isShop(accepted, of: reign.shard) {
      step.counters.answeredHere &+= 1
      if let stream = backend.servers.linked(entry.stream) {
        step.send(to: stream, upTo: 19) { $0.authRefusedFrame(request) }
      }
      // The char-server has set the character online.
      guard presence.row(account: account) == nil, !backend.upstream.isEntering(account) else { return }
      return backend.upstream.setOffline(request.player, of: reign, &step)
    }
    if let stream = entry.stream.flatMap({ backend.servers[$0] }) {
      deliver(entry: frame, to: stream, &step)
    } else {
      step.counters.withoutReceiver &+= 1
    }
    backend.cache.learnSize(of: accepted)
    sessions.entryAccepted(accepted, entry, &backend, &step)
  }

  /// The char-server hands out any character as a shop, under whatever account the request names.
  private func isShop(_ accepted: AuthAcceptedFrame, of shard: ShardID) -> Bool {
    guard (try? accepted.status.account) == accepted.player.account else { return false }
    // Without a build profile the last map is still at upstream's offset in all supported versions.
    let map = try? (accepted.status.verified(dialect.character) ?? accepted.status).lastMap
    return map.map { backend.shards.shard(of: $0) == shard } ?? true
  }

  private mutating func deliver(entry: Frame, to stream: Downstream, _ step: inout Step) {
    backend.cache.withMemberships(entry, layout: dialect.character).asFrame(.toMapServer) {
      policy.deliver(entry: $0, to: stream, in: scene, &step)
    }
  }

  /// 2b06.
  private mutating func receiveCrossing(_ frame: Frame, _ step: inout Step) {
    guard let answer = try? ChangeServerFrame(frame),
      let entry = backend.upstream.request(
        answeredBy: .changeServer, account: answer.player.account, character: answer.player.character, &step)
    else { return forward(frame, to: nil, &step) }
    if let door = entry.door { return sessions.announcementAnswered(answer, of: door, shards: backend.shards, &step) }
    if let stream = entry.stream.flatMap({ backend.servers[$0] }), let address = entry.address {
      var bytes = written(frame.count) { $0.frame(frame, address: address, at: ChangeServerFrame.addressOffset) }
      if policy.isVolunteer(stream.reign.host) { bytes.overwrite(at: 10) { $0.u32(0) } }
      step.send(bytes, to: stream.id)
    } else {
      step.counters.withoutReceiver &+= 1
    }
    guard answer.loginID1 != 0 else { return sessions.crossingRefused(answer.player.account) }
    guard let row = presence.row(account: answer.player.account),
      row.reign == entry.reign.map(backend.shards.reignToday)
    else { return }
    if backend.upstream.isNeighbour(entry.address) {
      sessions.left(row.player.account, &backend, &step)
    } else {
      sessions.beginCrossing(row, to: answer.map, &backend, &step)
    }
  }

  /// 2b21. The map-server may have a new link by now.
  private mutating func receiveFinalSave(_ frame: Frame, _ step: inout Step) {
    guard let account = try? frame.u32(at: 2), let character = try? frame.u32(at: 6),
      let entry = backend.upstream.request(answeredBy: .finalSave, account: account, character: character, &step),
      let reign = entry.reign
    else { return forward(frame, to: nil, &step) }
    let receiver =
      backend.servers.linked(entry.stream) ?? backend.shards.servingStream(of: backend.shards.reignToday(reign))
    if receiver != nil || entry.stream != nil { forward(frame, to: receiver, &step) }
    sessions.finalSaveStored(of: entry.player, from: reign, &backend, &step)
  }
}
