import RathenaProtocol
import Wire

/// Makes sure that an authorised `PaidRequest` gets one answer, and that the player gets that answer once. It keeps the
/// firewall's ledger and the database's escrow in step. See "Paid requests" in `docs/internals/across-shards.md`.
struct PaidRequests {
  enum Outcome {
    /// The caller sends the frame like any other.
    case send
    case handled
    case refused
  }

  private static let guildCreated: UInt16 = 0x3830

  private(set) var answers: KeptAnswers = KeptAnswers()
  private(set) var claims: AttachmentClaims = AttachmentClaims()
  private(set) var unsaved: UnsavedAttachments = UnsavedAttachments()
  private var creations: Creations = Creations()
  /// The kept refunds of mail that the replicas of `@bridge` do not have yet, each with the reign whose log has the mail.
  private var refunds: Gate<(answer: KeptAnswer, reign: Reign)> = Gate()
  /// The bridge has stopped serving before a commit. An attachment that is restored afterwards may exist only on this host.
  private var hasStoppedBeforeCommit: Bool = false

  // MARK: Bridges and links

  /// For what an earlier bridge has stored, and what tells whether an attachment can be anywhere else.
  mutating func learn(_ input: MultiplexerInput, _ scene: inout Scene, _ step: inout Step) {
    switch input {
    case .restoreAnswer(let answer):
      claims.restore(answer)
      answers.restore(answer)
      answer.frame.asFrame(.toMapServer) { scene.backend.upstream.storedMail.note(answer: $0, &step) }
    case .unverifiedAnswer(let number, let character): answers.noteUnverified(number, of: character)
    case .restoreCreationMark(let shard, let mark): creations.restore(mark, of: shard)
    case .restoreFinishedMail(let mail, let serial):
      scene.backend.upstream.storedMail.restore(finished: mail, serial: serial)
    case .storedMail(let stamps):
      scene.backend.upstream.storedMail.noteRead(stamps, at: step.now.wall)
      if scene.settings.isDatabaseReplicated { unsaved = UnsavedAttachments() }
    case .onlyBridge(let isOnly): claims.isExclusive = isOnly || scene.settings.isDatabaseReplicated
    default: invariant(false, "the input is not about paid requests")
    }
  }

  mutating func beginServing(_ tickets: inout CommitTickets, _ step: inout Step) {
    guard hasStoppedBeforeCommit else { return }
    for answer in answers.all where answer.command == Command.attachment {
      answers.storeAgain(answer.number, of: answer.player.character, &step)
      answers.hold(answer, until: tickets.take(&step))
    }
  }

  mutating func stopServing(_ tickets: CommitTickets, _ step: inout Step) {
    hasStoppedBeforeCommit = answers.awaitsCommit(in: tickets)
    (answers, unsaved) = (KeptAnswers(), UnsavedAttachments())
    // The writes may be lost. They cannot be repeated later, because another bridge may have given the refund by then.
    for (answer, reign) in refunds.release(through: .max) {
      answer.frame.asFrame(step.dialect.toMapServer) { step.record(unanswered: $0, of: reign) }
    }
    creations.stopServing()
    claims.stopServing()
  }

  /// For a new link or bridge.
  mutating func resume(_ gate: inout FirewallGate, _ scene: inout Scene, _ step: inout Step) {
    endEscrow(of: answers.all, scene, &step)
    releaseAttachments(&gate, scene, &step)
    creations.ask(
      answers.all.filter { PaidRequest($0.command)?.isForCompanion == true }, &scene.backend.upstream, &step)
    claims.advance(&answers, &scene.backend, &step)
  }

  mutating func charServerLost() {
    creations.charServerLost()
    claims.charServerLost()
  }

  // MARK: Requested

  /// Whether nothing shows if such a request has arrived. A replicated database puts an attachment back.
  static func isUnrepeatable(_ command: UInt16, _ settings: MultiplexerSettings) -> Bool {
    PaidRequest(command) == .auction || PaidRequest(command) == .attachment && !settings.isDatabaseReplicated
  }

