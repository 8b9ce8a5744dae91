import RathenaProtocol
import Wire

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

  mutating func noteOrder(now: Now) { orderedUntil = now.monotonic &+ DoorDrains.orderLife }

  mutating func note(_ clearance: DoorClearance, of host: HostID) { clearances[host] = clearance }

  mutating func keep(only hosts: [HostID]) { clearances = clearances.filter { hosts.contains($0.key) } }
}
