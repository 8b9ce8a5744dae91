import RathenaProtocol
import Wire

/// The fields of `mmo_charstatus` by which other frames refer to a character.
struct Identity {
  static let partnerOffset: Int = 8

  let name: [UInt8]
  let partner: UInt32
  let groups: [Group]

  /// Nil when the struct at `start` is too short.
  init?(_ frame: Frame, from start: Int, _ layout: CharacterLayout) {
    guard let name = try? frame.name(at: start + layout.name),
      let partner = try? frame.u32(at: start + Identity.partnerOffset),
      let party = try? frame.u32(at: start + layout.party), let guild = try? frame.u32(at: start + layout.guild)
    else { return nil }
    (self.name, self.partner) = (name, partner)
    groups = [Group(kind: .party, id: party), Group(kind: .guild, id: guild)].filter { $0.id != 0 }
  }
}

/// The char-server's answers that hand a companion or mail to a character.
enum PossessionFrames {
  /// Nil for any other frame, and for an answer that reports a failure.
  static func read(_ frame: Frame, receiver: PlayerKey?, layout: MailLayout) throws(WireError) -> (
    character: UInt32, kind: Possession.Kind, ids: [UInt32]
  )? {
    switch frame.command {
    // The char-server gives a pet only to its owner, but an egg to whoever names it.
    case 0x3881 where try frame.u8(at: 8) == 0:
      let pet = try frame.u32(at: 17)
      return receiver.map { ($0.character, .pet, [pet]) }
    case 0x3890 where try frame.u8(at: 8) == 1, 0x3891 where try frame.u8(at: 8) == 1:
      return (try frame.u32(at: 37), .homunculus, [try frame.u32(at: 33)])
    case 0x3870 where try frame.u8(at: 4) == 1: return (try frame.u32(at: 9), .mercenary, [try frame.u32(at: 5)])
    case 0x387c where try frame.u8(at: 4) == 1: return (try frame.u32(at: 9), .elemental, [try frame.u32(at: 5)])
    case Command.inbox:
      let ids: [UInt32] = layout.mails(in: frame).compactMap {
        var reader = Reader($0)
        return try? reader.u32()
      }
      return (try frame.u32(at: 4), .mail, ids.filter { $0 != 0 })
    default: return nil
    }
  }
}
