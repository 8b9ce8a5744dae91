import RathenaFirewall
import RathenaProtocol
import Wire

/// The latest data of the characters in the game. After a crash, and while the char-server is slow or away, the bridge
/// answers an entering player's map-server from here.
struct CharacterCache {
  private var kept: KeptCharacters = KeptCharacters()
  private var memberships: UnsavedMemberships = UnsavedMemberships()
  /// Of `mmo_charstatus` and `s_storage` in the char-server's build.
  private var statusSize: Int?
  private var storageSize: Int?

  func isComplete(_ player: PlayerKey) -> Bool { kept.isComplete(player) }

  func isCurrent(_ player: PlayerKey) -> Bool { kept[standing: player] == .current && isComplete(player) }

  /// The player of a question that belongs to an entry from the cache. The inbox changes without the bridge.
  func enteringPlayer(of frame: Frame, _ presence: Presence) -> PlayerKey? {
    guard EntryQuestion.all.contains(frame.command), frame.command != Command.askInbox,
      let ids = try? frame.subject(), let player = presence.row(of: ids)?.player
    else { return nil }
    let standing = kept[standing: player]
    return standing == .entering || standing == .substituting ? player : nil
  }

  /// The player's next entry is not to wait for the char-server.
  mutating func substitute(for player: PlayerKey) { kept[standing: player] = .substituting }

  /// False unless the character is current.
  mutating func beginEntry(of player: PlayerKey) -> Bool {
    guard kept[standing: player] != .substituting else { return false }
    let isCurrent = isCurrent(player)
    kept[standing: player] = isCurrent ? .entering : .doubtful
    return isCurrent
  }

  /// The status changes come last.
  private mutating func finishEntry(of player: PlayerKey) {
    if kept[standing: player].isInEntry { kept[standing: player] = .current }
  }

  mutating func doubt(_ player: PlayerKey) { kept[standing: player] = .doubtful }

  /// Any authorised frame of a map-server.
  mutating func watch(_ frame: Frame, _ presence: Presence) {
    guard !CacheStanding.isUnaffected(by: frame), let ids = try? frame.subject() else { return }
    if frame.command == Command.returnBoundItems, let character = ids.character { kept.forgetInventory(of: character) }
    guard let player = presence.row(of: ids)?.player, kept[standing: player] != .substituting else { return }
    if !EntryQuestion.all.contains(frame.command) || !kept[standing: player].isInEntry { doubt(player) }
  }

  /// At a divorce, the char-server deletes both rings.
  mutating func learn(announcement frame: Frame) {
    guard frame.command == Command.divorced else { return }
    for case let partner? in [try? frame.u32(at: 2), try? frame.u32(at: 6)] { kept.forgetInventory(of: partner) }
  }

  /// The char-server would skip a character of another size without an answer, and read past the end of a storage.
  func isOfOtherBuild(_ frame: Frame) -> Bool {
    switch frame.command {
    case Command.saveCharacter: statusSize.map { frame.count - 13 != $0 } ?? false
    case Command.saveStorage: storageSize.map { frame.count - 13 != $0 } ?? false
    default: false
    }
  }

  /// The character's bonus scripts as they passed last, from the character id on.
  func list(like frame: Frame) -> [UInt8]? { CharacterList(frame).flatMap(kept.content)?.bytes }

  mutating func forget(_ player: PlayerKey) { kept.forget(player) }

  mutating func forgetAll() { (kept, memberships) = (KeptCharacters(), UnsavedMemberships()) }

  mutating func learn(save frame: Frame, layout: CharacterLayout) {
    guard let ids = try? frame.subject(), let character = ids.character else { return }
    let player = PlayerKey(account: ids.account ?? 0, character: character)
    switch frame.command {
    case Command.saveCharacter:
      guard let save = try? SaveFrame(frame) else { return }
      kept.note(player, save.status.verified(layout))
      memberships.note(save, layout: layout)
    case Command.saveStorage:
      if let table = try? frame.u8(at: 4) { kept.noteStorage(player, table: table, frame, from: 13) }
    case Command.saveRegistry:
      kept.noteVariables(player) { (variables) throws(WireError) in try variables.change(frame) }
    default: kept.noteList(frame)
    }
  }

  mutating func learnSize(of entry: AuthAcceptedFrame) { statusSize = entry.status.size }

  mutating func learn(entry: AuthAcceptedFrame, layout: CharacterLayout) {
    // An earlier login's bonus scripts would otherwise stay, because an empty list gets no answer.
    if !entry.isChangingServers { kept.forget(entry.player) }
    kept.note(entry.player, entry.status.verified(layout))
    kept.beginLoad(of: entry.player)
  }

