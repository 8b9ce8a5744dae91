import RathenaProtocol
import Wire

/// All frames that the char-server does not yet surely have.
///
/// The char-server handles its link frame by frame, so an answer proves that it has everything sent before the request.
/// Saves are kept until then, and sent again if the link breaks.
struct Upstream {
  /// What was unanswered when the link broke.
  struct Loss {
    let requests: [ExpectedAnswers.Entry]
    /// About entering players. They must be asked again.
    let questions: [(frame: [UInt8], stream: StreamID)]
    let neighbours: [ServerMapsFrame]
  }

  private enum Sync {
    case none
    /// The request follows the backlog.
    case wanted
    case asked(request: UInt64)
  }

  /// How far the backlog has got on one connection.
  private struct Progress {
    /// Delayed saves have joined the backlog since the last `flush`.
    var needsFlush: Bool = false
    var provesAfterBacklog: Bool = false
    var pace: BacklogPace = BacklogPace()
    var sync: Sync = .none
    /// Proofs up to this request acknowledge nothing while later saves of their reign are unproven.
    var outdatedProofs: UInt64 = 0
    var newGuilds: NewGuilds = NewGuilds()
    var guildWrites: GuildWrites = GuildWrites()
  }

  /// Create a mercenary or an elemental.
  private static let summons: [UInt16] = [0x3070, 0x307c]
  /// Each acknowledgement lists its reign's rejected targets. From this many on, only proofs acknowledge.
  private static let manyRejections: Int = 64

  /// Opened and closed only through this type, because the backlog starts over with each connection.
  var link: UpstreamLink
  var requests: ExpectedAnswers
  var checks: SaveChecks
  var paid: PaidRecords
  var storedMail: StoredMail
  var isGameClosed: Bool = false
  let settings: MultiplexerSettings

  private var progress: Progress = Progress()
  private var merger: SaveMerger = SaveMerger()
  private var scratch: ScratchVariable = ScratchVariable()
  private var waiting: WaitingFrames = WaitingFrames()
  private var sent: WaitingFrames = WaitingFrames()

  init(settings: MultiplexerSettings) {
    self.settings = settings
    link = UpstreamLink(settings: settings)
    requests = ExpectedAnswers(address: settings.address)
    checks = SaveChecks(settings: settings)
    paid = PaidRecords(settings: settings)
    storedMail = StoredMail(isReplicated: settings.isDatabaseReplicated)
  }

  var isReady: Bool { link.isReady }
  /// The bridge has abandoned the link, but its socket stays open for the answers that carry value.
  var isDraining: Bool { link.connection == nil && paid.hasUnrepeatable }
  var hasBacklog: Bool { !waiting.isEmpty }
  /// The char-server has proven every save that has left its round.
  var isIdle: Bool { isReady && waiting.isEmpty && sent.isEmpty }
  var needsFlush: Bool { progress.needsFlush }
  var backlog: (count: Int, bytes: Int, since: UInt64?, byReign: [Reign: Int]) {
    (waiting.count, waiting.bytes, waiting.since, waiting.counts)
  }

  /// The char-server has handled everything from before the last `sync`.
  var isSynced: Bool { if case .asked(let request) = progress.sync { requests.settled >= request } else { false } }

  func slowSaveTime(at time: UInt64) -> UInt64? { progress.pace.slowSaveTime(at: time) }

  /// Whether the backlog only waits for its next slice, and has nothing that changes this player.
  func mayOvertakeBacklog(_ player: PlayerKey) -> Bool { progress.pace.isPacing && !waiting.changes(player) }

  func backlogHas(_ commands: [UInt16], where isMatch: (Frame) -> Bool) -> Bool {
    waiting.contains(anyOf: commands, where: isMatch)
  }

  func hasUnprovenStorage(ofGuild guild: UInt32) -> Bool {
    let kind = SaveKind(guildStorage: guild)
    return waiting.contains(kind) || sent.contains(kind) || hasRejectedStorage(ofGuild: guild)
  }

