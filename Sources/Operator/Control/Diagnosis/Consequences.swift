/// Which warnings follow from which faults. A consequence's own consequences follow too, if it is present.
enum Consequences {
  /// A takeover and the start of a map-server take less. What still fails later has a cause of its own.
  private static let recoverySeconds: Double = 120

  /// Faults other than a lost host. Each comes before those that it can cause.
  static let causes: [ErrorCode] =
    [.gameStopped, .descriptorsShort, .pathCut] + ErrorCode.homeOutages + [.nothingServed, .shardDown, .homeHostUnfit]

  static func of(_ code: ErrorCode) -> Set<ErrorCode> {
    switch code {
    case .gameStopped: of(.mapsUnowned).union([.standbyMissing, .doorsClosed])
    case .descriptorsShort: [.storeHasFailed]
    case .pathCut: of(.mapsUnowned).union([.bridgeSilent, .doorSilent, .worldMissing, .copiesShort, .standbyMissing])
    case .noHome: of(.homeWithoutReplica).union([.bridgeSilent, .homeWithoutReplica])
    case .homeWithoutReplica, .databaseRolledBack: of(.databaseUnwritable).union([.databaseUnwritable])
    case .bridgeSilent: [.bridgeTroubled, .playersStalled, .sqlFailed, .scriptsWait]
    case .databaseUnwritable:
      of(.charServerDown).union([.charServerDown, .loginServerDown, .sqlFailed, .scriptsWait, .homeSQLFailed])
    case .charServerDown: [.bridgeTroubled, .playersStalled]
    case .mapsUnowned, .mapsHeld: [.nothingServed, .shardDown, .playersStalled, .scriptsWait]
    case .nothingServed: [.shardDown, .playersStalled]
    case .shardDown: [.playersStalled, .scriptsWait]
    default: []
    }
  }

  static func of(_ loss: Situation.Absence, in situation: Situation) -> Set<ErrorCode> {
    let isRecent = loss.seconds < recoverySeconds
    var codes: Set<ErrorCode> = isRecent ? [.viewsDiffer] : []
    if loss.roles.contains("host") {
      codes.formUnion([.mapsUnowned, .mapsHeld, .copiesShort, .standbyMissing])
      if isRecent { codes.formUnion(of(.mapsUnowned)) }
    }
    if loss.roles.contains("door") { codes.formUnion([.doorSilent, .doorsClosed]) }
    if situation.voters.contains(where: { $0.id == loss.host.id }) {
      codes.insert(.votersIncomplete)
      if situation.lacksMajority { codes.formUnion([.mapsUnowned, .mapsHeld, .bridgeSilent]) }
    }
    if loss.roles.contains("bridge"), situation.livingBridge == nil || isRecent {
      codes.formUnion([.bridgeSilent, .sqlFailed, .scriptsWait])
    }
    guard loss.canBeHome else { return codes }
    codes.formUnion([.noHome, .homeWithoutReplica, .homeHostUnfit, .shardLacksDatabase])
    if isRecent || !situation.hasFailover { codes.formUnion(of(.noHome)) }
    return codes
  }
}

extension ErrorCode {
  /// Nobody can log in during any of these. Each comes before those that it can cause.
  package static let homeOutages: [ErrorCode] = [
    .noHome, .homeWithoutReplica, .bridgeSilent, .databaseRolledBack, .databaseUnwritable, .charServerDown,
    .loginServerDown,
  ]

  /// Some players cannot play during any of these.
  static let playOutages: [ErrorCode] = [
    .mapsUnowned, .mapsHeld, .nothingServed, .shardDown, .playersStalled, .doorsClosed, .shardLacksDatabase,
    .databaseRolledBack, .gameStopped,
  ]
}
