/// Rules that the simulator breaks on purpose, to show that its checks notice. A release has none.
package struct FailoverBugs: OptionSet, Hashable, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) { self.rawValue = rawValue }

  package static let gateIgnoresReplicas: FailoverBugs = FailoverBugs(rawValue: 1)
  package static let gateIgnoresOwnDisk: FailoverBugs = FailoverBugs(rawValue: 2)
  package static let confirmsAfterPromise: FailoverBugs = FailoverBugs(rawValue: 4)
  package static let electsAlone: FailoverBugs = FailoverBugs(rawValue: 8)
  package static let ignoresLongerLog: FailoverBugs = FailoverBugs(rawValue: 16)
  package static let followsWhenDiverged: FailoverBugs = FailoverBugs(rawValue: 32)
  package static let trustsCrashedPrimary: FailoverBugs = FailoverBugs(rawValue: 64)
  package static let emptyHostVotes: FailoverBugs = FailoverBugs(rawValue: 128)

  func breaks(_ bug: FailoverBugs) -> Bool {
    #if MESH_PLANTED_BUGS
      contains(bug)
    #else
      false
    #endif
  }
}
