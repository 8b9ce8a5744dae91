import RathenaFirewall
import RathenaProtocol
import Wire

/// Takes the frames of map-servers, live or recovered, through sequencing and authorisation to the char-server.
struct HostFrames {
  private var parked: ParkedFrames = ParkedFrames()
  private var castles: Castles = Castles()
  private var refusals: Refusals = Refusals()
  private var customEntries: CustomEntries = CustomEntries()
  private var written: [Reign: (sequence: UInt64, except: Set<SaveTarget>)] = [:]

  var lastRefusals: LastRefusals { refusals.last }
  var repeatedRefusals: RepeatedRefusals { refusals.repeated }
  var hasParkedMail: Bool { parked.contains(Command.sendMail) }

  mutating func stopServing() {
    (parked, castles, customEntries, written) = (ParkedFrames(), Castles(), CustomEntries(), [:])
  }

  mutating func restore(writtenOf reign: Reign, _ sequence: UInt64, except targets: Set<SaveTarget>) {
    // A reign can have one entry from its time as the owner, and a later one.
    let other = written[reign] ?? (sequence: sequence, except: targets)
    guard other.sequence <= sequence else { return }
    written[reign] = (sequence, other.sequence == sequence ? targets.intersection(other.except) : targets)
  }

  mutating func restore(castle: UInt16, conqueredIn shard: ShardID) { castles.restore(castle, conqueredIn: shard) }

  mutating func refuseForClass(_ stream: Downstream, _ step: inout Step) {
    step.effects.closedStreams.append(stream.id)
    refusals.count(.unauthorised(.trustClass), command: Command.login, of: stream.reign, from: stream.id, &step)
  }

  mutating func receive(
    _ bytes: UnsafeRawBufferPointer, from id: StreamID, epoch: Epoch, sequence: UInt64, _ guards: inout Safeguards,
    _ scene: inout Scene, _ step: inout Step
  ) {
    guard let stream = scene.backend.servers[id] else {
      step.counters.framesWithoutStream &+= 1
      return
    }
    let (reign, shard) = (stream.reign, stream.reign.shard)
    // A frame that the char-server cannot cut would cost every shard the link.
    guard let frame = try? Frame(bytes, table: step.dialect.toCharServer) else {
      return refusals.count(.malformed, command: Command.of(bytes), from: stream, guards.policy, scene, &step)
    }
    if sequence == 0, Command.isNumbered(frame.command) {
      return refusals.refuse(frame, from: stream, .malformed, &guards, &scene, &step)
    }
    // Only the owner's frames are counted: others would have their sequence taken for the owner's.
    let isCounted = sequence > 0 && isInReign(stream, epoch, scene.backend.shards)
    if isCounted, !isDue(frame, sequence, of: reign, &scene, &step) { return }
    if isCounted, !SaveKind.isKept(frame.command) {
      scene.sessions.noteResent(shard, shards: &scene.backend.shards, &step)
    }
    if let refusal = process(
      frame, from: stream, epoch: epoch, until: step.time &+ ParkedFrames.patience, &guards, &scene, &step)
    {
      if refusal == .noRoom, isCounted { return leaveOut(shard, &scene.backend, &step) }
      if isCounted,
        !SaveDecisions.mayRefuse(frame, sequence, from: Sender(stream), for: refusal, guards.policy, &scene, &step)
      {
        return leaveOut(shard, &scene.backend, &step)
      }
      refusals.refuse(frame, from: stream, refusal, &guards, &scene, &step)
    } else if frame.command == Command.saveGuildStorage, scene.backend.shards.isWitnessed(sequence, of: reign) {
      SaveDecisions.dropSuperseded(byStorage: frame, &scene, &step)
    } else if frame.command == Command.userList, sequence > 0, let users = try? UserListFrame(frame).players {
      scene.sessions.endPlayers(missingIn: users, of: reign, &scene.backend, &step)
    } else {
      SaveDecisions.dropSuperseded(by: frame, of: reign, guards.policy, &scene, &step)
    }
    guard isCounted else { return }
    if !SaveKind.isKept(frame.command) { scene.backend.shards.witness(sequence, of: reign) }
    scene.backend.shards.setHandled(sequence, of: reign)
    scene.backend.upstream.acknowledge(reign, shards: scene.backend.shards, &step)
  }

