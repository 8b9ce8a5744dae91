import Configuration
package import Control
import EventLoop
import Gossip
package import NodeCore
package import NodeRuntime
import Wire
import WorldData

/// One feature of the node. A service keeps its state private, and knows only the services that `Services` hands to it.
package protocol Service: AnyObject {
  /// `any ServiceShell` if the simulator can run the service, and otherwise `Shell`.
  associatedtype ShellType

  var shell: ShellType { get }
  /// The same as `shell`. Services get it from the extensions below.
  var serviceShell: any ServiceShell { get }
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
  func settingsChanged()
  /// The operator has asked for the host's own files to be read again.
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
  func settingsChanged() {}
  func reloaded() {}
  func homeRoleChanged(from before: HomeRole) {}
  func stop() {}
}

/// What almost every service needs from the shell.
extension Service {
  var identity: NodeIdentity { serviceShell.identity }
  var settings: Settings { serviceShell.settings }

  func tell(_ announcement: Announcement) { serviceShell.tell(announcement) }
  func gather(_ input: NodeInput) { serviceShell.gather(input) }
  func name(of host: HostID) -> String { serviceShell.name(of: host) }
  func hostName(_ host: HostID) -> HostName { serviceShell.hostName(host) }
  func memberState(of host: HostID) -> MemberState { serviceShell.memberState(of: host) }
}

/// For services that the simulator can run.
extension Service where ShellType == any ServiceShell {
  var serviceShell: any ServiceShell { shell }
  var loop: any ServiceLoop { shell.loop }
  var memberViews: [any MemberStatus] { shell.memberViews }
}

/// For services that need a real machine.
extension Service where ShellType == Shell {
  var serviceShell: any ServiceShell { shell }
  var loop: Loop { shell.loop }
  var memberViews: [MemberView] { shell.memberViews }

  func command(_ command: NodeCommand) { shell.command(command) }
  func name(of shard: ShardID) -> String { shell.name(of: shard) }
  func activeWorld() -> (world: World, names: ShardNames)? { shell.activeWorld() }

  /// A shard may be called like one of its maps: then the map is meant.
  func place(_ name: String) throws(Fault) -> BridgeReporter.Place {
    guard let (world, names) = activeWorld() else { throw Fault(.noWorld) }
    let isMap = MapName(name).flatMap(world.index(of:)) != nil
    return BridgeReporter.Place(shard: try names.find(name).id, map: isMap ? name : nil)
  }
}
