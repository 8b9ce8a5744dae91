import RathenaProtocol
import Wire

/// Cuts the char-server's byte stream into frames and routes each to the map-servers that may read it.
struct CharServerFrames {
  /// Answers that hand over or return something, and are true whether or not the database has written: a new party,
  /// guild, pet or homunculus, an attachment, and the result of a mail, an auction, a bid or a reward.
  private static let handovers: [UInt16] = [0x3820, 0x3830, 0x3880, 0x3890, 0x384a, 0x384d, 0x3851, 0x3855, 0x3864]

  private var cutter: FrameCutter = FrameCutter(table: .toMapServer)
  private var probe: ServerProbe = ServerProbe()
  /// The char-server has refused the last link.
  private var wasRefused: Bool = false
  /// Unanswered keepalives on a link that is being drained. The last one was sent after all requests.
  private var lastKeepalives: Int = 0

  func outage(isLinked: Bool) -> HomeServerOutage? {
    isLinked ? probe.outage : wasRefused ? .charServerRefuses : .charServerAway
  }

  mutating func probeServers(_ step: inout Step) { probe.ask(&step) }

  /// Looks ahead in the stream, and handles nothing. Zero if a frame is invalid.
  func countKeepaliveAnswers(in pieces: [[UInt8]], dialect: LinkDialect) -> Int {
    var cutter: FrameCutter = self.cutter
    cutter.table = dialect.toMapServer
    var count: Int = 0
    for piece in pieces {
      let isValid: Bool = piece.withUnsafeBytes { (bytes: UnsafeRawBufferPointer) -> Bool in
        let cut: Void? = try? cutter.cut(bytes) { frame in
          if Command.of(frame) == Command.keepaliveAnswer { count += 1 }
        }
        return cut != nil
      }
      guard isValid else { return 0 }
    }
    return count
  }

  mutating func receiveUpstream(
    _ bytes: UnsafeRawBufferPointer, _ hosts: inout HostFrames, _ parts: inout BridgeParts, _ step: inout Step
  ) {
    guard let connection = parts.backend.upstream.link.connection else { return drain(bytes, &parts, &step) }
    parts.backend.upstream.link.heard(at: step.time)
    // Taken out of the state while its frames are handled, so that it is not copied.
    var cutter = cutter
    self.cutter = FrameCutter(table: .toMapServer)
    cutter.table = step.dialect.toMapServer
    do {
      try cutter.cut(bytes) { [storage = step.dialect.storage] native in
        // An earlier frame may have ended the connection.
        guard parts.backend.upstream.link.connection == connection else { return }
        let fits = storage.read(native) { bytes in
          if let frame = try? Frame(bytes, table: step.dialect.toMapServer) { receive(frame, &hosts, &parts, &step) }
        }
        if !fits { giveUpUpstream(.upstreamFault(.tooLong(Command.of(native))), &parts, &step) }
      }
    } catch {
      return giveUpUpstream(.upstreamFault(error), &parts, &step)
    }
    guard parts.backend.upstream.link.connection == connection else { return }
    self.cutter = cutter
    if parts.backend.upstream.releaseProven(shards: parts.backend.shards, &step) { parts.flush(&step) }
    parts.claims.advance(&parts.answers, &parts.backend, &step)
    parts.creations.sendLoads(parts.sessions, &parts.backend, &step)
  }

