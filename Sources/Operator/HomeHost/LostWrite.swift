/// The exit codes with which `mesh-sql-errors.so` ends a server that would otherwise answer as if it had written.
package enum LostWrite: Int32, Sendable {
  case deadlock = 100
  case lockTimeout, full, disconnected, readOnly, unreachable, killed

  /// The entry of a server's environment that turns these exits on.
  package static let setting: String = "MESH_EXIT_ON_LOST_WRITE=1"

  package var cause: String {
    switch self {
    case .deadlock: "the database found a deadlock"
    case .lockTimeout: "the wait for a lock timed out"
    case .full: "a table or the disk is full"
    case .disconnected: "the connection to the database was lost"
    case .readOnly: "the database is read-only"
    case .unreachable: "the database cannot be reached"
    case .killed: "its query or connection was killed"
    }
  }
}
