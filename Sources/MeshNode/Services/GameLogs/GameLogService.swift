import Control
import EventLoop
import GameLogs
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire
import WorldData

/// Carries log forwarding over the links between hosts and the bridge.
final class GameLogService: Service {
  private static let topics: [Topic] = [.logRows, .standbyLogRows]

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
    case .rathena(.bridge(.request(let topic, let host, let bytes))) where GameLogService.topics.contains(topic):
      forwarding?.receivedUpload(bytes, from: host, asStandby: topic != .logRows)
    case .rathena(.reply(let topic, let bytes)) where GameLogService.topics.contains(topic):
      forwarding?.receivedReceipt(bytes, fromStandby: topic != .logRows)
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
  var servingBridge: HostID? { shell.roles.bridge }

  func isRetired(_ bridge: HostID) -> Bool {
    identity.roster.isRevoked(bridge) || identity.roster.certificate(of: bridge)?.roles.contains(.bridge) == false
  }

  func sendLogUpload(_ bytes: [UInt8], to bridge: HostID) -> Bool {
    guard bridge == servingBridge, shell.canSendRequest else { return false }
    gather(.rathena(.toBridge(bridge, topic: .logRows, bytes)))
    return true
  }

  func sendLogUpload(_ bytes: [UInt8], toStandby bridge: HostID) {
    gather(.rathena(.toBridge(bridge, topic: .standbyLogRows, bytes)))
  }

  func sendLogReceipt(_ bytes: [UInt8], for delivery: LogDelivery) {
    let topic: Topic = delivery.isForStandby ? .standbyLogRows : .logRows
    gather(.rathena(.reply(topic: topic, to: delivery.host, bytes)))
  }
}
