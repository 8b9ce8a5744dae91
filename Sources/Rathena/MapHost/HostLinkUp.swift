import RathenaProtocol
import Wire

// What comes from the map-server.
extension HostLink {
  mutating func receive(_ bytes: UnsafeRawBufferPointer, into effects: inout HostLinkEffects) {
    // Out of the state while its frames are handled, so that it is not copied.
    var cutter = cutter
    cutter.table = dialect.toCharServer
    self.cutter = FrameCutter(table: .toCharServer)
    do {
      try cutter.cut(bytes) { [storage = dialect.storage] native in
        let fits = storage.read(native) { frame in
          // The link may have been given up by an earlier frame.
          guard state != .gone, let frame = try? Frame(frame, table: dialect.toCharServer) else { return }
          receive(frame, into: &effects)
        }
        if !fits, state != .gone { closeMapServer(.fault(.tooLong(Command.of(native))), into: &effects) }
      }
    } catch {
      // Frames before the fault have been handled; one of them may have ended it.
      if state != .gone { closeMapServer(.fault(error), into: &effects) }
      return
    }
    self.cutter = cutter
  }

  private mutating func receive(_ frame: Frame, into effects: inout HostLinkEffects) {
    counters.fromMapServer &+= 1
    frameCounts.fromMapServer[frame.command, default: 0] &+= 1
    try? arrivals.note(frame)
    switch frame.command {
    case Command.keepalive:
      answeredPings = min(pings, answeredPings + 1)
      for player in arrivals.forgotten(answeredPings: answeredPings) { setOffline(player, into: &effects) }
      // Also while the bridge is there: an answer that is lost with it would cost the link.
      counters.answeredHere &+= 1
      effects.toMapServer.append(effects.buffer.store(maximum: 2) { $0.command(Command.keepaliveAnswer) })
    case Command.ownAddress: break
    case Command.login:
      login = [UInt8](frame.bytes)
      if bridge != .away { sendToBridge(frame.bytes, sequence: 0, into: &effects) }
    case Command.mapList:
      mapList = [UInt8](frame.bytes)
      loadedMaps = Set((try? frame.mapNames(from: Frame.variableHeader)) ?? [])
      if bridge != .away { sendToBridge(frame.bytes, sequence: 0, into: &effects) }
    case Command.askCastles:
      // It asks for their guilds as soon as it knows castles, and their events begin then: only who serves hears the answers.
      castles = [UInt8](frame.bytes)
      if bridge == .there { sendToBridge(frame.bytes, sequence: 0, into: &effects) }
    case Command.askClans:
      guard bridge != .away else { return closeMapServer(.beginsAnew, into: &effects) }
      awaitsClans = true
      sendToBridge(frame.bytes, sequence: 0, into: &effects)
    case Command.userList:
      // It does not list those whose variables have not come yet.
      if let players = try? UserListFrame(frame).players { users.replace(players + arrivals.unlisted) }
      if bridge == .resending || bridge == .there { sendToBridge(frame.bytes, sequence: 0, into: &effects) }
    // Scripts that go by the clock run on a standby too: what they send has come from who serves.
    case _ where state != .serving: counters.droppedAway &+= 1
    // rAthena asks for its tables' shops at 2afb, so later requests are for a fork's bots. A keepalive that was under way
    // at 2afb can pass for the first ping's answer.
    case Command.authRequest where refusesShops && answeredPings < 2:
      guard let request = try? AuthRequestFrame(frame), request.isAutotrade else { return pass(frame, into: &effects) }
      counters.answeredHere &+= 1
      effects.toMapServer.append(effects.buffer.store(maximum: 19) { $0.authRefusedFrame(request) })
    case Command.askGuildStorage, Command.saveGuildStorage: receive(aboutGuildStorage: frame, into: &effects)
    case Command.sendMail:
      guard let mail = mailDates.postdated(frame, layout: dialect.mail) else { return pass(frame, into: &effects) }
      passAgain(mail, into: &effects)
    case Command.returnBoundItems:
      // The bridge stores the items itself, and the map-server's copy would stay locked.
      GuildStorageFrames.unlocked(after: frame).withUnsafeBytes { sendToMapServer($0, into: &effects) }
      pass(frame, into: &effects)
    case Command.askStatusChanges:
      if let character = try? frame.u32(at: 6), let script = placement.takeScript(for: character) {
        script.frame(character: character, layout: dialect.bonusScript).withUnsafeBytes {
          sendToMapServer($0, into: &effects)
        }
      }
      pass(frame, into: &effects)
    case Command.characterOffline: receive(offline: frame, into: &effects)
    case Command.saveCharacter:
      let vitals = (try? frame.u32(at: 4)).flatMap { arrivals.vitals(of: $0) }
      guard let save = vitals?.corrected(frame, layout: dialect.character) else {
        return passWithRealSavePoint(frame, into: &effects)
      }
      save.withUnsafeBytes {
        if let frame = try? Frame($0, table: dialect.toCharServer) { passWithRealSavePoint(frame, into: &effects) }
      }
    default: pass(frame, into: &effects)
    }
  }

  /// rAthena gives up an entry or a crossing that has had no answer for 60 to 90 s, and leaves the connection open.
  private mutating func receive(offline frame: Frame, into effects: inout HostLinkEffects) {
    guard let account = try? frame.u32(at: 6) else { return pass(frame, into: &effects) }
    let isCrossing: Bool = transfers.abandonChange(of: account, isHeld: held.hasCrossing(of: account))
    if isCrossing || !users.contains(account) || arrivals.awaitsVariables(account) { effects.abandoned.append(account) }
    // A script may have taken a fee for the warp, so the player stays listed here until the bridge has the destination.
    if !isCrossing { pass(frame, into: &effects) }
  }

