package import Configuration
package import Control
package import Gossip
package import NodeCore
package import NodeRuntime
package import Wire
package import WorldData

/// What a service may need from its node if the simulator is to run it. On a real machine this is `Shell`.
package protocol ServiceShell: AnyObject {
  associatedtype Scheduler: ServiceLoop
  associatedtype KnownMember: MemberStatus

  var loop: Scheduler { get }
  var identity: NodeIdentity { get }
  var settings: Settings { get }
  /// The node is leaving the mesh, or closing.
  var isEnding: Bool { get }
  /// Its links are closed.
  var isClosing: Bool { get }
  /// The host has at least one of rAthena's roles.
  var hasGame: Bool { get }
  var isActiveBridge: Bool { get }
  /// The serving bridge, as far as this host knows.
  var bridgeHost: HostID? { get }
  /// The link to that bridge has room.
  var canSendRequest: Bool { get }
  var linkedHosts: [HostID] { get }
  var memberViews: [KnownMember] { get }
  var worldStore: WorldStore { get }
  /// The newest version that a peer claims to have.
  var newestOfferedWorld: UInt64? { get }
  /// The joins whose records a map-server of this host is waiting for.
  var awaitedJoinCount: Int { get }
  /// A War of Emperium is on. Only the serving bridge knows.
  var isAtWar: Bool { get }
  #if MESH_PLANTED_BUGS
    var planted: ServiceBugs { get }
  #endif

  func gather(_ input: NodeInput)
  func tell(_ announcement: Announcement)
  func name(of host: HostID) -> String
  func hostName(_ host: HostID) -> HostName
  func memberState(of host: HostID) -> MemberState
  /// Replaces the shared values of `settings`.
  func share(_ values: [String: String]) throws(Fault) -> ReloadReply
  /// Calls back when the write has ended. The node repeats one that has failed, and warns.
  func store(book: [UInt8], then done: @escaping () -> Void)
}

/// A service's clock, and its way to do blocking work.
package protocol ServiceLoop: AnyObject {
  associatedtype Worker: WorkLane

  var now: Now { get }
  func lane(atOnce: Int, waiting: Int) -> Worker
}

/// See `MemberView`.
package protocol MemberStatus {
  var host: HostID { get }
  var status: Status { get }
}

/// See `Lane`.
package protocol WorkLane: AnyObject {
  var running: Int { get }
  @discardableResult
  func run<Value: Sendable>(_ body: @escaping @Sendable () -> Value, then done: @escaping (Value?) -> Void) -> Bool
}
