/// Rules of doors and re-entry that a world of models breaks on purpose, one at a time, to see that its checks notice.
///
/// They exist only where `MESH_PLANTED_BUGS` is defined (the build that runs the suite). Everywhere else `breaks` is
/// `false` at compile time.
package struct DoorBugs: OptionSet, Hashable, Sendable {
  package let rawValue: UInt16
  package init(rawValue: UInt16) { self.rawValue = rawValue }

  /// The char-server is not told of a client that has gone while he had no map-server.
  package static let goneClientNotTold = DoorBugs(rawValue: 1 << 0)
  /// The client hears how the next map-server lets him in.
  package static let entryNotHidden = DoorBugs(rawValue: 1 << 2)
  /// The client is sent to another map-server itself.
  package static let crossingNotHidden = DoorBugs(rawValue: 1 << 3)
  /// What a map-server says counts, whoever owns its shard today.
  package static let nobodyFenced = DoorBugs(rawValue: 1 << 5)
  /// A map-server that has lost its shard hears nothing of its final saves.
  package static let staleFinalsUnanswered = DoorBugs(rawValue: 1 << 6)
  /// The char-server is not told of those whom nobody has any more.
  package static let lostStayOnline = DoorBugs(rawValue: 1 << 7)
  /// A player goes on before the map-server that he leaves has saved him.
  package static let finalSaveNotAwaited = DoorBugs(rawValue: 1 << 8)
  /// That the char-server has a save is told to the host that made it, not to the one that has it now.
  package static let takenToldToMaker = DoorBugs(rawValue: 1 << 9)
  /// A bridge that is cut off leaves to the network what it has said.
  package static let leftoversArrive = DoorBugs(rawValue: 1 << 10)
  /// A map-server gets a character before the bridge's replicas know of that.
  package static let entryNotCommitted: DoorBugs = DoorBugs(rawValue: 1 << 11)
  /// The bridge forgets where a player was, although the char-server may lack saves from there.
  package static let savesNotAwaited: DoorBugs = DoorBugs(rawValue: 1 << 12)
  /// A save counts as written although the database has rejected it.
  package static let rejectionIgnored: DoorBugs = DoorBugs(rawValue: 1 << 13)
  /// A session that has lost its client and its map-server ends at once, without its logout events.
  package static let logoutNotRun: DoorBugs = DoorBugs(rawValue: 1 << 14)
}
