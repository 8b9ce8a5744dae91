/// Everything that a program of the mesh can tell a person to worry about, by number. Numbers are never given again.
/// (`C0xx`, about the configuration's text, belong to `Configuration`.)
package enum ErrorCode: String, CaseIterable, Sendable {
  // Talking to a node.
  case noNode = "M001"
  case socketNotPermitted = "M002"
  case noAnswer = "M003"
  case controlVersion = "M004"
  case badReply = "M005"
  case socketPathTooLong = "M006"
  case badRequest = "M007"
  case tooManyClients = "M008"
  case requestNotPermitted = "M009"

  // What a node warns about.
  case notJoined = "M010"
  case hostSuspect = "M011"
  case hostDead = "M012"
  case viewsDiffer = "M013"
  case impaired = "M014"
  case identityConflict = "M015"
  case certificateExpiring = "M016"
  case certificateExpired = "M017"
  case settingsDiffer = "M018"
  case alone = "M019"
  case revokedHere = "M020"
  case stateNotWritten = "M021"
  case memoryNotLocked = "M022"
  case limitHit = "M023"
  case selfTestFailed = "M024"
  case unsafeEnvironment = "M025"
  case auditBroken = "M026"
  case renewalsEnding = "M027"
  case folderCopied = "M028"
  case untrustedDoor = "M029"

  // Joining.
  case noPeerAnswers = "M030"
  case foreignNetwork = "M031"
  case bootstrapLine = "M032"
  case nameNotResolved = "M033"
  case portInUse = "M034"
  case configurationBroken = "M035"

  // Keys, pastes and certificates.
  case requestDamaged = "M040"
  case welcomeDamaged = "M041"
  case welcomeForAnother = "M042"
  case otherNetworkHere = "M043"
  case passphraseWrong = "M044"
  case passphraseUnfit = "M045"
  case networkExists = "M046"
  case noIdentity = "M047"
  case noNetwork = "M048"
  case noOperatorKey = "M049"
  case fileMode = "M050"
  case fileKind = "M051"
  case fileDamaged = "M052"
  case cannotWrite = "M053"
  case cannotRead = "M054"
  case hostUnknown = "M055"
  case confirmationMissing = "M056"
  case confirmationWrong = "M057"
  case badName = "M058"
  case wrongOperator = "M059"
  case badOption = "M060"
  case actionGoesOn = "M061"
  case hostUnreachable = "M062"
  case unknownTopic = "M063"
  case timeOut = "M064"
  case labFailed = "M065"

  // Worlds.
  case worldInput = "M070"
  case worldFile = "M071"
  case worldMapsMissing = "M072"
  case worldShards = "M073"
  case worldUntrusted = "M074"
  case worldRefused = "M075"
  case worldTree = "M076"
  case worldUnknown = "M077"
  case worldEnding = "M078"
  case worldIncomplete = "M079"

  // What `doctor` finds; one code a check, whatever the check's result.
  case checkConfig = "M080"
  case checkClock = "M081"
  case checkUDPOut = "M082"
  case checkUDPIn = "M083"
  case checkTCPIn = "M084"
  case checkMTU = "M085"
  case checkNAT = "M086"
  case checkHardware = "M087"
  case checkDisk = "M088"
  case checkKeys = "M089"
  case checkSandbox = "M090"

  // Shards and their state.
  case mapUnknown = "M100"
  case shardElsewhere = "M101"
  case shardHeld = "M102"
  case belowMinimum = "M103"
  case stateConflict = "M104"
  case stateTooLarge = "M105"
  case shardBusy = "M106"
  case noWorld = "M107"
  case notSteward = "M108"
  case storeHasFailed = "M109"
  case moveNotMade = "M110"
  case mapsUnowned = "M111"
  case mapsHeld = "M112"
  case copiesShort = "M113"
  case orderNotConfirmed = "M114"
  case votersRefused = "M115"
  case votersIncomplete = "M116"
  case takeoverRefused = "M117"
  case shardStopped = "M118"
  case snapshotMissing = "M120"
  case planChanged = "M121"

  // Map-servers.
  case mapServerRefused = "M130"
  case mapServerEnds = "M131"
  case extensionFiles = "M132"
  case extensionVersion = "M133"
  case extensionMissing = "M134"
  case mapStateLost = "M135"

  // What `rathena check` finds; one code a check, whatever the check's result.
  case checkTreeExtension = "M136"
  case checkTreeAccount = "M137"
  case checkTreePublic = "M138"
  case checkTreeSyntax = "M139"
  case checkTreeVersion = "M140"
  case checkTreePassword = "M141"
  case checkTreeAddress = "M142"
  case checkTreeSubnet = "M143"
  case checkTreeSockets = "M144"
  case checkTreeShops = "M145"
  case checkTreeBridge = "M146"
  case checkTreeAnswer = "M147"
  case checkTreeTables = "M148"
  case checkTreeWeb = "M149"

  // Players.
  case playerUnknown = "M150"
  case drillRefused = "M151"
  case callsMissed = "M152"

  // The firewall.
  case hostQuarantined = "M170"
  case savesHeld = "M171"
  case firewallAlert = "M172"
  case firewallBlind = "M173"
  case firewallRefused = "M174"
  case characterOnline = "M175"
  case characterUnknown = "M176"
  case incidentUnknown = "M177"

  // What `status` warns of before and while players notice.
  case playersStalled = "M190"
  case singleVoter = "M191"
  case standbyMissing = "M192"
  case treeDrifted = "M193"
  case worldMissing = "M194"

  // The dashboard.
  case dashboardCannotListen = "M200"
  case dashboardRunning = "M201"
  case httpRefused = "M202"
  case hooksInvalid = "M203"
  case hookFailed = "M204"
  case loadHistoryUnusable = "M205"
  case capacityShort = "M206"
  case hostUnusual = "M207"
  case bridgeTroubled = "M208"
  // Set-up and invitations.
  case tokenDamaged = "M220"
  case tokenExpired = "M221"
  case tokenUsed = "M222"
  case tokenUnknown = "M223"
  case tokenForeign = "M224"
  case inviterUnreachable = "M225"
  case enrolmentRefused = "M226"
  case invitationFailed = "M227"
  case setupBlocked = "M228"
  case setupFailed = "M229"
  case programFailed = "M230"
  case privateDatabaseDown = "M231"

  // The client catalogue.
  case clientFilesRefused = "M290"
  case loginServerUnknown = "M291"

  // Deploys.
  case deployBlocked = "M250"
  case trialFailed = "M251"
  case deployInterrupted = "M252"
  case rollOutFailed = "M253"
  case releaseRefused = "M254"

  // Client checks
  case clientBlockRefused = "M270"
  case clientSubjectInvalid = "M271"

  /// How bad a warning with this code makes the verdict.
  package enum Severity: Int, Comparable, Sendable {
    case notice, degraded, unhealthy
    package static func < (left: Severity, right: Severity) -> Bool { left.rawValue < right.rawValue }
  }

  package struct Text: Sendable {
    /// Short name for lists.
    package var title: String
    /// One sentence; `{name}` is filled by whoever reports it.
    package var sentence: String
    /// The command to run next; starts with a program's name.
    package var help: String
    /// A paragraph for `mesh-ctl explain`.
    package var explanation: String
    package var exit: ExitCode
    package var severity: Severity

    init(
      _ title: String, _ sentence: String, help: String, exit: ExitCode = .failed, severity: Severity = .degraded,
      _ explanation: String
    ) {
      self.title = title
      self.sentence = sentence
      self.help = help
      self.explanation = explanation
      self.exit = exit
      self.severity = severity
    }
  }
}
