import RathenaFirewall
import RathenaProtocol
import Wire

/// The parts that frames of both directions use, and the operations that span several of them.
struct BridgeParts {
  let settings: MultiplexerSettings
  var backend: Backend
  var sessions: Sessions
  var doorRequests: DoorRequests
  var policy: Policy
  var chat: Chat = Chat()
  var guildStorages: GuildStorages = GuildStorages()
  var edits: CharacterEdits = CharacterEdits()
  var attachments: UnsavedAttachments = UnsavedAttachments()
  var answers: KeptAnswers = KeptAnswers()
  /// The kept refunds of mail that the replicas of `@bridge` do not have yet, each with the reign whose log has the mail.
  var refunds: Gate<(answer: KeptAnswer, reign: Reign)> = Gate()
  var creations: Creations = Creations()
  var claims: AttachmentClaims = AttachmentClaims()
  var postponedLoads: PostponedLoads = PostponedLoads()
  var relay: Relay = Relay()
  var gate: FirewallGate = FirewallGate()
  var isStopping: Bool = false

  init(settings: MultiplexerSettings) {
    self.settings = settings
    backend = Backend(servers: MapServers(settings: settings), upstream: Upstream(settings: settings))
    sessions = Sessions(settings: settings)
    doorRequests = DoorRequests(settings: settings)
    policy = Policy(settings: settings.policy)
  }

  var scene: Scene { Scene(sessions: sessions, backend: backend, guildStorages: guildStorages, relay: relay) }
  var presence: Presence { sessions.presence }
  var isActive: Bool { backend.shards.isActive }
  var isLinked: Bool { backend.upstream.isReady }
  var hasUncommittedAttachment: Bool { answers.awaitsCommit(in: backend.tickets) }

  func owner(of shard: ShardID) -> Reign? { backend.shards[shard].owner }

  /// Finds the player of a save, which may name only the account or only the character.
  var identifier: (PlayerIDs) -> PlayerKey? {
    { [presence, accounts = policy.accounts] ids in
      if let account = ids.account, let character = ids.character {
        return PlayerKey(account: account, character: character)
      }
      return presence.row(of: ids)?.player ?? accounts.record(of: ids)?.player
    }
  }

  /// Sends a frame to the char-server, or keeps it for later. `stream` is nil for a recovered save.
  mutating func take(_ frame: Frame, stream: StreamID?, reign: Reign, mayBeRepeated: Bool = false, _ step: inout Step)
    -> FrameRefusal?
  {
    switch gate.inspect(frame, from: stream, in: reign, mayBeRepeated: mayBeRepeated, policy, backend.shards, &step) {
    case .pass: return submit(frame, stream: stream, reign: reign, &step)
    case .replace(let bytes):
      return bytes.asFrame(.toCharServer) { submit($0, stream: stream, reign: reign, &step) } ?? .malformed
    case .refund:
      if let stream {
        refund(frame, to: stream, &step)
      } else {
        step.record(unanswered: frame, of: reign)
      }
    case .withhold:
      if let ids = try? frame.subject(), let row = presence.row(of: ids) { backend.cache.doubt(row.player) }
    case .noRoom: return .noRoom
    case nil: return .malformed
    }
    return nil
  }

