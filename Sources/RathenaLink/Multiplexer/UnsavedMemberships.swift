import Wire

/// Parties and guilds that characters have made or joined since their last save. The char-server writes the member down at once, the
/// map-server saves him later: if it dies between, he would be on the list for ever and in no guild, and a master would be
/// locked out of his own. A map-server checks the number against the list, so one that is wrong by now does no harm.
///
/// Source: `guild_created`, `guild_member_added`, `guild_member_joined` and their like in `party.cpp` of rAthena.
struct UnsavedMemberships {
  /// By character, and by the place of the number in `mmo_charstatus`.
  private var numbers: [UInt32: [Int: UInt32]] = [:]

  /// Any answer of the char-server about this character.
  mutating func note(_ answer: Frame, of character: UInt32) throws(WireError) {
    let (place, number): (Int, UInt32)
    switch answer.command {
    case Command.mirrored(Command.createParty): (place, number) = (CharStatus.partyOffset, try answer.u32(at: 11))
    case Command.mirrored(Command.createGuild): (place, number) = (CharStatus.guildOffset, try answer.u32(at: 6))
    case Command.mirrored(Command.joinParty) where try answer.u8(at: 14) == 0:
      (place, number) = (CharStatus.partyOffset, try answer.u32(at: 2))
    case Command.mirrored(Command.joinGuild) where try answer.u8(at: 14) == 0:
      (place, number) = (CharStatus.guildOffset, try answer.u32(at: 2))
    default: return
    }
    guard number != 0 else { return }
    // Only those stay here who have left again before any save.
    if numbers.count >= Presence.limit { numbers = [:] }
    numbers[character, default: [:]][place] = number
  }

  mutating func note(_ save: SaveFrame) {
    guard var unsaved = numbers[save.player.character] else { return }
    if unsaved[CharStatus.partyOffset] == (try? save.status.party) { unsaved[CharStatus.partyOffset] = nil }
    if unsaved[CharStatus.guildOffset] == (try? save.status.guild) { unsaved[CharStatus.guildOffset] = nil }
    numbers[save.player.character] = unsaved.isEmpty ? nil : unsaved
  }

  /// This 2afd with what the character has joined; nil: it is right as it is.
  func completed(_ frame: Frame) -> [UInt8]? {
    guard frame.command == Command.authAccepted, let accepted = try? AuthAcceptedFrame(frame),
      accepted.status.size == CharStatus.usualSize, let unsaved = numbers[accepted.player.character]
    else { return nil }
    var bytes = [UInt8](frame.bytes)
    for (place, number) in unsaved {
      let start = frame.count - CharStatus.usualSize + place
      bytes.replaceSubrange(start..<start + 4, with: written(4) { $0.u32(number) })
    }
    return bytes
  }
}
