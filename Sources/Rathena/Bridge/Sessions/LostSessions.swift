import RathenaProtocol

/// The players whose door has gone. Each can be claimed once, by the door at which the client resumes.
struct LostSessions {
  /// By account. The door is nil for a login that an earlier bridge has left.
  private var lost: [UInt32: (player: DoorPlayer, door: DoorID?)] = [:]
  /// The sessions that clients have left behind. A door that was only cut off reports them when it is back.
  private var claimed: NewestEntries<DoorID, DoorPlayer> = NewestEntries(atLeast: Presence.limit)

  mutating func add(_ player: DoorPlayer, at door: DoorID?) { lost[player.key.account] = (player, door) }

  mutating func expire(_ account: UInt32) { lost[account] = nil }

  /// A door has the player's connection.
  mutating func noteHeld(_ player: DoorPlayer) {
    if lost[player.key.account]?.player == player { lost[player.key.account] = nil }
  }

  mutating func noteClaimed(_ player: DoorPlayer, from former: DoorID) { claimed.set(player, for: former) }

  func isClaimed(_ player: DoorPlayer, from door: DoorID) -> Bool { claimed[door] == player }

  /// The answer to `DoorReport.claim`.
  func judge(_ player: DoorPlayer, from former: DoorID, by claimant: DoorID, holder: DoorID?) -> DoorVerdict {
    if let holder { return holder == claimant ? .granted : holder == former ? .notYet : .refused }
    guard let entry = lost[player.key.account], entry.player == player else { return .refused }
    return entry.door ?? former == former ? .granted : .refused
  }
}