  private mutating func passWithRealSavePoint(_ save: Frame, into effects: inout HostLinkEffects) {
    guard let corrected = placement.corrected(save, layout: dialect.character) else {
      return pass(save, into: &effects)
    }
    if corrected.hasScriptFailed { effects.events.append(.savePointNotRestored) }
    passAgain(corrected.save, into: &effects)
  }

  mutating func pass(_ frame: Frame, into effects: inout HostLinkEffects) {
    noteLeaving(frame)
    guard !savesUnreadList(frame), !logouts.hasFreed(listIn: frame) else {
      counters.droppedAway &+= 1
      return
    }
    let isAnnounced: Bool = PaidRequest.isAnnounced(frame, by: announcements)
    if SaveKind.isKept(frame.command) || isAnnounced && PaidRequest(frame.command)?.isForCompanion == true {
      let sequence = nextSequence()
      let isSent = bridge == .there
      counters.saves &+= 1
      let message = effects.buffer.store(frame.bytes)
      effects.saves.append(HostLinkEffects.Save(message: message, sequence: sequence, isSent: isSent))
      StorageReceipt.answer(to: frame, questions)?.withUnsafeBytes { sendToMapServer($0, into: &effects) }
      guard isSent else { return }
      counters.toBridge &+= 1
      effects.toBridge.append(HostLinkEffects.ToBridge(message: message, sequence: sequence))
      return
    }
    if bridge == .there {
      keepUntilAnswered(frame)
      sendToBridge(frame.bytes, sequence: nextSequence(), into: &effects)
      guard PaidRequest(frame.command)?.isForCompanion == false, let sent = effects.toBridge.last else { return }
      return effects.paid.append(HostLinkEffects.Save(message: sent.message, sequence: sent.sequence, isSent: true))
    }
    // `HostRefunds` leaves an announced request in its batch only if the sender has left, so a refund would be lost.
    if !isAnnounced, let refund = Refund.answer(to: frame) {
      counters.answeredHere &+= 1
      return refund.withUnsafeBytes { sendToMapServer($0, into: &effects) }
    }
    guard Command.mayWait(frame.command) else {
      counters.droppedAway &+= 1
      return
    }
    guard held.append(frame) else {
      counters.heldFull &+= 1
      effects.events.append(.heldFull)
      return
    }
    counters.held &+= 1
  }

  /// Notes questions for quests and achievements, without which a map-server lets him play. Saved before the answer, such a list
  /// has only what he has begun since, and would erase all the rest. So would the status changes of one who leaves before they have come.
  private mutating func savesUnreadList(_ frame: Frame) -> Bool {
    guard let list = CharacterList(frame) else { return false }
    if frame.command == Command.saveStatusChanges { return arrivals.contains((try? frame.u32(at: 4)) ?? 0) }
    guard frame.command == Command.askQuests || frame.command == Command.askAchievements else {
      return unreadLists.contains(list)
    }
    if unreadLists.count < 2 * LinkLimits.players { unreadLists.insert(list) } else { counters.usersNotListed &+= 1 }
    return false
  }

  /// The bridge has it already.
  mutating func keep(_ save: UnsafeRawBufferPointer, into effects: inout HostLinkEffects) {
    guard bridge != .away, let frame = try? PackedFrame(stored: save, table: .toCharServer) else {
      counters.malformed &+= 1
      return
    }
    let message = effects.buffer.store(maximum: frame.frameSize) { frame.write(into: &$0) }
    counters.saves &+= 1
    effects.saves.append(HostLinkEffects.Save(message: message, sequence: nextSequence(), isSent: true))
  }

  private mutating func keepUntilAnswered(_ frame: Frame) {
    questions.note(frame, of: ())
    if frame.command == Command.takeAttachment, mailReaders.count < LinkLimits.players,
      let character = try? frame.u32(at: 2)
    {
      mailReaders.insert(character)
    }
    if frame.command == HostLink.loadPet, petOwners.count < LinkLimits.players, let account = try? frame.u32(at: 2) {
      petOwners.insert(account)
    }
    transfers.note(frame)
  }

  /// He has left: an answer would meet him when he has come again, and has played.
  private mutating func forgetQuestions(of player: PlayerKey) {
    questions.forget(player)
    arrivals.end(player.account)
    mailReaders.remove(player.character)
    petOwners.remove(player.account)
    held.noteDeparture(of: player.character)
  }

  private mutating func noteLeaving(_ frame: Frame) {
    switch frame.command {
    case Command.saveCharacter:
      guard let save = try? SaveFrame(frame), save.isFinal else { return }
      users.remove(account: save.player.account)
      forgetQuestions(of: save.player)
      logouts.note(save.player)
    case Command.characterOffline:
      guard let account = try? frame.u32(at: 6) else { return }
      users.remove(account: account)
      transfers.forget(account)
      if let character = try? frame.u32(at: 2) {
        forgetQuestions(of: PlayerKey(account: account, character: character))
      }
    case Command.authRequest:
      guard let player = try? AuthRequestFrame(frame).player else { return }
      // It would not ask for somebody whom it has.
      if arrivals.contains(player.account) {
        users.remove(account: player.account)
        questions.forget(player)
      }
      arrivals.ask(for: player.account)
    case Command.changeServer:
      if let change = try? ChangeServerFrame(frame) { mailReaders.remove(change.player.character) }
    case Command.allOffline:
      mailReaders = []
      users.replace([])
      questions = EntryQuestions()
    default: break
    }
  }
}
