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
    _ bytes: UnsafeRawBufferPointer, from id: StreamID, epoch: Epoch, sequence: UInt64, _ parts: inout BridgeParts,
    _ step: inout Step
  ) {
    guard let stream = parts.backend.servers[id] else {
      step.counters.framesWithoutStream &+= 1
      return
    }
    let (reign, shard) = (stream.reign, stream.reign.shard)
    // A frame that the char-server cannot cut would cost every shard the link.
    guard let frame = try? Frame(bytes, table: step.dialect.toCharServer) else {
      return refusals.count(.malformed, command: Command.of(bytes), from: stream, parts, &step)
    }
    if sequence == 0, Command.isNumbered(frame.command) {
      return refusals.refuse(frame, from: stream, .malformed, &parts, &step)
    }
    // Only the owner's frames are counted: others would have their sequence taken for the owner's.
    let isCounted = sequence > 0 && isInReign(stream, epoch, parts.backend.shards)
    if isCounted, !isDue(frame, sequence, of: reign, &parts, &step) { return }
    if isCounted, !SaveKind.isKept(frame.command) {
      parts.sessions.noteResent(shard, shards: &parts.backend.shards, &step)
    }
    if let refusal = process(
      frame, from: stream, epoch: epoch, until: step.time &+ ParkedFrames.patience, &parts, &step)
    {
      if refusal == .noRoom, isCounted { return leaveOut(shard, &parts, &step) }
      if isCounted, !SaveDecisions.mayRefuse(frame, sequence, from: Sender(stream), for: refusal, &parts, &step) {
        return leaveOut(shard, &parts, &step)
      }
      refusals.refuse(frame, from: stream, refusal, &parts, &step)
    } else if frame.command == Command.saveGuildStorage, parts.backend.shards.isWitnessed(sequence, of: reign) {
      SaveDecisions.dropSuperseded(byStorage: frame, &parts, &step)
    } else if frame.command == Command.userList, sequence > 0, let users = try? UserListFrame(frame).players {
      parts.sessions.endPlayers(missingIn: users, of: reign, &parts.backend, &step)
    } else {
      SaveDecisions.dropSuperseded(by: frame, of: reign, &parts, &step)
    }
    guard isCounted else { return }
    if !SaveKind.isKept(frame.command) { parts.backend.shards.witness(sequence, of: reign) }
    parts.backend.shards.setHandled(sequence, of: reign)
    parts.backend.upstream.acknowledge(reign, shards: parts.backend.shards, &step)
  }

  /// Handles a save that an owner had received before it ended, handed in by the shard's present owner.
  mutating func recover(
    _ bytes: UnsafeRawBufferPointer, of reign: Reign, sequence: UInt64, mayCheckMail: Bool, _ parts: inout BridgeParts,
    _ step: inout Step
  ) {
    let handled = parts.backend.shards.handled(of: reign)
    guard parts.isActive, handled != .unheardOf else {
      step.counters.leftSavesEarly &+= 1
      return
    }
    let sender = Sender(recovering: reign, parts.backend.shards)
    let frame = (try? Frame(bytes, table: .toCharServer)).flatMap { SaveKind.isRecoverable($0.command) ? $0 : nil }
    guard isDue(frame, sequence, of: reign, &parts, &step) else { return }
    var refusal: FrameRefusal? = .malformed
    if let frame {
      let mayRepeat =
        !PaidRequests.mayRecover(frame, mayCheckMail: mayCheckMail, parts, layout: step.dialect.mail)
        && !parts.backend.shards.isWitnessed(sequence, of: reign)
      refusal = handled == .forgotten || mayRepeat ? .staleReign : authorise(frame, from: sender, &parts, &step)
      if PaidRequests.isAccountedFor(frame, parts, layout: step.dialect.mail) { refusal = nil }
    }
    if refusal == .noRoom { return leaveOut(reign.shard, &parts, &step) }
    if let refusal {
      if let frame, !SaveDecisions.mayRefuse(frame, sequence, from: sender, for: refusal, &parts, &step) {
        return leaveOut(reign.shard, &parts, &step)
      }
      step.counters.leftSavesRefused &+= 1
      step.report(.leftSaveRefused(reign, refusal, sequence: sequence))
      refusals.count(refusal, command: Command.of(bytes), of: reign, from: nil, &step)
      if let frame { step.journal(frame, of: reign, from: nil, refusal) }
    } else {
      step.counters.leftSavesPassed &+= 1
      if let frame { SaveDecisions.dropSuperseded(by: frame, of: reign, &parts, &step) }
    }
    // Nothing is known of a forgotten reign, but its host is to forget the save too, unless it is kept.
    guard handled != .forgotten else {
      return step.effects.taken.append(MultiplexerEffects.Taken(reign: reign, sequence: sequence))
    }
    parts.backend.shards.setHandled(sequence, of: reign)
    parts.backend.upstream.acknowledge(reign, shards: parts.backend.shards, &step)
  }

  /// Handles an unjudged save that the operator wants written. The policy and the firewall still apply.
  mutating func handIn(_ save: PackedFrame, of reign: Reign, _ parts: inout BridgeParts, _ step: inout Step)
    -> FrameRefusal?
  {
    let sender = Sender(recovering: reign, parts.backend.shards)
    var refusal: FrameRefusal? = .malformed
    try? save.unpacked(table: .toCharServer) { refusal = authorise($0, from: sender, &parts, &step) }
    if let refusal {
      refusals.count(refusal, command: save.bytes.withUnsafeBytes(Command.of), of: reign, from: nil, &step)
    }
    return refusal
  }

  private func isInReign(_ stream: Downstream, _ epoch: Epoch, _ shards: ShardTable) -> Bool {
    stream.reign.epoch == epoch && shards.isCurrent(stream.reign) && stream.phase != .fenced
  }

  /// False for a frame that has been handled before, and for those behind one that had no room.
  private func isDue(
    _ frame: Frame?, _ sequence: UInt64, of reign: Reign, _ parts: inout BridgeParts, _ step: inout Step
  ) -> Bool {
    let isFull = parts.backend.shards[reign.shard].isFull
    if !isFull, let written = written[reign], sequence <= written.sequence,
      frame.flatMap(SaveTarget.init).map(written.except.contains) != true
    {
      parts.backend.shards.setHandled(sequence, of: reign)
    }
    if case .through(let handled) = parts.backend.shards.handled(of: reign), sequence <= handled {
      step.counters.repeated &+= 1
      parts.backend.upstream.acknowledge(reign, shards: parts.backend.shards, &step)
      return false
    }
    if isFull { step.counters.noRoom &+= 1 }
    return !isFull
  }

  /// The host keeps a frame that had no room, and hands it in again with all that came after it.
  private mutating func leaveOut(_ shard: ShardID, _ parts: inout BridgeParts, _ step: inout Step) {
    step.counters.noRoom &+= 1
    step.reach(.backlogFull)
    parts.backend.shards.update(shard) { $0.isFull = true }
  }

  /// - Parameter deadline: until when the frame may wait for its evidence.
  private mutating func process(
    _ frame: Frame, from stream: Downstream, epoch: Epoch, until deadline: UInt64, _ parts: inout BridgeParts,
    _ step: inout Step
  ) -> FrameRefusal? {
    let isHandshake = try? parts.backend.servers.receiveHandshake(
      frame, from: stream, shards: parts.backend.shards, isCharServerAway: !parts.isLinked, &step)
    guard isHandshake == false else { return isHandshake == nil ? .malformed : nil }
    // A warm standby asks for clans before it is let in, and for castles at a host of an older release.
    let isPreparing =
      (stream.phase == .loggedIn || stream.phase == .listed)
      && (frame.command == Command.askClans || frame.command == Command.askCastles)
    guard isPreparing || isInReign(stream, epoch, parts.backend.shards) || parts.settings.breaks(.nobodyFenced) else {
      return .staleReign
    }
    guard isPreparing || stream.phase == .serving else { return .notServing }
    return authorise(frame, from: Sender(stream), until: deadline, &parts, &step)
  }

  private mutating func authorise(
    _ frame: Frame, from sender: Sender, until deadline: UInt64 = 0, _ parts: inout BridgeParts, _ step: inout Step
  ) -> FrameRefusal? {
    if let character = HostFrames.character(whoseAttachmentsMayBeIn: frame, step.dialect) {
      parts.attachments.take(of: character)
    }
    let stored = parts.gate.firewall.character(savedBy: frame)
    let verdict = try? parts.policy.authorise(frame, from: sender, over: stored, in: parts.scene, &step)
    switch verdict {
    case .refuse(.unauthorised(.negativeValue)), .passCorrected(_, .negativeValue):
      parts.gate.reportNegativeValue(in: frame, from: sender, parts.policy, &step)
    default: break
    }
    switch verdict {
    case nil: return .malformed
    case .refuse(let refusal): return refusal
    case .pass: return carryOut(frame, from: sender, &parts, &step)
    case .passCorrected(let bytes, let denial):
      if let denial {
        refusals.count(.unauthorised(denial), command: frame.command, of: sender.reign, from: sender.stream, &step)
      }
      return bytes.asFrame(step.dialect.toCharServer) { carryOut($0, from: sender, &parts, &step) } ?? .malformed
    case .wait(_, needsCharServer: true) where !parts.isLinked:
      step.counters.droppedAway &+= 1
      if let stream = sender.stream { parts.refund(frame, to: stream, &step) }
    case .wait(let denial, _):
      guard step.time < deadline, let stream = sender.stream,
        parked.park(frame, from: stream, epoch: sender.reign.epoch, until: deadline)
      else { return .unauthorised(denial) }
      if deadline == step.time &+ ParkedFrames.patience { step.schedule(.parked, after: ParkedFrames.patience) }
    case .drop: step.counters.droppedUnneeded &+= 1
    }
    return nil
  }

  /// A save may hold an attachment, and so may a mail by which the host returns one itself.
  private static func character(whoseAttachmentsMayBeIn frame: Frame, _ dialect: LinkDialect) -> UInt32? {
    switch frame.command {
    case Command.saveCharacter: try? frame.subject().character
    case Command.sendMail: ReturnedAttachment.receiver(of: frame, layout: dialect.mail)
    default: nil
    }
  }

  mutating func postponeParked(by span: UInt64, _ step: inout Step) {
    if parked.postponeDeadlines(by: span) { step.schedule(.parked, after: ParkedFrames.patience) }
  }

  mutating func retryParked(_ parts: inout BridgeParts, _ step: inout Step) {
    for entry in parts.relay.takeParked() {
      parts.receive(entry.message, from: entry.stream, until: entry.deadline, &step)
    }
    for entry in parked.takeAll() {
      guard let stream = parts.backend.servers[entry.stream] else { continue }
      entry.frame.asFrame(step.dialect.toCharServer) { frame in
        if let refusal = process(frame, from: stream, epoch: entry.epoch, until: entry.deadline, &parts, &step) {
          refusals.refuse(frame, from: stream, refusal, &parts, &step)
        }
      }
    }
  }

  /// The char-server's answer to a fork's own request.
  mutating func receive(_ entry: CustomEntry, in frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) {
    guard let (stream, refusal) = customEntries.receive(entry, in: frame, &parts, &step) else { return }
    refusals.count(refusal, command: frame.command, from: stream, parts, &step)
  }

  mutating func retryCustomEntries(_ parts: inout BridgeParts, _ step: inout Step) {
    customEntries.retry(&parts, &step)
  }

  /// Acts on an authorised frame.
  private mutating func carryOut(_ frame: Frame, from sender: Sender, _ parts: inout BridgeParts, _ step: inout Step)
    -> FrameRefusal?
  {
    parts.backend.cache.watch(frame, parts.presence)
    do throws(WireError) {
      switch frame.command {
      case Command.saveCharacter: return try save(frame, from: sender, &parts, &step)
      case Command.saveRegistry: if AnswerDelivery.takes(receipt: frame, from: sender, &parts, &step) { return nil }
      case Command.saveGuildStorage:
        guard parts.guildStorages.accepts(frame, from: sender.reign.shard, &step) else { return .notHere }
      case Command.saveCastle:
        // Honest map-servers of all shards free the castles of a disbanded guild.
        guard try castles.accepts(frame, from: sender.reign.shard, &step) else {
          step.counters.droppedUnneeded &+= 1
          return nil
        }
      default:
        guard let stream = sender.stream.flatMap({ parts.backend.servers[$0] }), !SaveKind.isKept(frame.command) else {
          break
        }
        return try carryOut(request: frame, from: stream, &parts, &step)
      }
    } catch {
      return .malformed
    }
    let mayBeRepeated = sender.stream == nil && !parts.backend.shards.isWitnessed(step.sequence, of: sender.reign)
    return parts.take(frame, stream: sender.stream, reign: sender.reign, mayBeRepeated: mayBeRepeated, &step)
  }

  private mutating func carryOut(
    request frame: Frame, from stream: Downstream, _ parts: inout BridgeParts, _ step: inout Step
  ) throws(WireError)
    -> FrameRefusal?
  {
    if frame.rule == nil { return CustomEntries.send(frame, from: stream, &parts, &step) }
    if frame.command == Command.changeServer, parts.sessions.isClientless(try frame.u32(at: 2)) {
      // Nobody would arrive, and the char-server would admit any client with login number 0. The character logs out.
      let change = try ChangeServerFrame(frame)
      parts.refuseCrossing(of: change.player, change.address, stream.id, &step)
      return nil
    }
    try parts.edits.prepare(for: frame, from: stream, parts.sessions, &parts.backend, &step)
    if try parts.answerFromCache(frame, from: stream, &step) { return nil }
    let isVolunteer = parts.policy.isVolunteer(stream.reign.host)
    switch frame.command {
    case Command.userCount:
      let limit = isVolunteer ? parts.presence.all.count { $0.reign == stream.reign } : .max
      parts.backend.servers.setUsers(min(try frame.u16(at: 2), UInt16(clamping: limit)), of: stream.id)
      parts.announceUserCount(&step)
    case Command.userList:
      parts.sessions.receive(
        users: try UserListFrame(frame).players, from: stream, mayAdopt: !isVolunteer, &parts.backend, &step)
    case Command.allOffline: parts.sessions.setAllOffline(at: stream.reign, &parts.backend, &step)
    case Command.authRequest: return try enter(frame, at: stream, &parts, &step)
    case Command.askGuildStorage: return try openGuildStorage(frame, at: stream, &parts, &step)
    case Command.returnBoundItems:
      // The answer could come too late, so the member keeps the items.
      guard !parts.isStopping else { return nil }
      try parts.edits.add(boundItems: frame, askedIn: stream.reign, &step)
      parts.advanceEdits(only: .boundItems, &step)
    case Command.changeServer where try parts.backend.shards.hasMap(ChangeServerFrame(frame).map):
      return try parts.grantCrossing(frame, from: stream, &step)
    case Command.changeServer, Command.backToCharSelect:
      let stated = try withStatedLogin(frame, parts.sessions, isVolunteer: isVolunteer, step.dialect)
      return stated.asFrame(step.dialect.toCharServer) {
        parts.take($0, stream: stream.id, reign: stream.reign, &step)
      } ?? .malformed
    case Command.characterOffline:
      let ids = try frame.subject()
      if let refusal = parts.take(frame, stream: stream.id, reign: stream.reign, &step) { return refusal }
      if let account = ids.account, parts.presence.isHere(ids, at: stream.reign) {
        parts.sessions.left(account, &parts.backend, &step)
      }
    default:
      let isForCharServer = try parts.chat.receive(frame, from: stream.id, hasRelay: stream.hasRelay, &step) {
        [policy = parts.policy, scene = parts.scene] command in
        guard case .everyone(let audience) = FrameCatalogue.route(of: command) else { return [] }
        return policy.readers(of: frame, audience, in: scene)
      }
      if isForCharServer { return parts.take(frame, stream: stream.id, reign: stream.reign, &step) }
    }
    return nil
  }

  private mutating func save(_ frame: Frame, from sender: Sender, _ parts: inout BridgeParts, _ step: inout Step)
    throws(WireError) -> FrameRefusal?
  {
    let save = try SaveFrame(frame)
    let row = parts.presence.row(of: PlayerIDs(save.player))
    // The char-server surely writes the save of an offline character only when it is a final one.
    let isOffline = row == nil && sender.stream == nil
    // A final save from an earlier stay must not end the present one.
    var isPlayingOn = false
    if let row, row.state == .playing {
      isPlayingOn = sender.stream == nil ? parts.backend.shards.isCurrent(row.reign) : row.reign != sender.reign
    }
    if save.isFinal ? isPlayingOn : isOffline {
      var bytes = [UInt8](frame.bytes)
      bytes[SaveFrame.finalOffset] = save.isFinal ? 0 : 1
      return bytes.asFrame(.toCharServer) { parts.take($0, stream: sender.stream, reign: sender.reign, &step) }
        ?? .malformed
    }
    if let refusal = parts.take(frame, stream: sender.stream, reign: sender.reign, &step) { return refusal }
    parts.policy.learn(save: frame, from: sender.stream, &step)
    parts.relay.playerSaved(account: save.player.account)
    if sender.stream != nil {
      parts.sessions.saved(save, at: sender.reign, shards: &parts.backend.shards, &step)
    } else if save.isFinal {
      parts.sessions.recoveredFinalSave(of: save.player.account, &step)
    }
    return nil
  }

  /// 2b26.
  private mutating func enter(_ frame: Frame, at stream: Downstream, _ parts: inout BridgeParts, _ step: inout Step)
    throws(WireError)
    -> FrameRefusal?
  {
    let request = try AuthRequestFrame(frame)
    guard !parts.sessions.awaitsSaves(of: request.player.account, parts.backend) else { return .notHere }
    if request.isAutotrade {
      // The login of another character has closed the account's shop.
      let latest = parts.policy.accounts[request.player.account]?.player ?? request.player
      guard latest == request.player,
        parts.sessions.mayOpenShop(of: request.player, at: stream.reign, shards: parts.backend.shards)
      else { return .notHere }
    }
    guard let entry = parts.sessions.admit(request, to: stream, cache: parts.backend.cache, &step) else {
      return parts.take(frame, stream: stream.id, reign: stream.reign, &step)
    }
    step.counters.answeredHere &+= 1
    if !parts.backend.cache.beginEntry(of: request.player), parts.isLinked {
      // As the char-server's own entry would, this cancels a kick that has found no player.
      parts.backend.upstream.link.setOnline(request.player, &step)
    }
    entry.asFrame(.toMapServer) { parts.deliver(entry: $0, to: stream, &step) }
    // Should this bridge die, the next one refuses saves from before the entry. So the new host keeps them too.
    for save in parts.backend.upstream.unprovenSaves(of: request.player, goingTo: stream.reign) {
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

  /// 3018: a player wants the storage, or the host says that it is closed.
  private mutating func openGuildStorage(
    _ frame: Frame, at stream: Downstream, _ parts: inout BridgeParts, _ step: inout Step
  ) throws(WireError)
    -> FrameRefusal?
  {
    let (account, guild) = (try frame.u32(at: 2), try frame.u32(at: 6))
    guard account != GuildStorageFrames.nobody else {
      parts.guildStorages.close(guild, at: stream.reign.shard)
      return nil
    }
    guard let player = parts.presence.row(account: account)?.player else { return .notHere }
    if let obstacle = parts.guildStorages.obstacle(toOpening: guild, parts.sessions.unjudged, parts.backend, &step) {
      step.counters.answeredHere &+= 1
      if let name = parts.policy.accounts.record(of: PlayerIDs(player))?.name, !name.isEmpty {
        step.whisper(obstacle, from: "Guild storage", to: name, at: stream.id)
      }
      return nil
    }
    if let refusal = parts.take(frame, stream: stream.id, reign: stream.reign, &step) { return refusal }
    parts.guildStorages.asked(for: guild, by: stream, &step)
    return nil
  }
}
