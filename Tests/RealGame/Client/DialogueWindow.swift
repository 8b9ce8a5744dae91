/// What a client shows of a dialogue or an NPC shop. A map change closes all of it.
struct DialogueWindow {
  /// Next, close, a menu, a number, a text and a progress bar.
  static let questions: Set<Int> = [0x00b5, 0x00b6, 0x00b7, 0x0142, 0x01d4, 0x02f0]
  /// The choice between buying and selling, their lists, and cash shops, markets and barter shops.
  static let shops: Set<Int> = [0x00c4, 0x00c6, 0x0b77, 0x00c7, 0x0287, 0x09d5, 0x0b7a, 0x0b0e, 0x0b78, 0x0b56, 0x0b79]

  private(set) var lines: [String] = []
  private(set) var picture: String = ""
  private(set) var alignment: Int = 0
  /// The packet that the player has yet to answer.
  private(set) var prompt: GamePacket?
  /// After "Next", the text stays until there is a new one.
  private var isRead: Bool = false

  /// Without the NPC's id and the time of a progress bar, which may differ after a re-entry.
  var summary: String {
    let question =
      switch prompt?.id {
      case nil: "nothing"
      case 0x00b7: "menu \(prompt?.text(at: 8) ?? "")"
      case let id?: String(id, radix: 16)
      }
    return "\(lines) \(picture) \(alignment) -> \(question)"
  }

  mutating func apply(_ packet: GamePacket) {
    switch packet.id {
    case 0x0091, 0x0ac7: self = DialogueWindow()
    case 0x00b4:
      if isRead { (lines, isRead) = ([], false) }
      lines.append(packet.text(at: 8))
    case 0x0ba1: alignment = packet.u8(at: 2)
    case 0x08d6: lines = []
    case 0x01b3: picture = packet.u8(at: 66) == 255 ? "" : packet.text(at: 2)
    // `end` sends this even if there is no window.
    case 0x00b6 where lines.isEmpty: break
    case _ where DialogueWindow.questions.contains(packet.id) || DialogueWindow.shops.contains(packet.id):
      prompt = packet
    default: break
    }
  }

  mutating func noteAnswer() {
    if prompt?.id == 0x00b5 { isRead = true }
    if prompt?.id == 0x00b6 { (lines, alignment) = ([], 0) }
    prompt = nil
  }
}