  /// Whether this recovered frame does no harm if an earlier bridge has already passed it on.
  static func mayRecover(_ frame: Frame, mayCheckMail: Bool, _ scene: Scene, layout: MailLayout) -> Bool {
    guard frame.command == Command.sendMail else { return !isUnrepeatable(frame.command, scene.settings) }
    return scene.settings.isDatabaseReplicated
      || mayCheckMail && scene.backend.upstream.storedMail.isChecked
        && ReturnedAttachment.receiver(of: frame, layout: layout) == nil
  }

  /// Whether a refusal of this recovered frame costs nothing, so that a refund by the operator would double something.
  ///
  /// An attachment is still in its mail, or has a claim or an escrow.
  func isAccountedFor(_ frame: Frame, _ scene: Scene, layout: MailLayout) -> Bool {
    frame.command == Command.takeAttachment && claims.isExclusive
      || scene.backend.upstream.storedMail.hasArrived(frame, layout: layout)
  }

  mutating func receive(announcement: RelayMessage, from stream: Downstream, _ presence: Presence) {
    guard let row = presence.row(character: announcement.actor), row.reign == stream.reign else { return }
    answers.expect(announcement.body.withUnsafeBytes(Command.of), for: row.player)
  }

  mutating func forgetAnnouncements(of account: UInt32) { answers.forgetRequests(of: account) }

  /// `stream` is nil for a request from a shard's log.
  mutating func receive(
    _ frame: Frame, stream: StreamID?, reign: Reign, _ policy: Policy, _ gate: inout FirewallGate, _ scene: inout Scene,
    _ step: inout Step
  ) -> Outcome {
    if let stream, claims.takes(request: frame, stream: stream, reign: reign, &answers, &scene.backend, &step) {
      return .handled
    }
    guard let kind = PaidRequest(frame.command) else { return .send }
    // The attachment of a recovered request is still in its mail, and the player can ask again.
    if kind == .attachment { return stream == nil ? .handled : .send }
    let player = (try? frame.subject()).flatMap(scene.identifier(policy))
    if kind.isForCompanion { return keep(request: frame, for: player, stream: stream, reign: reign, &scene, &step) }
    // An earlier bridge may have refunded a mail that this one has not witnessed.
    guard stream == nil, let player, scene.backend.shards.isWitnessed(step.sequence, of: reign) else { return .send }
    // The announcement was lost with the host or its link.
    answers.expect(Command.mirrored(frame.command), for: player)
    guard kind == .auction, !scene.isLinked else { return .send }
    let isRefunded = Refund.answer(to: frame)?.asFrame(.toMapServer) { keeps($0, askedIn: reign, &gate, &scene, &step) }
    return isRefunded == true ? .handled : .refused
  }

  private mutating func keep(
    request frame: Frame, for player: PlayerKey?, stream: StreamID?, reign: Reign, _ scene: inout Scene,
    _ step: inout Step
  ) -> Outcome {
    if let stream, scene.backend.servers[stream]?.hasRelay != true { return .send }
    let announced = player.flatMap { answers.takeAnnouncement(of: Command.mirrored(frame.command), for: PlayerIDs($0)) }
    // Hosts log only announced requests.
    let (isPaid, isLoad) = (announced != nil || stream == nil, PaidRequest(frame.command) == .load)
    // The loads of an entry must not cost a commit.
    guard isPaid || !isLoad else { return .send }
    guard creations.accept(step.sequence, of: reign, &step) || stream != nil else { return .handled }
    delayAcknowledgement(of: reign, scene, &step)
    // Without a number, nothing would tell a second answer from the first.
    let unkept: Outcome = stream == nil ? .refused : .send
    guard let player, isPaid else { return unkept }
    let number = KeptAnswer.number(ofRequest: step.sequence, in: reign, secret: scene.settings.password)
    guard !answers.contains(number, of: player.character) else { return .handled }
    let request = KeptAnswer(number: number, player: player, frame: Array(frame.bytes))
    guard answers.add(request, &step) else { return unkept }
    creations.ask([request], &scene.backend.upstream, &step)
    if isLoad {
      scene.backend.upstream.hastenSaves(of: player, &step)
      creations.sendLoads(scene.sessions, &scene.backend, &step)
    }
    return .handled
  }

  /// The host must keep the request until every later bridge can find what has become of it.
  private func delayAcknowledgement(of reign: Reign, _ scene: Scene, _ step: inout Step) {
    step.effects.awaitingCommit.append(scene.backend.shards[reign.shard].owner?.host ?? reign.host)
    step.effects.shardsAwaitingCommit.append(reign.shard)
  }

