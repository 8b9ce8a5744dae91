import RathenaProtocol
import Wire

/// Parties and guilds that characters have made or joined since their last save. The char-server writes the member down at once, the
/// map-server saves him later: if it dies between, he would be on the list for ever and in no guild, and a master would be
/// locked out of his own. A map-server checks the number against the list, so one that is wrong by now does no harm.
///
/// Source: `guild_created`, `guild_member_added`, `guild_member_joined` and their like in `party.cpp` of rAthena.
struct UnsavedMemberships {
  /// By character, and by the place of the number in `mmo_charstatus`. An entry matters for seconds.
  private var numbers = NewestEntries<UInt32, [Int: UInt32]>(atLeast: Presence.limit)

  func contains(_ character: UInt32) -> Bool { numbers[character]?.isEmpty == false }

  /// Any answer of the char-server about this character.
  mutating func note(_ answer: Frame, of character: UInt32, layout: CharacterLayout) throws(WireError) {
    let (place, number): (Int, UInt32)
    switch answer.command {
    case Command.mirrored(Command.createParty): (place, number) = (layout.party, try answer.u32(at: 11))
    case Command.mirrored(Command.createGuild): (place, number) = (layout.guild, try answer.u32(at: 6))
    case Command.mirrored(Command.joinParty) where try answer.u8(at: 14) == 0:
      (place, number) = (layout.party, try answer.u32(at: 2))
    case Command.mirrored(Command.joinGuild) where try answer.u8(at: 14) == 0:
      (place, number) = (layout.guild, try answer.u32(at: 2))
    default: return
    }
    guard number != 0 else { return }
    var unsaved = numbers[character] ?? [:]
    unsaved[place] = number
    numbers.set(unsaved, for: character)
  }

  mutating func note(_ save: SaveFrame, layout: CharacterLayout) {
    guard var unsaved = numbers[save.player.character], !unsaved.isEmpty, let status = save.status.verified(layout)
    else { return }
    if unsaved[layout.party] == (try? status.party) { unsaved[layout.party] = nil }
    if unsaved[layout.guild] == (try? status.guild) { unsaved[layout.guild] = nil }
    numbers.set(unsaved, for: save.player.character)
  }

  /// A 2afd with what its character has joined.
  func applied(to entry: Frame, layout: CharacterLayout) -> [UInt8] {
    var bytes = [UInt8](entry.bytes)
    guard let accepted = try? AuthAcceptedFrame(entry, layout.entry), let unsaved = numbers[accepted.player.character],
      let status = accepted.status.verified(layout)
    else { return bytes }
    for (place, number) in unsaved.sorted(by: <) {
      bytes.overwrite(at: entry.count - status.size + place) { $0.u32(number) }
    }
    return bytes
  }
}
