import RathenaProtocol
import Wire

/// Empties the map-servers whose shards are to move.
///
/// Players leave once the next map-server is loaded, and the owner is told when the last player has left. A map-server with
/// the extension is stopped instead, with its players in it.
struct PlannedMoves {
  private struct Move {
    let reign: Reign
    let next: HostID
    /// When the doors were told.
    var leavingSince: UInt64?
    var isEnding: Bool = false
  }

  /// A fighting player leaves after 10 s of quiet, or 30 s at most. After that the map-server is emptied by force, or a town
  /// with arrivals and unattended shops would never be empty.
  private static let leavingTime: UInt64 = Nanoseconds.seconds(31)

  private var moves: [ShardID: Move] = [:]

  var isEmpty: Bool { moves.isEmpty }
  var shards: Set<ShardID> { Set(moves.keys) }

  func target(of shard: ShardID) -> HostID? { moves[shard]?.next }

  /// A move to the owner cancels the move.
  mutating func plan(_ reign: Reign, to next: HostID) {
    moves[reign.shard] = next == reign.host ? nil : Move(reign: reign, next: next)
  }

  /// The caller runs the returned inputs.
  mutating func advance(
    _ multiplexer: Multiplexer, _ doors: BridgeDoors, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> [MultiplexerInput] {
    var inputs: [MultiplexerInput] = []
    for (shard, var move) in moves.sorted(by: { $0.key < $1.key }) {
      let (reign, time) = (move.reign, mesh.now.monotonic)
      moves[shard] = nil
      // To an inactive bridge every map-server looks empty.
      guard multiplexer.isActive, multiplexer.owner(of: shard) == reign else { continue }
      let isNextLoaded: Bool = multiplexer.standbys(of: shard).contains(move.next)
      if !multiplexer.hasExtension(shard), move.leavingSince == nil, isNextLoaded {
        move.leavingSince = time
        // Doors take the players away as they stop fighting.
        doors.tell(.leave(reign, atOnce: false), &effects)
      }
      var (isEmpty, mayStop): (Bool, Bool) = (false, false)
      if let since = move.leavingSince {
        isEmpty = !multiplexer.presence.isAnybody(at: reign)
        mayStop = time &- since >= PlannedMoves.leavingTime || !multiplexer.hasClients(at: reign)
      } else if multiplexer.hasExtension(shard) {
        (isEmpty, mayStop) = (move.isEnding && multiplexer.isMapServerGone(shard), isNextLoaded)
      }
      if isEmpty {
        effects.send(.empty(shard, reign.epoch), to: reign.host)
        // An older host admits players during the move, and they could not be saved after it.
        if mesh.host(reign.host).revision < .version030, !multiplexer.isMapServerGone(shard) {
          inputs.append(.ending(reign))
        }
        continue
      }
      if mayStop, !move.isEnding {
        move.isEnding = true
        effects.send(.stop(shard, reign.epoch), to: reign.host)
        inputs.append(PlannedMoves.evacuate(reign, multiplexer, doors, &effects))
      }
      moves[shard] = move
    }
    return inputs
  }

  /// Admits no more players. Without the extension, the remaining players leave at once.
  static func evacuate(
    _ reign: Reign, _ multiplexer: Multiplexer, _ doors: BridgeDoors, _ effects: inout RathenaEffects
  )
    -> MultiplexerInput
  {
    if !multiplexer.hasExtension(reign.shard) { doors.tell(.leave(reign, atOnce: true), &effects) }
    return .ending(reign)
  }
}
