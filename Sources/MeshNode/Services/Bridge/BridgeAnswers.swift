import Configuration
import Control
import EventLoop
import NodeCore
import RathenaProtocol
import Wire
import WorldData

/// What the control socket answers about the bridge and about players.
extension Shell {
  func answer(_ request: BridgeRequest, for connection: ControlConnection) -> ControlAnswer {
    do throws(Fault) {
      switch request {
      case .status: return .line(bridgeReporter.status.line())
      case .frames: return .line(bridgeReporter.frames.line())
      case .queue: return .line(bridgeReporter.queue.line())
      case .players(let map, let account):
        let place = try map.map { map throws(Fault) in try self.place(map) }
        let guests = node.rathena.isActive ? [] : node.rathena.guests
        return .line(
          bridgeReporter.players(at: place, after: account, limit: BridgeRequest.playersLimit, guests: guests).line())
      case .player(let name):
        let reporter = bridgeReporter
        guard let reply = reporter.player(name, guests: node.rathena.guests) else {
          let whoKnows = node.rathena.isActive ? [] : [reporter.view.whoKnows]
          throw Fault(.playerUnknown, ["name": name.printable(limit: 32)], notes: whoKnows)
        }
        return .line(reply.line())
      case .drill(let shard): return try beginDrill(shard, for: connection)
      case .logs: return .line(gameLogsReply.line())
      case .calls: return .line(callsReply(bridgeReporter.view).line())
      case .drills: return .line(drillsReply.line())
      case .clients(let subject): return .line(try clientsReply(about: subject, bridgeReporter.view).line())
      case .blockClient(let subject, let seconds): return changeBlock(of: subject, seconds: seconds).0
      case .unblockClient(let subject): return changeBlock(of: subject, seconds: nil).0
      case .scheduleDrill(let minute): return try scheduleDrill(minute)
      case .close:
        guard rathena?.duties.bridge != nil else { throw Fault(.badRequest, ["reason": "this host is not a bridge"]) }
        handle(.rathena(.closeGame))
        return .line(bridgeReporter.status.line())
      }
    } catch {
      return .line(error.line())
    }
  }

  /// A shard may be called like one of its maps: then the map is meant.
  func place(_ name: String) throws(Fault) -> BridgeReporter.Place {
    guard let (world, names) = activeWorld() else { throw Fault(.noWorld) }
    let isMap = MapName(name).flatMap(world.index(of:)) != nil
    return BridgeReporter.Place(shard: try names.find(name).id, map: isMap ? name : nil)
  }

  var bridgeReporter: BridgeReporter {
    let shards = Dictionary(
      (activeWorld()?.world.shards ?? []).map {
        ($0.id, BridgeReporter.Shard(name: $0.name.text, maps: $0.maps.count))
      }
    ) { first, _ in first }
    let charServer = rathena?.charServer ?? settings.bridge.charServer
    var reporter = BridgeReporter(
      now: SystemClock.now, own: identity.host, sight: node.rathena.sight,
      notes: rathena?.notes ?? BridgeNotes(at: startedAt.wall), charServer: "\(charServer.host):\(charServer.port)",
      hosts: { self.hostName($0) },
      shards: { shards[$0] ?? BridgeReporter.Shard(name: $0.description, maps: 0) })
    reporter.processes = rathena?.supervisor?.reports ?? []
    return reporter
  }
}
