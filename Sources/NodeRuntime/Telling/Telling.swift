package import Control
import EventLoop
import Glibc
import Gossip
import Logging
import MapShard
import NodeCore
import SecureChannel
import SystemPackage
package import Wire
import WorldData

/// The shell tells what happens: event log, followers, log, service manager, exit.
extension Shell {
  /// An event of the node: remembered, told, and acted upon where it concerns the process.
  func follow(_ event: NodeEvent) {
    // This comes with each batch of each shard, and concerns one service.
    if case .shard(.committed(let shard, let position)) = event {
      services?.committed(shard, through: position)
      return
    }
    remember(event)
    services?.follow(event)
    act(on: event)
    if options.runsOnce { leaveWhenUp() }
  }

  package func tell(_ announcement: Announcement) {
    output.events.append(
      announcement.name, health: announcement.health, subject: announcement.subject.map(hostName),
      text: announcement.text, code: announcement.code, at: Timestamp(nanoseconds: SystemClock.wall))
    output.control?.eventHappened()
    guard announcement.level >= output.log.logLevel else { return }
    var metadata: Logger.Metadata = ["event": "\(announcement.name.rawValue)"]
    if let subject = announcement.subject { metadata["peer"] = "\(subject)" }
    if let code = announcement.code { metadata["code"] = "\(code.rawValue)" }
    if let address = announcement.address, output.log.logLevel <= .debug { metadata["address"] = "\(address)" }
    output.log.log(level: announcement.level, "\(announcement.text)", metadata: metadata)
  }

  func announceStall(_ lateness: UInt64) {
    tell(
      Announcement(
        name: .nodeStalled, level: .warning, health: .degraded, subject: identity.host,
        text: "this process stood still for \(lateness / 1_000_000) ms"))
  }

  /// What screens and the doctor want to know later.
  private func remember(_ event: NodeEvent) {
    switch event {
    case .membership(.ownEndpoint(let endpoint)): addresses.sightings.observed(endpoint)
    case .channel(.sessionUp(_, let endpoint)):
      if endpoint.port != 0, !addresses.hellos.hasAsked(endpoint, at: loop.now.monotonic) {
        addresses.sightings.sessionsFromOutside &+= 1
      }
    case .log(.failed(let file, let code)):
      seen.store = Fault(.storeHasFailed, ["reason": "\(storeDisk.path)/\(file): \(Errno(rawValue: code))"])
    case .log(.mended): seen.store = nil
    case .membership(let event): joining.follow(event, own: identity.host)
    case .channel(.identityConflict(let host, _, _)): seen.keyIsCopied(of: host, at: loop.now.monotonic)
    default: break
    }
  }

  private func act(on event: NodeEvent) {
    switch event {
    case .membership(.identityConflict):
      end(.failed(Fault(.identityConflict, ["host": identity.name])))
    case .membership(.leaveFinished): leaveFinished()
    case .membership(.joined), .membership(.synchronized), .membership(.alive), .membership(.dead):
      statusChanged()
    default: break
    }
  }
}

/// How far this host has come into the mesh.
package struct JoinProgress {
  package private(set) var state = JoinState.joining
  /// Since when nothing but asking has happened, `Now.monotonic`.
  package var since: UInt64 = 0

  package mutating func started(withPeers: Bool) { state = withPeers ? .joining : .alone }

  package mutating func peersFound() {
    if state == .alone { state = .joining }
  }

  mutating func leaving() { state = .leaving }

  mutating func follow(_ event: MembershipEvent, own: HostID) {
    switch event {
    case .joined: if state == .joining || state == .alone { state = .synchronizing }
    case .synchronized: if state == .synchronizing || state == .joining { state = .member }
    // Somebody has joined through us.
    case .alive(let host, _): if state == .alone, host != own { state = .member }
    case .revoked(let host): if host == own { state = .revoked }
    default: break
    }
  }
}

/// Small facts that the doctor goes by, gathered as they pass.
package struct Sightings {
  /// Addresses that are remembered.
  static let limit = 8

  /// Sessions that peers opened to an address that we had not asked.
  package var sessionsFromOutside: UInt64 = 0
  /// Where peers see us, newest last.
  package private(set) var ownEndpoints: [Endpoint] = []

  mutating func observed(_ endpoint: Endpoint) {
    ownEndpoints.removeAll { $0 == endpoint }
    ownEndpoints.append(endpoint)
    if ownEndpoints.count > Sightings.limit { ownEndpoints.removeFirst() }
  }
}

/// Failures that `status` shows until they are over.
package struct SeenFaults {
  /// The last failed write of the host's own state; over when the file was written.
  package var state: Fault?
  /// The store of the shards cannot write; over when it has made up for that.
  package var store: Fault?
  /// The last failed write of a world, and its time; over when one succeeds, or none is tried any more.
  package var world: (fault: Fault, at: UInt64)?
  /// While the process can open no further file.
  package var descriptors: Fault?
  /// When the key of a host was last seen at two places, `Now.monotonic`.
  private var conflicts: [HostID: UInt64] = [:]
  /// While both processes live, the channel sees it again after seconds.
  private static let conflictMemory: UInt64 = 600_000_000_000
  /// Longer than the pause before a world's write is repeated.
  private static let worldMemory: UInt64 = Nanoseconds.seconds(60)

  package init() {}

  package mutating func keyIsCopied(of host: HostID, at monotonic: UInt64) { conflicts[host] = monotonic }

  /// Hosts whose key is used at two places; those of which nothing more was seen are forgotten.
  package mutating func copiedKeys(at monotonic: UInt64) -> [HostID] {
    conflicts = conflicts.filter { monotonic &- $0.value < SeenFaults.conflictMemory }
    return conflicts.keys.sorted()
  }

  package func lasting(at monotonic: UInt64) -> [Fault] {
    let world: Fault? = world.flatMap { monotonic &- $0.at < SeenFaults.worldMemory ? $0.fault : nil }
    return [descriptors, store, state, world].compactMap { $0 }
  }
}
