import Configuration
import Control
import EventLoop
import Gossip
import NodeCore
import NodeRuntime
import Wire
import WorldData

/// One feature of the node. A service keeps its state private, and knows only the services that `Services` hands to it.
protocol Service: AnyObject {
  var shell: Shell { get }
  /// Before the first event.
  func start()
  /// Once a second. The first count is 1.
  func tick(_ count: UInt64)
  func follow(_ event: NodeEvent)
  /// `nil` for a request that belongs to another service.
  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer?
  /// In place of `answer`, for a change of which the audit log should say more than whether it was done.
  func change(
    _ request: any ServiceRequest, for connection: ControlConnection, audit: @escaping (Change) -> Void
  ) throws(Fault) -> ControlAnswer?
  /// For `status`.
  var warnings: [Warning] { get }
  /// After `shell.settings` has changed.
  func reloaded()
  /// After `RathenaHost.homeRole` has changed.
  func homeRoleChanged(from before: HomeRole)
  /// The node is closing.
  func stop()
}

extension Service {
  func start() {}
  func tick(_ count: UInt64) {}
  func follow(_ event: NodeEvent) {}
  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? { nil }
  func change(
    _ request: any ServiceRequest, for connection: ControlConnection, audit: @escaping (Change) -> Void
  ) throws(Fault) -> ControlAnswer? { nil }
  var warnings: [Warning] { [] }
  func reloaded() {}
  func homeRoleChanged(from before: HomeRole) {}
  func stop() {}
}

/// What almost every service needs from the shell.
extension Service {
  var loop: Loop { shell.loop }
  var identity: NodeIdentity { shell.identity }
  var settings: Settings { shell.settings }
  var memberViews: [MemberView] { shell.memberViews }

  func tell(_ announcement: Announcement) { shell.tell(announcement) }
  func command(_ command: NodeCommand) { shell.command(command) }
  func gather(_ input: NodeInput) { shell.gather(input) }
  func name(of host: HostID) -> String { shell.name(of: host) }
  func name(of shard: ShardID) -> String { shell.name(of: shard) }
  func hostName(_ host: HostID) -> HostName { shell.hostName(host) }
  func memberState(of host: HostID) -> MemberState { shell.memberState(of: host) }
  func activeWorld() -> (world: World, names: ShardNames)? { shell.activeWorld() }

  /// A shard may be called like one of its maps: then the map is meant.
  func place(_ name: String) throws(Fault) -> BridgeReporter.Place {
    guard let (world, names) = activeWorld() else { throw Fault(.noWorld) }
    let isMap = MapName(name).flatMap(world.index(of:)) != nil
    return BridgeReporter.Place(shard: try names.find(name).id, map: isMap ? name : nil)
  }
}
