// Battleground queues and scores.
extension GameClient {
  func queue(for battleground: String) throws {
    send(GamePacket(0x08d7, .u16(1), .name(battleground)))
    try receive(0x08d8) { $0.u8(at: 2) == 1 }
  }

  /// Waits for the invitation, and then for the confirmation.
  func acceptBattle(_ battleground: String) throws {
    try receive(0x08df)
    send(GamePacket(0x08e0, .u8(1), .name(battleground), .name(battleground)))
    try receive(0x08e1)
  }

  /// The newest score since the last call. Each map load brings one.
  func takeScore() -> String? { takeAll { $0.id == 0x02de ? "\($0.u16(at: 2)):\($0.u16(at: 4))" : nil }.last }
}
