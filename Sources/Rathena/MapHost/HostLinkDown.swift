import RathenaProtocol
import Wire

// What comes from the bridge, and what each new one must hear first.
extension HostLink {
  mutating func openBridge(into effects: inout HostLinkEffects) {
    if bridge != .away { closeBridge(into: &effects) }
    guard state != .gone else { return }
    bridge = .opening
    if !login.isEmpty { login.withUnsafeBytes { sendToBridge($0, sequence: 0, into: &effects) } }
  }

  mutating func closeBridge(into effects: inout HostLinkEffects) {
    guard bridge != .away else { return }
    bridge = .away
    guard !awaitsClans else { return closeMapServer(.beginsAnew, into: &effects) }
    let (entering, leaving) = transfers.takeAll()
    for frame in entering + questions.takeAll().map(\.bytes) + leaving { passAgain(frame, into: &effects) }
  }

  /// The outbox has them. Their answers may have been lost with a link, or wait for a char-server or a bridge that is away.
  mutating func answerFinalSaves(into effects: inout HostLinkEffects) {
    for player in logouts.takeUnanswered() {
      counters.answeredHere &+= 1
      written(10) { $0.saveAnswerFrame(player) }.withUnsafeBytes { sendToMapServer($0, into: &effects) }
    }
  }

  mutating func passAgain(_ bytes: [UInt8], into effects: inout HostLinkEffects) {
    bytes.withUnsafeBytes {
      if let frame = try? Frame($0, table: dialect.toCharServer) { pass(frame, into: &effects) }
    }
  }

  mutating func setOffline(_ player: PlayerKey, into effects: inout HostLinkEffects) {
    passAgain(written(10) { $0.characterFrame(Command.characterOffline, player) }, into: &effects)
  }

  /// The outbox has sent what it kept: now what was held, and then all goes on at once.
  mutating func resume(into effects: inout HostLinkEffects) {
    guard bridge == .resending else { return }
    bridge = .there
    let frames = held.frames.filter { !isVoid($0) }
    held = HeldFrames()
    if !castles.isEmpty { castles.withUnsafeBytes { sendToBridge($0, sequence: 0, into: &effects) } }
    answerAboutGuildStorages(into: &effects)
    answerFinalSaves(into: &effects)
    listUsers(sequence: nextSequence(), into: &effects)
    for frame in frames { passAgain(frame, into: &effects) }
  }

  private func isVoid(_ bytes: [UInt8]) -> Bool {
    bytes.withUnsafeBytes { bytes in
      guard let frame = try? Frame(bytes, table: .toCharServer), EntryQuestion.all.contains(frame.command),
        let character = try? frame.subject().character
      else { return false }
      return held.hasDeparted(character)
    }
  }

  mutating func receiveOfBridge(_ bytes: UnsafeRawBufferPointer, into effects: inout HostLinkEffects) {
    // What the map-server cannot frame would cost it the link.
    guard bridge != .away, let frame = try? Frame(bytes, table: dialect.toMapServer) else {
      counters.malformed &+= 1
      return
    }
    switch frame.command {
    case Command.loginAnswer: receiveLoginAnswer(frame, into: &effects)
    case Command.storageTable:
      guard !hasStorageTable else { return swallow() }
      hasStorageTable = true
      sendToMapServer(bytes, into: &effects)
    case Command.welcome: receiveWelcome(frame, into: &effects)
    case Command.keepaliveAnswer: swallow()
    case Command.attachment where !mailReaders.contains((try? frame.u32(at: 4)) ?? 0):
      if let mail = ReturnedAttachment.mail(with: frame, layout: dialect.mail) { passAgain(mail, into: &effects) }
    case Command.guildStorage: loadGuildStorage(frame, into: &effects)
    case Command.guildStorageSaved: noteQuestionAboutGuildStorage(frame)
    default:
      guard wasAwaited(frame) else {
        // The refusal of an earlier attempt can pass for this entry's answer. The bridge would wait for a final save.
        if frame.command == Command.authAccepted, let entry = try? AuthAcceptedFrame(frame, dialect.character.entry),
          !users.contains(entry.player.account)
        {
          setOffline(entry.player, into: &effects)
        }
        return swallow()
      }
      noteAnswer(frame, into: &effects)
      deliver(frame, into: &effects)
      if frame.command == Command.authRefused, let account = try? frame.u32(at: 2),
        let player = arrivals.refuse(account)
      {
        setOffline(player, into: &effects)
      }
    }
  }

  private mutating func deliver(_ frame: Frame, into effects: inout HostLinkEffects) {
    guard frame.command == Command.authAccepted,
      let entry = placement.entry(
        frame, layout: dialect.character, templates: templates, isLoaded: { [loadedMaps] in loadedMaps.contains($0) })
    else { return sendToMapServer(frame.bytes, into: &effects) }
    entry.withUnsafeBytes { sendToMapServer($0, into: &effects) }
  }

