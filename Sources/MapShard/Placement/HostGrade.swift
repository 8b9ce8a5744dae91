/// A host's rating as placement sees it. Each grade below the first takes a quarter off the host's share of the load.
package enum HostGrade: UInt8, Hashable, Sendable {
  case good, fair, poor, bad

  /// - Parameter score: 0 to 100.
  package init(score: Int) { self = score >= 80 ? .good : score >= 60 ? .fair : score >= 40 ? .poor : .bad }
}

extension PlacementHost {
  /// The part of its weight by which the host shares the load, 1 to 8.
  var eighths: UInt64 { max(1, doorDistance.eighths * UInt64(4 - grade.rawValue) / 4) }
}
