import Control
import EventLoop
import MapShard
import NodeCore
import RathenaBridge
import Wire
import WorldData

/// Carries log forwarding over the links between hosts and the bridge.
extension Shell: LogForwardingNode {
  private static let logTopic: UInt8 = 1

  func sendLogUpload(_ bytes: [UInt8]) -> Bool {
    guard node.canSendRequest(now: loop.now) else { return false }
    gather(.rathena(.request(topic: Shell.logTopic, bytes)))
    return true
  }

  func sendLogReceipt(_ bytes: [UInt8], to host: HostID) {
    gather(.rathena(.reply(topic: Shell.logTopic, to: host, bytes)))
  }

  func followGameLogs(_ event: RathenaEvent) {
    if case .bridge(.request(Shell.logTopic, let host, let bytes)) = event {
      gameLogs?.receivedUpload(bytes, from: host)
    }
    if case .reply(Shell.logTopic, let bytes) = event { gameLogs?.receivedReceipt(bytes) }
  }

  var gameLogsReply: GameLogsReply {
    var owners: [HostID] = []
    if node.rathena.isActive, let (world, names) = activeWorld() {
      owners = world.shards.compactMap { shardReport($0, names, wanted: 0).owner.flatMap { HostID($0.id) } }
    }
    return gameLogs?.reply(owners: owners)
      ?? GameLogsReply(at: Timestamp(nanoseconds: loop.now.wall), hosts: [], refusedUploads: 0)
  }
}
