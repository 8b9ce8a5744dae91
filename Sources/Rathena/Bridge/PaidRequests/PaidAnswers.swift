import RathenaProtocol
import Wire

/// Gives each answer with value to its player once, and keeps the database's escrow in step. See "Paid requests" in
/// `docs/design/bridge.md`.
enum PaidAnswers {
  private static let guildCreated: UInt16 = 0x3830
  /// With a number for the mail or the auction, these return nothing.
  private static let confirmations: [UInt16] = [0x384d, 0x3851]

  /// Ends the request that a frame of the char-server answers. True if the frame must not be forwarded.
  static func keeps(_ frame: Frame, for asker: ExpectedAnswers.Entry? = nil, _ scene: inout Scene, _ step: inout Step)
    -> Bool
  {
    guard let request = scene.backend.upstream.paid.takeRequest(answeredBy: frame, of: asker?.stream) else {
      return keeps(announced: frame, askedIn: asker?.reign, &scene, &step)
    }
    guard Recovery(request.request, scene.settings) == .askAgain else {
      return request.isAnnounced && keeps(frame, of: request.player, askedIn: request.reign, &scene, &step)
    }
    if let kept = request.kept {
      give(scene.backend.upstream.paid.complete(kept, with: Array(frame.bytes), &step), &scene, &step)
    }
    return true
  }

  /// The same for a request that is only known by its announcement, such as one that the bridge refunds itself.
  static func keeps(announced frame: Frame, askedIn reign: Reign?, _ scene: inout Scene, _ step: inout Step) -> Bool {
    guard let ids = frame.beneficiary,
      let request = scene.backend.upstream.paid.takeAnnouncement(of: frame.command, for: ids)
    else { return false }
    return keeps(frame, of: request.player, askedIn: reign, &scene, &step)
  }

  private static func keeps(
    _ frame: Frame, of player: PlayerKey, askedIn reign: Reign?, _ scene: inout Scene, _ step: inout Step
  ) -> Bool {
    guard !confirmations.contains(frame.command) || (try? frame.u32(at: 4)) == 0,
      let answer = scene.backend.upstream.paid.keep(Array(frame.bytes), for: player, &step)
    else { return false }
    // Before its commit, only the escrow is sure to have an attachment. A crash would then lose it if the escrow had
    // ended, and could double it if a map-server had it.
    let isInEscrow: Bool = scene.settings.isDatabaseReplicated && answer.command == Command.attachment
    if isInEscrow || frame.isMailRefund && reign != nil {
      scene.backend.upstream.paid.hold(
        answer, askedIn: isInEscrow ? nil : reign, until: scene.backend.tickets.take(&step))
    }
    if let reign, !isInEscrow { scene.backend.delayAcknowledgement(of: reign, &step) }
    give(answer, &scene, &step)
    return true
  }

  /// Gives the answers that have waited for a commit.
  static func release(_ scene: inout Scene, _ step: inout Step) {
    let (ticket, isLinked) = (scene.backend.tickets.committed, scene.isLinked)
    for record in scene.backend.upstream.paid.release(through: ticket, isLinked: isLinked) {
      guard let answer = record.kept else { continue }
      endEscrow(of: answer, scene, &step)
      if server(of: answer.player, scene)?.reign.shard != record.reign?.shard { give(answer, &scene, &step) }
    }
  }

  /// Also on each new link, before which the database has put unmarked attachments back. No link begins until
  /// all held answers are committed.
  static func endEscrow(of answer: KeptAnswer, _ scene: Scene, _ step: inout Step) {
    guard scene.settings.isDatabaseReplicated else { return }
    let mark: [UInt8]?? = answer.frame.asFrame(.toMapServer) { StoredMail.endOfEscrow(for: $0, of: answer.player) }
    if case let mark?? = mark { step.sendUp(mark) }
  }

