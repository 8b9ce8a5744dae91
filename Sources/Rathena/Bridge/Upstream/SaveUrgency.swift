import RathenaProtocol
import Wire

/// How a map-server's frame relates to the saves that `SaveMerger` delays.
enum SaveUrgency: Equatable {
  /// May overtake delayed saves.
  case unrelated
  /// Must follow its player's saves.
  case afterPlayer
  /// Must follow all saves of its shard: a player or goods leave the shard, or the frame does not say whom it concerns.
  case afterShard
  /// Is written at once, with the rest of the character.
  case urgentSave
  case inventory
  case status
  /// A save that follows the status. rAthena's `chrif_save` sends them by rising position.
  case afterStatus(position: Int)

  static let inventoryTable: UInt8 = 1
  /// Pet, homunculus, mercenary, elemental, quests and achievements.
  private static let savesAfterStatus: [UInt16] = [0x3082, 0x3092, 0x3073, 0x307f, 0x3061, 0x3063]
  /// Names, chat, rosters, members' places and experience, castles, clans, and reading mail.
  private static let unrelatedRequests: Set<UInt16> = [
    0x2b08, 0x3000, 0x3001, 0x3002, 0x3003, 0x3009, 0x3021, 0x3025, 0x3027, 0x3031, 0x3035, 0x3037, 0x303a, 0x3040,
    0x3041, 0x3049, 0x30a0, 0x30a1, 0x30a2, 0x30a3,
  ]

  init(_ frame: Frame) {
    switch frame.command {
    case Command.saveCharacter: self = (try? SaveFrame(frame))?.isFinal == false ? .status : .afterShard
    // A vendor waits for the cart's receipt. rAthena skips its own save of a storage that the extension has saved.
    case Command.saveStorage: self = (try? frame.u8(at: 4)) == SaveUrgency.inventoryTable ? .inventory : .urgentSave
    // Each of rAthena's own saves begins with this list. The extension omits it while it is empty.
    case Command.saveBonusScripts: self = .urgentSave
    // rAthena writes variables, and nothing else, whenever a script ends.
    case Command.saveRegistry: self = .unrelated
    case Command.changeServer, Command.backToCharSelect, Command.characterOffline, Command.sendMail,
      Command.openAuction, Command.bid:
      self = .afterShard
    case let command:
      if let position = SaveUrgency.savesAfterStatus.firstIndex(of: command) {
        self = .afterStatus(position: position)
      } else if SaveUrgency.unrelatedRequests.contains(command) {
        self = .unrelated
      } else {
        self = frame.rule?.subject ?? .nobody == .nobody ? .afterShard : .afterPlayer
      }
    }
  }
}