  private mutating func submit(_ frame: Frame, stream: StreamID?, reign: Reign, _ step: inout Step) -> FrameRefusal? {
    switch PaidRequests.receive(frame, stream: stream, reign: reign, &self, &step) {
    case .send: break
    case .handled: return nil
    case .refused: return .notHere
    }
    if SaveKind.isKept(frame.command), let character = try? frame.subject().character {
      // Once this save is acknowledged, only the bridge's state can tell that the previous holder's saves are older.
      if sessions.noteHolder(of: character, reign, &step), let owner = owner(of: reign.shard) {
        step.effects.awaitingCommit.append(owner.host)
      }
      backend.cache.learn(save: frame, layout: step.dialect.character)
    }
    edits.note(submitted: frame, in: reign, sessions.presence, &step)
    if frame.command == Command.authRequest, let account = try? frame.subject().account {
      backend.upstream.endRounds(holding: account, &step)
    }
    // Without room, frames must meet the backlog's limit.
    if !isStopping, isLinked, backend.upstream.hasRoomToSend, let stream,
      backend.servers.mayDelaySaves(of: stream, in: reign, shards: backend.shards, at: step.time)
    {
      let source = SaveMerger.Source(reign: reign, stream: stream, handled: backend.shards[reign.shard].handled)
      if backend.upstream.delays(frame, from: source, presence: presence, &step) { return nil }
    } else {
      backend.upstream.endRound(of: reign, &step)
    }
    // An entry from the cache asks only for status changes, of which no save waits.
    let overtakes =
      backend.upstream.overtakesBacklog(frame, presence) || backend.cache.enteringPlayer(of: frame, presence) != nil
    let isKept = backend.upstream.submit(
      frame, stream: stream, reign: reign, shards: backend.shards, overtakes: overtakes, &step)
    return isKept ? nil : .noRoom
  }

  /// Ends the rounds that are due, or whose saves may wait no longer.
  mutating func reviewRounds(_ step: inout Step) {
    let (servers, shards, time) = (backend.servers, backend.shards, step.time)
    backend.upstream.endRounds(&step) { [isStopping] in
      isStopping || !servers.mayDelaySaves(of: $0.stream, in: $0.reign, shards: shards, at: time)
    }
  }

