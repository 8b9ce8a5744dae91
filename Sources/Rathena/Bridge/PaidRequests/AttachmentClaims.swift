import DequeModule
import RathenaProtocol
import Wire

/// Stores a mail's attachment before the char-server removes it, so that a lost answer can be replaced.
///
/// Nothing is doubled: the content comes from the char-server, only the claim's own request can have emptied the mail,
/// and the extension gives each number once. This assumes that `@bridge` keeps its committed writes, and that no
/// website or script empties the mail before the recovery.
struct AttachmentClaims {
  private struct Request {
    let frame: [UInt8]
    let stream: StreamID
    let reign: Reign
    /// Set for an attachment whose answer the extension has announced.
    let claimant: PlayerKey?
  }

  /// The character's first inbox after the answer to this keepalive is the bridge's own.
  private struct Read: Equatable {
    let character: UInt32
    let keepalive: UInt64
  }

  private enum Phase: Equatable {
    case idle
    /// For the first request, or after the repetition of a claim's removal.
    case reading(Read)
    /// The replicas do not yet have the claim, or what has replaced it.
    case committing(ticket: UInt64)
    case removing(keepalive: UInt64)
    /// The mail looks empty, as it would after an SQL error.
    case awaitingMarker
  }

  /// One character's requests that change mail, in order.
  private struct Line {
    var requests: Deque<Request> = []
    /// Set while a later bridge could find it. The requests wait meanwhile.
    var claim: KeptAnswer?
    var mayBeRemoved: Bool = false
    var phase: Phase = .idle
  }

  /// Two attachments and a deletion for each mail of an inbox fit into a line.
  private static let (lineLimit, requestLimit): (Int, Int) = (4_096, 128)
  private static let changes: [UInt16] = [Command.takeAttachment, Command.deleteMail, Command.returnMail]
  private static let marker: SQLMarker = SQLMarker(.before, .char, ticket: 0)

  /// No other bridge can hand an attachment out. With failover of home, only home's bridge has a database.
  var isExclusive: Bool = false

  private var lines: [UInt32: Line] = [:]
  /// On the present link, oldest first. The limit of `ExpectedAnswers` applies.
  private var reads: Deque<Read> = []

  var isIdle: Bool { lines.isEmpty }

  mutating func restore(_ kept: KeptAnswer) {
    if AttachmentClaim(kept) != nil, lines[kept.player.character] == nil { lines[kept.player.character] = Line() }
  }

  /// The claims stay, because their last writes may have been dropped.
  mutating func stopServing() { lines = lines.mapValues { Line(claim: $0.claim, mayBeRemoved: true) } }

  mutating func charServerLost() {
    reads = []
    lines = lines.mapValues { Line(requests: $0.requests, claim: $0.claim, mayBeRemoved: true) }
  }

  /// True if a map-server's authorised frame has joined its character's line, and must not be sent now.
  mutating func takes(
    request frame: Frame, stream: StreamID, reign: Reign, _ backend: inout Backend,
    _ step: inout Step
  ) -> Bool {
    guard Self.changes.contains(frame.command), let ids = try? frame.subject(), let character = ids.character else {
      return false
    }
    // An escrow replaces new claims. Those from before `home enable` are still settled.
    let mayClaim =
      frame.command == Command.takeAttachment && isExclusive && !backend.upstream.settings.isDatabaseReplicated
      && backend.upstream.isReady
    guard mayClaim || lines[character] != nil else { return false }
    guard lines[character].map({ $0.requests.count < Self.requestLimit }) ?? (lines.count < Self.lineLimit) else {
      step.hitLimit(.keptAnswers)
      return lines[character] != nil
    }
    let claimant = mayClaim ? backend.upstream.paid.takeAnnouncement(of: Command.attachment, for: ids)?.player : nil
    guard claimant != nil || lines[character] != nil else { return false }
    lines[character, default: Line()].requests.append(
      Request(frame: Array(frame.bytes), stream: stream, reign: reign, claimant: claimant))
    advance(character, &backend, &step)
    return true
  }

  /// After a commit, a new link or term, and the char-server's frames.
  mutating func advance(_ backend: inout Backend, _ step: inout Step) {
    for character in lines.keys.sorted() { advance(character, &backend, &step) }
  }

  private mutating func advance(
    _ character: UInt32, _ backend: inout Backend, _ step: inout Step
  ) {
    guard backend.shards.isActive, backend.upstream.isReady, var line = lines[character] else { return }
    defer { lines[character] = line.claim == nil && line.requests.isEmpty ? nil : line }
    switch (line.phase, line.claim) {
    case (.committing(let ticket), let kept?) where backend.tickets.isCommitted(ticket):
      if backend.upstream.paid[kept.number]?.kept == kept, let claim = AttachmentClaim(kept) {
        line.phase = remove(claim, of: character, again: line.mayBeRemoved, &backend.upstream, &step)
        return
      }
      line.claim = nil
    case (.removing(let keepalive), let kept?) where keepalive <= backend.upstream.requests.settled:
      // The char-server has refused, as it may for an unread mail.
      withdraw(kept, &backend, &step)
    case (.idle, _): break
    default: return
    }
    line.phase = .idle
    if line.claim == nil {
      line.claim = backend.upstream.paid.kept(for: character).first { AttachmentClaim($0) != nil }
      line.mayBeRemoved = true
    }
    if let kept = line.claim {
      backend.upstream.paid.storeAgain(kept.number, &step)
      line.phase = .committing(ticket: backend.tickets.take(&step))
      return
    }
    while let request = line.requests.first, request.claimant == nil {
      pass(line.requests.removeFirst(), &backend, &step)
    }
    guard let request = line.requests.first, !overtakes(request, backend.upstream) else { return }
    line.phase = readInbox(of: character, &backend.upstream, &step)
  }