  /// The database then has older contents, with items that members have taken out.
  func hasRejectedStorage(ofGuild guild: UInt32) -> Bool {
    checks.isRejected(SaveTarget(Command.saveGuildStorage, of: guild))
  }

  /// Saves that wait in a round do not count, so the caller ends those rounds first.
  func hasUnprovenSaves(of player: PlayerKey) -> Bool { waiting.changes(player) || sent.changes(player) }

  // MARK: Connection

  mutating func open(_ step: inout Step) {
    progress = Progress()
    link.open(&step)
  }

  /// Nil when there was no connection.
  mutating func close(_ step: inout Step) -> Loss? {
    guard link.connection != nil else { return nil }
    endRounds(&step) { _ in true }
    let loss = Loss(requests: requests.takeAll(), questions: requests.takeQuestions(), neighbours: link.neighbours)
    link.close()
    checks.connectionLost()
    paid.charServerLost()
    progress = Progress()
    waiting.putBack(sent)
    sent.removeAll()
    return loss
  }

  /// Handles a keepalive, proof or leftovers timer. False when the char-server has been silent for too long.
  mutating func isAlive(after timer: MultiplexerTimer, isActive: Bool, _ step: inout Step) -> Bool {
    switch timer {
    case .keepalive:
      guard !link.isSilent(at: step.time) else { return false }
      if isReady { requests.ping(&step) }
      step.schedule(.keepalive, after: settings.keepalive, token: link.life)
    case .proof: prove(&step)
    case .leftovers: return isActive || link.hasLastAnswer
    default: break
    }
    return true
  }

  mutating func stopServing(_ step: inout Step) {
    (merger, scratch, progress.pace) = (SaveMerger(), ScratchVariable(), BacklogPace())
    waiting.removeAll()
    sent.removeAll()
    storedMail.recount()
    requests.forgetQuestions()
    if isDraining { step.effects.closesUpstream = true }
    paid.stopServing(&step)
    checks.stopServing()
    fence(&step)
  }

  /// What TCP still holds of a bridge that is cut off would reach the char-server after newer saves of the next bridge.
  /// So the connection is reset unless the char-server answers. With failover of home, the next bridge has another
  /// char-server, and the term fences this one.
  mutating func fence(_ step: inout Step) {
    guard isReady, !settings.isDatabaseReplicated, !settings.breaks(.leftoversArrive) else { return }
    requests.ping(&step)
    link.awaitLastAnswer(&step)
  }

  /// Asks for an answer that proves the oldest unproven save, unless one is under way.
  mutating func prove(_ step: inout Step) {
    if let first = sent.first?.proof, first.request > requests.asked { requests.ping(&step) }
  }

  /// Writes the player's delayed saves, and asks for the proof without the usual wait.
  mutating func hastenSaves(of player: PlayerKey, _ step: inout Step) {
    endRounds(holding: player.account, &step)
    if isReady, hasUnprovenSaves(of: player) { (progress.provesAfterBacklog, progress.needsFlush) = (true, true) }
  }

  mutating func setOffline(_ player: PlayerKey, of reign: Reign, _ step: inout Step) {
    step.counters.setOffline &+= 1
    let bytes = written(10) { $0.characterFrame(Command.characterOffline, player) }
    endRounds(holding: player.account, &step)
    if hasBacklog {
      // Behind the player's waiting saves, which could set the player online again.
      _ = bytes.asFrame(.toCharServer) { enqueue($0, stream: nil, reign: reign, &step) }
    } else if isReady {
      step.sendUp(bytes)
    }
  }

  // MARK: Merged saves

  /// True if the frame is a save that now waits for the end of its round. Otherwise the caller must `submit` it.
  mutating func delays(_ frame: Frame, from source: SaveMerger.Source, presence: Presence, _ step: inout Step) -> Bool {
    let row = (try? frame.subject()).flatMap { presence.row(of: $0) }
    let account = row?.state == .playing && row?.reign == source.reign ? row?.player.account : nil
    let length = SaveMerger.roundLength(players: presence.count)
    let ceiling = merger.ceiling(of: source.reign)
    let isDelayed = merger.delays(frame, of: account, from: source, until: step.time &+ length)
    if isDelayed, merger.ceiling(of: source.reign) != ceiling { step.schedule(.round, after: length) }
    queueReleased(&step)
    return isDelayed
  }