  /// Answers a request of an entry from the cache, or while the char-server is away. False when it is for the char-server.
  mutating func answerFromCache(_ frame: Frame, from stream: Downstream, _ step: inout Step) throws(WireError)
    -> Bool
  {
    var answers: [[UInt8]]?
    if let player = backend.cache.enteringPlayer(of: frame, presence) {
      answers = try backend.cache.answers(to: frame, of: player, isLinked: isLinked, layout: step.dialect.character)
    } else if !isLinked {
      answers = try backend.cache.answers(to: frame)
    }
    guard let answers else { return false }
    for answer in answers {
      // A refund must follow its player, who may have left while the request was on its way.
      let isKept = answer.asFrame(step.dialect.toMapServer) {
        AnswerDelivery.takes($0, askedIn: stream.reign, &self, &step)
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
  mutating func grantCrossing(_ frame: Frame, from stream: Downstream, _ step: inout Step) throws(WireError)
    -> FrameRefusal?
  {
    let change = try ChangeServerFrame(frame)
    guard let row = presence.row(account: change.player.account) else { return .notHere }
    // The firewall closes the stay.
    _ = gate.inspect(frame, from: stream.id, in: stream.reign, mayBeRepeated: false, policy, backend.shards, &step)
    backend.upstream.endRound(of: stream.reign, &step)
    step.send(to: stream.id, upTo: ChangeServerFrame.answerSize) { $0.changeGrantedFrame(frame) }
    sessions.beginCrossing(row, to: DoorPlace(map: change.map, x: change.x, y: change.y), &backend, &step)
    return nil
  }

  mutating func refuseCrossing(
    of player: PlayerKey, _ address: LinkAddress, _ stream: StreamID, _ step: inout Step
  ) {
    step.send(to: stream, upTo: ChangeServerFrame.answerSize) { $0.changeRefusedFrame(player, address) }
    sessions.crossingRefused(player.account)
  }

  mutating func advanceEdits(only kind: CharacterEdits.Kind? = nil, _ step: inout Step) {
    edits.advance(only: kind, sessions, policy, gate, &backend, &step)
  }

  mutating func flush(_ step: inout Step) {
    backend.upstream.flush(presence: presence, servers: backend.servers, shards: &backend.shards, &step)
  }

  mutating func announceUsers(_ step: inout Step) {
    guard isActive, isLinked else { return }
    backend.upstream.link.announce(presence.sorted.filter { $0.state != .leaving }.map(\.player), &step)
    announceUserCount(&step)
    AnswerDelivery.endEscrow(of: answers.all, self, &step)
    AnswerDelivery.releaseAttachments(&self, &step)
    creations.ask(answers.all.filter { PaidRequest($0.command)?.isForCompanion == true }, &backend.upstream, &step)
    claims.advance(&answers, &backend, &step)
  }

  mutating func announceUserCount(_ step: inout Step) {
    if isActive { backend.upstream.link.announce(userCount: backend.servers.users, &step) }
  }

  /// The requests go ahead of any backlog: a roster must reach a map-server before an entering member's variables do.
  mutating func askForRosters(_ step: inout Step) {
    guard isLinked else { return }
    for request in policy.takeRequests() { step.sendUp(upTo: request.count) { $0.append(request) } }
  }

  mutating func receive(_ message: RelayMessage, from id: StreamID, until deadline: UInt64, _ step: inout Step) {
    guard let stream = backend.servers[id] else { return }
    if message.topic == RelayTopic.restoredPickup.rawValue {
      return gate.charge(pickup: message, at: stream.reign, policy, backend.shards, now: step.now)
    }
    if message.topic == RelayTopic.answer.rawValue {
      return AnswerDelivery.receive(announcement: message, from: stream, &self)
    }
    if message.topic == RelayTopic.variablePages.rawValue { return relay.sendPages(to: id, &step) }
    let forBridge = relay.receive(
      message, from: stream, until: deadline, &policy, sessions, backend, quarantined: gate.firewall.quarantined, &step)
    guard let forBridge, let request = StorageMessage(forBridge) else { return }
    let mayBorrow =
      !policy.isVolunteer(stream.reign.host)
      || guildStorages.hasLeft(request.guild, character: message.actor, on: stream.reign.shard, at: step.time)
      || request.verb != .inUse
        && policy.isMember(PlayerKey(account: forBridge.account, character: forBridge.actor), ofGuild: request.guild)
    guildStorages.receive(request, from: stream, account: forBridge.account, mayBorrow: mayBorrow, &step)
  }

  /// The char-server has set a character online that no map-server gets.
  mutating func undoLoad(of player: PlayerKey, askedIn reign: Reign, _ step: inout Step) {
    guard !backend.upstream.requests.isEntering(player.account) else { return }
    let present = presence.row(account: player.account).flatMap { $0.state == .leaving ? nil : $0.player }
    guard present != player else { return }
    backend.upstream.setOffline(player, of: reign, &step)
    if let present { backend.upstream.link.setOnline(present, &step) }
  }

  /// The char-server has handed a character to a map-server.
  mutating func noteEntry(_ accepted: AuthAcceptedFrame, _ request: ExpectedAnswers.Entry, _ step: inout Step) {
    // An entry can overtake the backlog.
    if !backend.upstream.hasBacklog { answers.forgetRequests(of: accepted.player.account) }
    backend.cache.learnSize(of: accepted)
    sessions.entryAccepted(accepted, request, &backend, &step)
  }

  mutating func deliver(entry: Frame, as custom: CustomEntry? = nil, to stream: Downstream, _ step: inout Step) {
    step.effects.awaitingCommit.append(stream.reign.host)
    let accepted = try? AuthAcceptedFrame(entry, step.dialect.character.entry)
    if let accepted {
      relay.playerEnters(accepted, at: stream, &step)
      edits.noteEntry(of: accepted.player.character)
    }
    backend.cache.withMemberships(entry, layout: step.dialect.character).asFrame(.toMapServer) {
      policy.deliver(entry: $0, as: custom, to: stream, in: scene, &step)
    }
    guard let player = accepted?.player else { return }
    AnswerDelivery.playerEnters(player, at: stream, &self, &step)
    let character = player.character
    for lost in attachments.take(of: character) {
      let refusal = lost.mail.asFrame(.toCharServer) { take($0, stream: nil, reign: lost.reign, &step) }
      if refusal == .noRoom { attachments.note(lost, for: character) }
    }
  }
}
