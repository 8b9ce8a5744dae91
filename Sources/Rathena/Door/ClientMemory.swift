import RathenaProtocol
import Wire

/// What the client has been told, so that it does not get the same news at each re-entry. A map-server repeats it as for a
/// login, and a client would announce a level-up, the party's rules, each achievement and each status change.
struct ClientMemory {
  private static let (baseLevel, jobLevel): (UInt16, UInt16) = (11, 55)

  /// A digest of the last packet, by its command and the number of its parameter.
  private var told: [UInt32: UInt64] = [:]
  private var icons: Set<UInt16> = []
  /// A crash may have undone a change to a list or an icon, so only a crossing leaves those as they are.
  private var hasCrossed: Bool = false
  private var hasLists: Bool = false

  mutating func beginReEntry(isCrossing: Bool) { hasCrossed = isCrossing && hasLists }

  /// - Parameter isRepeated: the map-server is running its login steps for a player who was already in the game.
  mutating func isNews(_ packet: Frame, account: UInt32, isRepeated: Bool) throws(WireError) -> Bool {
    switch packet.command {
    case ClientPacket.parameter:
      let kind: UInt16 = try packet.u16(at: 2)
      guard kind == ClientMemory.baseLevel || kind == ClientMemory.jobLevel else { return true }
      // The client has its first levels from the character list.
      return differs(packet, parameter: kind) == true || !isRepeated
    case ClientPacket.experience: return differs(packet, parameter: try packet.u16(at: 2)) != false || !isRepeated
    case ClientPacket.inventorySize, ClientPacket.partyRules, ClientPacket.newMail, ClientPacket.ownGuild:
      return differs(packet) != false || !isRepeated
    case ClientPacket.initialStatus:
      hasLists = true
      return true
    case ClientPacket.quests, ClientPacket.achievements: return !isRepeated || !hasCrossed
    // One without an achievement precedes the list.
    case ClientPacket.achievement: return try packet.u32(at: 16) != 0 || !isRepeated || !hasCrossed
    case ClientPacket.statusIcon, ClientPacket.timedStatusIcon:
      guard try packet.u32(at: 4) == account else { return true }
      let icon: UInt16 = try packet.u16(at: 2)
      guard try packet.u8(at: 8) != 0 else {
        icons.remove(icon)
        return true
      }
      return icons.insert(icon).inserted || !isRepeated || !hasCrossed
    default: return true
    }
  }

  /// Nil for the first packet of its kind.
  private mutating func differs(_ packet: Frame, parameter: UInt16 = 0) -> Bool? {
    let digest: UInt64 = packet.bytes.reduce(0) { mix64($0 &+ UInt64($1) &+ 1) }
    return told.updateValue(digest, forKey: UInt32(packet.command) << 16 | UInt32(parameter)).map { $0 != digest }
  }
}
