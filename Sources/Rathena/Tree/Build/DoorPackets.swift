import WorldData

/// Checks a build against the packet ids and layouts that doors have built in (`ClientPacket`).
enum DoorPackets {
  private static let enter: UInt16 = 0x0436
  private static let handlers: [UInt16: String] = [
    enter: "clif_parse_WantToConnection", 0x007d: "clif_parse_LoadEndAck", 0x0360: "clif_parse_TickSend",
    0x0438: "clif_parse_UseSkillToId", 0x0366: "clif_parse_UseSkillToPos", 0x017e: "clif_parse_GuildMessage",
  ]
  /// Packets without which a door cannot hide a re-entry.
  private static let essential: BuildProfile.Lengths = [0x007f: 6, 0x0081: 3, 0x0091: 22, 0x02eb: 13, 0x0ac7: 156]
  /// Packets that a door reads or writes where the build has them.
  private static let others: BuildProfile.Lengths = [
    0x0080: 7, 0x0087: 12, 0x0088: 10, 0x00b3: 3, 0x0148: 8, 0x018b: 4, 0x01de: 33, 0x01ff: 10, 0x0283: 6, 0x08c8: 34,
    0x08d2: 10, 0x0b18: 4, 0x00bd: 44, 0x0ae2: 7,
  ]

  /// Old clients use a different id for the first packet at each date.
  static func identifiesPlayers(_ client: ClientProbe, isOpaque: Bool) -> Bool {
    let entries = client.handlers.filter { $0.value.name == handlers[enter] }
    let candidates = entries[enter].flatMap { isOpaque ? nil : [$0] } ?? Array(entries.values)
    return candidates.contains { $0.offsets.starts(with: [2, 6, 10]) }
  }

  static func deviations(_ client: ClientProbe, _ profile: BuildProfile) -> [String] {
    var result = handlers.filter { client.handlers[$0.key]?.name != $0.value }.map {
      "from-client \(BuildProfile.shown(id: $0.key)) is not handled by \($0.value)"
    }
    for (id, expected) in Array(essential) + Array(others) {
      let name = "to-client \(BuildProfile.shown(id: id))"
      if client.sent[id] == nil, essential[id] != nil {
        result.append("\(name) is never sent")
      } else if client.sent[id] != nil, let length = profile.toClient[id], length != expected {
        result.append("\(name) has length \(length), expected \(expected)")
      }
    }
    return result.sorted()
  }
}
