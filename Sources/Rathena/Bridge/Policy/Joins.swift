import RathenaProtocol
import Wire

/// Keeps a volunteer from adding a player to one party or guild twice. The char-server would fill two slots, and a
/// map-server clears only one at logout, so the other would point to freed memory.
struct Joins {
  private struct Join: Hashable {
    let group: Group
    let character: UInt32
  }

  /// A request is lost when the link to the char-server breaks.
  private static let patience: UInt64 = Nanoseconds.seconds(60)
  private static let limit: Int = 4_096

  /// When each request passed that no roster shows yet.
  private var pending: [Join: UInt64] = [:]

  /// False for a 3022 or 3032 whose player is a member, or is about to be one.
  mutating func admit(_ frame: Frame, _ rosters: Rosters, at time: UInt64) -> Bool {
    guard frame.command == Command.joinParty || frame.command == Command.joinGuild,
      let id = try? frame.u32(at: 4), let character = try? frame.u32(at: 12)
    else { return true }
    let group = Group(kind: frame.command == Command.joinParty ? .party : .guild, id: id)
    let join = Join(group: group, character: character)
    pending = pending.filter { time &- $0.value < Joins.patience }
    guard rosters[group]?.has(character: character) != true, pending[join] == nil, pending.count < Joins.limit
    else { return false }
    pending[join] = time
    return true
  }

  mutating func learn(_ roster: Roster, of group: Group) {
    guard !pending.isEmpty else { return }
    for member in roster.members { pending[Join(group: group, character: member.player.character)] = nil }
  }

  /// Only a failure ends the wait, because a guild's new roster follows the answer.
  mutating func learn(answer frame: Frame) {
    let isParty = frame.command == Command.mirrored(Command.joinParty)
    guard isParty || frame.command == Command.mirrored(Command.joinGuild), let id = try? frame.u32(at: 2),
      let character = try? frame.u32(at: 10), let result = try? frame.u8(at: 14), result != 0
    else { return }
    pending[Join(group: Group(kind: isParty ? .party : .guild, id: id), character: character)] = nil
  }
}