  /// Sends the requests that have waited for the char-server's last frames.
  mutating func advance(_ scene: inout Scene, _ step: inout Step) {
    claims.advance(&answers, &scene.backend, &step)
    creations.sendLoads(scene.sessions, &scene.backend, &step)
  }

  // MARK: Answered

  /// True if the frame is an announced answer, which is kept from now on.
  mutating func keeps(
    _ frame: Frame, askedIn reign: Reign?, _ gate: inout FirewallGate, _ scene: inout Scene, _ step: inout Step
  ) -> Bool {
    guard let answer = answers.keep(frame, &step) else { return false }
    if let reign {
      if frame.isMailRefund { refunds.hold((answer, reign), until: scene.backend.tickets.take(&step)) }
      delayAcknowledgement(of: reign, scene, &step)
    }
    if scene.settings.isDatabaseReplicated, answer.command == Command.attachment {
      answers.hold(answer, until: scene.backend.tickets.take(&step))
    } else {
      send(answer, to: server(of: answer.player, scene), &gate, &step)
    }
    return true
  }

  mutating func keeps(creation frame: Frame, _ gate: inout FirewallGate, _ scene: Scene, _ step: inout Step) -> Bool {
    guard let request = creations.takeRequest(answeredBy: frame) else { return false }
    if let answer = answers.complete(request, with: Array(frame.bytes), &step) {
      send(answer, to: server(of: answer.player, scene), &gate, &step)
    }
    return true
  }

  mutating func discards(creation frame: Frame) -> Bool { creations.takeRequest(answeredBy: frame) != nil }

  /// True if `AttachmentClaims` has asked for the frame, which must not be forwarded.
  mutating func takes(
    claimed frame: Frame, _ gate: inout FirewallGate, _ scene: inout Scene, _ step: inout Step
  ) -> Bool {
    let (isOwn, answer) = claims.receive(frame, &answers, &scene.backend, &step)
    guard let answer else { return isOwn }
    // After `home enable`, a host may have repeated the request's mark. The claim is committed already.
    endEscrow(of: [answer], scene, &step)
    send(answer, to: server(of: answer.player, scene), &gate, &step)
    return isOwn
  }

  /// Before its commit, only the escrow is sure to have an attachment. A crash would then lose it if the escrow had
  /// ended, and could double it if a map-server had it.
  mutating func releaseAttachments(_ gate: inout FirewallGate, _ scene: Scene, _ step: inout Step) {
    guard scene.isLinked else { return }
    let released: [KeptAnswer] = answers.release(committedIn: scene.backend.tickets)
    endEscrow(of: released, scene, &step)
    for answer in released { send(answer, to: server(of: answer.player, scene), &gate, &step) }
  }

  /// Sends the refunds, and goes on with the claims, that have waited for a commit.
  mutating func advanceAfterCommit(_ gate: inout FirewallGate, _ scene: inout Scene, _ step: inout Step) {
    for (refund, reign) in refunds.release(through: scene.backend.tickets.committed) {
      guard let stream = server(of: refund.player, scene), stream.reign.shard != reign.shard,
        let answer = answers.answer(refund.number, of: refund.player.character)
      else { continue }
      send(answer, to: stream, &gate, &step)
    }
    claims.advance(&answers, &scene.backend, &step)
  }

  /// Also on each new link, before which the database has put unmarked attachments back. No link begins until
  /// all held answers are committed.
  private func endEscrow(of answers: [KeptAnswer], _ scene: Scene, _ step: inout Step) {
    guard scene.settings.isDatabaseReplicated else { return }
    for answer in answers {
      guard let mark = answer.frame.asFrame(.toMapServer, { StoredMail.endOfEscrow(for: $0, of: answer.player) }) ?? nil
      else { continue }
      step.sendUp(upTo: mark.count) { $0.append(mark) }
    }
  }

  // MARK: Given

  /// Follows the entry frame. Returns the attachments that the player has lost in a crash.
  mutating func playerEnters(
    _ player: PlayerKey, at stream: Downstream, _ policy: inout Policy, _ gate: inout FirewallGate, _ step: inout Step
  ) -> [UnsavedAttachments.Attachment] {
    for answer in answers.waiting(for: player.character) {
      // A login begins a new record of the player's companions.
      answer.frame.asFrame(step.dialect.toMapServer) {
        if $0.command != Self.guildCreated { policy.learn(answer: $0, for: player, &step) }
      }
      send(answer, to: stream, &gate, &step)
    }
    return unsaved.take(of: player.character)
  }