  /// Passes on only the handovers, and takes none of them as proof of a save.
  mutating func abandonUpstream(
    after bytes: UnsafeRawBufferPointer, _ hosts: inout HostFrames, _ parts: inout BridgeParts, _ step: inout Step
  ) {
    guard parts.backend.upstream.link.connection != nil else { return drain(bytes, &parts, &step) }
    var cutter = cutter
    cutter.table = step.dialect.toMapServer
    let cut: Void? = try? cutter.cut(bytes) { bytes in
      if Command.of(bytes) == Command.keepaliveAnswer { _ = parts.backend.upstream.requests.removeRequest(.keepalive) }
      guard let frame = try? Frame(bytes, table: step.dialect.toMapServer) else { return }
      if frame.command == Command.boundItems { step.record(undelivered: frame) }
      guard CharServerFrames.handovers.contains(frame.command) else { return }
      // The database may lack the new row, and the next link repeats the request.
      guard parts.creations.takeRequest(answeredBy: frame) == nil else { return }
      guard case .asker(let kind)? = FrameCatalogue.route(of: frame.command) else {
        return receive(frame, &hosts, &parts, &step)
      }
      parts.backend.upstream.requests.unrepeatable.end(by: frame)
      let request = parts.backend.upstream.requests.removeRequest(kind)
      let asker = request?.stream
      if kind == .mail {
        // A refund elsewhere would leave the mail in the asker's log. The next link repeats the mail instead.
        let sender = frame.beneficiary.flatMap { parts.presence.row(of: $0) }
        guard let sender, sender.reign == asker.flatMap({ parts.backend.servers[$0]?.reign }) else { return }
        // The database may have lost a confirmed mail, so the next link looks for it.
        if frame.isMailRefund { parts.backend.upstream.storedMail.note(answer: frame, &step) }
      }
      if AnswerDelivery.takes(frame, askedIn: request?.reign, &parts, &step) { return }
      forward(frame, to: asker, &parts, &step)
    }
    guard cut != nil, !parts.backend.upstream.requests.unrepeatable.isEmpty else { return reset(&parts, &step) }
    parts.backend.upstream.requests.ping(&step)
    endLink(&parts, &step)
    self.cutter = cutter
  }

  /// A char-server that has waited for its database still carries out the requests that it has read.
  private mutating func drain(_ bytes: UnsafeRawBufferPointer, _ parts: inout BridgeParts, _ step: inout Step) {
    guard parts.backend.upstream.isDraining else { return }
    var keepalives = 0
    let cut: Void? = try? cutter.cut(bytes) { bytes in
      guard let frame = try? Frame(bytes, table: step.dialect.toMapServer) else { return }
      if frame.command == Command.keepaliveAnswer { keepalives += 1 }
      if frame.command == Command.boundItems { step.record(undelivered: frame) }
      AnswerDelivery.receive(late: frame, &parts, &step)
    }
    lastKeepalives -= keepalives
    if cut == nil || lastKeepalives <= 0 || !parts.backend.upstream.isDraining { reset(&parts, &step) }
  }

  mutating func reset(_ parts: inout BridgeParts, _ step: inout Step) {
    step.effects.closesUpstream = true
    closeUpstream(&parts, &step)
  }

  mutating func giveUpUpstream(_ event: MultiplexerEvent, _ parts: inout BridgeParts, _ step: inout Step) {
    step.report(event)
    reset(&parts, &step)
    if case .upstreamRefused = event { wasRefused = true }
  }

  mutating func closeUpstream(_ parts: inout BridgeParts, _ step: inout Step) {
    cutter = FrameCutter(table: .toMapServer)
    parts.backend.upstream.requests.unrepeatable.giveUp(&step)
    endLink(&parts, &step)
  }

  /// Requests without a key are dropped on both sides. Map-servers, players and the backlog are kept.
  private mutating func endLink(_ parts: inout BridgeParts, _ step: inout Step) {
    guard let loss = parts.backend.upstream.close(&step) else { return }
    lastKeepalives = loss.requests.count { $0.kind == .keepalive }
    (probe, wasRefused) = (ServerProbe(), false)
    step.counters.unanswered &+= UInt64(loss.requests.count)
    for entry in loss.requests { giveUp(entry, &parts, &step) }
    for (question, id) in loss.questions {
      guard let stream = parts.backend.servers[id] else { continue }
      question.asFrame(.toCharServer) { frame in
        guard (try? parts.answerFromCache(frame, from: stream, &step)) != true else { return }
        _ = parts.take(frame, stream: id, reign: stream.reign, &step)
      }
    }
    parts.sessions.doors.forgetAnnouncements()
    parts.creations.charServerLost()
    parts.claims.charServerLost()
    parts.chat.charServerLost()
    parts.policy.charServerLost()
    for neighbour in loss.neighbours { parts.backend.servers.forget(neighbour, &step) }
    step.report(.upstreamLost)
  }