  /// Handles a save that an owner had received before it ended, handed in by the shard's present owner.
  mutating func recover(
    _ bytes: UnsafeRawBufferPointer, of reign: Reign, sequence: UInt64, _ guards: inout Safeguards,
    _ scene: inout Scene, _ step: inout Step
  ) {
    let handled = scene.backend.shards.handled(of: reign)
    guard scene.isActive, handled != .unheardOf else {
      step.counters.leftSavesEarly &+= 1
      return
    }
    let sender = Sender(recovering: reign, scene.backend.shards)
    let frame = (try? Frame(bytes, table: .toCharServer)).flatMap { SaveKind.isRecoverable($0.command) ? $0 : nil }
    guard isDue(frame, sequence, of: reign, &scene, &step) else { return }
    var refusal: FrameRefusal? = .malformed
    if let frame {
      let mayRepeat =
        !guards.paid.mayRecover(frame, scene, layout: step.dialect.mail)
        && !scene.backend.shards.isWitnessed(sequence, of: reign)
      refusal =
        handled == .forgotten || mayRepeat ? .staleReign : authorise(frame, from: sender, &guards, &scene, &step)
      if guards.paid.isAccountedFor(frame, scene, layout: step.dialect.mail) { refusal = nil }
    }
    if refusal == .noRoom { return leaveOut(reign.shard, &scene.backend, &step) }
    if let refusal {
      if let frame, !SaveDecisions.mayRefuse(frame, sequence, from: sender, for: refusal, guards.policy, &scene, &step)
      {
        return leaveOut(reign.shard, &scene.backend, &step)
      }
      step.counters.leftSavesRefused &+= 1
      step.report(.leftSaveRefused(reign, refusal, sequence: sequence))
      refusals.count(refusal, command: Command.of(bytes), of: reign, from: nil, &step)
      if let frame { step.journal(frame, of: reign, from: nil, refusal) }
    } else {
      step.counters.leftSavesPassed &+= 1
      if let frame { SaveDecisions.dropSuperseded(by: frame, of: reign, guards.policy, &scene, &step) }
    }
    // Nothing is known of a forgotten reign, but its host is to forget the save too, unless it is kept.
    guard handled != .forgotten else {
      return step.effects.taken.append(MultiplexerEffects.Taken(reign: reign, sequence: sequence))
    }
    scene.backend.shards.setHandled(sequence, of: reign)
    scene.backend.upstream.acknowledge(reign, shards: scene.backend.shards, &step)
  }

  /// The policy and the firewall still apply to the saves that the operator wants written.
  mutating func obey(_ order: KeptSaveOrder, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    SaveDecisions.obey(order, &scene, &step) { save, scene, step in
      let sender = Sender(recovering: save.reign, scene.backend.shards)
      var refusal: FrameRefusal? = .malformed
      try? save.frame.unpacked(table: .toCharServer) { refusal = authorise($0, from: sender, &guards, &scene, &step) }
      if let refusal {
        refusals.count(refusal, command: save.frame.bytes.withUnsafeBytes(Command.of), of: save.reign, from: nil, &step)
      }
      return refusal
    }
  }

  private func isInReign(_ stream: Downstream, _ epoch: Epoch, _ shards: ShardTable) -> Bool {
    stream.reign.epoch == epoch && shards.isCurrent(stream.reign) && stream.phase != .fenced
  }

  /// False for a frame that has been handled or superseded before, and for those behind one that had no room.
  private func isDue(_ frame: Frame?, _ sequence: UInt64, of reign: Reign, _ scene: inout Scene, _ step: inout Step)
    -> Bool
  {
    let isFull = scene.backend.shards[reign.shard].isFull
    let isWritten: Bool? = written[reign].map {
      sequence <= $0.sequence && frame.flatMap(SaveTarget.init).map($0.except.contains) != true
    }
    let isSuperseded: Bool? = frame.map {
      scene.sessions.custody.precedesReturn($0, sequence, of: reign, scene.presence)
    }
    if !isFull, isWritten == true || isSuperseded == true { scene.backend.shards.setHandled(sequence, of: reign) }
    if case .through(let handled) = scene.backend.shards.handled(of: reign), sequence <= handled {
      step.counters.repeated &+= 1
      scene.backend.upstream.acknowledge(reign, shards: scene.backend.shards, &step)
      return false
    }
    if isFull { step.counters.noRoom &+= 1 }
    return !isFull
  }

  /// The host keeps a frame that had no room, and hands it in again with all that came after it.
  private mutating func leaveOut(_ shard: ShardID, _ backend: inout Backend, _ step: inout Step) {
    step.counters.noRoom &+= 1
    step.reach(.backlogFull)
    backend.shards.update(shard) { $0.isFull = true }
  }

