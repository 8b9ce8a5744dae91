import RathenaProtocol
import Wire

// What comes from the char-server.
extension Multiplexer {
  mutating func receive(_ frame: Frame, now: Now, into effects: inout MultiplexerEffects) {
    // A frame that the operator's build has added names no known receiver.
    let route = AnswerRoutes.route(of: frame.command) ?? .everyone
    if route == .bridge { return receiveAsBridge(frame, now: now, into: &effects) }
    guard isActive else { return receiveAsStandby(frame, into: &effects) }
    entryQuestions.end(by: frame)
    switch route {
    case .account(let offset):
      let account = (try? frame.u32(at: offset)) ?? 0
      let row = presence.row(account: account)
      if let row { keep(frame, of: row.player) }
      forward(frame, to: row, into: &effects)
    case .character(let offset):
      let character = (try? frame.u32(at: offset)) ?? 0
      kept.noteList(frame)
      forward(frame, to: presence.row(character: character), into: &effects)
    case .asker: receiveAnswer(frame, into: &effects)
    case .senderName(let offset):
      let name = try? frame.bytes(at: offset, count: 24)
      forward(frame, to: name.flatMap { whispers.stream(ofSender: $0) }, into: &effects)
    case .everyone: spread(frame, into: &effects)
    case .bridge: break
    }
  }

  /// The char-server waits for the word of every link before it tells a sender that nobody of that name is there.
  private mutating func receiveAsStandby(_ frame: Frame, into effects: inout MultiplexerEffects) {
    switch frame.command {
    case Command.whisperToServers:
      if let whisper = try? frame.u32(at: 4) { answerWhisper(whisper, into: &effects) }
    case Command.keepaliveAnswer: _ = expected.take(.keepalive)
    default: break
    }
  }

  private mutating func forward(_ frame: Frame, to row: PresenceRow?, into effects: inout MultiplexerEffects) {
    let stream = row.flatMap { $0.state == .atDoor ? nil : servingStream(of: $0.reign) }
    if stream == nil, frame.command == Command.kick, let account = try? frame.u32(at: 2),
      let reason = try? frame.u8(at: 6)
    {
      if dismiss(account, into: &effects) { return }
      effects.events.append(.kickWithoutServer(account: account, reason: reason))
      if let row, row.state == .atDoor || !isCurrent(row.reign), shards[row.reign.shard].isCaughtUp {
        // Nobody has him, and no save of his can come any more: whoever logs in anew need not wait.
        remove(account: account, into: &effects)
        setOffline(row.player, of: row.reign, into: &effects)
      }
    }
    if stream == nil, frame.command == Command.attachment { mailAgain(frame, into: &effects) }
    // 2b1f also ends the attempt of one who is just entering: then the map-server that asked has him.
    forward(frame, to: stream, into: &effects)
    // No map-server has a player whose client vanished during a crossing, so none would answer the kick.
    if frame.command == Command.kick, stream != nil, let row { endCrossing(row.player.account, into: &effects) }
    if frame.command == 0x3856 { settleAnswer(.boundItems, into: &effects) }
  }

  mutating func forward(_ frame: Frame, to stream: StreamID?, into effects: inout MultiplexerEffects) {
    guard let stream, streams[stream] != nil else {
      counters.withoutReceiver &+= 1
      return
    }
    send(to: stream, upTo: frame.count, into: &effects) { [memberships, layout = dialect.character] in
      memberships.write(frame, layout: layout, into: &$0)
    }
  }

  /// His host does the same when he is not the one who has asked.
  private mutating func mailAgain(_ attachment: Frame, into effects: inout MultiplexerEffects) {
    ReturnedAttachment.mail(with: attachment, layout: dialect.mail)?.withUnsafeBytes { bytes in
      if let mail = try? Frame(bytes, table: .toCharServer) { put(mail, stream: nil, reign: nil, into: &effects) }
    }
  }

  private mutating func spread(_ frame: Frame, into effects: inout MultiplexerEffects) {
    switch frame.command {
    case Command.whisperToServers:
      guard let whisper = try? frame.u32(at: 4) else { return }
      guard !serving.isEmpty else { return answerWhisper(whisper, into: &effects) }
      whispers.spread(whisper, to: serving)
    case Command.famePoints: replay.applyFamePoints(frame)
    case Command.partyInfo where frame.count == 12:
      // "No such party" names the character whose map-server asked.
      let row = (try? frame.u32(at: 4)).flatMap { presence.row(character: $0) }
      return forward(frame, to: row, into: &effects)
    default: break
    }
    send(to: serving, upTo: frame.count, into: &effects) { $0.append(frame.bytes) }
  }

