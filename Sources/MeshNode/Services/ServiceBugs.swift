/// Rules of services that the simulator breaks on purpose, to show that its checks notice. A release has none.
package struct ServiceBugs: OptionSet, Hashable, Sendable {
  package let rawValue: UInt16

  package init(rawValue: UInt16) { self.rawValue = rawValue }

  /// A host that returns gets the book only with its next change.
  package static let bookSpreadsOnlyOnChange: ServiceBugs = ServiceBugs(rawValue: 1 << 0)
  /// A command is answered while only this host's memory has its change.
  package static let answersBeforeStored: ServiceBugs = ServiceBugs(rawValue: 1 << 1)
  /// Settings from the bridge reach a volunteer's book, but not its node.
  package static let volunteersIgnoreSettings: ServiceBugs = ServiceBugs(rawValue: 1 << 2)
  /// A volunteer without a door gets the rules that name players' addresses.
  package static let clientRulesGoToAll: ServiceBugs = ServiceBugs(rawValue: 1 << 3)
  /// A host that is not the serving bridge answers `stop` from its own book.
  package static let anyHostTakesOrders: ServiceBugs = ServiceBugs(rawValue: 1 << 4)
  /// `stop` and `start` write nothing if this host's book agrees with them already.
  package static let repeatedOrderIsIgnored: ServiceBugs = ServiceBugs(rawValue: 1 << 5)
  /// `stop` does not wait for the last saves.
  package static let stopIgnoresSaves: ServiceBugs = ServiceBugs(rawValue: 1 << 6)
  /// The `$` variables are not written again after `start`.
  package static let variablesStayFinished: ServiceBugs = ServiceBugs(rawValue: 1 << 7)
  /// A backup that is damaged or gone stays listed as sound.
  package static let flawsAreNotNoted: ServiceBugs = ServiceBugs(rawValue: 1 << 8)
  /// A backup that is damaged or gone is not fetched again.
  package static let backupsAreNotRepaired: ServiceBugs = ServiceBugs(rawValue: 1 << 9)
  /// `status` does not name the shared values that wait on other hosts.
  package static let waitingIsNotPassedOn: ServiceBugs = ServiceBugs(rawValue: 1 << 10)
  /// A volunteer ignores the bridge's word that the game is stopped.
  package static let volunteersIgnoreStop: ServiceBugs = ServiceBugs(rawValue: 1 << 11)
  /// A host says that it serves a release as soon as it has heard of its world.
  package static let reportsBeforeInstalling: ServiceBugs = ServiceBugs(rawValue: 1 << 12)
  /// A host that has a release ignores the files of later ones.
  package static let onlyFirstReleaseArrives: ServiceBugs = ServiceBugs(rawValue: 1 << 13)
}

extension Service {
  func breaks(_ bug: ServiceBugs) -> Bool {
    #if MESH_PLANTED_BUGS
      serviceShell.planted.contains(bug)
    #else
      false
    #endif
  }
}
