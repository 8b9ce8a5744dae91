import RathenaProtocol
import Wire

/// Empties the map-servers whose shards are to move.
///
/// Players leave once the next map-server is loaded, and the owner is told when the last player has left. A map-server with
/// the extension is stopped instead, with its players in it.
struct PlannedMoves {
  enum Order: Equatable {
    /// Doors take the players away as they stop fighting.
    case leave(Reign)
    /// The map-server stops, and admits nobody.
    case stop(Reign)
    /// The shard may move.
    case empty(Reign)
  }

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

  mutating func advance(_ multiplexer: Multiplexer, at time: UInt64) -> [Order] {
    var orders: [Order] = []
    for (shard, move) in moves.sorted(by: { $0.key < $1.key }) {
      // To an inactive bridge every map-server looks empty.
      if !multiplexer.isActive || multiplexer.owner(of: shard) != move.reign {
        moves[shard] = nil
      } else if multiplexer.hasExtension(shard), move.leavingSince == nil {
        advanceStop(move, multiplexer, &orders)
      } else {
        advanceLeaving(move, multiplexer, at: time, &orders)
      }
    }
    return orders
  }

  private mutating func advanceStop(_ move: Move, _ multiplexer: Multiplexer, _ orders: inout [Order]) {
    let shard = move.reign.shard
    if move.isEnding, multiplexer.isMapServerGone(shard) {
      moves[shard] = nil
      orders.append(.empty(move.reign))
    } else if !move.isEnding, multiplexer.standbys(of: shard).contains(move.next) {
      moves[shard]?.isEnding = true
      orders.append(.stop(move.reign))
    }
  }

  private mutating func advanceLeaving(
    _ move: Move, _ multiplexer: Multiplexer, at time: UInt64, _ orders: inout [Order]
  ) {
    let shard = move.reign.shard
    if move.leavingSince == nil, multiplexer.standbys(of: shard).contains(move.next) {
      moves[shard]?.leavingSince = time
      orders.append(.leave(move.reign))
    }
    guard let since = moves[shard]?.leavingSince else { return }
    if !multiplexer.presence.isAnybody(at: move.reign) {
      moves[shard] = nil
      orders.append(.empty(move.reign))
    } else if !move.isEnding, time &- since >= PlannedMoves.leavingTime || !multiplexer.hasClients(at: move.reign) {
      moves[shard]?.isEnding = true
      orders.append(.stop(move.reign))
    }
  }
}
