import Wire

/// A list of a character that a map-server asks for when he comes in, and saves whole: the char-server erases what is not in it.
/// Answer and save are the same behind command and length.
///
/// Source: `chrif.cpp`, `intif.cpp`, `char_mapif.cpp`, `int_quest.cpp` and `int_achievement.cpp` of rAthena.
package struct CharacterList: Hashable {
  /// The command of the char-server's answer.
  package let kind: UInt16
  package let character: UInt32

  /// The one that a question, an answer or a save is about; nil for other frames.
  package init?(_ frame: Frame) {
    switch frame.command {
    case Command.askQuests, Command.quests, Command.saveQuests: kind = Command.quests
    case Command.askAchievements, Command.achievements, Command.saveAchievements: kind = Command.achievements
    case Command.askStatusChanges, Command.statusChanges, Command.saveStatusChanges: kind = Command.statusChanges
    case Command.askBonusScripts, Command.bonusScripts, Command.saveBonusScripts: kind = Command.bonusScripts
    default: return nil
    }
    let offset = frame.rule?.subject.character ?? (kind == Command.statusChanges ? 8 : 4)
    guard let character = try? frame.u32(at: offset) else { return nil }
    self.character = character
  }
}
