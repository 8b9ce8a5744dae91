import RathenaProtocol
import Wire

/// The first minute of a mesh after plain rAthena has run, or after a restore or rollback. The bridge discards what
/// the mesh remembers, and hears no other host's map-server until its own host has served every shard.
struct FreshStart {
  /// rAthena takes 5 s to reopen the shops of its tables, and until then they are in neither a table nor a record.
  static let settlingTime: UInt64 = Nanoseconds.seconds(10)
  /// More than scripts create in a second, and fewer than a starting map-server offers at once.
  private static let newVariablesInPlay: Int = 1_000

  var shards: [ShardID] = []
  /// From a backup. It takes the place of what is erased.
  private var beginning: SavedGame?
  private var servedSince: UInt64?
  /// A second ago.
  private var variableCount: Int = 0
  /// Hosts that must repeat what was ignored.
  private(set) var ignored: Set<HostID> = []

  init(from game: SavedGame) { beginning = game }

  /// The state to begin with, the first time that this bridge serves. Nil afterwards.
  mutating func takeBeginning() -> SavedGame? { beginning.take() }

  /// Whether a message of another host is ignored. Frames need no rule, because their stream is never opened.
  mutating func ignores(_ message: CharLinkMessage.FromHost, from host: HostID, _ effects: inout RathenaEffects) -> Bool
  {
    // A map-server that has kept running would never give up its shard.
    if case .open(_, let shard, let epoch, _) = message, epoch != .none { effects.send(.stop(shard, epoch), to: host) }
    switch message {
    case .open, .left, .caughtUp:
      ignored.insert(host)
      return true
    default: return false
    }
  }

  /// Once a second: asks other hosts for their shards. Returns true when the start is over.
  mutating func advance(_ multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects) -> Bool {
    for case let owner? in shards.map(multiplexer.owner(of:)) where owner.host != mesh.ownHost {
      effects.send(.successor(owner.shard, owner.epoch, mesh.ownHost), to: owner.host)
    }
    let areServed = !shards.isEmpty && shards.allSatisfy { multiplexer.server(of: $0) != nil }
    // Another host must not fill the gaps of a large `mapreg` table from its outdated copy.
    let count: Int = multiplexer.scene.relay.variables.shelf.count
    let isReadingTable: Bool = count - variableCount > FreshStart.newVariablesInPlay
    variableCount = count
    servedSince = areServed && !isReadingTable ? servedSince ?? mesh.now.monotonic : nil
    return servedSince.map { mesh.now.monotonic &- $0 >= FreshStart.settlingTime } ?? false
  }
}
