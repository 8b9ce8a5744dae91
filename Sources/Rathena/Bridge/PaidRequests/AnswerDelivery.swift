import RathenaProtocol
import Wire

/// Brings `KeptAnswers` to their players, and keeps the firewall's ledger and the database's escrow in step.
enum AnswerDelivery {
  private static let guildCreated: UInt16 = 0x3830

  static func receive(announcement: RelayMessage, from stream: Downstream, _ parts: inout BridgeParts) {
    guard let row = parts.presence.row(character: announcement.actor), row.reign == stream.reign else { return }
    parts.answers.expect(announcement.body.withUnsafeBytes(Command.of), for: row.player)
  }

  /// True if the char-server's frame is kept, and must not be forwarded.
  ///
  /// - Parameter reign: whose log has the request.
  static func takes(_ frame: Frame, askedIn reign: Reign?, _ parts: inout BridgeParts, _ step: inout Step) -> Bool {
    guard let answer = parts.answers.keep(frame, &step) else { return false }
    if let reign {
      if frame.isMailRefund {
        let ticket: UInt64 = parts.backend.tickets.take(&step)
        parts.refunds.hold((answer, reign), until: ticket)
      }
      PaidRequests.delayAcknowledgement(of: reign, parts, &step)
    }
    if parts.settings.isDatabaseReplicated, answer.command == Command.attachment {
      let ticket: UInt64 = parts.backend.tickets.take(&step)
      parts.answers.hold(answer, until: ticket)
    } else {
      send(answer, &parts, &step)
    }
    return true
  }

  static func holdRestoredAttachments(_ parts: inout BridgeParts, _ step: inout Step) {
    for answer in parts.answers.all where answer.command == Command.attachment {
      parts.answers.storeAgain(answer.number, of: answer.player.character, &step)
      let ticket: UInt64 = parts.backend.tickets.take(&step)
      parts.answers.hold(answer, until: ticket)
    }
  }

  /// Before its commit, only the escrow is sure to have an attachment. A crash would then lose it if the escrow had
  /// ended, and could double it if a map-server had it.
  static func releaseAttachments(_ parts: inout BridgeParts, _ step: inout Step) {
    guard parts.isLinked else { return }
    let tickets: CommitTickets = parts.backend.tickets
    let released: [KeptAnswer] = parts.answers.release(committedIn: tickets)
    endEscrow(of: released, parts, &step)
    for answer in released { send(answer, &parts, &step) }
  }

  /// True if the frame answers a request that the bridge has kept, and must not be forwarded.
  static func takes(creation frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) -> Bool {
    guard let request = parts.creations.takeRequest(answeredBy: frame) else { return false }
    if let answer = parts.answers.complete(request, with: Array(frame.bytes), &step) { send(answer, &parts, &step) }
    return true
  }

  /// True if `AttachmentClaims` has asked for the frame, which must not be forwarded.
  static func takes(claimed frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) -> Bool {
    let (isOwn, answer) = parts.claims.receive(frame, &parts.answers, &parts.backend, &step)
    guard let answer else { return isOwn }
    // After `home enable`, a host may have repeated the request's mark. The claim is committed already.
    endEscrow(of: [answer], parts, &step)
    send(answer, &parts, &step)
    return isOwn
  }

  /// For a frame from a link that the bridge has abandoned. A request whose answer reaches nobody stays open.
  static func receive(late frame: Frame, _ parts: inout BridgeParts, _ step: inout Step) {
    guard let request = parts.backend.upstream.requests.unrepeatable.request(answeredBy: frame) else { return }
    if !takes(frame, askedIn: request.reign, &parts, &step) {
      guard let stream = parts.backend.servers.linked(request.stream) else { return }
      step.send(to: stream, upTo: frame.count) { $0.append(frame.bytes) }
    }
    parts.backend.upstream.requests.unrepeatable.end(by: frame)
  }

  /// A volunteer could withhold its own mark, and would find the attachment in the mail again after a takeover.
  static func noteForwarded(attachment: Frame, to row: PresenceRow, _ parts: inout BridgeParts, _ step: inout Step) {
    guard parts.settings.isDatabaseReplicated, parts.policy.isVolunteer(row.reign.host) else { return }
    _ = StoredMail.endOfEscrow(for: attachment, of: row.player)?.asFrame(.toCharServer) {
      parts.backend.upstream.submit($0, stream: nil, reign: row.reign, shards: parts.backend.shards, &step)
    }
  }