  /// A map-server would wait a minute for a lost answer. It sends the player away instead, and the door brings the player back.
  private func giveUp(_ entry: ExpectedAnswers.Entry, _ parts: inout BridgeParts, _ step: inout Step) {
    if entry.kind == .guildStorage { parts.guildStorages.end(entry, by: nil, &parts.backend, &step) }
    guard let stream = entry.stream.flatMap({ parts.backend.servers[$0] }) else { return }
    if let request = entry.request, !entry.isWithdrawn {
      step.answer(stream.id, upTo: 19) { $0.authRefusedFrame(request) }
    } else if entry.kind == .changeServer, let address = entry.address {
      step.counters.answeredHere &+= 1
      parts.refuseCrossing(of: entry.player, address, stream.id, &step)
    } else if entry.kind == .clans, stream.phase == .listed, !step.effects.closedStreams.contains(stream.id) {
      // A map-server asks for clans once per link.
      step.effects.closedStreams.append(stream.id)
    }
  }

  private mutating func receive(
    _ frame: Frame, _ hosts: inout HostFrames, _ parts: inout BridgeParts, _ step: inout Step
  ) {
    if AnswerDelivery.takes(claimed: frame, &parts, &step) || SaveKeeping.takes(answer: frame, &parts, &step) { return }
    if parts.backend.upstream.takes(ownAnswer: frame, &step) || probe.takes(frame) { return }
    if parts.gate.takes(answer: frame, &parts.sessions, &parts.backend, &step) { return }
    // A frame that the operator's build has added names no known receiver.
    let route = FrameCatalogue.route(of: frame.command) ?? .everyone(.all)
    if route == .bridge { return receiveHandshake(frame, &parts, &step) }
    guard parts.isActive else {
      // Only a new link puts it back into its mail, and a standby would keep this one.
      if frame.command == Command.attachment, parts.settings.isDatabaseReplicated { return reset(&parts, &step) }
      if frame.command == Command.boundItems { step.record(undelivered: frame) }
      // If this bridge serves again, this link counts the mail as delivered.
      if frame.isMailRefund { step.record(undelivered: frame) }
      parts.creations.takeRequest(answeredBy: frame)
      if frame.command == Command.whisperToServers { parts.chat.expectResult(of: frame, from: [], &step) }
      if frame.command == Command.keepaliveAnswer {
        _ = parts.backend.upstream.requests.request(answeredBy: .keepalive, &step)
      }
      return
    }
    if let entry = CustomEntry(frame, step.dialect) { return hosts.receive(entry, in: frame, &parts, &step) }
    let isPostponed = SaveKeeping.postpones(load: frame, route, &parts, &step)
    parts.backend.upstream.requests.endQuestion(answeredBy: frame)
    if isPostponed { return }
    let request = parts.backend.upstream.requests.unrepeatable.end(by: frame)
    parts.backend.upstream.completeSaves(after: frame, &step)
    switch route {
    case .account(let offset):
      let account = try? frame.u32(at: offset)
      let row = account.flatMap { parts.presence.row(account: $0) }
      if let row {
        parts.backend.cache.learn(answer: frame, about: row.player, layout: step.dialect.character)
      } else if let player = account.flatMap({ parts.policy.accounts[$0]?.player }) {
        parts.backend.cache.learnMembership(from: frame, of: player.character, layout: step.dialect.character)
      }
      forward(frame, toPlayer: row, &parts, &step)
    case .character(let offset):
      parts.backend.cache.learn(answer: frame, about: nil, layout: step.dialect.character)
      // The char-server deletes them as it answers, and the player may have moved on before they arrive.
      if frame.command == Command.bonusScripts {
        step.sendUp(upTo: frame.count) { $0.frame(frame, command: Command.saveBonusScripts) }
      }
      let row = (try? frame.u32(at: offset)).flatMap { parts.presence.row(character: $0) }
      forward(frame, toPlayer: row, askedIn: request?.reign, &parts, &step)
    case .asker(.auth): receiveEntry(frame, &parts, &step)
    case .asker(.changeServer): receiveCrossing(frame, &parts, &step)
    case .asker(.finalSave): receiveFinalSave(frame, &parts, &step)
    case .asker(.boundItems):
      guard let reign = parts.backend.upstream.requests.request(answeredBy: .boundItems, &step)?.reign else {
        return forward(frame, to: nil, &parts, &step)
      }
      parts.guildStorages.receive(boundItems: frame, askedIn: reign, &step)
    case .asker(let kind): receiveAnswer(frame, kind, &parts, &step)
    case .senderName(let offset):
      forward(frame, to: (try? frame.bytes(at: offset, count: 24)).flatMap(parts.chat.stream), &parts, &step)
    case .everyone(let audience):
      parts.sessions.noteDismissal(by: frame)
      parts.backend.cache.learn(announcement: frame)
      parts.edits.note(announcement: frame, parts.sessions.presence, &step)
      if frame.command == Command.guildLeft {
        parts.guildStorages.noteDeparture(frame, presence: parts.sessions.presence, at: step.time)
      }
      if frame.command == Command.famePoints { parts.backend.servers.replay.applyFamePoints(frame) }
      let readers = parts.policy.publish(frame, to: audience, in: parts.scene, &step)
      if frame.command == Command.whisperToServers { parts.chat.expectResult(of: frame, from: readers, &step) }
      if case .roster = audience { hosts.retryParked(&parts, &step) }
    case .bridge: break
    }
  }

