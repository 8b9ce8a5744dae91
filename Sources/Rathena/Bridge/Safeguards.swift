import RathenaFirewall
import RathenaProtocol
import Wire

/// Decides whether and when a frame passes, so that nothing of value is forged, lost or doubled.
///
/// A map-server's frame meets the policy, the firewall, the paid requests and the waiting edits, in this order. Only this
/// type changes the last three.
struct Safeguards {
  var policy: Policy
  private(set) var gate: FirewallGate = FirewallGate()
  private(set) var paid: PaidRequests = PaidRequests()
  private(set) var edits: CharacterEdits = CharacterEdits()
  private var isStopping: Bool = false

  init(settings: MultiplexerSettings) { policy = Policy(settings: settings.policy) }

  // MARK: The bridge's own events

  /// For the inputs that concern nobody else.
  mutating func handle(_ input: MultiplexerInput, _ scene: inout Scene, _ step: inout Step) {
    switch input {
    case .firewall(let input):
      var near: [HostID: String] = scene.relay.hostsNearLimits(at: step.time)
      policy.announcements.addHostsNearLimit(to: &near, at: step.time)
      gate.obey(input, nearBudgets: near, &scene.sessions, &scene.backend, &step)
    case .editWanted(let account):
      edits.askPermission(for: account, &step)
      advanceEdits(only: .atCharacterSelect, &scene, &step)
    case .stopMerging:
      isStopping = true
      edits.forgetBoundItems()
    case .openGame: isStopping = false
    case .committed(let ticket, let isRefused):
      scene.backend.tickets.noteCommit(through: ticket, isRefused: isRefused)
      PaidAnswers.release(&scene, &step)
      // A new attempt at once would fail too.
      if !isRefused { advanceEdits(&scene, &step) }
      paid.claims.advance(&scene.backend, &step)
    case .onlyBridge(let isOnly): paid.claims.isExclusive = isOnly || scene.settings.isDatabaseReplicated
    case .inherit(.answer(_, let kept?)): paid.restore(kept, &scene.backend.upstream, &step)
    case .inherit(.creationMark(let shard, let mark)): paid.restore(mark, of: shard)
    case .inherit(.ending(let player, let relation, _)): edits.restore(relation, of: player, &step)
    case .inherit(.quarantine(let host, let since?)): handle(.firewall(.inherit(host, since: since)), &scene, &step)
    case .inherit(.economy(let economy)): handle(.firewall(.economy(economy)), &scene, &step)
    default: step.invariant(false, "the input is for no safeguard")
    }
  }

  mutating func stopServing(_ backend: Backend) {
    edits.stopServing()
    paid.stopServing(backend)
    policy.forgetPlayers()
  }

  /// Tells the char-server who plays, and what an earlier link or bridge has left open.
  mutating func resume(_ scene: inout Scene, _ step: inout Step) {
    guard scene.isActive, scene.isLinked else { return }
    scene.backend.upstream.link.announce(scene.presence.sorted.filter { $0.state != .leaving }.map(\.player), &step)
    scene.announceUserCount(&step)
    paid.resume(&scene, &step)
  }

  mutating func charServerLost() {
    paid.claims.charServerLost()
    edits.charServerLost()
    policy.charServerLost()
  }

  // MARK: What waits

  mutating func advanceFirewall(_ scene: inout Scene, _ step: inout Step) {
    gate.advance(&scene.sessions, &scene.backend, &step)
  }

  mutating func advanceEdits(only kind: CharacterEdits.Kind? = nil, _ scene: inout Scene, _ step: inout Step) {
    edits.advance(only: kind, scene.sessions, policy, gate, &scene.backend, &step)
  }

  /// After the char-server's frames.
  mutating func advanceRequests(_ scene: inout Scene, _ step: inout Step) { paid.advance(&scene, &step) }

  /// Ends the rounds that are due, or whose saves may wait no longer.
  func reviewRounds(_ backend: inout Backend, _ step: inout Step) {
    let (servers, shards, time) = (backend.servers, backend.shards, step.time)
    backend.upstream.endRounds(&step) { [isStopping] in
      isStopping || !servers.mayDelaySaves(of: $0.stream, in: $0.reign, shards: shards, at: time)
    }
  }

  mutating func resumeLoads(_ scene: inout Scene, _ step: inout Step) {
    for (player, load) in edits.takeDueLoads(scene.backend.upstream.checks) {
      guard let reign = scene.backend.servers[load.stream]?.reign, scene.presence.isHere(PlayerIDs(player), at: reign)
      else { continue }
      let refusal = load.request.asFrame(.toCharServer) { take($0, stream: load.stream, reign: reign, &scene, &step) }
      // The host has been told that the request is handled, so only the next tick can repeat it.
      if refusal == .noRoom { edits.postpone(load, of: player, &step) }
    }
  }

  /// The requests go ahead of any backlog: a roster must reach a map-server before an entering member's variables do.
  mutating func askForRosters(_ scene: Scene, _ step: inout Step) {
    guard scene.isLinked else { return }
    for request in policy.takeRequests() { step.sendUp(request) }
  }

