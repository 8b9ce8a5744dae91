package import Wire

/// Which hosts may run a shard's map-server, given its SQL.
package enum DatabaseNeed: Hashable, Sendable {
  case unused
  /// The operator has approved all its call sites: any host that reaches the operator's database.
  case approved
  /// Only hosts of class 0 that reach it.
  case restricted

  /// - Parameter hasProxy: both the host's node and the bridge's forward queries. Home needs neither.
  package func admits(trustClass: UInt8, roles: Roles, hasProxy: Bool) -> Bool {
    switch self {
    case .unused: true
    case .approved: hasProxy || trustClass == 0 && roles.contains(.home)
    case .restricted: trustClass == 0 && (hasProxy || roles.contains(.home))
    }
  }

  func admits(_ host: PlacementHost) -> Bool {
    self == .unused || admits(trustClass: host.trustClass, roles: host.roles, hasProxy: host.hasDatabaseProxy)
  }
}
