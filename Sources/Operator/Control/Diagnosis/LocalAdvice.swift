/// Fits the advice of an error to the way in which this host is installed.
package struct LocalAdvice: Sendable {
  package let startCommand: String
  private let hasFailover: Bool
  private let needsRoot: Bool
  private let isUnused: Bool

  /// - Parameters:
  ///   - needsRoot: whether the node's folder is the package's, and closed to this user.
  ///   - isUnused: whether it is the package's, and still empty.
  package init(startCommand: String, hasFailover: Bool, needsRoot: Bool, isUnused: Bool = false) {
    (self.startCommand, self.hasFailover, self.needsRoot) = (startCommand, hasFailover, needsRoot)
    self.isUnused = isUnused
  }

  package func applied(to fault: Fault) -> Fault {
    var fault = fault
    if fault.code == ErrorCode.noNode.rawValue { fault.help = isUnused ? Fault(.noNetwork).help : startCommand }
    // Only `setup` can change the shards, and it refuses to run with failover of home.
    if fault.code == ErrorCode.rehearsalFailed.rawValue, hasFailover {
      fault.help = "mesh-ctl deploy --discard  # or correct the code; see `mesh-ctl explain \(fault.code)`"
    }
    if needsRoot { fault.notes.append("This user may not open the node's folder. Put `sudo` before each command.") }
    return fault
  }
}
