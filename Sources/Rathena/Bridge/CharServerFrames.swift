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
    _ bytes: UnsafeRawBufferPointer, _ hosts: inout HostFrames, _ guards: inout Safeguards, _ scene: inout Scene,
    _ step: inout Step
  ) {
    guard let connection = scene.backend.upstream.link.connection else { return drain(bytes, &guards, &scene, &step) }
    scene.backend.upstream.link.heard(at: step.time)
    // Taken out of the state while its frames are handled, so that it is not copied.
    var cutter = cutter
    self.cutter = FrameCutter(table: .toMapServer)
    cutter.table = step.dialect.toMapServer
    do {
      try cutter.cut(bytes) { [storage = step.dialect.storage] native in
        // An earlier frame may have ended the connection.
        guard scene.backend.upstream.link.connection == connection else { return }
        let fits = storage.read(native) { bytes in
          if let frame = try? Frame(bytes, table: step.dialect.toMapServer) {
            receive(frame, &hosts, &guards, &scene, &step)
          }
        }
        if !fits { giveUpUpstream(.upstreamFault(.tooLong(Command.of(native))), &guards, &scene, &step) }
      }
    } catch {
      return giveUpUpstream(.upstreamFault(error), &guards, &scene, &step)
    }
    guard scene.backend.upstream.link.connection == connection else { return }
    self.cutter = cutter
    if scene.backend.upstream.releaseProven(shards: scene.backend.shards, &step) { scene.flush(&step) }
    guards.advanceRequests(&scene, &step)
  }

  /// Passes on only the handovers, and takes none of them as proof of a save.
  mutating func abandonUpstream(
    after bytes: UnsafeRawBufferPointer, _ hosts: inout HostFrames, _ guards: inout Safeguards, _ scene: inout Scene,
    _ step: inout Step
  ) {
    guard scene.backend.upstream.link.connection != nil else { return drain(bytes, &guards, &scene, &step) }
    var cutter = cutter
    cutter.table = step.dialect.toMapServer
    let cut: Void? = try? cutter.cut(bytes) { bytes in
      if Command.of(bytes) == Command.keepaliveAnswer { _ = scene.backend.upstream.requests.removeRequest(.keepalive) }
      guard let frame = try? Frame(bytes, table: step.dialect.toMapServer) else { return }
      if frame.command == Command.boundItems { step.record(undelivered: frame) }
      guard CharServerFrames.handovers.contains(frame.command) else { return }
      // The database may lack the new row, and the next link repeats the request.
      guard !discards(creation: frame, &scene) else { return }
      guard case .asker(let kind)? = FrameCatalogue.route(of: frame.command) else {
        return receive(frame, &hosts, &guards, &scene, &step)
      }
      let request = scene.backend.upstream.requests.removeRequest(kind)
      let asker = request?.stream
      if kind == .mail {
        // A refund elsewhere would leave the mail in the asker's log. The next link repeats the mail instead.
        let sender = frame.beneficiary.flatMap { scene.presence.row(of: $0) }
        guard let sender, sender.reign == asker.flatMap({ scene.backend.servers[$0]?.reign }) else { return }
        // The database may have lost a confirmed mail, so the next link looks for it.
        if frame.isMailRefund { scene.backend.upstream.storedMail.note(answer: frame, &step) }
      }
      if PaidAnswers.keeps(frame, for: request, &scene, &step) { return }
      forward(frame, to: asker, scene, &step)
    }
    guard cut != nil, scene.backend.upstream.paid.hasUnrepeatable else {
      return reset(&guards, &scene, &step)
    }
    scene.backend.upstream.requests.ping(&step)
    endLink(&guards, &scene, &step)
    self.cutter = cutter
  }

  /// True if the frame answers a request for a companion, which the next link or bridge then repeats.
  private func discards(creation frame: Frame, _ scene: inout Scene) -> Bool {
    let request: PaidRecord? = scene.backend.upstream.paid.request(answeredBy: frame)
    guard let request, Recovery(request.request, scene.settings) == .askAgain else { return false }
    _ = scene.backend.upstream.paid.takeRequest(answeredBy: frame)
    if let kept = request.kept { scene.backend.upstream.paid.restore(kept) }
    return true
  }

  /// A char-server that has waited for its database still carries out the requests that it has read.
  private mutating func drain(
    _ bytes: UnsafeRawBufferPointer, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) {
    guard scene.backend.upstream.isDraining else { return }
    var keepalives = 0
    let cut: Void? = try? cutter.cut(bytes) { bytes in
      guard let frame = try? Frame(bytes, table: step.dialect.toMapServer) else { return }
      if frame.command == Command.keepaliveAnswer { keepalives += 1 }
      if frame.command == Command.boundItems { step.record(undelivered: frame) }
      guard let request = scene.backend.upstream.paid.request(answeredBy: frame),
        !PaidAnswers.keeps(frame, &scene, &step)
      else { return }
      guard let stream = scene.backend.servers.linked(request.stream) else { return step.record(unanswered: request) }
      step.send(to: stream, upTo: frame.count) { $0.append(frame.bytes) }
    }
    lastKeepalives -= keepalives
    if cut == nil || lastKeepalives <= 0 || !scene.backend.upstream.isDraining { reset(&guards, &scene, &step) }
  }

  mutating func reset(_ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    step.effects.closesUpstream = true
    closeUpstream(&guards, &scene, &step)
  }

  mutating func giveUpUpstream(
    _ event: MultiplexerEvent, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) {
    step.report(event)
    reset(&guards, &scene, &step)
    if case .upstreamRefused = event { wasRefused = true }
  }

  mutating func closeUpstream(_ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    cutter = FrameCutter(table: .toMapServer)
    scene.backend.upstream.paid.giveUpUnrepeatable(&step)
    endLink(&guards, &scene, &step)
  }

  /// Requests without a key are dropped on both sides. Map-servers, players and the backlog are kept.
  private mutating func endLink(_ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    guard let loss = scene.backend.upstream.close(&step) else { return }
    lastKeepalives = loss.requests.count { $0.kind == .keepalive }
    (probe, wasRefused) = (ServerProbe(), false)
    step.counters.unanswered &+= UInt64(loss.requests.count)
    for entry in loss.requests { giveUp(entry, &scene, &step) }
    for (question, id) in loss.questions {
      guard let stream = scene.backend.servers[id] else { continue }
      question.asFrame(.toCharServer) { frame in
        guard (try? guards.answerFromCache(frame, from: stream, &scene, &step)) != true else { return }
        _ = guards.take(frame, stream: id, reign: stream.reign, &scene, &step)
      }
    }
    scene.sessions.doors.forgetAnnouncements()
    scene.chat.charServerLost()
    guards.charServerLost()
    for neighbour in loss.neighbours { scene.backend.servers.forget(neighbour, &step) }
    step.report(.upstreamLost)
  }

  /// A map-server would wait a minute for a lost answer. It sends the player away instead, and the door brings the player back.
  private func giveUp(_ entry: ExpectedAnswers.Entry, _ scene: inout Scene, _ step: inout Step) {
    if entry.kind == .guildStorage { scene.guildStorages.end(entry, by: nil, &scene.backend, &step) }
    guard let stream = entry.stream.flatMap({ scene.backend.servers[$0] }) else { return }
    if let request = entry.request, !entry.isWithdrawn {
      step.answer(stream.id, upTo: 19) { $0.authRefusedFrame(request) }
    } else if entry.kind == .changeServer, let address = entry.address {
      step.counters.answeredHere &+= 1
      scene.refuseCrossing(of: entry.player, address, stream.id, &step)
    } else if entry.kind == .clans, stream.phase == .listed, !step.effects.closedStreams.contains(stream.id) {
      // A map-server asks for clans once per link.
      step.effects.closedStreams.append(stream.id)
    }
  }

  private mutating func receive(
    _ frame: Frame, _ hosts: inout HostFrames, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) {
    if scene.sessions.claims.takes(frame, &step) || guards.takes(ownAnswer: frame, &scene, &step) { return }
    if scene.backend.upstream.takes(ownAnswer: frame, &step) || probe.takes(frame) { return }
    if guards.takes(editorsAnswer: frame, &scene, &step) { return }
    // A frame that the operator's build has added names no known receiver.
    let route = FrameCatalogue.route(of: frame.command) ?? .everyone(.all)
    if route == .bridge { return receiveHandshake(frame, &guards, &scene, &step) }
    guard scene.isActive else {
      // Only a new link puts it back into its mail, and a standby would keep this one.
      if frame.command == Command.attachment, scene.settings.isDatabaseReplicated {
        return reset(&guards, &scene, &step)
      }
      if frame.command == Command.boundItems { step.record(undelivered: frame) }
      // If this bridge serves again, this link counts the mail as delivered.
      if frame.isMailRefund { step.record(undelivered: frame) }
      _ = discards(creation: frame, &scene)
      if frame.command == Command.whisperToServers { scene.chat.expectResult(of: frame, from: [], &step) }
      if frame.command == Command.keepaliveAnswer {
        _ = scene.backend.upstream.requests.request(answeredBy: .keepalive, &step)
      }
      return
    }
    if let entry = CustomEntry(frame, step.dialect) { return hosts.receive(entry, in: frame, &guards, &scene, &step) }
    let isPostponed = guards.postpones(frame, route, scene, &step)
    scene.backend.upstream.requests.endQuestion(answeredBy: frame)
    if isPostponed { return }
    scene.backend.upstream.completeSaves(after: frame, &step)
    switch route {
    case .account(let offset):
      let account = try? frame.u32(at: offset)
      let row = account.flatMap { scene.presence.row(account: $0) }
      if let row {
        scene.backend.cache.learn(answer: frame, about: row.player, layout: step.dialect.character)
      } else if let player = account.flatMap({ guards.policy.accounts[$0]?.player }) {
        scene.backend.cache.learnMembership(from: frame, of: player.character, layout: step.dialect.character)
      }
      forward(frame, toPlayer: row, &guards, &scene, &step)
    case .character(let offset):
      scene.backend.cache.learn(answer: frame, about: nil, layout: step.dialect.character)
      // The char-server deletes them as it answers, and the player may have moved on before they arrive.
      if frame.command == Command.bonusScripts {
        step.sendUp(upTo: frame.count) { $0.frame(frame, command: Command.saveBonusScripts) }
      }
      let row = (try? frame.u32(at: offset)).flatMap { scene.presence.row(character: $0) }
      forward(frame, toPlayer: row, &guards, &scene, &step)
    case .asker(.auth): receiveEntry(frame, &guards, &scene, &step)
    case .asker(.changeServer): receiveCrossing(frame, &guards, &scene, &step)
    case .asker(.finalSave): receiveFinalSave(frame, &scene, &step)
    case .asker(.boundItems):
      guard let reign = scene.backend.upstream.requests.request(answeredBy: .boundItems, &step)?.reign else {
        return forward(frame, to: nil, scene, &step)
      }
      scene.guildStorages.receive(boundItems: frame, askedIn: reign, &step)
    case .asker(let kind): receiveAnswer(frame, kind, &guards, &scene, &step)
    case .senderName(let offset):
      forward(frame, to: (try? frame.bytes(at: offset, count: 24)).flatMap(scene.chat.stream), scene, &step)
    case .everyone(let audience):
      scene.sessions.logins.noteDismissal(by: frame, scene.presence)
      scene.backend.cache.learn(announcement: frame)
      guards.note(announcement: frame, scene, &step)
      if frame.command == Command.guildLeft {
        scene.guildStorages.noteDeparture(frame, presence: scene.presence, at: step.time)
      }
      if frame.command == Command.famePoints { scene.backend.servers.replay.applyFamePoints(frame) }
      let readers = guards.policy.publish(frame, to: audience, in: scene, &step)
      if frame.command == Command.whisperToServers { scene.chat.expectResult(of: frame, from: readers, &step) }
      if case .roster = audience { hosts.retryParked(&guards, &scene, &step) }
    case .bridge: break
    }
  }

  private mutating func receiveHandshake(
    _ frame: Frame, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) {
    step.wakesMapServers = true
    switch frame.command {
    case Command.loginAnswer where scene.backend.upstream.link.isLoggingIn:
      // After a refusal the char-server leaves the socket open.
      let result = (try? frame.u8(at: 2)) ?? .max
      guard result == 0 else { return giveUpUpstream(.upstreamRefused(result), &guards, &scene, &step) }
      scene.backend.upstream.link.loginAccepted()
      scene.backend.upstream.link.announceMaps(of: scene.backend.shards, &step)
    case Command.welcome:
      let result = (try? frame.u8(at: 4)) ?? .max
      guard result == 0 else { return giveUpUpstream(.upstreamRefused(result), &guards, &scene, &step) }
      scene.backend.servers.replay.keepWelcome(frame)
      guard scene.backend.upstream.link.mapListAccepted() else { return }
      step.report(.upstreamReady)
      scene.backend.upstream.link.renewDatabaseConnections(&step)
      scene.backend.upstream.checks.connectionReady(&step)
      guards.resume(&scene, &step)
      guards.askForRosters(scene, &step)
      scene.flush(&step)
    case Command.storageTable: scene.backend.servers.replay.keepStorageTable(frame)
    case Command.fameLists:
      guard scene.backend.servers.replay.keepFameLists(frame) else { return }
      step.send(to: scene.backend.servers.serving, upTo: frame.count) { $0.append(frame.bytes) }
    case Command.othersMaps:
      // The other bridge announces the same address.
      guard let other = try? ServerMapsFrame(frame), other.address != scene.settings.address else { return }
      scene.backend.upstream.link.meet(other)
      scene.backend.servers.introduce(other, &step)
    case Command.serverGone:
      guard let other = (try? ServerMapsFrame(frame)).flatMap({ scene.backend.upstream.link.part(from: $0.address) })
      else {
        return
      }
      scene.backend.servers.forget(other, &step)
    default: break
    }
  }

  private func forward(_ frame: Frame, to stream: StreamID?, _ scene: Scene, _ step: inout Step) {
    guard let stream = scene.backend.servers.linked(stream) else {
      step.counters.withoutReceiver &+= 1
      return
    }
    step.send(to: stream, upTo: frame.count) { $0.append(frame.bytes) }
  }

  private func forward(
    _ frame: Frame, toPlayer row: PresenceRow?, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) {
    let stream = row.flatMap { $0.state == .atDoor ? nil : scene.backend.shards.servingStream(of: $0.reign) }
    guards.policy.learn(answer: frame, for: row?.player, &step)
    let reign: Reign? = scene.backend.upstream.paid.request(answeredBy: frame)?.reign
    if PaidAnswers.keeps(frame, &scene, &step) { return }
    switch frame.command {
    case Command.kick:
      guard let account = try? frame.u32(at: 2), let reason = try? frame.u8(at: 6) else { break }
      if let row, reason == KickReason.someoneElseLoggedIn, scene.sessions.mayHaveLateEntry(row, at: step.time) {
        return scene.backend.upstream.link.setOnline(row.player, &step)
      }
      guard stream != nil else {
        if scene.sessions.kickUnserved(account, reason: reason, &scene.backend, &step) { break } else { return }
      }
      // No map-server has a player whose client vanished during a crossing, so none would answer the kick.
      scene.sessions.abandonCrossing(of: account, &scene.backend, &step)
      // The kick would end a late logout before its events.
      if scene.sessions.late.shard(of: account) != nil { return }
    case Command.attachment where stream == nil:
      ReturnedAttachment.mail(with: frame, layout: step.dialect.mail)?.asFrame(.toCharServer) { mail -> Void in
        // Only a submitted mail is recorded if the link ends before its answer.
        if let reign,
          scene.backend.upstream.submit(
            mail, stream: nil, reign: reign, shards: scene.backend.shards, overtakes: true, &step)
        {
          return
        }
        scene.backend.upstream.send(mail, stream: nil, reign: nil, &step)
      }
    case Command.attachment:
      step.effects.succeeded += RequestLabel.all(answeredBy: frame)
      if let row {
        PaidAnswers.noteForwarded(attachment: frame, to: row, at: stream, guards.policy, &scene.backend, &step)
      }
    case Command.vipStatus:
      guard let stream, let row, let bytes = guards.policy.withoutGroup(frame, for: row.player.account) else { break }
      return step.send(bytes, to: stream)
    // 3056 has one of two answers.
    case Command.boundItemsRemoved: _ = scene.backend.upstream.requests.request(answeredBy: .boundItems, &step)
    default: break
    }
    forward(frame, to: stream, scene, &step)
  }

  private func receiveAnswer(
    _ frame: Frame, _ kind: AnswerKind, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) {
    if kind == .clans {
      scene.chat.learn(clans: frame)
      scene.backend.servers.replay.clans = [UInt8](frame.bytes)
    }
    guards.policy.learn(answer: frame, for: nil, &step)
    let character = kind == .name ? try? frame.u32(at: 2) : nil
    let entry = scene.backend.upstream.requests.request(answeredBy: kind, character: character, &step)
    scene.backend.upstream.storedMail.note(answer: frame, askedIn: entry?.reign, &step)
    if let entry,
      kind == .keepalive
        || kind == .guildStorage && !scene.guildStorages.end(entry, by: frame, &scene.backend, &step)
    {
      return
    }
    if PaidAnswers.keeps(frame, for: entry, &scene, &step) { return }
    if frame.isMailRefund, let reign = entry?.reign, scene.backend.servers.linked(entry?.stream) == nil {
      step.record(unanswered: frame, of: reign)
    }
    forward(frame, to: entry?.stream, scene, &step)
  }

  /// 2afd and 2b27.
  private func receiveEntry(_ frame: Frame, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    let isAccepted = frame.command == Command.authAccepted
    guard let account = try? frame.u32(at: isAccepted ? 4 : 2),
      let entry = scene.backend.upstream.requests.request(answeredBy: .auth, account: account, &step)
    else { return forward(frame, to: nil, scene, &step) }
    guard isAccepted, let accepted = try? AuthAcceptedFrame(frame, step.dialect.character.entry) else {
      forward(frame, to: entry.stream, scene, &step)
      return scene.sessions.entryRefused(account, &scene.backend, &step)
    }
    if let request = entry.request, request.isLate {
      return receiveLateEntry(accepted, for: request, entry, &guards, &scene, &step)
    }
    // A rejection can become known after the request has left.
    if let request = entry.request, let reign = entry.reign,
      scene.sessions.hasKeptSaves(of: account, scene.backend)
        || isHeldWithoutClient(account, outside: reign, guards.policy, scene)
        || request.isAutotrade && !isShop(accepted, of: reign.shard, scene.backend.shards, step.dialect)
    {
      return refuse(request, entry.stream, in: reign, &scene, &step)
    }
    deliver(frame, accepted, entry, &guards, &scene, &step)
  }

  /// The char-server has loaded the character as for a shop, and the bridge adds the login.
  private func receiveLateEntry(
    _ accepted: AuthAcceptedFrame, for request: AuthRequestFrame, _ entry: ExpectedAnswers.Entry,
    _ guards: inout Safeguards,
    _ scene: inout Scene, _ step: inout Step
  ) {
    guard let reign = entry.reign else { return }
    let (account, shards) = (request.player.account, scene.backend.shards)
    // A session that was crossing belongs to the map of its last save.
    if scene.relay.hasCarried(by: account), let map = lastMap(of: accepted, step.dialect), !shards.isTemplate(map),
      let shard = shards.shard(of: map), shard != reign.shard
    {
      scene.sessions.late.move(account, to: shard)
    }
    guard let login = scene.sessions.lateLogin(of: request, on: reign.shard, shards: shards),
      !scene.sessions.hasKeptSaves(of: account, scene.backend), let status = try? accepted.status.bytes
    else { return refuse(request, entry.stream, in: reign, &scene, &step) }
    login.entryFrame(status: [UInt8](status)).asFrame(.toMapServer) { frame -> Void in
      guard let continued = try? AuthAcceptedFrame(frame, step.dialect.character.entry) else { return }
      deliver(frame, continued, entry, &guards, &scene, &step)
    }
  }

  private func refuse(
    _ request: AuthRequestFrame, _ asker: StreamID?, in reign: Reign, _ scene: inout Scene, _ step: inout Step
  ) {
    step.counters.answeredHere &+= 1
    if let stream = scene.backend.servers.linked(asker) {
      step.send(to: stream, upTo: 19) { $0.authRefusedFrame(request) }
    }
    if !request.isAutotrade { scene.sessions.entryRefused(request.player.account, &scene.backend, &step) }
    scene.undoLoad(of: request.player, askedIn: reign, &step)
  }

  private func deliver(
    _ frame: Frame, _ accepted: AuthAcceptedFrame, _ entry: ExpectedAnswers.Entry, _ guards: inout Safeguards,
    _ scene: inout Scene,
    _ step: inout Step
  ) {
    if let stream = entry.stream.flatMap({ scene.backend.servers[$0] }) {
      guards.deliver(entry: frame, to: stream, &scene, &step)
    } else {
      step.counters.withoutReceiver &+= 1
    }
    guards.noteEntry(accepted, entry, &scene, &step)
  }

  /// A bot ignores the kick of a second login, and a single map-server then refuses the client. A volunteer must not
  /// keep a player out in this way.
  private func isHeldWithoutClient(_ account: UInt32, outside reign: Reign, _ policy: Policy, _ scene: Scene) -> Bool {
    guard let row = scene.presence.row(account: account), row.reign.shard != reign.shard else { return false }
    return row.state == .playing && scene.sessions.isClientless(account) && scene.backend.shards.isCurrent(row.reign)
      && !policy.isVolunteer(row.reign.host)
  }

  /// The char-server hands out any character as a shop, under whatever account the request names.
  private func isShop(_ accepted: AuthAcceptedFrame, of shard: ShardID, _ shards: ShardTable, _ dialect: LinkDialect)
    -> Bool
  {
    guard (try? accepted.status.account) == accepted.player.account else { return false }
    return lastMap(of: accepted, dialect).map { shards.shard(of: $0) == shard } ?? true
  }

  /// Without a build profile, it is still at upstream's offset in all supported versions.
  private func lastMap(of accepted: AuthAcceptedFrame, _ dialect: LinkDialect) -> LinkMapName? {
    try? (accepted.status.verified(dialect.character) ?? accepted.status).lastMap
  }

  /// 2b06, for an announcement or for a map outside the mesh.
  private func receiveCrossing(_ frame: Frame, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    guard let answer = try? ChangeServerFrame(frame),
      let entry = scene.backend.upstream.requests.request(
        answeredBy: .changeServer, account: answer.player.account, character: answer.player.character, &step)
    else { return forward(frame, to: nil, scene, &step) }
    if let door = entry.door {
      return DoorRequests.announcementAnswered(
        answer, of: door, &scene.sessions, scene.backend, &step)
    }
    guard let stream = entry.stream.flatMap({ scene.backend.servers[$0] }), let address = entry.address else {
      return forward(frame, to: nil, scene, &step)
    }
    var bytes = written(frame.count) { $0.frame(frame, address: address, at: ChangeServerFrame.addressOffset) }
    if guards.policy.isVolunteer(stream.reign.host) { bytes.overwrite(at: 10) { $0.u32(0) } }
    step.send(bytes, to: stream.id)
    guard answer.loginID1 != 0 else { return scene.sessions.crossingRefused(answer.player.account) }
    guard let row = scene.presence.row(account: answer.player.account),
      row.reign == entry.reign.map(scene.backend.shards.reignToday)
    else { return }
    scene.sessions.left(row.player.account, &scene.backend, &step)
  }

  /// 2b21. The map-server may have a new link by now.
  private func receiveFinalSave(_ frame: Frame, _ scene: inout Scene, _ step: inout Step) {
    guard let account = try? frame.u32(at: 2), let character = try? frame.u32(at: 6),
      let entry = scene.backend.upstream.requests.request(
        answeredBy: .finalSave, account: account, character: character, &step),
      let reign = entry.reign
    else { return forward(frame, to: nil, scene, &step) }
    let receiver =
      scene.backend.servers.linked(entry.stream)
      ?? scene.backend.shards.servingStream(of: scene.backend.shards.reignToday(reign))
    if receiver != nil || entry.stream != nil { forward(frame, to: receiver, scene, &step) }
    scene.sessions.finalSaveStored(of: entry.player, from: reign, &scene.backend, &step)
  }
}
