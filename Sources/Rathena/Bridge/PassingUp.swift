import RathenaProtocol
import Wire

// Frames on their way to the char-server.
extension Multiplexer {
  /// Sends a frame that may pass, or keeps it while the char-server is away; `noRoom`: neither. What may not wait is dropped then.
  mutating func take(
    _ frame: Frame, from stream: Downstream, into effects: inout MultiplexerEffects
  ) -> FrameRefusal? {
    take(frame, stream: stream.id, reign: stream.reign, into: &effects)
  }

  /// `stream` is nil for what was left of an earlier reign.
  mutating func take(
    _ frame: Frame, stream: StreamID?, reign: Reign, into effects: inout MultiplexerEffects
  ) -> FrameRefusal? {
    if SaveKind.isKept(frame.command), let ids = try? RequestKey.of(frame.command)?.ids(in: frame),
      let character = ids.character
    {
      noteHolder(of: character, reign, into: &effects)
      keep(frame)
    }
    if upstream.phase == .ready, waiting.isEmpty, hasRoomToSend {
      pass(frame, stream: stream, reigns: [reign], into: &effects)
      return nil
    }
    guard Command.mayWait(frame.command) || upstream.phase == .ready else {
      counters.droppedAway &+= 1
      return nil
    }
    guard waiting.append(frame, stream: stream, reigns: [reign], at: wall, limit: settings.waitingLimit) else {
      hitLimit(.waitingFrames, into: &effects)
      return .noRoom
    }
    counters.keptAway &+= 1
    return nil
  }

  /// What waited, a slice per call.
  mutating func flush(_ now: Now, into effects: inout MultiplexerEffects) {
    guard upstream.phase == .ready else { return }
    var size = 0
    while size < settings.flushSlice, hasRoomToSend, let entry = waiting.popFirst() {
      size += entry.frame.frameSize
      // It was a whole frame when it was kept.
      try? entry.frame.unpacked(table: dialect.toCharServer) { frame in
        guard isStillMeant(frame, of: entry) else { return }
        pass(frame, stream: entry.stream, reigns: entry.reigns, into: &effects)
        nameAgain(after: frame, into: &effects)
      }
      for reign in entry.reigns where waiting.count(of: reign) == 0 { acknowledge(reign, into: &effects) }
    }
    if waiting.isEmpty {
      doors.isUnsettled = true
      effects.calledAnew += shards.callFullHosts()
    } else if hasRoomToSend {
      let timer = Timer(kind: MultiplexerTimer.flush.rawValue, token: upstream.life)
      effects.deadlines.append(Deadline(at: now.monotonic, timer: timer))
    }
  }

  /// What was asked of a player is void when he has left that map-server: the answer would go to the next one.
  private func isStillMeant(_ frame: Frame, of entry: WaitingFrames.Entry) -> Bool {
    let stream = entry.stream.flatMap { streams[$0] }
    if frame.command == Command.authRequest { return stream != nil }
    guard let key = RequestKey.of(frame.command), key.rule == .here, !key.isSave,
      frame.command != Command.characterOffline
    else { return true }
    guard let stream, let ids = try? key.ids(in: frame) else { return false }
    return presence.allows(ids, rule: .here, from: stream.reign)
  }

  /// By what waited a player has gone who is in the game again.
  private mutating func nameAgain(after frame: Frame, into effects: inout MultiplexerEffects) {
    let isFinalSave = frame.command == Command.saveCharacter && (try? SaveFrame(frame))?.isFinal == true
    guard isFinalSave || frame.command == Command.characterOffline,
      let account = try? RequestKey.of(frame.command)?.ids(in: frame).account,
      let row = presence.row(account: account), row.state == .playing || row.state == .crossing
    else { return }
    send(upTo: 10, into: &effects) { $0.characterFrame(Command.characterOnline, row.player) }
  }

  /// What is a save is kept until the char-server surely has it.
  private mutating func pass(
    _ frame: Frame, stream: StreamID?, reigns: [Reign], into effects: inout MultiplexerEffects
  ) {
    let asked = expected.asked
    put(frame, stream: stream, reign: reigns[0], into: &effects)
    if let stream { entryQuestions.note(frame, of: Asker(stream: stream, request: asked + 1)) }
    guard Command.isOfCastles(frame.command) || SaveKind.isKept(frame.command) else { return }
    // A final save is a request itself; of others the next one tells.
    keepUntilProven(frame, by: max(expected.asked, asked + 1), stream: stream, reigns: reigns, into: &effects)
  }

  /// The last step: what must be remembered of a frame, and the address that the char-server knows.
  mutating func put(
    _ frame: Frame, stream: StreamID?, reign: Reign?, into effects: inout MultiplexerEffects
  ) {
    switch frame.command {
    case Command.authRequest:
      guard let request = try? AuthRequestFrame(frame) else { return }
      let entry = ExpectedAnswers.Entry(
        .auth, stream: stream, reign: reign, player: request.player, request: request)
      guard expect(entry, into: &effects) else { return }
    case Command.saveCharacter:
      guard let save = try? SaveFrame(frame) else { return }
      if save.isFinal {
        guard expect(.init(.finalSave, stream: stream, reign: reign, player: save.player), into: &effects) else {
          return
        }
      }
    case Command.changeServer:
      guard let change = try? ChangeServerFrame(frame) else { return }
      let entry = ExpectedAnswers.Entry(
        .changeServer, stream: stream, reign: reign, player: change.player, address: change.address)
      guard expect(entry, into: &effects) else { return }
      // A neighbour's address is real to the char-server.
      if !neighbours.contains(where: { $0.address == change.address }) {
        let address = settings.address
        if let login = logins[change.player.account], login.player.key == change.player {
          // What he may do, his map-server has been told; it does not tell.
          let place = DoorPlace(map: change.map, x: change.x, y: change.y)
          return send(upTo: frame.count, into: &effects) { $0.changeServerFrame(login, place, address) }
        }
        send(upTo: frame.count, into: &effects) {
          $0.frame(frame, address: address, at: ChangeServerFrame.addressOffset)
        }
        return
      }
    case Command.sendMail:
      guard expect(.init(.mail, stream: stream, reign: reign), into: &effects) else { return }
      return send(upTo: frame.count, into: &effects) { [wall, layout = dialect.mail] in
        ReturnedAttachment.write(frame, wall: wall, layout: layout, into: &$0)
      }
    case Command.askGuildStorage:
      let guild = PlayerKey(account: 0, character: (try? frame.u32(at: 6)) ?? 0)
      guard expect(.init(.guildStorage, stream: stream, reign: reign, player: guild), into: &effects) else { return }
    case Command.characterOffline:
      // The answer to a request that is still under way will find nobody.
      if let character = try? frame.u32(at: 2), let account = try? frame.u32(at: 6) {
        expected.withdrawAuth(PlayerKey(account: account, character: character), stream: stream)
      }
    default:
      guard let kind = AnswerKind(request: frame.command) else { break }
      let character = kind == .name ? (try? frame.u32(at: 2)) ?? 0 : 0
      let player = PlayerKey(account: 0, character: character)
      guard expect(.init(kind, stream: stream, reign: reign, player: player), into: &effects) else { return }
    }
    send(upTo: frame.count, into: &effects) { $0.append(frame.bytes) }
  }
}
