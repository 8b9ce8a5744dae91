import RathenaProtocol
import Wire

/// The HP, SP and AP with which a character enters a map-server.
///
/// Until the inventory has arrived, rAthena saves all three as 0, so a player who leaves then is dead at the next login. In a
/// mesh that period lasts a round trip to home, at every login, crossing and re-entry.
///
/// Source: `pc_makesavestatus` and `intif_parse_StorageReceived` of rAthena.
struct EntryVitals {
  private let bytes: [UInt8]

  /// Nil if the 2afd does not have this layout.
  init?(_ entry: Frame, layout: CharacterLayout) {
    guard let status = (try? AuthAcceptedFrame(entry, layout.entry))?.status.verified(layout),
      let field = try? entry.bytes(at: status.vitalsRange.lowerBound, count: status.vitalsRange.count)
    else { return nil }
    bytes = [UInt8](field)
  }

  /// The 2b01 with these values, or nil if the frame has HP. rAthena saves even a dead character with at least 1 HP.
  func corrected(_ save: Frame, layout: CharacterLayout) -> [UInt8]? {
    guard let status = (try? SaveFrame(save))?.status.verified(layout), (try? status.hitPoints) == 0,
      status.vitalsRange.upperBound <= save.count
    else { return nil }
    var corrected = [UInt8](save.bytes)
    corrected.replaceSubrange(status.vitalsRange, with: bytes)
    return corrected
  }
}