  mutating func answerWhisper(_ whisper: UInt32, into effects: inout MultiplexerEffects) {
    guard upstream.phase == .ready else { return }
    counters.answeredHere &+= 1
    send(upTo: 7, into: &effects) { $0.whisperResultFrame(whisper, 1) }
  }

  /// The request that an answer is for; those before it will never be answered.
  @discardableResult
  private mutating func settleAnswer(
    _ kind: AnswerKind, account: UInt32? = nil, character: UInt32? = nil, into effects: inout MultiplexerEffects
  ) -> ExpectedAnswers.Entry? {
    guard let (entry, givenUp) = expected.take(kind, account: account, character: character) else { return nil }
    counters.unanswered &+= UInt64(givenUp)
    return entry
  }

  private mutating func receiveAnswer(_ frame: Frame, into effects: inout MultiplexerEffects) {
    guard let kind = AnswerKind(answer: frame.command) else { return }
    switch kind {
    case .auth: receiveAuthAnswer(frame, into: &effects)
    case .changeServer: receiveChangeAnswer(frame, into: &effects)
    case .finalSave: receiveSaveAnswer(frame, into: &effects)
    default:
      if kind == .clans {
        clans.learn(frame)
        replay.clans = [UInt8](frame.bytes)
      }
      let character = kind == .name ? try? frame.u32(at: 2) : nil
      guard let entry = settleAnswer(kind, character: character, into: &effects) else {
        counters.withoutReceiver &+= 1
        return
      }
      if kind == .keepalive || kind == .guildStorage && !endGuildStorageRequest(entry, by: frame) { return }
      forward(frame, to: entry.stream, into: &effects)
    }
  }

  /// 2afd and 2b27. Only the char-server's word moves a player.
  private mutating func receiveAuthAnswer(_ frame: Frame, into effects: inout MultiplexerEffects) {
    let isAccepted = frame.command == Command.authAccepted
    guard let account = try? frame.u32(at: isAccepted ? 4 : 2),
      let entry = settleAnswer(.auth, account: account, into: &effects)
    else {
      counters.withoutReceiver &+= 1
      return
    }
    if isAccepted, let request = entry.request, request.isAutotrade, let shard = entry.reign?.shard,
      !isShop(frame, of: shard)
    {
      return refuseShop(request, entry, into: &effects)
    }
    forward(frame, to: entry.stream, into: &effects)
    doors.touched.append(account)
    guard isAccepted else {
      // What was spared because he was on his way in.
      if let row = presence.row(account: account) { endIfNobodyHas(row, into: &effects) }
      return
    }
    guard let accepted = try? AuthAcceptedFrame(frame), let asked = entry.reign, let request = entry.request else {
      return
    }
    // The host may reign anew since.
    let reign = reignToday(asked)
    statusSize = accepted.status.size
    let old = presence.row(account: account)
    if entry.isWithdrawn {
      // 2b17 is on its way behind the request.
      remove(account: account, into: &effects)
      return
    }
    if let old, old.reign != reign, old.state == .playing, let stream = servingStream(of: old.reign) {
      // The char-server compares links, and both are ours: it does not see that one player is in two places.
      counters.takenOver &+= 1
      diary.note(account, .takenOver(from: old.reign), at: wall)
      effects.events.append(.takenOver(account: account, from: old.reign))
      kick(account, from: stream, into: &effects)
    }
    // Without its link a map-server has given him up; the next process of the host knows nothing of him.
    let isThere = entry.stream.map { streams[$0] != nil } ?? false
    let row = PresenceRow(player: accepted.player, reign: reign, state: isThere ? .playing : .atDoor)
    set(row, into: &effects)
    let status = accepted.status.verified(dialect.character)
    characters.note(accepted.player, status, begins: !accepted.isChangingServers, at: wall)
    diary.note(account, accepted.isChangingServers ? .served(reign) : .entered(reign), at: wall)
    learnLogin(accepted, request, into: &effects)
    kept.note(accepted.player, status)
    noteHolder(of: accepted.player.character, reign, into: &effects)
    shards.update(reign.shard) { $0.isKnown = true }
    endIfNobodyHas(row, into: &effects)
  }

