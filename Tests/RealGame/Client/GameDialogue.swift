import MeshLab

// Channels, and NPC dialogues with several menus.
extension GameClient {
  /// Seconds that a player must wait between two messages in a stock channel.
  static let channelDelay: Double = 1.1

  func joinChannel(_ channel: String, password: String? = nil) throws {
    say("@channel join \(channel)" + (password.map { " \($0)" } ?? ""))
    try hear("You're now in the")
  }

  /// Answers the pages that have arrived so that their dialogue comes to an end.
  func declineDialogue() {
    for packet in takeAll({ [0x00b5, 0x00b6, 0x00b7].contains($0.id) ? $0 : nil }) {
      switch packet.id {
      case 0x00b5: send(GamePacket(0x00b9, .u32(packet.u32(at: 2))))
      case 0x00b6: send(GamePacket(0x0146, .u32(packet.u32(at: 2))))
      default: send(GamePacket(0x00b8, .u32(packet.u32(at: 4)), .u8(255)))
      }
    }
  }

  /// Picks, in each menu, the first entry that contains the next choice, and cancels when no choice is left. Returns
  /// the NPC's lines once the dialogue has closed or warped the player.
  @discardableResult
  func converse(with npc: Int, choosing choices: [String] = []) throws -> [String] {
    let dialogue = [0x00b4, 0x00b5, 0x00b6, 0x00b7, 0x0091, 0x0ac7]
    _ = takeAll { dialogue.contains($0.id) ? $0 : nil }
    click(npc)
    var (lines, choices) = ([String](), choices[...])
    while true {
      let packet = try receive(anyOf: dialogue)
      // A script may hand the dialogue to another NPC.
      let speaker = packet.u32(at: packet.id == 0x00b7 ? 4 : 2)
      switch packet.id {
      case 0x00b4: lines.append(packet.text(at: 8))
      case 0x00b5: send(GamePacket(0x00b9, .u32(speaker)))
      case 0x00b7:
        guard let choice = choices.popFirst() else {
          send(GamePacket(0x00b8, .u32(speaker), .u8(255)))
          return lines
        }
        let entries = packet.text(at: 8).split(separator: ":")
        guard let index = entries.firstIndex(where: { $0.contains(choice) }) else {
          throw LabError("the menu \(entries) has no \"\(choice)\"")
        }
        send(GamePacket(0x00b8, .u32(speaker), .u8(index + 1)))
      // `end` also closes the window, and another NPC may go on.
      case 0x00b6 where lines.isEmpty: break
      case 0x00b6:
        send(GamePacket(0x0146, .u32(speaker)))
        return lines
      default: return lines
      }
    }
  }
}
