import Gossip
import RathenaProtocol
package import Wire

/// Carries a drain that was ordered at the steward to the host's door, and the door's progress back. The host then closes
/// its door as if it had been drained there, whichever host is the serving bridge.
struct DoorDrains {
  /// The steward repeats its order every second. Without a repetition, the door opens again.
  private static let orderLife: UInt64 = Nanoseconds.seconds(3)

  private var orderedUntil: UInt64 = 0
  /// At the steward.
  private var clearances: [HostID: DoorClearance] = [:]

  func isOrdered(now: Now) -> Bool { now.monotonic < orderedUntil }

  func clearance(of host: HostID) -> DoorClearance? { clearances[host] }

  fileprivate mutating func noteOrder(now: Now) { orderedUntil = now.monotonic &+ DoorDrains.orderLife }

  fileprivate mutating func note(_ clearance: DoorClearance, of host: HostID) { clearances[host] = clearance }

  fileprivate mutating func keep(only hosts: [HostID]) { clearances = clearances.filter { hosts.contains($0.key) } }
}

extension Node {
  /// Whether the steward cannot tell yet how many players are left at the door of a host that it drains.
  package func awaitsClearance(ofDoor host: HostID) -> Bool {
    drainedDoors.contains(host) && stewardship.doors.clearance(of: host) == nil
  }

  /// At the steward, every second and after each order.
  mutating func orderDoorsClosed(now: Now, into effects: inout NodeEffects) {
    let linked = drainedDoors.filter { linkQueues.revision(of: $0) != nil }
    stewardship.doors.keep(only: linked)
    for host in linked { send(.closeDoor, to: host, now: now, into: &effects) }
  }

  mutating func closeDoor(orderedBy host: HostID, now: Now, into effects: inout NodeEffects) {
    guard host == stewardship.stewardHost(seenBy: membership.host) else {
      stewardship.counters.notFromSteward &+= 1
      return
    }
    stewardship.doors.noteOrder(now: now)
    guard let clearance = clearance(ofDoor: membership.host, now: now) else { return }
    send(.clearance(clearance), to: host, now: now, into: &effects)
  }

  mutating func note(_ clearance: DoorClearance, ofDoor host: HostID) {
    if drainedDoors.contains(host) { stewardship.doors.note(clearance, of: host) }
  }

  /// The living doors that this host drains as the steward, except those known to be too old for the order.
  private var drainedDoors: [HostID] {
    guard !stewardship.orders.drained.isEmpty, stewardship.stewardHost(seenBy: membership.host) == membership.host
    else { return [] }
    return stewardship.orders.drained.sorted().filter { host in
      hosts?.certified(host)?.roles.contains(.door) == true && membership.status(of: host) == .alive
        && linkQueues.revision(of: host) ?? .current >= .drains
    }
  }
}
