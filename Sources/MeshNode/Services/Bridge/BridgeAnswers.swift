import Configuration
import Control
import EventLoop
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire
import WorldData

/// What the control socket answers about the bridge and about players.
final class BridgeService: Service {
  unowned let shell: Shell
  private let mapServers: MapServerService
  /// At a bridge only.
  private let refusedSaves: RefusedSaves?

  init(_ shell: Shell, mapServers: MapServerService) {
    self.shell = shell
    self.mapServers = mapServers
    let isBridge = shell.rathena?.duties.bridge != nil
    refusedSaves =
      isBridge ? RefusedSaves(shell.loop.lane(atOnce: 1, waiting: 1), folder: shell.settings.node.dataDirectory) : nil
  }

  func start() {
    refusedSaves?.failed = { [unowned self] fault in
      tell(
        Announcement(
          name: .bridgeLimit, level: .error, health: .degraded, subject: identity.host,
          text: "refused saves are not journaled: \(fault.sentence)", code: .stateNotWritten))
    }
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(let event) = event else { return }
    shell.rathena?.notes.follow(event, at: SystemClock.wall)
    if case .bridge(.refusedSave(let save)) = event {
      refusedSaves?.keep(save, shard: name(of: save.reign.shard), host: hostName(save.reign.host))
    }
    if case .bridge(.requestSucceeded(let request)) = event { refusedSaves?.withdraw(request) }
  }

  /// The serving bridge's other troubles are part of `GameHealth`, and a standby home's are part of `HomeStatus`.
  var warnings: [Warning] {
    let roles = shell.roles
    if roles.isActive, let refusals = roles.multiplexer?.repeatedRefusals(at: loop.now.monotonic) {
      let claimed: Warning? = roles.multiplexer?.claimedAccount(at: loop.now.monotonic).map {
        Warning(.accountInOtherGame, ["account": "\($0.account)", "game": $0.game.printable(limit: 32)])
      }
      // A lost character has many kinds of frames.
      return refusals.suffix(4).map { bridgeReporter.warning($0) } + [claimed].compactMap { $0 }
    }
    guard shell.rathena?.homeRole == nil else { return [] }
    guard roles.bridge != nil, roles.multiplexer?.isLinked == false else { return [] }
    return [Warning(.bridgeTroubled, ["verdict": bridgeReporter.status.verdict.sentence])]
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch request {
    case is BridgeStatusRequest: return .line(bridgeReporter.status.line())
    case is BridgeFramesRequest: return .line(bridgeReporter.frames.line())
    case is BridgeQueueRequest: return .line(bridgeReporter.queue.line())
    case let request as PlayersRequest:
      let place = try request.map.map { map throws(Fault) in try self.place(map) }
      let guests = shell.isActiveBridge ? [] : shell.roles.guests
      return .line(
        bridgeReporter.players(at: place, after: request.after, limit: PlayersRequest.pageLimit, guests: guests).line())
    case let request as PlayerRequest:
      let reporter = bridgeReporter
      guard let reply = reporter.player(request.name, guests: shell.roles.guests) else {
        let whoKnows = shell.isActiveBridge ? [] : [reporter.view.whoKnows]
        throw Fault(.playerUnknown, ["name": request.name.printable(limit: 32)], notes: whoKnows)
      }
      return .line(reply.line())
    case is CloseGameRequest:
      guard shell.rathena?.duties.bridge != nil else {
        throw Fault(.badRequest, ["reason": "this host is not a bridge"])
      }
      shell.handle(.rathena(.closeGame))
      return .line(bridgeReporter.status.line())
    default: return nil
    }
  }

  var bridgeReporter: BridgeReporter {
    let shards = Dictionary(
      (activeWorld()?.world.shards ?? []).map {
        ($0.id, BridgeReporter.Shard(name: $0.name.text, maps: $0.maps.count))
      }
    ) { first, _ in first }
    let charServer = shell.rathena?.charServer ?? settings.bridge.charServer
    var reporter = BridgeReporter(
      now: SystemClock.now, own: identity.host, sight: shell.roles.sight,
      notes: shell.rathena?.notes ?? BridgeNotes(at: shell.life.startedAt.wall),
      charServer: "\(charServer.host):\(charServer.port)",
      hosts: { self.hostName($0) },
      shards: { shards[$0] ?? BridgeReporter.Shard(name: $0.description, maps: 0) })
    reporter.expectsCharServer = shell.rathena?.homeRole != .replica
    reporter.processes = mapServers.reports
    return reporter
  }
}