  /// Ends each input.
  mutating func observe(
    since mark: FirewallGate.Mark, after input: MultiplexerInput, _ scene: Scene, _ step: inout Step
  ) {
    gate.observe(since: mark, after: input, scene.sessions, scene.backend, &step)
  }

  // MARK: From map-servers

  /// Nil for a malformed frame.
  mutating func judge(_ frame: Frame, from sender: Sender, _ scene: inout Scene, _ step: inout Step) -> Policy.Verdict?
  {
    // A save may hold an attachment, and so may a mail by which the host returns one itself.
    if frame.command == Command.saveCharacter, let character = try? frame.subject().character {
      scene.backend.upstream.paid.takeUnsaved(of: character)
    } else if frame.command == Command.sendMail,
      let to = ReturnedAttachment.receiver(of: frame, layout: step.dialect.mail)
    {
      scene.backend.upstream.paid.takeUnsaved(of: to)
    }
    let stored = gate.firewall.character(savedBy: frame)
    let verdict = try? policy.authorise(frame, from: sender, over: stored, in: scene, &step)
    switch verdict {
    case .refuse(.unauthorised(.negativeValue)), .passCorrected(_, .negativeValue):
      gate.reportNegativeValue(in: frame, from: sender, policy, &step)
    default: break
    }
    return verdict
  }

  /// True if an extension's message ends here.
  mutating func takes(_ message: RelayMessage, from stream: Downstream, _ scene: inout Scene, now: Now) -> Bool {
    switch RelayTopic(rawValue: message.topic) {
    case .restoredPickup: gate.charge(pickup: message, at: stream.reign, policy, scene.backend.shards, now: now)
    case .answer:
      guard let row = scene.presence.row(character: message.actor), row.reign == stream.reign else { break }
      scene.backend.upstream.paid.announce(message.body.withUnsafeBytes(Command.of), for: row.player)
    default: return false
    }
    return true
  }

  /// True if an authorised request is answered, or waits for its character's saves.
  mutating func takes(
    request frame: Frame, from stream: Downstream, _ scene: inout Scene, _ step: inout Step
  ) throws(WireError) -> Bool {
    try edits.prepare(for: frame, from: stream, scene.sessions, &scene.backend, &step)
    if try answerFromCache(frame, from: stream, &scene, &step) { return true }
    guard frame.command == Command.returnBoundItems else { return false }
    // The answer could come too late, so the member keeps the items.
    guard !isStopping else { return true }
    try edits.add(boundItems: frame, askedIn: stream.reign, &step)
    advanceEdits(only: .boundItems, &scene, &step)
    return true
  }

  /// Sends a frame to the char-server, or keeps it for later. `stream` is nil for a recovered save.
  mutating func take(
    _ frame: Frame, stream: StreamID?, reign: Reign, mayBeRepeated: Bool = false, _ scene: inout Scene,
    _ step: inout Step
  ) -> FrameRefusal? {
    switch gate.inspect(
      frame, from: stream, in: reign, mayBeRepeated: mayBeRepeated, policy, scene.backend.shards, &step)
    {
    case .pass: return submit(frame, stream: stream, reign: reign, &scene, &step)
    case .replace(let bytes):
      return bytes.asFrame(.toCharServer) { submit($0, stream: stream, reign: reign, &scene, &step) } ?? .malformed
    case .refund:
      if let stream { refund(frame, to: stream, &step) } else { step.record(unanswered: frame, of: reign) }
    case .withhold:
      if let ids = try? frame.subject(), let row = scene.presence.row(of: ids) { scene.backend.cache.doubt(row.player) }
    case .noRoom: return .noRoom
    case nil: return .malformed
    }
    return nil
  }

  private mutating func submit(
    _ frame: Frame, stream: StreamID?, reign: Reign, _ scene: inout Scene, _ step: inout Step
  ) -> FrameRefusal? {
    switch paid.receive(frame, stream: stream, reign: reign, policy, &scene, &step) {
    case .send: break
    case .handled: return nil
    case .refused: return .notHere
    }
    if SaveKind.isKept(frame.command), let character = try? frame.subject().character {
      // Once this save is acknowledged, only the bridge's state can tell that the previous holder's saves are older.
      if scene.sessions.noteHolder(of: character, reign, &step), let owner = scene.backend.shards[reign.shard].owner {
        step.effects.awaitingCommit.append(owner.host)
      }
      scene.backend.cache.learn(save: frame, layout: step.dialect.character)
    }
    edits.note(submitted: frame, in: reign, scene.presence, &step)
    let isKept = scene.backend.submit(frame, stream: stream, reign: reign, mayMerge: !isStopping, scene.presence, &step)
    return isKept ? nil : .noRoom
  }

