import NodeCore
import RathenaBridge
import RathenaProtocol
import StandIn
import Wire

/// The checks of a game in which players only move value around, so that the totals never change.
struct Economy {
  static let startingZeny: UInt32 = 200
  static let startingItems: UInt16 = 15

  /// As the map-servers have reported them.
  var deeds: Int = 0
  /// Why map state may have been given up, if it may.
  var excuse: String?

  static func words(_ maps: [LinkMapName], _ chance: inout Chance) -> String {
    switch chance.below(12) {
    case 0: "@warp \(maps[chance.below(maps.count)]) \(10 + chance.below(100)) \(10 + chance.below(100))"
    case 1, 2, 3: "@drop"
    case 4, 5, 6: "@pick"
    case 7: "@boss"
    default: "@trade"
    }
  }
}

extension Simulation {
  /// Looks once a second.
  func run(until end: UInt64, orUntil isDone: () -> Bool) {
    repeat { run(until: min(end, time + Nanoseconds.seconds(1))) } while time < end && violation == nil && !isDone()
  }

  /// Every shard is served, nobody plays, and no save is under way.
  func isAtRest(_ game: Game) -> Bool {
    let servers = whole?.shards.indices.map { mapServer(playing: $0)?.part as? StockMapServer } ?? []
    let nodes = running.compactMap { machines[$0].process?.node.rathena }
    return servers.allSatisfy { $0?.isOnline == true && $0?.playing.isEmpty == true }
      && nodes.allSatisfy { $0.sight.saves.isEmpty && $0.guests.isEmpty && $0.multiplexer?.presence.count ?? 0 == 0 }
  }

  /// When all players have left: counts what the char-server and the serving map-servers have.
  func expectTotalsKept(_ game: Game) {
    guard violation == nil, let whole, let server = game.charServer?.part as? StockCharServer else { return }
    let grounds = whole.shards.indices.compactMap { (mapServer(playing: $0)?.part as? StockMapServer)?.field }
      .flatMap(\.maps.values)
    let characters = server.characters.values
    let kills = grounds.reduce(0) { $0 + Int($1.kills) }
    let zeny =
      characters.reduce(0) { $0 + Int($1.zeny) } - characters.count * Int(Economy.startingZeny)
      - kills * Int(FakeField.bounty)
    let items =
      characters.reduce(0) { $0 + Int($1.items) } + grounds.reduce(0) { $0 + Int($1.items) }
      - characters.count * Int(Economy.startingItems) - kills
    let deeds = grounds.reduce(0) { $0 + Int($1.deeds) }
    let summary =
      "\(zeny) zeny and \(items) items more than there should be, after \(deeds) of \(game.economy.deeds) deeds"
    if zeny > 0 || items > 0 {
      fail(.nothingDuplicated, summary)
    } else if game.economy.excuse == nil, zeny < 0 || items < 0 {
      fail(.batchesWhole, summary)
    } else if game.economy.excuse == nil, game.ledger.isLossyUntil == 0, deeds != game.economy.deeds {
      fail(.savesKept, summary)
    }
  }
}
