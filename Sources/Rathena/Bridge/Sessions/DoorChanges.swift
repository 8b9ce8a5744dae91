import RathenaProtocol
import Wire

/// A player who is about to re-enter, and could do so through another door.
package struct DoorQuestion: Hashable, Sendable {
  let door: DoorID
  let account: UInt32
  let side: PlayerSide
  /// The host that will serve the player.
  let owner: HostID
  /// The host that has served the player, unless it has let the player go in good order. It may have failed unnoticed.
  let doubted: HostID?
}

/// Players who have been sent to another door and are not in the game again yet, by account.
///
/// The session at the old door stays in the `DoorTable` until the client arrives, so the player counts as waiting at a door
/// throughout. That also limits this table.
struct DoorChanges {
  struct Change {
    let player: DoorPlayer
    let from: DoorID
    let to: HostID
    /// What the old door was told.
    let verdict: DoorVerdict
    /// Where the player was served and stood.
    let reign: Reign
    let place: DoorPlace
    let isDead: Bool
    let until: UInt64
    /// The player was kicked on the way.
    var isRefused: Bool = false

    /// Takes the place of the new door's `enter`.
    var question: DoorReport { .reenter(player, from: reign, place: place, isDead: isDead, cause: .lost) }
  }

  private var changes: [UInt32: Change] = [:]

  var all: [Change] { Array(changes.values) }

  subscript(player: DoorPlayer) -> Change? { changes[player.key.account].flatMap { $0.player == player ? $0 : nil } }

  func change(of account: UInt32) -> Change? { changes[account] }

  mutating func begin(_ change: Change) { changes[change.player.key.account] = change }

  mutating func refuse(_ player: DoorPlayer) {
    if self[player] != nil { changes[player.key.account]?.isRefused = true }
  }

  mutating func end(_ account: UInt32) -> Change? { changes.removeValue(forKey: account) }
}