  /// - Parameter deadline: until when the frame may wait for its evidence.
  private mutating func process(
    _ frame: Frame, from stream: Downstream, epoch: Epoch, until deadline: UInt64, _ guards: inout Safeguards,
    _ scene: inout Scene, _ step: inout Step
  ) -> FrameRefusal? {
    let isHandshake = try? scene.backend.servers.receiveHandshake(
      frame, from: stream, shards: scene.backend.shards, isCharServerAway: !scene.isLinked, &step)
    guard isHandshake == false else { return isHandshake == nil ? .malformed : nil }
    // A warm standby asks for clans before it is let in.
    let isPreparing = (stream.phase == .loggedIn || stream.phase == .listed) && frame.command == Command.askClans
    guard isPreparing || isInReign(stream, epoch, scene.backend.shards) || scene.settings.breaks(.nobodyFenced) else {
      return .staleReign
    }
    guard isPreparing || stream.phase == .serving else { return .notServing }
    return authorise(frame, from: Sender(stream), until: deadline, &guards, &scene, &step)
  }

  private mutating func authorise(
    _ frame: Frame, from sender: Sender, until deadline: UInt64 = 0, _ guards: inout Safeguards, _ scene: inout Scene,
    _ step: inout Step
  ) -> FrameRefusal? {
    switch guards.judge(frame, from: sender, &scene, &step) {
    case nil: return .malformed
    case .refuse(let refusal): return refusal
    case .pass: return carryOut(frame, from: sender, &guards, &scene, &step)
    case .passCorrected(let bytes, let denial):
      if let denial {
        refusals.count(.unauthorised(denial), command: frame.command, of: sender.reign, from: sender.stream, &step)
      }
      return bytes.asFrame(step.dialect.toCharServer) { carryOut($0, from: sender, &guards, &scene, &step) }
        ?? .malformed
    case .wait(_, needsCharServer: true) where !scene.isLinked:
      step.counters.droppedAway &+= 1
      if let stream = sender.stream { guards.refund(frame, to: stream, &step) }
    case .wait(let denial, _):
      guard step.time < deadline, let stream = sender.stream,
        parked.park(frame, from: stream, epoch: sender.reign.epoch, until: deadline)
      else { return .unauthorised(denial) }
      if deadline == step.time &+ ParkedFrames.patience { step.schedule(.parked, after: ParkedFrames.patience) }
    case .drop: step.counters.droppedUnneeded &+= 1
    }
    return nil
  }

  mutating func receive(
    _ message: RelayMessage, from id: StreamID, until deadline: UInt64, _ guards: inout Safeguards,
    _ scene: inout Scene, _ step: inout Step
  ) {
    guard let stream = scene.backend.servers[id], !guards.takes(message, from: stream, &scene, now: step.now) else {
      return
    }
    if message.topic == RelayTopic.variablePages.rawValue { return scene.relay.sendPages(to: id, &step) }
    let forBridge = scene.relay.receive(
      message, from: stream, until: deadline, &guards.policy, scene.sessions, scene.backend,
      quarantined: guards.gate.firewall.quarantined, &step)
    guard let forBridge, let request = StorageMessage(forBridge) else { return }
    let actor = PlayerKey(account: forBridge.account, character: forBridge.actor)
    let mayBorrow =
      !guards.policy.isVolunteer(stream.reign.host)
      || scene.guildStorages.hasLeft(request.guild, character: message.actor, on: stream.reign.shard, at: step.time)
      || request.verb != .inUse && guards.policy.isMember(actor, ofGuild: request.guild)
    scene.guildStorages.receive(request, from: stream, account: forBridge.account, mayBorrow: mayBorrow, &step)
  }

  mutating func postponeParked(by span: UInt64, _ step: inout Step) {
    if parked.postponeDeadlines(by: span) { step.schedule(.parked, after: ParkedFrames.patience) }
  }

  mutating func retryParked(_ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    for entry in scene.relay.takeParked() {
      receive(entry.message, from: entry.stream, until: entry.deadline, &guards, &scene, &step)
    }
    for entry in parked.takeAll() {
      guard let stream = scene.backend.servers[entry.stream] else { continue }
      entry.frame.asFrame(step.dialect.toCharServer) { frame in
        if let refusal = process(frame, from: stream, epoch: entry.epoch, until: entry.deadline, &guards, &scene, &step)
        {
          refusals.refuse(frame, from: stream, refusal, &guards, &scene, &step)
        }
      }
    }
  }

  /// The char-server's answer to a fork's own request.
  mutating func receive(
    _ entry: CustomEntry, in frame: Frame, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) {
    guard let (stream, refusal) = customEntries.receive(entry, in: frame, &guards, &scene, &step) else { return }
    refusals.count(refusal, command: frame.command, from: stream, guards.policy, scene, &step)
  }