  mutating func endRound(of reign: Reign, _ step: inout Step) {
    merger.endRound(of: reign)
    queueReleased(&step)
  }

  mutating func endRounds(holding account: UInt32, _ step: inout Step) {
    merger.endRounds(holding: account)
    queueReleased(&step)
  }

  /// Also ends those whose time is up. The proof follows at once, so that a successor has few saves to hand in.
  mutating func endRounds(_ step: inout Step, where isOver: (SaveMerger.Source) -> Bool) {
    let admitsRound = progress.pace.admitsRound(at: step.time)
    merger.endRounds { [time = step.time] source, end in time >= end && admitsRound || isOver(source) }
    if queueReleased(&step) { progress.provesAfterBacklog = true }
  }

  /// Writes all delayed saves, and asks for a proof.
  mutating func sync(_ step: inout Step) {
    endRounds(&step) { _ in true }
    (progress.sync, progress.provesAfterBacklog, progress.needsFlush) = (.wanted, true, true)
  }

  /// A round can exceed what one call may send, so it goes through the backlog. False if nothing was released.
  @discardableResult
  private mutating func queueReleased(_ step: inout Step) -> Bool {
    let saves = merger.takeReleased()
    for save in saves {
      let isKept = try? save.frame.unpacked(table: step.dialect.toCharServer) {
        waiting.append($0, stream: save.stream, reigns: [save.reign], at: step.now.wall, limit: .max)
      }
      if isKept != true { step.hitLimit(.waitingFrames) }
      progress.needsFlush = true
    }
    return !saves.isEmpty
  }

  /// Every frame up to this sequence has been sent, refused, or replaced by one that has been sent.
  private func sentThrough(_ reign: Reign, _ shards: ShardTable) -> UInt64? {
    guard waiting.count(of: reign) == 0, case .through(let sequence) = shards.handled(of: reign) else { return nil }
    return merger.ceiling(of: reign) ?? sequence
  }

  // MARK: Frames

  /// Sends a frame, or keeps it while the char-server is away. A frame that may not wait is dropped then. False when
  /// there is no room to keep it. `stream` is nil for a save that was left of an earlier reign.
  mutating func submit(
    _ frame: Frame, stream: StreamID?, reign: Reign, shards: ShardTable, overtakes: Bool = false, _ step: inout Step
  ) -> Bool {
    if scratch.isRepeatedDeletion(frame) || !settings.isDatabaseReplicated && VariableMark.mail.value(in: frame) != nil
    {
      step.counters.droppedUnneeded &+= 1
    } else if isGameClosed, settings.isDatabaseReplicated, frame.command == Command.takeAttachment {
      // It stays in its mail. After the cut of `home undo`, nothing would confirm its mark.
      step.counters.droppedAway &+= 1
    } else if isReady, waiting.isEmpty || overtakes, hasRoomToSend, progress.newGuilds.proof(awaitedBy: frame) == nil {
      if stream == nil, couldDouble(frame, of: reign, wasSent: false, madeAt: step.now.wall, &step) { return true }
      pass(frame, stream: stream, reigns: [reign], shards: shards, &step)
    } else if isReady || Command.mayWait(frame.command) {
      guard enqueue(frame, stream: stream, reign: reign, &step) else { return false }
      if !progress.newGuilds.isEmpty { progress.needsFlush = true }
      if !needsFlush, !progress.pace.isPacing { step.counters.keptAway &+= 1 }
    } else {
      step.counters.droppedAway &+= 1
    }
    scratch.note(frame)
    return true
  }