  /// For a shop without a client a map-server needs no login: it could name anybody who is away. So it gets those only who were
  /// last on a map of its shard.
  private func isShop(_ accepted: Frame, of shard: ShardID) -> Bool {
    // Without a build profile the last map is still at upstream's offset in all supported versions.
    guard let status = try? AuthAcceptedFrame(accepted).status,
      let map = try? (status.verified(dialect.character) ?? status).lastMap
    else { return true }
    return shards.shard(of: map) == shard
  }

  private mutating func refuseShop(
    _ request: AuthRequestFrame, _ entry: ExpectedAnswers.Entry, into effects: inout MultiplexerEffects
  ) {
    counters.answeredHere &+= 1
    if let stream = entry.stream, streams[stream] != nil {
      send(to: stream, upTo: 19, into: &effects) { $0.authRefusedFrame(request) }
    }
    // The char-server has set him online.
    guard let reign = entry.reign, presence.row(account: request.player.account) == nil,
      !expected.hasAuth(account: request.player.account)
    else { return }
    setOffline(request.player, of: reign, into: &effects)
  }

  /// 2b06: the address that the map-server asked for comes back; from now on the player is on his way.
  private mutating func receiveChangeAnswer(_ frame: Frame, into effects: inout MultiplexerEffects) {
    guard let answer = try? ChangeServerFrame(frame),
      let entry = settleAnswer(
        .changeServer, account: answer.player.account, character: answer.player.character, into: &effects)
    else {
      counters.withoutReceiver &+= 1
      return
    }
    if let door = entry.door { return receiveAnnouncementAnswer(answer, of: door, into: &effects) }
    if let stream = entry.stream, streams[stream] != nil, let address = entry.address {
      send(to: stream, upTo: frame.count, into: &effects) {
        $0.frame(frame, address: address, at: ChangeServerFrame.addressOffset)
      }
    } else {
      counters.withoutReceiver &+= 1
    }
    if answer.loginID1 == 0, let door = door(of: answer.player.account) { doors.update(door) { $0.isStranded = true } }
    guard answer.loginID1 != 0, let row = presence.row(account: answer.player.account),
      row.reign == entry.reign.map(reignToday)
    else {
      return
    }
    if neighbours.contains(where: { $0.address == entry.address }) {
      remove(account: row.player.account, into: &effects)
      return
    }
    setOnHisWay(row, to: answer.map, into: &effects)
  }

  /// His map-server has leave to send him to that of `map`.
  mutating func setOnHisWay(_ row: PresenceRow, to map: LinkMapName, into effects: inout MultiplexerEffects) {
    // A client whose packets its door does not know comes to a door again, as to another server.
    chosen.set(map, for: row.player)
    var row = row
    row.state = .crossing
    // Without the char-server his saves are still with his host, and a next bridge takes them only from where he is.
    if !isCharServerAway, let next = shards.owner(of: map) { row.reign = next }
    set(row, into: &effects)
    // Where he is going may have ended meanwhile.
    endIfNobodyHas(row, into: &effects)
  }

  private mutating func receiveSaveAnswer(_ frame: Frame, into effects: inout MultiplexerEffects) {
    guard let account = try? frame.u32(at: 2), let character = try? frame.u32(at: 6),
      let entry = settleAnswer(.finalSave, account: account, character: character, into: &effects)
    else {
      counters.withoutReceiver &+= 1
      return
    }
    let isLinked = entry.stream.map { streams[$0] != nil } ?? false
    if let receiver = isLinked ? entry.stream : entry.reign.flatMap({ servingStream(of: reignToday($0)) }) {
      forward(frame, to: receiver, into: &effects)
    } else if entry.stream != nil {
      counters.withoutReceiver &+= 1
    }
    guard let row = presence.row(account: account), row.state == .leaving,
      row.reign == entry.reign.map(reignToday),
      row.player.character == character
    else { return }
    shards.update(row.reign.shard) { [monotonic] in $0.finalSaveAnsweredAt = monotonic }
    remove(account: account, into: &effects)
  }
}
