package import Control
import EventLoop
import MapShard
import NodeCore
import NodeRuntime
import RathenaMapHost
package import RathenaProtocol
import Wire

/// The map state for `mesh-ctl map`: live on the owner, and replayed from the local copy on a replica.
final class MapStateService: Service {
  unowned let shell: Shell
  private lazy var mapStateLane: Lane = loop.lane(atOnce: 1, waiting: ControlSocket.connectionLimit)

  init(_ shell: Shell) { self.shell = shell }

  func mapState(of shard: (id: ShardID, name: String), for connection: ControlConnection) throws(Fault) -> ControlAnswer
  {
    let isOwner = shell.shards.owns(shard.id)
    var reply = MapStateReply(shard: shard.name, source: isOwner ? .owner : .none)
    let records: @Sendable () -> [MapRecordChange]
    if isOwner {
      guard let sight = shell.roles.mapState(of: shard.id, now: loop.now) else { return .line(reply.line()) }
      records = { sight.records.sorted }
      (reply.isLogged, reply.lagSeconds) = (sight.isLogged, Double(sight.lag) / 1e9)
      reply.reports = sight.reports.map { MapStateReply.text($0, limit: 300) }
      reply.lastRestore = sight.lastRestore.map {
        MapStateReply.Restore(
          at: Timestamp(nanoseconds: $0.time), applied: $0.applied, dropped: $0.dropped,
          seconds: Double($0.microseconds) / 1e6, reduction: $0.reduction?.words)
      }
    } else {
      // A former replica keeps an outdated copy.
      guard shell.keepsCopy(of: shard.id), let values = shell.gameValues(of: shard.id) else {
        return .line(reply.line())
      }
      reply.source = .replica
      records = {
        var journal = MapJournal()
        _ = journal.recover(from: values.entries(prefix: JournalEntry.prefix))
        return journal.all()
      }
    }
    let summarise: @Sendable () -> MapStateReply = { [reply] in
      var reply = reply
      reply.summarise(records())
      return reply
    }
    let hasBegun = mapStateLane.run(summarise) { if let line = $0?.line(), connection.isOpen { connection.send(line) } }
    guard hasBegun else {
      throw Fault(.shardBusy, ["shard": shard.name, "why": "too many requests wait on this host"])
    }
    return .later
  }
}

extension MapStateReply {
  fileprivate static func text(_ bytes: [UInt8], limit: Int) -> String {
    String(decoding: bytes, as: UTF8.self).printable(limit: limit)
  }

  /// Fills in counts, size and bosses.
  package mutating func summarise(_ records: [MapRecordChange]) {
    bytes = records.reduce(0) { $0 + $1.size }
    let byType = records.reduce(into: [UInt8: Int]()) { $0[$1.key.rawType, default: 0] += 1 }
    counts = byType.sorted { $0.key < $1.key }.map {
      Count(type: MapRecordType(rawValue: $0)?.name ?? "type_\($0)", records: $1)
    }
    bosses = records.lazy.filter { $0.key.type == .boss }.prefix(MapStateReply.bossLimit).compactMap { record in
      guard let boss = (record.value ?? []).withUnsafeBytes({ try? BossRecord($0) }) else { return nil }
      return Boss(
        map: MapStateReply.text(record.key.map, limit: 40), name: MapStateReply.text(boss.name, limit: 40),
        respawnAt: boss.respawnTime.map { Timestamp(seconds: $0 / 1_000) }, hp: boss.hp, maximumHp: boss.maximumHP,
        x: Int(clamping: boss.x), y: Int(clamping: boss.y))
    }
  }
}

extension MapRecordType {
  fileprivate var name: String {
    switch self {
    case .boss: "boss"
    case .monster: "monster"
    case .groundItem: "ground_item"
    case .variable: "variable"
    case .npc: "npc"
    case .map: "map"
    case .market: "market"
    case .world: "world"
    case .instance: "instance"
    case .shop: "shop"
    case .player: "player"
    case .waitingScript: "waiting_script"
    case .boundItem: "bound_item"
    }
  }
}
