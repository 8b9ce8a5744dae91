extension ErrorCode {
  /// What each code says; the texts stand in files by where they come from.
  package var text: Text {
    switch self {
    // MARK: Talking to a node
    case .noNode: .noNode
    case .socketNotPermitted: .socketNotPermitted
    case .noAnswer: .noAnswer
    case .controlVersion: .controlVersion
    case .badReply: .badReply
    case .socketPathTooLong: .socketPathTooLong
    case .badRequest: .badRequest
    case .tooManyClients: .tooManyClients
    case .requestNotPermitted: .requestNotPermitted

    // MARK: What a node warns about
    case .notJoined: .notJoined
    case .hostSuspect: .hostSuspect
    case .hostDead: .hostDead
    case .viewsDiffer: .viewsDiffer
    case .impaired: .impaired
    case .folderCopied: .folderCopied
    case .identityConflict: .identityConflict
    case .certificateExpiring: .certificateExpiring
    case .certificateExpired: .certificateExpired
    case .settingsDiffer: .settingsDiffer
    case .alone: .alone
    case .revokedHere: .revokedHere
    case .stateNotWritten: .stateNotWritten
    case .memoryNotLocked: .memoryNotLocked
    case .limitHit: .limitHit
    case .selfTestFailed: .selfTestFailed
    case .unsafeEnvironment: .unsafeEnvironment
    case .auditBroken: .auditBroken
    case .renewalsEnding: .renewalsEnding
    case .untrustedDoor: .untrustedDoor

    // MARK: Joining
    case .noPeerAnswers: .noPeerAnswers
    case .foreignNetwork: .foreignNetwork
    case .bootstrapLine: .bootstrapLine
    case .nameNotResolved: .nameNotResolved
    case .portInUse: .portInUse
    case .configurationBroken: .configurationBroken

    // MARK: Set-up and invitations
    case .tokenDamaged: .tokenDamaged
    case .tokenExpired: .tokenExpired
    case .tokenUsed: .tokenUsed
    case .tokenUnknown: .tokenUnknown
    case .tokenForeign: .tokenForeign
    case .inviterUnreachable: .inviterUnreachable
    case .enrolmentRefused: .enrolmentRefused
    case .invitationFailed: .invitationFailed
    case .setupBlocked: .setupBlocked
    case .setupFailed: .setupFailed
    case .programFailed: .programFailed
    case .privateDatabaseDown: .privateDatabaseDown

    // MARK: The client catalogue
    case .clientFilesRefused: .clientFilesRefused
    case .loginServerUnknown: .loginServerUnknown

    // MARK: Deploys
    case .deployBlocked: .deployBlocked
    case .trialFailed: .trialFailed
    case .deployInterrupted: .deployInterrupted
    case .rollOutFailed: .rollOutFailed
    case .releaseRefused: .releaseRefused

    // MARK: Keys, pastes and certificates
    case .requestDamaged: .requestDamaged
    case .welcomeDamaged: .welcomeDamaged
    case .welcomeForAnother: .welcomeForAnother
    case .otherNetworkHere: .otherNetworkHere
    case .passphraseWrong: .passphraseWrong
    case .passphraseUnfit: .passphraseUnfit
    case .networkExists: .networkExists
    case .noIdentity: .noIdentity
    case .noNetwork: .noNetwork
    case .noOperatorKey: .noOperatorKey
    case .fileMode: .fileMode
    case .fileKind: .fileKind
    case .fileDamaged: .fileDamaged
    case .cannotWrite: .cannotWrite
    case .cannotRead: .cannotRead
    case .hostUnknown: .hostUnknown
    case .confirmationMissing: .confirmationMissing
    case .confirmationWrong: .confirmationWrong
    case .badName: .badName
    case .wrongOperator: .wrongOperator
    case .badOption: .badOption
    case .actionGoesOn: .actionGoesOn
    case .hostUnreachable: .hostUnreachable
    case .unknownTopic: .unknownTopic
    case .timeOut: .timeOut
    case .labFailed: .labFailed

    // MARK: Worlds
    case .worldInput: .worldInput
    case .worldFile: .worldFile
    case .worldMapsMissing: .worldMapsMissing
    case .worldShards: .worldShards
    case .worldUntrusted: .worldUntrusted
    case .worldRefused: .worldRefused
    case .worldTree: .worldTree
    case .worldUnknown: .worldUnknown
    case .worldEnding: .worldEnding
    case .worldIncomplete: .worldIncomplete

    // MARK: What doctor finds
    case .checkConfig: DoctorCheck.config.text
    case .checkClock: DoctorCheck.clock.text
    case .checkUDPOut: DoctorCheck.udpOut.text
    case .checkUDPIn: DoctorCheck.udpIn.text
    case .checkTCPIn: DoctorCheck.tcpIn.text
    case .checkMTU: DoctorCheck.mtu.text
    case .checkNAT: DoctorCheck.nat.text
    case .checkHardware: DoctorCheck.hardware.text
    case .checkDisk: DoctorCheck.disk.text
    case .checkKeys: DoctorCheck.keys.text
    case .checkSandbox: DoctorCheck.sandbox.text

    // MARK: Shards
    case .mapUnknown: .mapUnknown
    case .shardElsewhere: .shardElsewhere
    case .shardHeld: .shardHeld
    case .belowMinimum: .belowMinimum
    case .stateConflict: .stateConflict
    case .stateTooLarge: .stateTooLarge
    case .shardBusy: .shardBusy
    case .noWorld: .noWorld
    case .notSteward: .notSteward
    case .storeHasFailed: .storeHasFailed
    case .moveNotMade: .moveNotMade
    case .mapsUnowned: .mapsUnowned
    case .mapsHeld: .mapsHeld
    case .copiesShort: .copiesShort
    case .orderNotConfirmed: .orderNotConfirmed
    case .votersRefused: .votersRefused
    case .votersIncomplete: .votersIncomplete
    case .takeoverRefused: .takeoverRefused
    case .shardStopped: .shardStopped
    case .snapshotMissing: .snapshotMissing
    case .planChanged: .planChanged

    case .playersStalled: .playersStalled
    case .singleVoter: .singleVoter
    case .standbyMissing: .standbyMissing
    case .treeDrifted: .treeDrifted
    case .worldMissing: .worldMissing

    // MARK: rAthena
    case .mapServerRefused: .mapServerRefused
    case .mapServerEnds: .mapServerEnds
    case .extensionFiles: .extensionFiles
    case .extensionVersion: .extensionVersion
    case .extensionMissing: .extensionMissing
    case .mapStateLost: .mapStateLost
    case .checkTreeExtension: .checkTreeExtension
    case .checkTreeVersion: .checkTreeVersion
    case .checkTreePassword: .checkTreePassword
    case .checkTreeAddress: .checkTreeAddress
    case .checkTreeSubnet: .checkTreeSubnet
    case .checkTreeSockets: .checkTreeSockets
    case .checkTreeShops: .checkTreeShops
    case .checkTreeBridge: .checkTreeBridge
    case .checkTreeAnswer: .checkTreeAnswer
    case .checkTreeAccount: .checkTreeAccount
    case .checkTreePublic: .checkTreePublic
    case .checkTreeSyntax: .checkTreeSyntax
    case .checkTreeTables: .checkTreeTables
    case .checkTreeWeb: .checkTreeWeb

    // MARK: Players
    case .playerUnknown: .playerUnknown
    case .drillRefused: .drillRefused
    case .callsMissed: .callsMissed
    case .clientBlockRefused: .clientBlockRefused
    case .clientSubjectInvalid: .clientSubjectInvalid

    // MARK: The dashboard
    case .dashboardCannotListen: .dashboardCannotListen
    case .dashboardRunning: .dashboardRunning
    case .httpRefused: .httpRefused
    case .hooksInvalid: .hooksInvalid
    case .hookFailed: .hookFailed
    case .loadHistoryUnusable: .loadHistoryUnusable
    case .capacityShort: .capacityShort
    case .hostUnusual: .hostUnusual
    case .bridgeTroubled: .bridgeTroubled

    // MARK: The firewall
    case .hostQuarantined: .hostQuarantined
    case .savesHeld: .savesHeld
    case .firewallAlert: .firewallAlert
    case .firewallBlind: .firewallBlind
    case .firewallRefused: .firewallRefused
    case .characterOnline: .characterOnline
    case .characterUnknown: .characterUnknown
    case .incidentUnknown: .incidentUnknown
    }
  }
}