  private mutating func receiveHandshake(_ frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) {
    step.wakesMapServers = true
    switch frame.command {
    case Command.loginAnswer where parts.backend.upstream.link.isLoggingIn:
      // After a refusal the char-server leaves the socket open.
      let result = (try? frame.u8(at: 2)) ?? .max
      guard result == 0 else { return giveUpUpstream(.upstreamRefused(result), &parts, &step) }
      parts.backend.upstream.link.loginAccepted()
      parts.backend.upstream.link.announceMaps(of: parts.backend.shards, &step)
    case Command.welcome:
      let result = (try? frame.u8(at: 4)) ?? .max
      guard result == 0 else { return giveUpUpstream(.upstreamRefused(result), &parts, &step) }
      parts.backend.servers.replay.keepWelcome(frame)
      guard parts.backend.upstream.link.mapListAccepted() else { return }
      step.report(.upstreamReady)
      parts.backend.upstream.link.renewDatabaseConnections(&step)
      parts.backend.upstream.checks.connectionReady(&step)
      parts.announceUsers(&step)
      parts.askForRosters(&step)
      parts.flush(&step)
    case Command.storageTable: parts.backend.servers.replay.keepStorageTable(frame)
    case Command.fameLists:
      guard parts.backend.servers.replay.keepFameLists(frame) else { return }
      step.send(to: parts.backend.servers.serving, upTo: frame.count) { $0.append(frame.bytes) }
    case Command.othersMaps:
      // The other bridge announces the same address.
      guard let other = try? ServerMapsFrame(frame), other.address != parts.settings.address else { return }
      parts.backend.upstream.link.meet(other)
      parts.backend.servers.introduce(other, &step)
    case Command.serverGone:
      guard let other = (try? ServerMapsFrame(frame)).flatMap({ parts.backend.upstream.link.part(from: $0.address) })
      else {
        return
      }
      parts.backend.servers.forget(other, &step)
    default: break
    }
  }

  private func forward(_ frame: Frame, to stream: StreamID?, _ parts: inout BridgeParts, _ step: inout Step) {
    guard let stream = parts.backend.servers.linked(stream) else {
      step.counters.withoutReceiver &+= 1
      return
    }
    step.send(to: stream, upTo: frame.count) { $0.append(frame.bytes) }
  }

