/// A decoder of bytes from outside, as fuzzers drive it: any input is allowed, nothing may trap, hang or grow.
///
/// libFuzzer enters by `LLVMFuzzerTestOneInput` (`bootstrap/fuzz`); the suite runs the same targets over the corpus and
/// over seeded mutations of it.
package enum FuzzTarget: String, CaseIterable, Sendable {
  case wire
  case endpoint
  case certificate
  case metadata
  case revocation
  case admission
  case enrolment
  case backups
  case sharedBook = "shared-book"
  case messenger
  case keptSaves = "kept-saves"
  case customEntry = "custom-entry"
  case gameFiles = "game-files"
  case homeSettings = "home-settings"
  case homeFailover = "home-failover"
  case startLines = "start-lines"
  case hostReports = "host-reports"
  case datagram
  case handshake
  case frames
  case session
  case stream
  case link
  case transfer
  case tunnel
  case clientTunnel = "client-tunnel"
  case compression
  case gossip
  case roster
  case configuration
  case bootstrapList = "bootstrap-list"
  case rathenaConfiguration = "rathena-configuration"
  case control
  case replies
  case keyFiles = "key-files"
  case mapCache = "map-cache"
  case mapObject = "map-object"
  case world
  case rathenaBuild = "rathena-build"
  case firewall
  case worldBundle = "world-bundle"
  case worldMessage = "world-message"
  case worldText = "world-text"
  case scripts
  case callSites = "call-sites"
  case permits
  case sqlProxy = "sql-proxy"
  case gameLogs = "game-logs"
  case registerMessage = "register-message"
  case replicaMessage = "replica-message"
  case shardContent = "shard-content"
  case sealedValue = "sealed-value"
  case stewardMessage = "steward-message"
  case linkMessage = "link-message"
  case mapServerFrames = "map-server-frames"
  case authorisation
  case frameFields = "frame-fields"
  case mapDoor = "map-door"
  case charDoor = "char-door"
  case routeTable = "route-table"
  case mapState = "map-state"
  case relay
  case monitoring

  package func run(_ bytes: UnsafeRawBufferPointer) {
    switch self {
    case .wire: fuzzWire(bytes)
    case .endpoint: fuzzEndpoint(bytes)
    case .certificate: fuzzCertificate(bytes)
    case .metadata: fuzzMetadata(bytes)
    case .revocation: fuzzRevocation(bytes)
    case .admission: fuzzAdmission(bytes)
    case .enrolment: EnrolmentFuzz.run(bytes)
    case .homeFailover: HomeFailoverFuzz.run(bytes)
    case .startLines: StartLinesFuzz.run(bytes)
    case .customEntry: CustomEntryFuzz.run(bytes)
    case .keptSaves: KeptSavesFuzz.run(bytes)
    case .backups: BackupsFuzz.run(bytes)
    case .messenger: MessengerFuzz.run(bytes)
    case .sharedBook: SharedBookFuzz.run(bytes)
    case .gameFiles: GameFilesFuzz.run(bytes)
    case .homeSettings: HomeSettingsFuzz.run(bytes)
    case .hostReports: HostReportsFuzz.run(bytes)
    case .datagram: fuzzDatagram(bytes)
    case .handshake: fuzzHandshake(bytes)
    case .frames: fuzzFrames(bytes)
    case .session: fuzzSession(bytes)
    case .stream: fuzzStream(bytes)
    case .link: fuzzLink(bytes)
    case .transfer: fuzzTransfer(bytes)
    case .tunnel: TunnelFuzz.run(bytes)
    case .clientTunnel: ClientTunnelFuzz.run(bytes)
    case .compression: fuzzCompression(bytes)
    case .gossip: fuzzGossip(bytes)
    case .roster: fuzzRoster(bytes)
    case .configuration: fuzzConfiguration(bytes)
    case .bootstrapList: fuzzBootstrapList(bytes)
    case .rathenaConfiguration: fuzzRathenaConfiguration(bytes)
    case .control: fuzzControl(bytes)
    case .replies: fuzzReplies(bytes)
    case .keyFiles: fuzzKeyFiles(bytes)
    case .mapCache: fuzzMapCache(bytes)
    case .mapObject: fuzzMapObject(bytes)
    case .world: fuzzWorld(bytes)
    case .rathenaBuild: BuildFuzz.run(bytes)
    case .firewall: FirewallFuzz.run(bytes)
    case .worldBundle: fuzzWorldBundle(bytes)
    case .worldMessage: fuzzWorldMessage(bytes)
    case .worldText: fuzzWorldText(bytes)
    case .relay: RelayFuzz.run(bytes)
    case .monitoring: MonitoringFuzz.run(bytes)
    case .mapState: MapStateFuzz.run(bytes)
    case .sqlProxy: SQLProxyFuzz.run(bytes)
    case .gameLogs: GameLogsFuzz.run(bytes)
    case .scripts: fuzzScripts(bytes)
    case .permits: PermitFuzz.run(bytes)
    case .callSites: CallSiteFuzz.run(bytes)
    case .registerMessage: fuzzRegisterMessage(bytes)
    case .replicaMessage: fuzzReplicaMessage(bytes)
    case .shardContent: fuzzShardContent(bytes)
    case .sealedValue: fuzzSealedValue(bytes)
    case .stewardMessage: fuzzStewardMessage(bytes)
    case .linkMessage: fuzzLinkMessage(bytes)
    case .mapServerFrames: fuzzMapServerFrames(bytes)
    case .frameFields: fuzzFrameFields(bytes)
    case .authorisation: fuzzAuthorisation(bytes)
    case .mapDoor: fuzzMapDoor(bytes)
    case .charDoor: CharDoorFuzz.run(bytes)
    case .routeTable: fuzzRouteTable(bytes)
    }
  }
}

/// Where results go: an unused result would let the optimiser remove the decoder under test.
nonisolated(unsafe) private var sink: UInt64 = 0

@inline(never)
func keep(_ value: some BinaryInteger) { sink = sink &* 31 &+ UInt64(truncatingIfNeeded: value) }

@inline(never)
func keep(_ text: String) { keep(text.utf8.count) }