  mutating func retryCustomEntries(_ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    customEntries.retry(&guards, &scene, &step)
  }

  /// Acts on an authorised frame.
  private mutating func carryOut(
    _ frame: Frame, from sender: Sender, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) -> FrameRefusal? {
    scene.backend.cache.watch(frame, scene.presence)
    do throws(WireError) {
      switch frame.command {
      case Command.saveCharacter: return try save(frame, from: sender, &guards, &scene, &step)
      case Command.saveRegistry:
        if PaidAnswers.takes(receipt: frame, from: sender.host, &scene.backend.upstream, &step) { return nil }
      case Command.saveGuildStorage:
        guard scene.guildStorages.accepts(frame, from: sender.reign.shard, &step) else { return .notHere }
      case Command.saveCastle:
        // Honest map-servers of all shards free the castles of a disbanded guild.
        guard try castles.accepts(frame, from: sender.reign.shard, scene.backend.shards, &step) else {
          step.counters.droppedUnneeded &+= 1
          return nil
        }
      default:
        guard let stream = sender.stream.flatMap({ scene.backend.servers[$0] }), !SaveKind.isKept(frame.command) else {
          break
        }
        return try carryOut(request: frame, from: stream, &guards, &scene, &step)
      }
    } catch {
      return .malformed
    }
    let mayBeRepeated = sender.stream == nil && !scene.backend.shards.isWitnessed(step.sequence, of: sender.reign)
    return guards.take(frame, stream: sender.stream, reign: sender.reign, mayBeRepeated: mayBeRepeated, &scene, &step)
  }

  private mutating func carryOut(
    request frame: Frame, from stream: Downstream, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) throws(WireError) -> FrameRefusal? {
    if frame.rule == nil { return CustomEntries.send(frame, from: stream, &guards, &scene, &step) }
    if frame.command == Command.changeServer, scene.sessions.isClientless(try frame.u32(at: 2)) {
      // Nobody would arrive, and the char-server would admit any client with login number 0. The character logs out.
      let change = try ChangeServerFrame(frame)
      scene.refuseCrossing(of: change.player, change.address, stream.id, &step)
      return nil
    }
    if try guards.takes(request: frame, from: stream, &scene, &step) { return nil }
    let isVolunteer = guards.policy.isVolunteer(stream.reign.host)
    switch frame.command {
    case Command.userCount:
      let limit = isVolunteer ? scene.presence.all.count { $0.reign == stream.reign } : .max
      scene.backend.servers.setUsers(min(try frame.u16(at: 2), UInt16(clamping: limit)), of: stream.id)
      scene.announceUserCount(&step)
    case Command.userList:
      scene.sessions.receive(
        users: try UserListFrame(frame).players, from: stream, mayAdopt: !isVolunteer, &scene.backend, &step)
    case Command.allOffline: scene.sessions.setAllOffline(at: stream.reign, &scene.backend, &step)
    case Command.authRequest: return try enter(frame, at: stream, &guards, &scene, &step)
    // Only the return of a loan counts. A request is a relay message.
    case Command.askGuildStorage:
      guard try frame.u32(at: 2) == GuildStorageFrames.nobody else { break }
      scene.guildStorages.close(try frame.u32(at: 6), at: stream.reign.shard)
    case Command.changeServer where try scene.backend.shards.hasMap(ChangeServerFrame(frame).map):
      return try guards.grantCrossing(frame, from: stream, &scene, &step)
    case Command.changeServer, Command.backToCharSelect:
      let stated = try withStatedLogin(frame, scene.sessions, isVolunteer: isVolunteer, step.dialect)
      return stated.asFrame(step.dialect.toCharServer) {
        guards.take($0, stream: stream.id, reign: stream.reign, &scene, &step)
      } ?? .malformed
    case Command.characterOffline:
      let ids = try frame.subject()
      if let refusal = guards.take(frame, stream: stream.id, reign: stream.reign, &scene, &step) { return refusal }
      if let account = ids.account, scene.presence.isHere(ids, at: stream.reign) {
        scene.sessions.givenUp(account, &scene.backend, &step)
      }
    default:
      var audience: [StreamID] = []
      if case .everyone(let readers)? = Chat.mirror(of: frame.command).flatMap(FrameCatalogue.route) {
        audience = guards.policy.readers(of: frame, readers, in: scene)
      }
      let isForCharServer = try scene.chat.receive(frame, from: stream.id, audience: audience, &step)
      if isForCharServer { return guards.take(frame, stream: stream.id, reign: stream.reign, &scene, &step) }
    }
    return nil
  }

