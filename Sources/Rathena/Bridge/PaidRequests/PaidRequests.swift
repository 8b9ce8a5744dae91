import RathenaProtocol
import Wire

/// Decides what becomes of an authorised `PaidRequest`, so that the char-server carries it out once.
struct PaidRequests {
  enum Outcome {
    /// The caller sends the frame like any other.
    case send
    case handled
    case refused
  }

  var claims: AttachmentClaims = AttachmentClaims()
  /// Each shard's last accepted request for a companion. Its host may hand it in again after the answer has been erased.
  private var marks: [ShardID: HandledMark] = [:]
  /// The bridge has stopped serving before a commit. An attachment that is restored afterwards may exist only on this host.
  private var hasStoppedBeforeCommit: Bool = false

  mutating func restore(_ kept: KeptAnswer, _ upstream: inout Upstream, _ step: inout Step) {
    claims.restore(kept)
    upstream.paid.restore(kept)
    kept.frame.asFrame(.toMapServer) { upstream.storedMail.note(answer: $0, &step) }
  }

  mutating func restore(_ mark: HandledMark, of shard: ShardID) { marks[shard] = mark }

  func beginServing(_ backend: inout Backend, _ step: inout Step) {
    for answer in backend.upstream.paid.kept where hasStoppedBeforeCommit && answer.command == Command.attachment {
      backend.upstream.paid.storeAgain(answer.number, &step)
      backend.upstream.paid.hold(answer, askedIn: nil, until: backend.tickets.take(&step))
    }
  }

  mutating func stopServing(_ backend: Backend) {
    (hasStoppedBeforeCommit, marks) = (backend.hasUncommittedAttachment, [:])
    claims.stopServing()
  }

  /// For a new link or bridge.
  mutating func resume(_ scene: inout Scene, _ step: inout Step) {
    for answer in scene.backend.upstream.paid.kept { PaidAnswers.endEscrow(of: answer, scene, &step) }
    PaidAnswers.release(&scene, &step)
    askForCompanions(withLoads: false, &scene, &step)
    claims.advance(&scene.backend, &step)
  }

  /// Sends the requests that have waited for the char-server's last frames.
  mutating func advance(_ scene: inout Scene, _ step: inout Step) {
    claims.advance(&scene.backend, &step)
    askForCompanions(withLoads: true, &scene, &step)
  }

  /// A creation overtakes the backlog, because no save concerns a row that does not exist. A load follows all saves: an
  /// outdated pet could still wear an accessory that has been taken off, and an egg may have had another owner.
  private func askForCompanions(withLoads: Bool, _ scene: inout Scene, _ step: inout Step) {
    guard scene.isActive, scene.isLinked else { return }
    var paid: PaidRecords = scene.backend.upstream.paid
    let due: [KeptAnswer] = paid.takeUnsent {
      PaidRequest($0.command) == .creation
        || withLoads && !scene.backend.upstream.hasBacklog
          && !scene.sessions.awaitsSaves(of: $0.player.account, scene.backend)
    }
    scene.backend.upstream.paid = paid
    for request in due {
      request.frame.asFrame(step.dialect.toCharServer) {
        scene.backend.upstream.send($0, stream: nil, reign: nil, &step)
      }
    }
  }

  /// Whether this recovered frame does no harm if an earlier bridge has already passed it on.
  func mayRecover(_ frame: Frame, _ scene: Scene, layout: MailLayout) -> Bool {
    guard frame.command == Command.sendMail else { return Recovery(frame.command, scene.settings) != .record }
    // Another bridge's link could still deliver the mail.
    return scene.settings.isDatabaseReplicated
      || claims.isExclusive && scene.backend.upstream.storedMail.isChecked
        && ReturnedAttachment.receiver(of: frame, layout: layout) == nil
  }

  /// Whether a refusal of this recovered frame costs nothing, so that a refund by the operator would double something.
  ///
  /// An attachment is still in its mail, or has a claim or an escrow.
  func isAccountedFor(_ frame: Frame, _ scene: Scene, layout: MailLayout) -> Bool {
    frame.command == Command.takeAttachment && claims.isExclusive
      || scene.backend.upstream.storedMail.hasArrived(frame, layout: layout)
  }

  /// `stream` is nil for a request from a shard's log.
  mutating func receive(
    _ frame: Frame, stream: StreamID?, reign: Reign, _ policy: Policy, _ scene: inout Scene, _ step: inout Step
  ) -> Outcome {
    if let stream, claims.takes(request: frame, stream: stream, reign: reign, &scene.backend, &step) { return .handled }
    guard let kind = PaidRequest(frame.command) else { return .send }
    // The attachment of a recovered request is still in its mail, and the player can ask again.
    if kind == .attachment { return stream == nil ? .handled : .send }
    let player = (try? frame.subject()).flatMap(scene.identifier(policy))
    if kind.isForCompanion { return keep(request: frame, for: player, stream: stream, reign: reign, &scene, &step) }
    guard let player else { return .send }
    // The announcement was lost with the host or its link, or the request has waited there until its player had left.
    // An earlier bridge may have refunded a recovered mail that this one has not witnessed.
    let hasLeft: Bool = scene.presence.row(account: player.account) != PresenceRow(player: player, reign: reign)
    let lacksAnnouncement: Bool = stream != nil ? hasLeft : scene.backend.shards.isWitnessed(step.sequence, of: reign)
    guard lacksAnnouncement else { return .send }
    scene.backend.upstream.paid.announce(Command.mirrored(frame.command), for: player)
    guard kind == .auction, !scene.isLinked else { return .send }
    let isRefunded = Refund.answer(to: frame)?.asFrame(.toMapServer) {
      PaidAnswers.keeps(announced: $0, askedIn: reign, &scene, &step)
    }
    return isRefunded == true ? .handled : .refused
  }

  private mutating func keep(
    request frame: Frame, for player: PlayerKey?, stream: StreamID?, reign: Reign, _ scene: inout Scene,
    _ step: inout Step
  ) -> Outcome {
    let announced = player.flatMap {
      scene.backend.upstream.paid.takeAnnouncement(of: Command.mirrored(frame.command), for: PlayerIDs($0))
    }
    // Hosts log only announced requests.
    let (isPaid, isLoad) = (announced != nil || stream == nil, PaidRequest(frame.command) == .load)
    // The loads of an entry must not cost a commit.
    guard isPaid || !isLoad else { return .send }
    let mark = HandledMark(reign.epoch, sequence: step.sequence)
    if marks[reign.shard].map({ $0 < mark }) ?? true {
      marks[reign.shard] = mark
      step.effects.entries.append(.creationMark(reign.shard, mark))
    } else if stream == nil {
      return .handled
    }
    scene.backend.delayAcknowledgement(of: reign, &step)
    // Without a number, nothing would tell a second answer from the first.
    let unkept: Outcome = stream == nil ? .refused : .send
    guard let player, isPaid else { return unkept }
    let number = KeptAnswer.number(ofRequest: step.sequence, in: reign, secret: scene.settings.password)
    guard scene.backend.upstream.paid[number] == nil else { return .handled }
    guard scene.backend.upstream.paid.keep(Array(frame.bytes), for: player, as: number, &step) != nil else {
      return unkept
    }
    if isLoad { scene.backend.upstream.hastenSaves(of: player, &step) }
    askForCompanions(withLoads: isLoad, &scene, &step)
    return .handled
  }
}