  /// - Parameter player: nil when the frame names a character only.
  mutating func learn(answer frame: Frame, about player: PlayerKey?, layout: CharacterLayout) {
    guard let player else { return kept.noteList(frame) }
    try? memberships.note(frame, of: player.character, layout: layout)
    switch frame.command {
    case Command.storage:
      guard let table = try? frame.u8(at: 4), (try? frame.u8(at: 9)) == 1 else { return }
      storageSize = frame.count - 10
      kept.noteStorage(player, table: table, frame, from: 10)
    case Command.registry:
      kept.noteVariables(player) { (variables) throws(WireError) in try variables.learn(frame) }
    case Command.statusChanges:
      kept.noteList(frame)
      finishEntry(of: player)
    // The char-server sets the player offline after a while, unless another entry follows.
    case Command.kick: doubt(player)
    default: kept.noteList(frame)
    }
  }

  /// An answer for a player who has left. An earlier party or guild would otherwise replace this one at the next entry.
  mutating func learnMembership(from answer: Frame, of character: UInt32, layout: CharacterLayout) {
    try? memberships.note(answer, of: character, layout: layout)
  }

  /// A 2afd with the party and guild that the character has joined since its last save.
  func withMemberships(_ entry: Frame, layout: CharacterLayout) -> [UInt8] {
    memberships.applied(to: entry, layout: layout)
  }

  /// A 2afd for a player who changes map-servers.
  func entry(of login: KnownLogin, at place: DoorPlace, layout: CharacterLayout) -> [UInt8]? {
    guard var status = kept.status(of: login.player.key)?.whole else { return nil }
    status.overwrite(at: layout.lastPoint) { $0.doorPlace(place) }
    return login.entryFrame(status: status)
  }

  /// For a question of `enteringPlayer`. Nil when the char-server must answer.
  mutating func answers(to frame: Frame, of player: PlayerKey, isLinked: Bool, layout: CharacterLayout)
    throws(WireError) -> [[UInt8]]?
  {
    let answers = try answers(to: frame)
    guard kept[standing: player] != .substituting else {
      // As during an outage, what the cache lacks loads later.
      if frame.command == Command.askStatusChanges { doubt(player) }
      return answers
    }
    switch frame.command {
    // The char-server says nothing if it has none. It has deleted the cooldowns that it loaded.
    case Command.askCooldowns, Command.askBonusScripts: return answers ?? []
    // The rest of the entry must follow the char-server's answer.
    case _ where answers == nil: doubt(player)
    case Command.askStatusChanges:
      // This answer lets the player play, so it must follow the rosters that the map-server has asked for.
      if isLinked, isInGroup(player, layout: layout) { return nil }
      finishEntry(of: player)
    default: break
    }
    return answers
  }

  private func isInGroup(_ player: PlayerKey, layout: CharacterLayout) -> Bool {
    let status = kept.status(of: player)?.bytes ?? []
    return memberships.contains(player.character)
      || [layout.party, layout.guild].contains { status.dropFirst($0).prefix(4).contains { $0 != 0 } }
  }

  /// The frames that answer a request in place of the char-server. Nil when the request has to wait, as those for mail
  /// and cooldowns do: a map-server accepts these answers late.
  func answers(to frame: Frame) throws(WireError) -> [[UInt8]]? {
    switch frame.command {
    case Command.askRegistry:
      let player = PlayerKey(account: try frame.u32(at: 2), character: try frame.u32(at: 6))
      guard let variables = kept.variables(of: player), variables.isComplete else { return nil }
      return ScriptVariables.Scope.allCases.reversed().filter { (try? frame.u8(at: $0.wish)) != 0 }
        .flatMap { variables.frames(of: $0, player) }
    case Command.askStorage:
      let player = PlayerKey(account: try frame.u32(at: 3), character: try frame.u32(at: 7))
      let (table, number, mode) = (try frame.u8(at: 2), try frame.u8(at: 11), try frame.u8(at: 12))
      guard let storage = kept.storage(of: player, table: table, number: number) else { return nil }
      return [CharacterCache.frame(storage, table: table, account: player.account, mode: mode)]
    case Command.askStatusChanges, Command.askBonusScripts, Command.askQuests, Command.askAchievements:
      guard let list = CharacterList(frame), let content = kept.content(of: list) else { return nil }
      let header = written(4) {
        $0.command(list.kind)
        $0.u16(UInt16(truncatingIfNeeded: 4 + content.size))
      }
      return [header + content.whole]
    default: return Refund.answer(to: frame).map { [$0] }
    }
  }

  /// 388a. The flags for changed, open and locked belonged to the previous map-server.
  private static func frame(_ storage: PackedStruct, table: UInt8, account: UInt32, mode: UInt8) -> [UInt8] {
    var content = storage.whole
    for flag in [0, 1, 4] { content.overwrite(at: flag) { $0.u8(0) } }
    content.overwrite(at: 20) { $0.u8(mode & 3) }
    return written(10 + content.count) {
      $0.command(Command.storage)
      $0.u16(UInt16(truncatingIfNeeded: 10 + content.count))
      $0.u8(table)
      $0.u32(account)
      $0.u8(1)
      $0.append(content)
    }
  }
}
