package import RathenaProtocol
import Wire

/// Where a player is. It outlives the link that said so.
package struct PresenceRow: Hashable, Sendable {
  package enum State: UInt8, Hashable, Sendable {
    case playing
    /// He is leaving this reign's map-server, or a door is bringing him there.
    case crossing
    /// His final save is on its way to the char-server; 2b21 ends the row.
    case leaving
    /// No map-server has him: the last one is gone, and a door keeps his socket.
    case atDoor
  }

  package let player: PlayerKey
  package let reign: Reign
  package let state: State

  package init(player: PlayerKey, reign: Reign, state: State = .playing) {
    self.player = player
    self.reign = reign
    self.state = state
  }

  var isBetweenServers: Bool { state == .crossing || state == .atDoor }
}

/// Account → (character, shard, host, epoch): the one answer to "where is this player".
///
/// Behind one shared link the char-server cannot see that two map-servers claim one player: its check compares link
/// numbers, which are equal. So every frame about a player is checked here.
package struct Presence: Sendable {
  package static let limit = LinkLimits.players

  private var rows: [UInt32: PresenceRow] = [:]
  /// Character → account.
  private var accounts: [UInt32: UInt32] = [:]

  package init() {}

  package var count: Int { rows.count }

  package func row(account: UInt32) -> PresenceRow? { rows[account] }

  package func row(character: UInt32) -> PresenceRow? { accounts[character].flatMap { rows[$0] } }

  /// Of whom a frame speaks: by his account, or else by his character.
  func row(of ids: PlayerIDs) -> PresenceRow? {
    ids.account.flatMap { row(account: $0) } ?? ids.character.flatMap { row(character: $0) }
  }

  /// By account.
  package var sorted: [PresenceRow] { rows.values.sorted { $0.player.account < $1.player.account } }

  /// In no order.
  var all: some Collection<PresenceRow> { rows.values }

  /// Those in the game whose number is above `account`, rising.
  func accounts(after account: UInt32) -> [UInt32] { rows.keys.filter { $0 > account }.sorted() }

  /// The rows of a reign, by account.
  package func rows(of reign: Reign) -> [PresenceRow] { rows { $0 == reign } }

  func rows(where isMeant: (Reign) -> Bool) -> [PresenceRow] {
    rows.values.filter { isMeant($0.reign) }.sorted { $0.player.account < $1.player.account }
  }

  /// Nil when the table is full: the player is not taken in.
  mutating func apply(
    _ transition: PresenceTransition, to player: PlayerKey, at reign: Reign, _ step: inout Step
  ) -> PresenceRow? {
    let account = player.account
    let row = PresenceRow(
      player: player, reign: reign, state: transition.state(of: player, at: reign, after: rows[account], &step))
    if let old = rows[account] {
      if accounts[old.player.character] == account { accounts[old.player.character] = nil }
    } else if rows.count >= Presence.limit {
      return nil
    }
    rows[account] = row
    accounts[row.player.character] = account
    return row
  }

  mutating func remove(account: UInt32) -> PresenceRow? {
    guard let row = rows.removeValue(forKey: account) else { return nil }
    if accounts[row.player.character] == account { accounts[row.player.character] = nil }
    return row
  }

  func isHere(_ ids: PlayerIDs, at reign: Reign) -> Bool {
    row(of: ids).map { $0.reign == reign && ids.names($0.player) } ?? false
  }
}