  /// A stock map-server answers the number of players that it knows already, and answers nothing else at once.
  mutating func ping(into effects: inout HostLinkEffects) {
    guard state == .serving else { return }
    let message = effects.buffer.store(maximum: 6) {
      $0.command(Command.worldCount)
      $0.u32(worldCount)
    }
    pings += 1
    counters.toMapServer &+= 1
    effects.toMapServer.append(message)
  }

  private mutating func swallow() { counters.swallowed &+= 1 }

  private mutating func receiveLoginAnswer(_ frame: Frame, into effects: inout HostLinkEffects) {
    guard state == .notLoggedIn else {
      swallow()
      if !mapList.isEmpty { mapList.withUnsafeBytes { sendToBridge($0, sequence: 0, into: &effects) } }
      return
    }
    sendToMapServer(frame.bytes, into: &effects)
    guard (try? frame.u8(at: 2)) == 0 else { return }
    state = .standby
    effects.events.append(.loggedIn)
  }

  private mutating func receiveWelcome(_ frame: Frame, into effects: inout HostLinkEffects) {
    // A second one on the same stream is no news.
    guard bridge == .opening, state != .notLoggedIn else { return swallow() }
    bridge = .resending
    effects.asksForSaves = true
    guard state == .standby else {
      swallow()
      // Before the saves: a bridge that knows nothing of these players takes them in by it.
      return listUsers(sequence: 0, into: &effects)
    }
    state = .serving
    sendToMapServer(frame.bytes, into: &effects)
    effects.events.append(.serving)
  }

  /// A numbered list is behind all saves and in front of all 2b26: who is not in it is not here, though his 2afd or 2b17 was lost.
  private mutating func listUsers(sequence: UInt64, into effects: inout HostLinkEffects) {
    let players = users.sorted
    written(6 + players.count * 8) { $0.userListFrame(players) }.withUnsafeBytes {
      sendToBridge($0, sequence: sequence, into: &effects)
    }
  }

  /// What was asked once more after a break may be answered twice. A player would have again what he has moved since, or come in
  /// a second time.
  private mutating func wasAwaited(_ answer: Frame) -> Bool {
    let wasAsked = questions.end(by: answer)
    switch answer.command {
    case Command.storage: return wasAsked
    case Command.registry:
      if wasAsked, let account = try? answer.u32(at: 4), !questions.isOpen(Command.askRegistry, of: account) {
        arrivals.hasVariables(account, nextPing: pings + 1)
      }
      return true
    case Command.statusChanges:
      if wasAsked, let account = try? answer.u32(at: 4) { arrivals.end(account) }
      return true
    // rAthena would make a second pet.
    case HostLink.pet: return (try? answer.u32(at: 4)).flatMap { petOwners.remove($0) } != nil
    case Command.quests, Command.achievements:
      // One that comes behind his final save is read by nobody.
      guard let list = CharacterList(answer), wasAsked else { return false }
      unreadLists.remove(list)
      return true
    case Command.authAccepted, Command.authRefused:
      let account = (try? answer.u32(at: answer.command == Command.authAccepted ? 4 : 2)) ?? 0
      return transfers.endEntry(of: account, wasHeld: held.removeAuthRequest(of: account))
    default: return !StorageReceipt.isRepeated(by: answer)
    }
  }

  private mutating func noteAnswer(_ frame: Frame, into effects: inout HostLinkEffects) {
    switch frame.command {
    case Command.worldCount:
      pings += 1
      worldCount = (try? frame.u32(at: 2)) ?? worldCount
    case Command.mirrored(Command.askCastles): castles = []
    case Command.saveAnswer: if let account = try? frame.u32(at: 2) { logouts.noteAnswer(for: account) }
    case Command.clans: awaitsClans = false
    case Command.authAccepted:
      guard let accepted = try? AuthAcceptedFrame(frame, dialect.character.entry) else { return }
      held.noteReturn(of: accepted.player.character)
      logouts.noteEntry(of: accepted.player.character)
      // A second 2afd for somebody who is in changes nothing there.
      let isNew = !users.contains(accepted.player.account)
      guard users.insert(accepted.player) else {
        counters.usersNotListed &+= 1
        return
      }
      guard isNew else { return }
      arrivals.begin(accepted.player, vitals: EntryVitals(frame, layout: dialect.character), nextPing: pings + 1)
    case Command.changeServerAnswer:
      guard let answer = try? ChangeServerFrame(frame) else { return }
      let isAbandoned: Bool = transfers.endChange(of: answer.player.account)
      guard answer.loginID1 != 0 else {
        if isAbandoned { setOffline(answer.player, into: &effects) }
        return
      }
      users.remove(account: answer.player.account)
      questions.forget(answer.player)
      arrivals.end(answer.player.account)
    default:
      guard let entry = CustomEntry(frame, dialect), !users.contains(entry.player.account) else { return }
      entry.stockFrame.withUnsafeBytes {
        if let stock = try? Frame($0, table: .toMapServer) { noteAnswer(stock, into: &effects) }
      }
    }
  }
}