  /// These map-servers may have lost answers with their previous link.
  mutating func serversJoin(_ streams: [StreamID], _ gate: inout FirewallGate, _ scene: Scene, _ step: inout Step) {
    for answer in streams.isEmpty ? [] : answers.all {
      guard let stream = server(of: answer.player, scene), streams.contains(stream.id) else { continue }
      send(answer, to: stream, &gate, &step)
    }
  }

  private func server(of player: PlayerKey, _ scene: Scene) -> Downstream? {
    guard let row = scene.presence.row(account: player.account), row.player == player, row.state == .playing else {
      return nil
    }
    return scene.backend.shards.servingStream(of: row.reign).flatMap { scene.backend.servers[$0] }
  }

  private mutating func send(
    _ answer: KeptAnswer, to stream: Downstream?, _ gate: inout FirewallGate, _ step: inout Step
  ) {
    guard let stream, stream.hasRelay, !answer.isRequest, !answers.isHeld(answer) else { return }
    // Only the mail's own shard erases it as the refund passes. After a refund elsewhere, the next bridge would repeat
    // the mail unless it finds the refund.
    for (_, refund) in refunds.entries where refund.answer.number == answer.number {
      guard refund.reign.shard == stream.reign.shard else { return }
    }
    step.relay(answer.message, to: [stream.id])
    guard answer.host != stream.reign.host else { return }
    gate.book(answer, to: stream.reign.host, &step)
    answers.noteSent(answer, to: stream.reign.host, &step)
  }

  mutating func takes(receipt frame: Frame, from sender: Sender, _ backend: inout Backend, _ step: inout Step) -> Bool {
    guard let number = VariableMark.answer.value(in: frame), let character = try? frame.subject().character else {
      return false
    }
    if let answer = answers.answer(number, of: character) {
      backend.upstream.storedMail.note(given: answer, &step)
      step.effects.succeeded += answer.frame.asFrame(.toMapServer, RequestLabel.all) ?? []
    }
    guard answers.noteReceipt(number, of: character, &step) else { return true }
    creations.cancelLoad(number)
    // The host must keep the receipt until no later bridge can find the answer.
    step.effects.awaitingCommit.append(sender.host)
    return true
  }

  // MARK: Attachments that are not kept

  mutating func noteForwarded(
    attachment: Frame, to row: PresenceRow, at stream: StreamID?, _ policy: Policy, _ scene: inout Scene,
    _ step: inout Step
  ) {
    // A volunteer could withhold its own mark, and would find the attachment in the mail again after a takeover.
    if scene.settings.isDatabaseReplicated, policy.isVolunteer(row.reign.host) {
      _ = StoredMail.endOfEscrow(for: attachment, of: row.player)?.asFrame(.toCharServer) {
        scene.backend.upstream.submit($0, stream: nil, reign: row.reign, shards: scene.backend.shards, &step)
      }
    }
    guard stream.flatMap({ scene.backend.servers[$0] })?.hasExtension == true,
      let mail = ReturnedAttachment.mail(with: attachment, layout: step.dialect.mail)
    else { return }
    unsaved.note(UnsavedAttachments.Attachment(mail: mail, reign: row.reign), for: row.player.character)
  }

  /// A save may hold an attachment, and so may a mail by which the host returns one itself.
  mutating func noteOffered(_ frame: Frame, _ dialect: LinkDialect) {
    let character: UInt32? =
      switch frame.command {
      case Command.saveCharacter: try? frame.subject().character
      case Command.sendMail: ReturnedAttachment.receiver(of: frame, layout: dialect.mail)
      default: nil
      }
    if let character { unsaved.take(of: character) }
  }

  mutating func noteStillLost(_ attachment: UnsavedAttachments.Attachment, of character: UInt32) {
    unsaved.note(attachment, for: character)
  }
}

extension Frame {
  /// A mail that the char-server has stored comes back with its id instead of 0.
  var isMailRefund: Bool { command == Command.mirrored(Command.sendMail) && (try? u32(at: 4)) == 0 }
}