  /// A login takes several questions in a row, and each would otherwise wait for all other players' saves. So would a
  /// successor's castles and rosters. The char-server announces later changes of a roster, but not those of a castle.
  func overtakesBacklog(_ frame: Frame, _ presence: Presence) -> Bool {
    if frame.command == Command.askParty || frame.command == Command.askGuild { return true }
    if frame.command == Command.askCastles { return !waiting.contains(anyOf: [Command.saveCastle]) }
    guard progress.pace.isPacing else { return false }
    let player: PlayerKey? =
      if frame.command == Command.authRequest {
        try? AuthRequestFrame(frame).player
      } else if EntryQuestion.all.contains(frame.command) {
        (try? frame.subject()).flatMap { presence.row(of: $0)?.player }
      } else {
        nil
      }
    return player.map(mayOvertakeBacklog) ?? false
  }

  private mutating func enqueue(_ frame: Frame, stream: StreamID?, reign: Reign, _ step: inout Step) -> Bool {
    let isKept = waiting.append(frame, stream: stream, reigns: [reign], at: step.now.wall, limit: settings.waitingLimit)
    if !isKept { step.hitLimit(.waitingFrames) }
    return isKept
  }

  /// A stalled char-server is not sent frames without limit.
  var hasRoomToSend: Bool {
    sent.frameBytes < settings.waitingLimit && sent.count < WaitingFrames.countLimit && checks.hasRoom
  }

  /// Sends one slice of the backlog.
  mutating func flush(presence: Presence, servers: MapServers, shards: inout ShardTable, _ step: inout Step) {
    progress.needsFlush = false
    guard isReady else { return }
    var size = 0
    while size < settings.flushSlice, hasRoomToSend, progress.pace.hasRoom, awaitedProof(step.dialect) == nil,
      let entry = waiting.popFirst()
    {
      size += entry.frame.frameSize
      try? entry.frame.unpacked(table: step.dialect.toCharServer) { frame in
        guard isStillMeant(frame, from: entry.stream.flatMap { servers[$0] }, presence: presence) else { return }
        let mayRepeat = entry.stream == nil || entry.proof != nil
        if mayRepeat, couldDouble(frame, of: entry.reign, wasSent: entry.proof != nil, madeAt: entry.at, &step) {
          return
        }
        if entry.replacesSentSave, settings.checksSaves {
          SavePreludes.reload(before: frame, presence, on: link, &step)
        }
        pass(frame, stream: entry.stream, reigns: entry.reigns, shards: shards, &step)
        if frame.command == Command.saveCharacter { progress.pace.noteSave() }
        if let player = returnedPlayer(after: frame, presence: presence) { link.setOnline(player, &step) }
      }
      for reign in entry.reigns { acknowledge(reign, shards: shards, &step) }
    }
    if waiting.isEmpty {
      if progress.provesAfterBacklog { requests.ping(&step) }
      if case .wanted = progress.sync { progress.sync = .asked(request: requests.asked) }
      progress.provesAfterBacklog = false
      step.wakesDoors = true
      step.effects.calledAnew += shards.callFullHosts()
      if let rest = progress.pace.finish(at: step.time) { step.schedule(.round, after: rest) }
    } else if !progress.pace.hasRoom {
      guard progress.pace.needsProof else { return }
      requests.ping(&step)
      progress.pace.awaitProof(requests.asked, at: step.time)
    } else if let proof = awaitedProof(step.dialect) {
      if proof > requests.asked { requests.ping(&step) }
    } else if hasRoomToSend {
      step.schedule(.flush, after: 0, token: link.life)
    }
  }

  /// For a frame that is recovered or was sent on an earlier link. Records a mail whose fate is unknown.
  private mutating func couldDouble(
    _ frame: Frame, of reign: Reign, wasSent: Bool, madeAt wall: UInt64, _ step: inout Step
  ) -> Bool {
    guard frame.command == Command.sendMail else {
      return wasSent && Recovery(frame.command, settings) == .record
    }
    let verdict = storedMail.judge(frame, from: reign.shard, wasSent: wasSent, madeAt: wall, layout: step.dialect.mail)
    switch verdict {
    case .missing: step.reach(.mailRepeated)
    case .arrived: step.reach(.mailLeftOut)
    case .unknown: step.record(unanswered: frame, of: reign)
    }
    return verdict != .missing
  }