  private func forward(
    _ frame: Frame, toPlayer row: PresenceRow?, askedIn reign: Reign? = nil, _ parts: inout BridgeParts,
    _ step: inout Step
  ) {
    let stream = row.flatMap { $0.state == .atDoor ? nil : parts.backend.shards.servingStream(of: $0.reign) }
    parts.policy.learn(answer: frame, for: row?.player, &step)
    if AnswerDelivery.takes(creation: frame, &parts, &step) { return }
    if AnswerDelivery.takes(frame, askedIn: reign, &parts, &step) { return }
    switch frame.command {
    case Command.kick:
      guard let account = try? frame.u32(at: 2), let reason = try? frame.u8(at: 6) else { break }
      if let row, reason == KickReason.someoneElseLoggedIn, parts.sessions.mayHaveLateEntry(row, at: step.time) {
        return parts.backend.upstream.link.setOnline(row.player, &step)
      }
      guard stream != nil else {
        if parts.sessions.kickUnserved(account, reason: reason, &parts.backend, &step) { break } else { return }
      }
      // No map-server has a player whose client vanished during a crossing, so none would answer the kick.
      parts.sessions.abandonCrossing(of: account, &parts.backend, &step)
    case Command.attachment where stream == nil:
      ReturnedAttachment.mail(with: frame, layout: step.dialect.mail)?.asFrame(.toCharServer) { mail -> Void in
        // Only a submitted mail is recorded if the link ends before its answer.
        if let reign,
          parts.backend.upstream.submit(
            mail, stream: nil, reign: reign, shards: parts.backend.shards, overtakes: true, &step)
        {
          return
        }
        parts.backend.upstream.send(mail, stream: nil, reign: nil, &step)
      }
    case Command.attachment:
      step.effects.succeeded += RequestLabel.all(answeredBy: frame)
      if let row { AnswerDelivery.noteForwarded(attachment: frame, to: row, &parts, &step) }
      guard let row, stream.flatMap({ parts.backend.servers[$0] })?.hasExtension == true,
        let mail = ReturnedAttachment.mail(with: frame, layout: step.dialect.mail)
      else { break }
      parts.attachments.note(UnsavedAttachments.Attachment(mail: mail, reign: row.reign), for: row.player.character)
    case Command.vipStatus:
      guard let stream, let row, let bytes = parts.policy.withoutGroup(frame, for: row.player.account) else { break }
      return step.send(bytes, to: stream)
    // 3056 has one of two answers.
    case Command.boundItemsRemoved: _ = parts.backend.upstream.requests.request(answeredBy: .boundItems, &step)
    default: break
    }
    forward(frame, to: stream, &parts, &step)
  }

  private func receiveAnswer(_ frame: Frame, _ kind: AnswerKind, _ parts: inout BridgeParts, _ step: inout Step) {
    if kind == .clans {
      parts.chat.learn(clans: frame)
      parts.backend.servers.replay.clans = [UInt8](frame.bytes)
    }
    parts.policy.learn(answer: frame, for: nil, &step)
    let character = kind == .name ? try? frame.u32(at: 2) : nil
    let entry = parts.backend.upstream.requests.request(answeredBy: kind, character: character, &step)
    parts.backend.upstream.storedMail.note(answer: frame, askedIn: entry?.reign, &step)
    if let entry,
      kind == .keepalive
        || kind == .guildStorage && !parts.guildStorages.end(entry, by: frame, &parts.backend, &step)
    {
      return
    }
    // A map-server's request to load a companion has the same answer.
    if entry?.stream == nil, AnswerDelivery.takes(creation: frame, &parts, &step) { return }
    if AnswerDelivery.takes(frame, askedIn: entry?.reign, &parts, &step) { return }
    if frame.isMailRefund, let reign = entry?.reign, parts.backend.servers.linked(entry?.stream) == nil {
      step.record(unanswered: frame, of: reign)
    }
    forward(frame, to: entry?.stream, &parts, &step)
  }