  // MARK: To the char-server

  /// Whether the backlog changes the character's mail, or marks the request's mail as read.
  private func overtakes(_ request: Request, _ upstream: Upstream) -> Bool {
    upstream.backlogHas(Self.changes + [Command.readMail]) {
      $0.bytes.dropFirst(2).starts(with: request.frame[$0.command == Command.readMail ? 6..<10 : 2..<6])
    }
  }

  private func pass(_ request: Request, _ backend: inout Backend, _ step: inout Step) {
    request.frame.asFrame(step.dialect.toCharServer) {
      backend.upstream.submit($0, stream: request.stream, reign: request.reign, shards: backend.shards, &step)
    }
  }

  private mutating func readInbox(of character: UInt32, _ upstream: inout Upstream, _ step: inout Step) -> Phase {
    guard let keepalive = upstream.requests.ping(&step) else { return .idle }
    step.sendUp(.frame(Command.askInbox, character) + [0, 0])
    let read = Read(character: character, keepalive: keepalive)
    reads.append(read)
    return .reading(read)
  }

  private mutating func remove(
    _ claim: AttachmentClaim, of character: UInt32, again: Bool, _ upstream: inout Upstream, _ step: inout Step
  ) -> Phase {
    step.sendUp(claim.request)
    guard again else { return .removing(keepalive: upstream.requests.ping(&step) ?? upstream.requests.asked + 1) }
    step.sendUp(upTo: SQLMarker.size, Self.marker.write)
    defer {
      step.sendUp(upTo: SQLMarker.size, Self.marker.write)
      // Otherwise the library would take the following statements for a save.
      step.sendUp(upTo: SQLMarker.size, SQLMarker(.after, .char, ticket: 0).write)
    }
    return readInbox(of: character, &upstream, &step)
  }

  // MARK: From the char-server

  /// True if the frame must not be forwarded.
  mutating func takes(answer frame: Frame, _ scene: inout Scene, _ step: inout Step) -> Bool {
    guard !lines.isEmpty || !reads.isEmpty, let character = try? frame.u32(at: 4) else { return false }
    switch frame.command {
    case Command.inbox:
      guard let read = reads.first, read.character == character,
        read.keepalive <= scene.backend.upstream.requests.settled
      else { break }
      reads.removeFirst()
      if var line = lines[character], line.phase == .reading(read) {
        receive(inbox: frame, for: &line, &scene.backend, &step)
        lines[character] = line
      }
      return true
    case Command.attachment:
      guard let line = lines[character], let kept = line.claim, let claim = AttachmentClaim(kept),
        frame.bytes.dropFirst(4).starts(with: claim.request[2..<10])
      else { break }
      lines[character]?.phase = .idle
      let isRest = line.mayBeRemoved && isExclusive && claim.hasSameItems(as: frame)
      complete(kept, with: isRest ? claim.answer : Array(frame.bytes), &scene, &step)
      return true
    case Command.registry where SQLMarker(frame.bytes) == Self.marker:
      guard let kept = lines.values.first(where: { $0.phase == .awaitingMarker })?.claim,
        let claim = AttachmentClaim(kept)
      else { break }
      lines[kept.player.character]?.phase = .idle
      if (try? SQLMarker.outcome(in: frame)) == .clean {
        step.reach(.attachmentGivenFromClaim)
        complete(kept, with: claim.answer, &scene, &step)
      } else if withdraw(kept, &scene.backend, &step) {
        record(claim, &step)
      }
    default: break
    }
    return false
  }

  private func complete(_ claim: KeptAnswer, with frame: [UInt8], _ scene: inout Scene, _ step: inout Step) {
    guard scene.backend.upstream.paid[claim.number]?.kept == claim else { return }
    let answer: KeptAnswer = scene.backend.upstream.paid.complete(claim, with: frame, &step)
    // After `home enable`, a host may have repeated the request's mark. The claim is committed already.
    PaidAnswers.endEscrow(of: answer, scene, &step)
    PaidAnswers.give(answer, &scene, &step)
  }

  /// False if the claim has been answered or erased.
  @discardableResult
  private func withdraw(_ claim: KeptAnswer, _ backend: inout Backend, _ step: inout Step) -> Bool {
    backend.upstream.paid[claim.number]?.kept == claim
      && backend.upstream.paid.erase(claim.number, of: claim.player.character, &step)
  }

  private func receive(
    inbox: Frame, for line: inout Line, _ backend: inout Backend, _ step: inout Step
  ) {
    line.phase = .idle
    if let kept = line.claim, let claim = AttachmentClaim(kept) {
      let found = AttachmentClaim(request: claim.request, inbox: inbox, layout: step.dialect.mail)
      if isExclusive, found.map(claim.isGone) == true {
        line.phase = .awaitingMarker
      } else if withdraw(kept, &backend, &step), found != claim {
        record(claim, &step)
      }
    } else if let request = line.requests.popFirst(), let player = request.claimant {
      if let claim = AttachmentClaim(request: request.frame, inbox: inbox, layout: step.dialect.mail), !claim.isEmpty,
        let kept = backend.upstream.paid.keep(claim.bytes, for: player, &step)
      {
        (line.claim, line.mayBeRemoved) = (kept, false)
      } else {
        backend.upstream.paid.announce(Command.attachment, for: player)
        pass(request, &backend, &step)
      }
    }
  }

  private func record(_ claim: AttachmentClaim, _ step: inout Step) {
    claim.answer.asFrame(.toMapServer) { step.record(undelivered: $0) }
  }
}