  /// Nil unless the backlog's first frame must wait for an answer.
  private func awaitedProof(_ dialect: LinkDialect) -> UInt64? {
    guard !progress.newGuilds.isEmpty else { return nil }
    return try? waiting.first?.frame.unpacked(table: dialect.toCharServer) { progress.newGuilds.proof(awaitedBy: $0) }
  }

  /// A question about a player is void once the player has left that map-server: the next one would get the answer.
  private func isStillMeant(_ frame: Frame, from server: Downstream?, presence: Presence) -> Bool {
    if frame.command == Command.authRequest { return server != nil }
    // The player has paid for these, and their answers follow the player.
    if server != nil, Upstream.summons.contains(frame.command) { return true }
    guard let rule = frame.rule, rule.subject.place == .here, !rule.isSave, frame.command != Command.characterOffline
    else { return true }
    guard let server, let ids = try? frame.subject() else { return false }
    return presence.isHere(ids, at: server.reign)
  }

  /// The player whom this frame sets offline, if that player is in the game again by now.
  private func returnedPlayer(after frame: Frame, presence: Presence) -> PlayerKey? {
    let isFinalSave = frame.command == Command.saveCharacter && (try? SaveFrame(frame))?.isFinal == true
    guard isFinalSave || frame.command == Command.characterOffline, let account = try? frame.subject().account,
      let row = presence.row(account: account), row.state == .playing || row.state == .crossing
    else { return nil }
    return row.player
  }

  private mutating func pass(_ frame: Frame, stream: StreamID?, reigns: [Reign], shards: ShardTable, _ step: inout Step)
  {
    let next = requests.asked + 1
    paid.noteSent(frame, stream: stream, reign: reigns[0], proof: next)
    let packed = checks.send(frame, stream: stream, reigns: reigns, &requests, link, &step)
    progress.newGuilds.note(sent: frame, proof: requests.asked + 1)
    if let stream { requests.noteQuestion(frame, of: stream, endedBy: next) }
    if settings.isDatabaseReplicated { progress.guildWrites.follow(frame, &step) }
    storedMail.noteSent(frame, from: reigns[0].shard, layout: step.dialect.mail)
    // The host keeps these until their proof, so that the next bridge can repeat or record them.
    let hasValue = frame.command == Command.sendMail || Recovery(frame.command, settings) == .record
    guard Command.isOfCastles(frame.command) || SaveKind.isKept(frame.command) || hasValue else { return }
    let handled = sentThrough(reigns[0], shards) ?? 0
    if sent.isEmpty { step.schedule(.proof, after: settings.proofWait, token: link.life) }
    // A final save is a request itself. Other saves are proven by the next request.
    let proof = WaitingFrames.Proof(request: max(requests.asked, next), handled: handled)
    // The caller has checked `hasRoomToSend`, so the limit is exceeded by one frame at most.
    _ = sent.append(frame, packed: packed, stream: stream, reigns: reigns, at: step.now.wall, limit: .max, proof: proof)
  }

  /// Sends a frame now, past the backlog, and notes the answer to expect.
  mutating func send(_ frame: Frame, stream: StreamID?, reign: Reign?, door: DoorID? = nil, _ step: inout Step) {
    requests.send(frame, stream: stream, reign: reign, door: door, on: link, &step)
  }

  /// The player's saves that the char-server does not surely have, for the outbox of the player's next host.
  mutating func unprovenSaves(of player: PlayerKey, goingTo reign: Reign) -> [PackedFrame] {
    let unreported: [PackedFrame] = sent.goesAlong(player, to: reign)
    checks.noteCopies(of: unreported, in: reign)
    return unreported + waiting.goesAlong(player, to: reign)
  }

  // MARK: Answers

  /// True if the frame only answers what this type has added to the map-servers' frames.
  mutating func takes(ownAnswer frame: Frame, _ step: inout Step) -> Bool {
    settings.isDatabaseReplicated && progress.guildWrites.takes(frame, &step)
  }

