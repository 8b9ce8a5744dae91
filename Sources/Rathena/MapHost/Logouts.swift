import RathenaProtocol

/// The final saves of one map-server. It keeps the player out until it has 2b21, and repeats the save every 60 to 90 s and
/// on each new link.
///
/// By then it has freed the character's quests, achievements and bonus scripts, so a repetition lists none of them.
struct Logouts {
  /// By account.
  private var unanswered: [UInt32: PlayerKey] = [:]
  /// By character, since its last entry.
  private var counts: NewestEntries<UInt32, Int> = NewestEntries(atLeast: LinkLimits.players)

  mutating func note(_ player: PlayerKey) {
    if unanswered.count < LinkLimits.players { unanswered[player.account] = player }
    counts.set((counts[player.character] ?? 0) + 1, for: player.character)
  }

  mutating func noteAnswer(for account: UInt32) { unanswered[account] = nil }

  mutating func noteEntry(of character: UInt32) { counts.set(0, for: character) }

  /// In the order of their accounts.
  mutating func takeUnanswered() -> [PlayerKey] {
    defer { unanswered = [:] }
    return unanswered.values.sorted { $0.account < $1.account }
  }

  /// Whether the frame would erase a list. Bonus scripts precede the character in a save, and the other lists follow it.
  func hasFreed(listIn frame: Frame) -> Bool {
    guard SaveKind.isKept(frame.command), let list = CharacterList(frame), let count = counts[list.character] else {
      return false
    }
    return count > (list.kind == Command.bonusScripts ? 0 : 1)
  }
}