  /// Also on each new link, before which the database has put unmarked attachments back. No link begins until
  /// all held answers are committed.
  static func endEscrow(of answers: [KeptAnswer], _ parts: BridgeParts, _ step: inout Step) {
    guard parts.settings.isDatabaseReplicated else { return }
    for answer in answers {
      guard let mark = answer.frame.asFrame(.toMapServer, { StoredMail.endOfEscrow(for: $0, of: answer.player) }) ?? nil
      else { continue }
      step.sendUp(upTo: mark.count) { $0.append(mark) }
    }
  }

  /// Follows the entry frame.
  static func playerEnters(_ player: PlayerKey, at stream: Downstream, _ parts: inout BridgeParts, _ step: inout Step) {
    for answer in parts.answers.waiting(for: player.character) {
      // A login begins a new record of the player's companions.
      answer.frame.asFrame(step.dialect.toMapServer) {
        if $0.command != guildCreated { parts.policy.learn(answer: $0, for: player, &step) }
      }
      send(answer, to: stream, &parts, &step)
    }
  }

  /// These map-servers may have lost answers with their previous link.
  static func serversJoin(_ streams: [StreamID], _ parts: inout BridgeParts, _ step: inout Step) {
    for answer in streams.isEmpty ? [] : parts.answers.all {
      guard let stream = server(of: answer.player, parts), streams.contains(stream.id) else { continue }
      send(answer, to: stream, &parts, &step)
    }
  }

  /// True if the map-server's frame is a receipt, which ends at the bridge.
  static func takes(receipt frame: Frame, from sender: Sender, _ parts: inout BridgeParts, _ step: inout Step) -> Bool {
    guard let number = VariableMark.answer.value(in: frame), let character = try? frame.subject().character else {
      return false
    }
    if let answer = parts.answers.answer(number, of: character) {
      parts.backend.upstream.storedMail.note(given: answer, &step)
      step.effects.succeeded += answer.frame.asFrame(.toMapServer, RequestLabel.all) ?? []
    }
    guard parts.answers.noteReceipt(number, of: character, &step) else { return true }
    parts.creations.cancelLoad(number)
    // The host must keep the receipt until no later bridge can find the answer.
    step.effects.awaitingCommit.append(sender.host)
    return true
  }

  /// Sends the refunds that have waited for their commit.
  static func releaseRefunds(_ parts: inout BridgeParts, _ step: inout Step) {
    for refund in parts.refunds.release(through: parts.backend.tickets.committed) {
      let player: PlayerKey = refund.answer.player
      guard let stream = server(of: player, parts), stream.reign.shard != refund.reign.shard,
        let answer = parts.answers.answer(refund.answer.number, of: player.character)
      else { continue }
      send(answer, to: stream, &parts, &step)
    }
  }

  /// The writes may be lost. They cannot be repeated later, because another bridge may have given the refund by then.
  static func recordRefunds(_ parts: inout BridgeParts, _ step: inout Step) {
    for (answer, reign) in parts.refunds.release(through: .max) {
      answer.frame.asFrame(step.dialect.toMapServer) { step.record(unanswered: $0, of: reign) }
    }
  }

  private static func server(of player: PlayerKey, _ parts: BridgeParts) -> Downstream? {
    guard let row = parts.presence.row(account: player.account), row.player == player, row.state == .playing else {
      return nil
    }
    return parts.backend.shards.servingStream(of: row.reign).flatMap { parts.backend.servers[$0] }
  }

  private static func send(_ answer: KeptAnswer, _ parts: inout BridgeParts, _ step: inout Step) {
    if let stream = server(of: answer.player, parts) { send(answer, to: stream, &parts, &step) }
  }

  private static func send(_ answer: KeptAnswer, to stream: Downstream, _ parts: inout BridgeParts, _ step: inout Step)
  {
    guard stream.hasRelay, !answer.isRequest, !parts.answers.isHeld(answer) else { return }
    // Only the mail's own shard erases it as the refund passes. After a refund elsewhere, the next bridge would repeat
    // the mail unless it finds the refund.
    for (_, refund) in parts.refunds.entries where refund.answer.number == answer.number {
      guard refund.reign.shard == stream.reign.shard else { return }
    }
    step.relay(answer.message, to: [stream.id])
    guard answer.host != stream.reign.host else { return }
    parts.gate.book(answer, to: stream.reign.host, &step)
    parts.answers.noteSent(answer, to: stream.reign.host, &step)
  }
}
