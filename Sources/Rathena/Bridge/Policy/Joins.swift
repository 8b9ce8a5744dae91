import RathenaProtocol
import Wire

/// Keeps a volunteer from adding a player to one party twice. The char-server would fill two slots, and a
/// map-server clears only one at logout, so the other would point to freed memory.
struct Joins {
  private struct Join: Hashable {
    let party: UInt32
    let character: UInt32
  }

  /// A request is lost when the link to the char-server breaks.
  private static let patience: UInt64 = Nanoseconds.seconds(60)
  private static let limit: Int = 4_096

  /// When each request passed that no roster shows yet.
  private var pending: [Join: UInt64] = [:]

  /// False for a 3022 whose player is a member, or is about to be one.
  mutating func admit(_ frame: Frame, _ rosters: Rosters, at time: UInt64) -> Bool {
    guard frame.command == Command.joinParty, let id = try? frame.u32(at: 4), let character = try? frame.u32(at: 12)
    else { return true }
    let join = Join(party: id, character: character)
    pending = pending.filter { time &- $0.value < Joins.patience }
    guard rosters[Group(kind: .party, id: id)]?.has(character: character) != true, pending[join] == nil,
      pending.count < Joins.limit
    else { return false }
    pending[join] = time
    return true
  }

  mutating func learn(_ roster: Roster, ofParty id: UInt32) {
    guard !pending.isEmpty else { return }
    for member in roster.members { pending[Join(party: id, character: member.player.character)] = nil }
  }

  /// Only a failure ends the wait. The new roster ends it otherwise.
  mutating func learn(answer frame: Frame) {
    guard frame.command == Command.mirrored(Command.joinParty), let id = try? frame.u32(at: 2),
      let character = try? frame.u32(at: 10), let result = try? frame.u8(at: 14), result != 0
    else { return }
    pending[Join(party: id, character: character)] = nil
  }
}
