import MeshLab

/// A player who goes through a dialogue one question at a time, always with the same answers.
final class Talker {
  let client: GameClient
  private let loop: GameLoop
  private var window: DialogueWindow = DialogueWindow()
  private var barEnd: Double = 0
  private var messages: [String] = []

  init(_ client: GameClient, loop: GameLoop) { (self.client, self.loop) = (client, loop) }

  /// Starts a dialogue, and leaves it open after so many answers.
  func begin(answering count: Int = 0, by start: (GameClient) throws -> Void) throws {
    client.discardInbox()
    (window, messages) = (DialogueWindow(), [])
    try start(client)
    for _ in 0..<count { try answer() }
    try look()
  }

  func begin(at npc: String, answering count: Int = 0) throws {
    try begin(answering: count) { client in client.click(try client.see(npc) { $0.unit(named: npc) }.id) }
  }

  /// Waits for a question, and describes the window.
  @discardableResult
  func look() throws -> String {
    try client.wait(for: "a question after \(window.summary)") {
      read()
      return window.prompt != nil
    }
    return window.summary
  }

  /// The window as it is now.
  func glance() throws -> String {
    try client.catchUp()
    read()
    return window.summary
  }

  /// Returns the window that it has answered.
  @discardableResult
  func answer() throws -> String {
    let summary = try look()
    guard let prompt = window.prompt else { return summary }
    let npc = prompt.u32(at: prompt.id == 0x00b7 ? 4 : 2)
    window.noteAnswer()
    switch prompt.id {
    case 0x00b5: client.send(GamePacket(0x00b9, .u32(npc)))
    case 0x00b6: client.send(GamePacket(0x0146, .u32(npc)))
    case 0x00b7: client.send(GamePacket(0x00b8, .u32(npc), .u8(2)))
    case 0x0142: client.send(GamePacket(0x0143, .u32(npc), .u32(7)))
    case 0x01d4: client.send(GamePacket(variable: 0x01d5, .u32(npc), .line("it's me")))
    case 0x02f0:
      try loop.elapse(max(0, barEnd - loop.gameTime))
      client.send(GamePacket(0x02f1))
    case 0x00c4: client.send(GamePacket(0x00c5, .u32(npc), .u8(0)))
    case 0x00c6, 0x0b77:
      client.send(GamePacket(variable: 0x00c8, .u16(3), .u32(prompt.u32(at: prompt.id == 0x0b77 ? 4 : 13))))
    case 0x0b7a:
      client.send(GamePacket(variable: 0x09d6, .u32(prompt.u32(at: 4)), .u32(2)))
      try client.catchUp()
      client.send(GamePacket(0x09d8))
    default: throw LabError("no answer to \(summary)")
    }
    return summary
  }

  /// Gives so many answers. Returns each window, and the lines that the scripts have written to the chat.
  func finish(answers: Int, messages count: Int = 0) throws -> String {
    let windows = try (0..<answers).map { _ in try answer() }
    try client.wait(for: "\(count) messages") {
      read()
      return messages.count >= count
    }
    try client.catchUp()
    read()
    return (windows + messages).joined(separator: "; ")
  }

  private func read() {
    for packet in client.takeAll({ $0 }) {
      window.apply(packet)
      // A bar that is shown again ends within a second of the first.
      if packet.id == 0x02f0 { barEnd = loop.gameTime + Double(packet.u32(at: 6)) + 0.1 }
      if let message = packet.text(after: "told: ") { messages.append(message) }
    }
  }
}
