import Gossip
import MapShard
import RathenaProtocol
import SecureChannel
package import Wire

/// The steward closes the doors of the hosts that it drains, and learns how many players are left at them.
extension Node {
  /// Whether the steward cannot tell yet how many players are left at the door of a host that it drains.
  package func awaitsClearance(ofDoor host: HostID) -> Bool {
    drainedDoors.contains(host) && stewardship.doors.clearance(of: host) == nil
  }

  /// At the steward, every second and after each order.
  mutating func orderDoorsClosed(now: Now, into effects: inout NodeEffects) {
    let linked = drainedDoors.filter(linkQueues.isLinked)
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

  /// The living doors of other hosts that this one drains as the steward.
  private var drainedDoors: [HostID] {
    guard !stewardship.orders.drained.isEmpty, stewardship.stewardHost(seenBy: membership.host) == membership.host
    else { return [] }
    return stewardship.orders.drained.sorted().filter { host in
      host != membership.host && hosts?.certified(host)?.roles.contains(.door) == true
        && membership.status(of: host) == .alive
    }
  }
}