  /// Puts the id of a new guild into the saves that its founder has made since the request.
  mutating func completeSaves(after answer: Frame, _ step: inout Step) {
    guard let (founder, guild) = progress.newGuilds.take(answer: answer) else { return }
    endRounds(holding: founder.account, &step)
    if hasBacklog { progress.needsFlush = true }
    guard guild != 0 else { return }
    waiting.replaceSaves(of: founder.character) { [dialect = step.dialect] save in
      try? save.unpacked(table: dialect.toCharServer) {
        NewGuilds.save($0, withGuild: guild, layout: dialect.character)
      }
    }
  }

  /// Tells the host to forget everything up to the last handled sequence, once the char-server has all of it.
  func acknowledge(_ reign: Reign, shards: ShardTable, _ step: inout Step) {
    // During a round, each frame would repeat the same sequence.
    if merger.ceiling(of: reign) == nil, checks.unwritten.rejectedTargets(of: reign).count < Upstream.manyRejections {
      acknowledgeSent(reign, shards, &step)
    }
  }

  /// Saves that were kept in these reigns' outboxes are written or given up.
  mutating func release(_ reigns: [Reign], shards: ShardTable, _ step: inout Step) {
    for reign in reigns { acknowledgeSent(reign, shards, &step) }
    if hasBacklog { progress.needsFlush = true }
    (step.wakesDoors, step.wakesMapServers) = (true, true)
  }

  /// Saves have been submitted whose sequences the proofs under way already cover.
  mutating func noteLateSaves() { progress.outdatedProofs = requests.asked + 1 }

  mutating func retryRejected(presence: Presence, _ step: inout Step) {
    if isReady, checks.hasRejections { checks.retry(presence: presence, &requests, link, &step) }
  }

  private func acknowledgeSent(_ reign: Reign, _ shards: ShardTable, _ step: inout Step) {
    if let taken = acknowledgement(of: reign, shards) { step.effects.taken.append(taken) }
  }

  /// Nil while the reign has frames in the backlog, or unproven ones.
  func acknowledgement(of reign: Reign, _ shards: ShardTable) -> MultiplexerEffects.Taken? {
    guard sent.count(of: reign) == 0, let sequence = sentThrough(reign, shards) else { return nil }
    return MultiplexerEffects.Taken(reign: reign, sequence: sequence)
  }

  /// Releases the saves that the latest answers have proven. True when that has made room to send the backlog.
  mutating func releaseProven(shards: ShardTable, _ step: inout Step) -> Bool {
    requests.endSettledQuestions()
    paid.end(provenBy: requests.settled)
    if progress.newGuilds.end(provenBy: requests.settled), hasBacklog { progress.needsFlush = true }
    if progress.pace.noteAnswers(through: requests.settled, at: step.time) { progress.needsFlush = true }
    let hadRoom = hasRoomToSend
    var proven: [Reign: UInt64] = [:]
    while let entry = sent.popFirst(provenBy: checks.watch.limit(requests.settled)) {
      let handled = entry.proof.flatMap { $0.request > progress.outdatedProofs ? $0.handled : nil }
      proven[entry.reign] = max(proven[entry.reign] ?? 0, handled ?? 0)
      for reign in entry.reigns.dropFirst() { proven[reign] = proven[reign] ?? 0 }
    }
    guard !proven.isEmpty else { return false }
    step.hasProvenSaves = true
    for (reign, sequence) in proven.sorted(by: { ($0.key.shard, $0.key.epoch) < ($1.key.shard, $1.key.epoch) }) {
      if sent.count(of: reign) == 0 {
        acknowledgeSent(reign, shards, &step)
      } else if sequence > 0 {
        step.effects.taken.append(MultiplexerEffects.Taken(reign: reign, sequence: sequence))
      }
    }
    if !sent.isEmpty { step.schedule(.proof, after: settings.proofWait, token: link.life) }
    return !hadRoom
  }
}
