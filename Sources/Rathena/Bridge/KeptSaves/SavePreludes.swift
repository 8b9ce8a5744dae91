import RathenaProtocol
import Wire

/// Frames that precede a save of which the char-server would otherwise skip a part.
///
/// The char-server writes a quest's time only when it inserts the quest. It writes only the parts of a status that
/// differ from its copy, which is wrong after a partial write.
struct SavePreludes {
  private struct Deadline: Hashable {
    let quest: UInt32
    let time: UInt32
  }

  private typealias Quest = (bytes: Range<Int>, deadline: Deadline)

  /// Beyond this, all are forgotten, which only makes each character's next save rewrite its timed quests.
  private static let deadlineLimit: Int = 1 << 19
  /// Of a 3061 and a 3860.
  private static let listHeader: Int = 8

  /// By character: what the database has once it has accepted the sent saves.
  private var deadlines: [UInt32: Set<Deadline>] = [:]
  private var deadlineCount: Int = 0

  /// Whether an error also puts the target's later saves in doubt, until one is repeated with its prelude.
  static func isNeededToCure(_ target: SaveTarget) -> Bool {
    target.command == Command.saveCharacter || target.command == Command.saveQuests
  }

  // MARK: Status

  /// Replaces the char-server's copy of a character with what the database has.
  static func reload(_ player: PlayerKey, isPlaying: Bool, on link: UpstreamLink, _ step: inout Step) {
    step.sendUp(upTo: 10) { $0.characterFrame(Command.characterOffline, player) }
    // Without a copy, an emptied hotkey or friend list would count as unchanged. The char-server loads one before it
    // refuses this crossing of account 0 to nowhere.
    if case .fixed(let size) = step.dialect.toCharServer.length(of: Command.changeServer),
      size >= ChangeServerFrame.answerSize
    {
      step.sendUp(.frame(Command.changeServer, 0, 0, 0, player.character) + [UInt8](repeating: 0, count: size - 18))
    }
    if isPlaying { link.setOnline(player, &step) }
  }

  /// For a save whose predecessor's report has been lost with a link.
  static func reload(before frame: Frame, _ presence: Presence, on link: UpstreamLink, _ step: inout Step) {
    guard frame.command == Command.saveCharacter, let save = try? SaveFrame(frame),
      save.isFinal || presence.row(account: save.player.account)?.player == save.player
    else { return }
    reload(save.player, isPlaying: !save.isFinal, on: link, &step)
  }

  static func answersReload(_ frame: Frame) -> Bool {
    frame.command == Command.changeServerAnswer && (try? frame.u32(at: 2)) == 0
  }

  // MARK: Quests

  mutating func learn(from answer: Frame, _ layouts: FrameLayouts) {
    guard answer.command == Command.quests, let list = CharacterList(answer) else { return }
    remember(SavePreludes.quests(in: answer, layouts), of: list.character)
  }

  mutating func forget(_ target: SaveTarget) {
    if target.command == Command.saveQuests { remember([], of: target.owner) }
  }

  /// Erases the quests that the database may have with another time, because only an insertion writes the time.
  mutating func eraseRenewedQuests(before save: Frame, _ step: inout Step) {
    guard save.command == Command.saveQuests, let character = CharacterList(save)?.character else { return }
    let (quests, known) = (SavePreludes.quests(in: save, step.dialect.fields), deadlines[character] ?? [])
    remember(quests, of: character)
    let others = quests.filter { $0.deadline.time == 0 || known.contains($0.deadline) }
    guard others.count < quests.count else { return }
    let records: [UInt8] = others.flatMap { save.bytes[$0.bytes] }
    step.sendUp(upTo: save.count) {
      $0.command(Command.saveQuests)
      $0.u16(UInt16(truncatingIfNeeded: SavePreludes.listHeader + records.count))
      $0.u32(character)
      $0.append(records)
    }
  }

  private mutating func remember(_ quests: [Quest], of character: UInt32) {
    let timed = Set(quests.lazy.map(\.deadline).filter { $0.time != 0 })
    if deadlineCount + timed.count > SavePreludes.deadlineLimit { self = SavePreludes() }
    deadlineCount += timed.count - (deadlines[character]?.count ?? 0)
    deadlines[character] = timed.isEmpty ? nil : timed
  }

  /// Empty if the list is not of the known build.
  private static func quests(in list: Frame, _ layouts: FrameLayouts) -> [Quest] {
    guard let record = layouts[Command.saveQuests]?.record, let key = record.key, let time = record["time"],
      (list.count - listHeader).isMultiple(of: record.size)
    else { return [] }
    return stride(from: listHeader, to: list.count, by: record.size).compactMap { start -> Quest? in
      let deadline = try? Deadline(quest: list.u32(at: start + key.offset), time: list.u32(at: start + time.offset))
      return deadline.map { (start..<start + record.size, $0) }
    }
  }
}
