/// Which hosts may run a shard's map-server, given its SQL.
package enum DatabaseNeed: Hashable, Sendable {
  case unused
  /// The operator has approved all its call sites: any host.
  case approved
  /// Only hosts of class 0.
  case restricted

  package func admits(trustClass: UInt8) -> Bool { self != .restricted || trustClass == 0 }
  func admits(_ host: PlacementHost) -> Bool { admits(trustClass: host.trustClass) }
}
