import RathenaProtocol
import Wire

/// Stops a shard's map-server once the next one is loaded, and then tells the owner that the shard may move.
struct PlannedMoves {
  private struct Move {
    let reign: Reign
    let next: HostID
    var isEnding: Bool = false
  }

  private var moves: [ShardID: Move] = [:]

  var isEmpty: Bool { moves.isEmpty }
  var shards: Set<ShardID> { Set(moves.keys) }

  func target(of shard: ShardID) -> HostID? { moves[shard]?.next }

  /// A move to the owner cancels the move.
  mutating func plan(_ reign: Reign, to next: HostID) {
    moves[reign.shard] = next == reign.host ? nil : Move(reign: reign, next: next)
  }

  /// The caller runs the returned inputs.
  mutating func advance(_ multiplexer: Multiplexer, _ effects: inout RathenaEffects) -> [MultiplexerInput] {
    var inputs: [MultiplexerInput] = []
    for (shard, move) in moves.sorted(by: { $0.key < $1.key }) {
      let reign: Reign = move.reign
      if !multiplexer.isActive || multiplexer.owner(of: shard) != reign {
        moves[shard] = nil
      } else if move.isEnding, multiplexer.isMapServerGone(shard) {
        moves[shard] = nil
        effects.send(.empty(shard, reign.epoch), to: reign.host)
      } else if !move.isEnding, multiplexer.standbys(of: shard).contains(move.next) {
        moves[shard]?.isEnding = true
        effects.send(.stop(shard, reign.epoch), to: reign.host)
        inputs.append(.ending(reign))
      }
    }
    return inputs
  }
}
