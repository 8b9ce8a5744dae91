import RathenaProtocol
import Wire

/// Makes sure that an authorised `PaidRequest` gets one answer. `stream` is nil for a request from a shard's log.
enum PaidRequests {
  enum Outcome {
    /// The caller sends the frame like any other.
    case send
    case handled
    case refused
  }

  /// Whether nothing shows if such a request has arrived. A replicated database puts an attachment back.
  static func isUnrepeatable(_ command: UInt16, _ settings: MultiplexerSettings) -> Bool {
    PaidRequest(command) == .auction || PaidRequest(command) == .attachment && !settings.isDatabaseReplicated
  }

  /// Whether this recovered frame does no harm if an earlier bridge has already passed it on.
  static func mayRecover(_ frame: Frame, mayCheckMail: Bool, _ parts: BridgeParts, layout: MailLayout) -> Bool {
    guard frame.command == Command.sendMail else { return !isUnrepeatable(frame.command, parts.settings) }
    return parts.settings.isDatabaseReplicated
      || mayCheckMail && parts.backend.upstream.storedMail.isChecked
        && ReturnedAttachment.receiver(of: frame, layout: layout) == nil
  }

  /// Whether a refusal of this recovered frame costs nothing, so that a refund by the operator would double something.
  ///
  /// An attachment is still in its mail, or has a claim or an escrow.
  static func isAccountedFor(_ frame: Frame, _ parts: BridgeParts, layout: MailLayout) -> Bool {
    frame.command == Command.takeAttachment && parts.claims.isExclusive
      || parts.backend.upstream.storedMail.hasArrived(frame, layout: layout)
  }

  static func receive(_ frame: Frame, stream: StreamID?, reign: Reign, _ parts: inout BridgeParts, _ step: inout Step)
    -> Outcome
  {
    if let stream,
      parts.claims.takes(request: frame, stream: stream, reign: reign, &parts.answers, &parts.backend, &step)
    {
      return .handled
    }
    guard let kind = PaidRequest(frame.command) else { return .send }
    // The attachment of a recovered request is still in its mail, and the player can ask again.
    if kind == .attachment { return stream == nil ? .handled : .send }
    let player = (try? frame.subject()).flatMap(parts.identifier)
    if kind.isForCompanion { return keep(frame, for: player, stream: stream, reign: reign, &parts, &step) }
    // An earlier bridge may have refunded a mail that this one has not witnessed.
    guard stream == nil, let player, parts.backend.shards.isWitnessed(step.sequence, of: reign) else { return .send }
    // The announcement was lost with the host or its link.
    parts.answers.expect(Command.mirrored(frame.command), for: player)
    guard kind == .auction, !parts.isLinked else { return .send }
    let isRefunded = Refund.answer(to: frame)?.asFrame(.toMapServer) {
      AnswerDelivery.takes($0, askedIn: reign, &parts, &step)
    }
    return isRefunded == true ? .handled : .refused
  }

  private static func keep(
    _ frame: Frame, for player: PlayerKey?, stream: StreamID?, reign: Reign, _ parts: inout BridgeParts,
    _ step: inout Step
  ) -> Outcome {
    if let stream, parts.backend.servers[stream]?.hasRelay != true { return .send }
    let announced = player.flatMap {
      parts.answers.takeAnnouncement(of: Command.mirrored(frame.command), for: PlayerIDs($0))
    }
    // Hosts log only announced requests.
    let (isPaid, isLoad) = (announced != nil || stream == nil, PaidRequest(frame.command) == .load)
    // The loads of an entry must not cost a commit.
    guard isPaid || !isLoad else { return .send }
    guard parts.creations.accept(step.sequence, of: reign, &step) || stream != nil else { return .handled }
    delayAcknowledgement(of: reign, parts, &step)
    // Without a number, nothing would tell a second answer from the first.
    let unkept: Outcome = stream == nil ? .refused : .send
    guard let player, isPaid else { return unkept }
    let number = KeptAnswer.number(ofRequest: step.sequence, in: reign, secret: parts.settings.password)
    guard !parts.answers.contains(number, of: player.character) else { return .handled }
    let request = KeptAnswer(number: number, player: player, frame: Array(frame.bytes))
    guard parts.answers.add(request, &step) else { return unkept }
    parts.creations.ask([request], &parts.backend.upstream, &step)
    if isLoad {
      parts.backend.upstream.hastenSaves(of: player, &step)
      parts.creations.sendLoads(parts.sessions, &parts.backend, &step)
    }
    return .handled
  }

  /// The host must keep the request until every later bridge can find what has become of it.
  static func delayAcknowledgement(of reign: Reign, _ parts: BridgeParts, _ step: inout Step) {
    step.effects.awaitingCommit.append(parts.owner(of: reign.shard)?.host ?? reign.host)
    step.effects.shardsAwaitingCommit.append(reign.shard)
  }
}

extension Frame {
  /// A mail that the char-server has stored comes back with its id instead of 0.
  var isMailRefund: Bool { command == Command.mirrored(Command.sendMail) && (try? u32(at: 4)) == 0 }
}