  /// 2afd and 2b27.
  private func receiveEntry(_ frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) {
    let isAccepted = frame.command == Command.authAccepted
    guard let account = try? frame.u32(at: isAccepted ? 4 : 2),
      let entry = parts.backend.upstream.requests.request(answeredBy: .auth, account: account, &step)
    else { return forward(frame, to: nil, &parts, &step) }
    guard isAccepted, let accepted = try? AuthAcceptedFrame(frame, step.dialect.character.entry) else {
      forward(frame, to: entry.stream, &parts, &step)
      return parts.sessions.entryRefused(account, &parts.backend, &step)
    }
    // A rejection can become known after the request has left.
    if let request = entry.request, let reign = entry.reign,
      parts.sessions.hasKeptSaves(of: account, parts.backend) || isHeldWithoutClient(account, outside: reign, parts)
        || request.isAutotrade && !isShop(accepted, of: reign.shard, parts.backend.shards, step.dialect)
    {
      step.counters.answeredHere &+= 1
      if let stream = parts.backend.servers.linked(entry.stream) {
        step.send(to: stream, upTo: 19) { $0.authRefusedFrame(request) }
      }
      if !request.isAutotrade { parts.sessions.entryRefused(account, &parts.backend, &step) }
      return parts.undoLoad(of: request.player, askedIn: reign, &step)
    }
    if let stream = entry.stream.flatMap({ parts.backend.servers[$0] }) {
      parts.deliver(entry: frame, to: stream, &step)
    } else {
      step.counters.withoutReceiver &+= 1
    }
    parts.noteEntry(accepted, entry, &step)
  }

  /// A bot ignores the kick of a second login, and a single map-server then refuses the client. A volunteer must not
  /// keep a player out in this way.
  private func isHeldWithoutClient(_ account: UInt32, outside reign: Reign, _ parts: BridgeParts) -> Bool {
    guard let row = parts.presence.row(account: account), row.reign.shard != reign.shard else { return false }
    return row.state == .playing && parts.sessions.isClientless(account) && parts.backend.shards.isCurrent(row.reign)
      && !parts.policy.isVolunteer(row.reign.host)
  }

  /// The char-server hands out any character as a shop, under whatever account the request names.
  private func isShop(_ accepted: AuthAcceptedFrame, of shard: ShardID, _ shards: ShardTable, _ dialect: LinkDialect)
    -> Bool
  {
    guard (try? accepted.status.account) == accepted.player.account else { return false }
    // Without a build profile the last map is still at upstream's offset in all supported versions.
    let map = try? (accepted.status.verified(dialect.character) ?? accepted.status).lastMap
    return map.map { shards.shard(of: $0) == shard } ?? true
  }

  /// 2b06, for an announcement or for a map outside the mesh.
  private func receiveCrossing(_ frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) {
    guard let answer = try? ChangeServerFrame(frame),
      let entry = parts.backend.upstream.requests.request(
        answeredBy: .changeServer, account: answer.player.account, character: answer.player.character, &step)
    else { return forward(frame, to: nil, &parts, &step) }
    if let door = entry.door {
      return parts.doorRequests.announcementAnswered(
        answer, of: door, &parts.sessions, parts.backend, &step)
    }
    guard let stream = entry.stream.flatMap({ parts.backend.servers[$0] }), let address = entry.address else {
      return forward(frame, to: nil, &parts, &step)
    }
    var bytes = written(frame.count) { $0.frame(frame, address: address, at: ChangeServerFrame.addressOffset) }
    if parts.policy.isVolunteer(stream.reign.host) { bytes.overwrite(at: 10) { $0.u32(0) } }
    step.send(bytes, to: stream.id)
    guard answer.loginID1 != 0 else { return parts.sessions.crossingRefused(answer.player.account) }
    guard let row = parts.presence.row(account: answer.player.account),
      row.reign == entry.reign.map(parts.backend.shards.reignToday)
    else { return }
    parts.sessions.left(row.player.account, &parts.backend, &step)
  }

  /// 2b21. The map-server may have a new link by now.
  private func receiveFinalSave(_ frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) {
    guard let account = try? frame.u32(at: 2), let character = try? frame.u32(at: 6),
      let entry = parts.backend.upstream.requests.request(
        answeredBy: .finalSave, account: account, character: character, &step),
      let reign = entry.reign
    else { return forward(frame, to: nil, &parts, &step) }
    let receiver =
      parts.backend.servers.linked(entry.stream)
      ?? parts.backend.shards.servingStream(of: parts.backend.shards.reignToday(reign))
    if receiver != nil || entry.stream != nil { forward(frame, to: receiver, &parts, &step) }
    parts.sessions.finalSaveStored(of: entry.player, from: reign, &parts.backend, &step)
  }
}
