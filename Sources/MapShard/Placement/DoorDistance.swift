/// How far a host is from the nearest door. Its players pay that round trip on every action, so each step lowers the
/// host's share of the load by an eighth.
package struct DoorDistance: Hashable, Sendable {
  /// A door, a host beside one, or a host whose distance is unknown.
  package static let none: DoorDistance = DoorDistance(steps: 0)
  private static let stepMilliseconds: Int = 15
  private static let stepLimit: Int = 7

  package let steps: Int

  package init(steps: Int) { self.steps = min(max(steps, 0), DoorDistance.stepLimit) }

  package init(milliseconds: Int) { self.init(steps: milliseconds / DoorDistance.stepMilliseconds) }

  /// Of its weight, 1 to 8.
  var eighths: UInt64 { UInt64(DoorDistance.stepLimit + 1 - steps) }
}