  /// Answers a request of an entry from the cache, or while the char-server is away. False when it is for the char-server.
  func answerFromCache(
    _ frame: Frame, from stream: Downstream, _ scene: inout Scene, _ step: inout Step
  ) throws(WireError) -> Bool {
    let isLinked: Bool = scene.isLinked
    var answers: [[UInt8]]?
    if let player = scene.backend.cache.enteringPlayer(of: frame, scene.presence) {
      answers = try scene.backend.cache.answers(
        to: frame, of: player, isLinked: isLinked, layout: step.dialect.character)
    } else if !isLinked {
      answers = try scene.backend.cache.answers(to: frame)
    }
    guard let answers else { return false }
    for answer in answers {
      // A refund must follow its player, who may have left while the request was on its way.
      let isKept = answer.asFrame(step.dialect.toMapServer) {
        PaidAnswers.keeps(announced: $0, askedIn: stream.reign, &scene, &step)
      }
      if isKept != true { step.send(answer, to: stream.id) }
    }
    step.counters.answeredHere &+= 1
    return true
  }

  /// Answers a request as failed that the firewall has not let pass.
  mutating func refund(_ frame: Frame, to stream: StreamID, _ step: inout Step) {
    guard let failure = Refund.answer(to: frame) else { return }
    let first = step.effects.downstream.count
    step.answer(stream, upTo: failure.count) { $0.append(failure) }
    gate.noteUnbooked(first..<step.effects.downstream.count)
  }

  /// Answers a 2b05 for a map of the mesh. A script may have taken a fee for the warp, so the answer waits for nobody. The
  /// char-server hears of the crossing when the player's door asks for the next map-server.
  mutating func grantCrossing(
    _ frame: Frame, from stream: Downstream, _ scene: inout Scene, _ step: inout Step
  ) throws(WireError) -> FrameRefusal? {
    let change = try ChangeServerFrame(frame)
    guard let row = scene.presence.row(account: change.player.account) else { return .notHere }
    // The firewall closes the stay.
    _ = gate.inspect(
      frame, from: stream.id, in: stream.reign, mayBeRepeated: false, policy, scene.backend.shards, &step)
    scene.backend.upstream.endRound(of: stream.reign, &step)
    step.send(to: stream.id, upTo: ChangeServerFrame.answerSize) { $0.changeGrantedFrame(frame) }
    scene.sessions.beginCrossing(row, to: DoorPlace(map: change.map, x: change.x, y: change.y), &scene.backend, &step)
    return nil
  }

  // MARK: From the char-server

  /// True if the frame answers a claim, an `SQLMarker` or a reload.
  mutating func takes(ownAnswer frame: Frame, _ scene: inout Scene, _ step: inout Step) -> Bool {
    paid.claims.takes(answer: frame, &scene, &step) || SaveKeeping.takes(answer: frame, policy, &scene, &step)
  }

  mutating func takes(editorsAnswer frame: Frame, _ scene: inout Scene, _ step: inout Step) -> Bool {
    gate.takes(answer: frame, &scene.sessions, &scene.backend, &step)
  }

  /// True if the answer loads something that is older than a rejected save.
  mutating func postpones(_ answer: Frame, _ route: AnswerRoute, _ scene: Scene, _ step: inout Step) -> Bool {
    edits.postpones(answer, route, scene, &step)
  }

  mutating func note(announcement: Frame, _ scene: Scene, _ step: inout Step) {
    edits.note(announcement: announcement, scene.presence, &step)
  }

  /// The char-server has handed a character to a map-server.
  mutating func noteEntry(
    _ accepted: AuthAcceptedFrame, _ request: ExpectedAnswers.Entry, _ scene: inout Scene, _ step: inout Step
  ) {
    // An entry can overtake the backlog.
    if !scene.backend.upstream.hasBacklog {
      scene.backend.upstream.paid.forgetAnnouncements(of: accepted.player.account)
    }
    scene.backend.cache.learnSize(of: accepted)
    scene.sessions.entryAccepted(accepted, request, &scene.backend, &step)
  }

  mutating func deliver(
    entry: Frame, as custom: CustomEntry? = nil, to stream: Downstream, _ scene: inout Scene, _ step: inout Step
  ) {
    step.effects.awaitingCommit.append(stream.reign.host)
    let accepted = try? AuthAcceptedFrame(entry, step.dialect.character.entry)
    if let accepted {
      scene.relay.playerEnters(accepted, at: stream, &step)
      edits.noteEntry(of: accepted.player.character)
    }
    scene.backend.cache.withMemberships(entry, layout: step.dialect.character).asFrame(.toMapServer) {
      policy.deliver(entry: $0, as: custom, to: stream, in: scene, &step)
    }
    guard let player = accepted?.player else { return }
    PaidAnswers.playerEnters(player, at: stream, &policy, &scene.backend, &step)
    for lost in scene.backend.upstream.paid.takeUnsaved(of: player.character) {
      guard let reign = lost.reign else { continue }
      let refusal = lost.frame.asFrame(.toCharServer) { take($0, stream: nil, reign: reign, &scene, &step) }
      if refusal == .noRoom { scene.backend.upstream.paid.noteUnsaved(lost.frame, of: player, in: reign) }
    }
  }
}
