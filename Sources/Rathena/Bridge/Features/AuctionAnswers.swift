import RathenaProtocol
import Wire

/// Gives each of the `AuctionRequests` at most one answer: the char-server's, or a refund.
enum AuctionAnswers {
  /// `stream` is nil for a request from a shard's log.
  static func receive(
    _ frame: Frame, for player: PlayerKey?, stream: StreamID?, reign: Reign, _ parts: inout BridgeParts,
    _ step: inout Step
  ) -> PaidRequests.Outcome {
    let mayHaveArrived = stream == nil && !parts.backend.shards.isWitnessed(step.sequence, of: reign)
    // A frame that has waited for its evidence has no sequence any more.
    guard let player, step.sequence > 0, parts.auctions.hasRoom,
      stream == nil
        || parts.answers.takeAnnouncement(of: Command.mirrored(frame.command), for: PlayerIDs(player)) != nil
    else { return mayHaveArrived || stream == nil && !parts.isLinked ? .refused : .send }
    let request = AuctionRequests.Request(
      number: KeptAnswer.number(ofRequest: step.sequence, in: reign, secret: parts.settings.password), player: player,
      frame: Array(frame.bytes), reign: reign, sequence: step.sequence)
    parts.auctions.forget(request.number)
    guard !parts.answers.contains(request.number, of: player.character) else { return .handled }
    if mayHaveArrived {
      // The firewall's refunds have no number, and a volunteer could invent the request.
      let hosts = [reign.host, Sender(recovering: reign, parts.backend.shards).host]
      guard !hosts.contains(where: parts.policy.isVolunteer), parts.creations.isNew(step.sequence, of: reign) else {
        return .refused
      }
    } else if !parts.isLinked {
      end(request, isRefunded: true, &parts, &step)
      return .handled
    }
    parts.auctions.add(request, isLost: mayHaveArrived)
    return mayHaveArrived ? .handled : .send
  }

  /// For a live request that fails because the char-server is away. Its host may hand it in to the next bridge, which
  /// must not refund it again. False if the caller must send the refund.
  static func keepsRefund(of frame: Frame, from stream: Downstream, _ parts: inout BridgeParts, _ step: inout Step)
    -> Bool
  {
    guard PaidRequest(frame.command) == .auction, !parts.isLinked, stream.hasRelay,
      !parts.policy.isVolunteer(stream.reign.host)
    else { return false }
    _ = parts.creations.accept(step.sequence, of: stream.reign, &step)
    PaidRequests.delayAcknowledgement(of: stream.reign, parts, &step)
    let player = (try? frame.subject()).flatMap(parts.identifier)
    return receive(frame, for: player, stream: stream.id, reign: stream.reign, &parts, &step) == .handled
  }

  /// True if the char-server's frame answers an inquiry, and must not be forwarded.
  static func takes(evidence frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) -> Bool {
    guard let (request, reading) = parts.auctions.read(frame, &step) else { return false }
    if case .ended(let isMissing) = reading {
      end(request, isRefunded: isMissing, &parts, &step)
      parts.backend.upstream.acknowledge(request.reign, shards: parts.backend.shards, &step)
    }
    return true
  }

  /// True if the answer is kept, and must not be forwarded.
  static func keep(_ frame: Frame, for request: AuctionRequests.Request, _ parts: inout BridgeParts, _ step: inout Step)
    -> Bool
  {
    _ = parts.creations.accept(request.sequence, of: request.reign, &step)
    PaidRequests.delayAcknowledgement(of: request.reign, parts, &step)
    let answer = KeptAnswer(number: request.number, player: request.player, frame: Array(frame.bytes))
    guard KeptAnswers.hasValue(frame), parts.answers.add(answer, &step) else { return false }
    // The receipt of another shard could reach the next bridge before the request.
    if let row = parts.presence.row(account: request.player.account), row.reign != request.reign {
      PaidRequests.delayAcknowledgement(of: row.reign, parts, &step)
    }
    AnswerDelivery.deliver(answer, &parts, &step)
    return true
  }

  private static func end(
    _ request: AuctionRequests.Request, isRefunded: Bool, _ parts: inout BridgeParts, _ step: inout Step
  ) {
    let refund = isRefunded ? request.frame.asFrame(step.dialect.toCharServer, Refund.answer) ?? nil : nil
    guard refund?.asFrame(.toMapServer, { keep($0, for: request, &parts, &step) }) != true else { return }
    // A later bridge may no longer find the evidence.
    _ = parts.creations.accept(request.sequence, of: request.reign, &step)
    PaidRequests.record(unanswered: request.frame, of: request.reign, &step)
  }
}
