import MeshLab

// Packets that the server answers with a packet.
extension GameClient {
  /// Longer than rAthena's pauses between two skills or two items.
  private static let retryInterval: Double = 0.6

  /// Makes later waits ignore the packets with this id that have arrived so far.
  func forget(_ id: Int) { _ = takeAll { $0.id == id ? $0 : nil } }

  /// - Parameter witness: who gets the answer, if not the sender.
  @discardableResult
  func request(
    _ packet: GamePacket, answer: Int, at witness: GameClient? = nil,
    where matches: (GamePacket) -> Bool = { _ in true }
  ) throws -> GamePacket {
    let receiver = witness ?? self
    receiver.forget(answer)
    send(packet)
    return try receiver.receive(answer, where: matches)
  }

  /// The same for a packet that the server ignores during a delay. It is repeated until the answer matches.
  @discardableResult
  func insist(on packet: GamePacket, answer: Int, where matches: (GamePacket) -> Bool = { _ in true }) throws
    -> GamePacket
  {
    forget(answer)
    var (found, sentAt): (GamePacket?, Double) = (nil, -.infinity)
    try wait(for: "packet \(String(answer, radix: 16)) after \(String(packet.id, radix: 16))") {
      found = takeAll { $0.id == answer && matches($0) ? $0 : nil }.first
      // A tick's answer shows that the server has handled the packet before it.
      if found == nil, LabClock.now > sentAt + GameClient.retryInterval, sentAt < 0 || hasReceived(0x007f) {
        forget(0x007f)
        send(packet)
        send(GamePacket(0x0360, .u32(0)))
        sentAt = LabClock.now
      }
      return found != nil
    }
    return found ?? packet
  }

  /// Uses a skill on the player.
  @discardableResult
  func cast(_ skill: Int, level: Int = 1, answer: Int) throws -> GamePacket {
    try insist(on: GamePacket(0x0438, .u16(level), .u16(skill), .u32(account)), answer: answer)
  }

  /// Uses an item that opens a window.
  func open(item: Int, window: Int) throws {
    try insist(on: GamePacket(0x0439, .u16(try slot(of: item)), .u32(account)), answer: window)
  }
}
