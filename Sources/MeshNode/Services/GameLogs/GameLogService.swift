import Control
import EventLoop
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import Wire
import WorldData

/// Carries log forwarding over the links between hosts and the bridge.
final class GameLogService: Service {
  private static let topic: UInt8 = 1

  unowned let shell: Shell
  private let placement: PlacementService
  /// `nil` on a host that has nothing to do with rAthena.
  private var forwarding: LogForwarding?

  init(_ shell: Shell, placement: PlacementService) {
    self.shell = shell
    self.placement = placement
  }

  func start() {
    guard let duties = shell.rathena?.duties else { return }
    forwarding = LogForwarding(
      loop, settings, own: identity.host, runsMapServers: duties.runsMapServers, isBridge: duties.bridge != nil,
      node: self)
  }

  func tick(_ count: UInt64) { forwarding?.tick(hasWorld: activeWorld() != nil) }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.bridge(.request(GameLogService.topic, let host, let bytes))):
      forwarding?.receivedUpload(bytes, from: host)
    case .rathena(.reply(GameLogService.topic, let bytes)): forwarding?.receivedReceipt(bytes)
    default: break
    }
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard request is GameLogsRequest else { return nil }
    var owners: [HostID] = []
    if shell.isActiveBridge, let (world, _) = activeWorld() {
      owners = world.shards.compactMap { placement.sight(of: $0.id).entry.owner }
    }
    let reply =
      forwarding?.reply(owners: owners)
      ?? GameLogsReply(at: Timestamp(nanoseconds: loop.now.wall), hosts: [], refusedUploads: 0)
    return .line(reply.line())
  }

  func stop() { forwarding?.stop() }
}

extension GameLogService: LogForwardingNode {
  func sendLogUpload(_ bytes: [UInt8]) -> Bool {
    guard shell.canSendRequest else { return false }
    gather(.rathena(.request(topic: GameLogService.topic, bytes)))
    return true
  }

  var bridgeTakesLogFiles: Bool {
    guard let bridge = shell.roles.bridge else { return false }
    return bridge == identity.host || shell.signer.release(of: bridge)?.level ?? .oldest >= .logFiles
  }

  func sendLogReceipt(_ bytes: [UInt8], to host: HostID) {
    gather(.rathena(.reply(topic: GameLogService.topic, to: host, bytes)))
  }
}