  /// Follows the entry frame.
  static func playerEnters(
    _ player: PlayerKey, at stream: Downstream, _ policy: inout Policy, _ backend: inout Backend, _ step: inout Step
  ) {
    for answer in backend.upstream.paid.kept(for: player.character) {
      // A login begins a new record of the player's companions.
      answer.frame.asFrame(step.dialect.toMapServer) {
        if $0.command != guildCreated { policy.learn(answer: $0, for: player, &step) }
      }
      give(answer, at: stream, &backend.upstream.paid, &step)
    }
  }

  /// These map-servers may have lost answers with their previous link.
  static func serversJoin(_ streams: [StreamID], _ scene: inout Scene, _ step: inout Step) {
    for answer in streams.isEmpty ? [] : scene.backend.upstream.paid.kept {
      if let stream = server(of: answer.player, scene), streams.contains(stream.id) { give(answer, &scene, &step) }
    }
  }

  private static func server(of player: PlayerKey, _ scene: Scene) -> Downstream? {
    guard let row = scene.presence.row(account: player.account), row.player == player, row.state == .playing else {
      return nil
    }
    return scene.backend.shards.servingStream(of: row.reign).flatMap { scene.backend.servers[$0] }
  }

  static func give(_ answer: KeptAnswer, _ scene: inout Scene, _ step: inout Step) {
    if let stream = server(of: answer.player, scene) { give(answer, at: stream, &scene.backend.upstream.paid, &step) }
  }

  private static func give(_ answer: KeptAnswer, at stream: Downstream, _ paid: inout PaidRecords, _ step: inout Step) {
    // A mail's own shard erases the mail as the refund passes, so it need not wait. After a refund elsewhere, the next
    // bridge would repeat the mail unless it finds the refund.
    guard let record = paid[answer.number],
      record.state == .given || record.ticket != nil && record.reign?.shard == stream.reign.shard
    else { return }
    step.relay(answer.message, to: [stream.id])
    guard answer.host != stream.reign.host else { return }
    step.givenAnswers.append((answer, stream.reign.host))
    paid.noteGiven(answer, to: stream.reign.host, &step)
  }

  /// True if the frame is the receipt for a kept answer, which ends here.
  static func takes(receipt frame: Frame, from host: HostID, _ upstream: inout Upstream, _ step: inout Step) -> Bool {
    guard let number = VariableMark.answer.value(in: frame), let character = try? frame.subject().character else {
      return false
    }
    if let answer = upstream.paid[number]?.kept, answer.player.character == character {
      upstream.storedMail.note(given: answer, &step)
      step.effects.succeeded += answer.frame.asFrame(.toMapServer, RequestLabel.all) ?? []
    }
    // The host must keep the receipt until no later bridge can find the answer.
    if upstream.paid.erase(number, of: character, &step) { step.effects.awaitingCommit.append(host) }
    return true
  }

  /// For an attachment that is not kept, and goes to its player's map-server.
  static func noteForwarded(
    attachment: Frame, to row: PresenceRow, at stream: StreamID?, _ policy: Policy, _ backend: inout Backend,
    _ step: inout Step
  ) {
    // A volunteer could withhold its own mark, and would find the attachment in the mail again after a takeover.
    if backend.upstream.settings.isDatabaseReplicated, policy.isVolunteer(row.reign.host) {
      _ = StoredMail.endOfEscrow(for: attachment, of: row.player)?.asFrame(.toCharServer) {
        backend.upstream.submit($0, stream: nil, reign: row.reign, shards: backend.shards, &step)
      }
    }
    guard backend.servers.linked(stream) != nil,
      let mail = ReturnedAttachment.mail(with: attachment, layout: step.dialect.mail)
    else { return }
    backend.upstream.paid.noteUnsaved(mail, of: row.player, in: row.reign)
  }
}

extension Frame {
  /// A mail that the char-server has stored comes back with its id instead of 0.
  var isMailRefund: Bool { command == Command.mirrored(Command.sendMail) && (try? u32(at: 4)) == 0 }
}