  private mutating func save(
    _ frame: Frame, from sender: Sender, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) throws(WireError) -> FrameRefusal? {
    let save = try SaveFrame(frame)
    let row = scene.presence.row(of: PlayerIDs(save.player))
    // The char-server surely writes the save of an offline character only when it is a final one.
    let isOffline = row == nil && sender.stream == nil
    // A final save from an earlier stay must not end the present one.
    var isPlayingOn = false
    if let row, row.state == .playing {
      // A host lists its players before it resends saves to a new bridge, and again after them.
      let isResent: Bool =
        !scene.backend.shards[row.reign.shard].isUnlisted && scene.backend.shards[row.reign.shard].unresent != nil
      isPlayingOn =
        sender.stream == nil ? scene.backend.shards.isCurrent(row.reign) : row.reign != sender.reign || isResent
    }
    if save.isFinal ? isPlayingOn : isOffline {
      var bytes = [UInt8](frame.bytes)
      bytes[SaveFrame.finalOffset] = save.isFinal ? 0 : 1
      return bytes.asFrame(.toCharServer) { guards.take($0, stream: sender.stream, reign: sender.reign, &scene, &step) }
        ?? .malformed
    }
    if let refusal = guards.take(frame, stream: sender.stream, reign: sender.reign, &scene, &step) { return refusal }
    guards.policy.learn(save: frame, from: sender.stream, &step)
    // A save from a shard's log may be the copy of one from before the entry.
    if sender.stream != nil, row?.state == .playing, row?.reign == sender.reign {
      scene.relay.playerSaved(account: save.player.account, &step)
    }
    if sender.stream != nil {
      scene.sessions.saved(save, at: sender.reign, shards: &scene.backend.shards, &step)
    } else if save.isFinal {
      scene.sessions.recoveredFinalSave(of: save.player.account, &step)
    }
    return nil
  }

  /// 2b26.
  private mutating func enter(
    _ frame: Frame, at stream: Downstream, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) throws(WireError) -> FrameRefusal? {
    let request = try AuthRequestFrame(frame)
    guard !scene.sessions.awaitsSaves(of: request.player.account, scene.backend) else { return .notHere }
    if request.isLate {
      guard scene.sessions.lateLogin(of: request, on: stream.reign.shard, shards: scene.backend.shards) != nil else {
        return .notHere
      }
    } else if request.isAutotrade {
      // The login of another character has closed the account's shop.
      let latest = guards.policy.accounts[request.player.account]?.player ?? request.player
      guard latest == request.player,
        scene.sessions.mayOpenShop(of: request.player, at: stream.reign, shards: scene.backend.shards)
      else { return .notHere }
    }
    guard let entry = scene.sessions.admit(request, to: stream, scene.backend, &step) else {
      return guards.take(frame, stream: stream.id, reign: stream.reign, &scene, &step)
    }
    step.counters.answeredHere &+= 1
    if !scene.backend.cache.beginEntry(of: request.player), scene.isLinked {
      // As the char-server's own entry would, this cancels a kick that has found no player.
      scene.backend.upstream.link.setOnline(request.player, &step)
    }
    entry.asFrame(.toMapServer) { guards.deliver(entry: $0, to: stream, &scene, &step) }
    // Should this bridge die, the next one refuses saves from before the entry. So the new host keeps them too.
    for save in scene.backend.upstream.unprovenSaves(of: request.player, goingTo: stream.reign) {
      step.effects.comeAlong.append((stream.id, save.notFinal))
    }
    return nil
  }

  /// A 2b05 or 2b02 with the login ids, the group and the device that the char-server has stated.
  private func withStatedLogin(_ frame: Frame, _ sessions: Sessions, isVolunteer: Bool, _ dialect: LinkDialect)
    throws(WireError) -> [UInt8]
  {
    let ids = try frame.subject()
    var bytes = [UInt8](frame.bytes)
    guard let login = ids.account.flatMap({ sessions.logins[$0] }), ids.names(login.player.key) else {
      if isVolunteer, frame.command == Command.changeServer { bytes.overwrite(at: 49) { $0.u32(0) } }
      return bytes
    }
    if frame.command == Command.changeServer {
      let change = try ChangeServerFrame(frame)
      return login.changeServerFrame(to: DoorPlace(map: change.map, x: change.x, y: change.y), change.address, dialect)
    }
    if bytes.count == 18 + login.device.count { bytes.replaceSubrange(18..., with: login.device) }
    bytes.overwrite(at: 6) {
      $0.u32(login.player.loginID1)
      $0.u32(login.loginID2)
    }
    return bytes
  }
}
