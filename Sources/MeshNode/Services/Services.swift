import Configuration
import Control
import EventLoop
import MapShard
import NodeCore
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import SecureChannel
import Wire
import WorldData

/// Creates the node's services, hands each the others that it needs, and passes on what the shell has for them.
final class Services: ShellServices {
  let control: ControlDesk
  let home: HomeService
  private let mapServers: MapServerService
  private let variables: VariableService
  private let portable: PortableServices
  private let all: [any Service]
  private let status: StatusService
  private let doctor: DoctorService
  private let shards: ShardService
  private let worldService: WorldService
  private let orders: OrderFile
  private let reporter: StewardReporter
  private let machine: MachineService
  private var ticks: UInt64 = 0

  init(_ shell: Shell, _ parts: ShellParts) throws(Fault) {
    let supervisor = try Services.supervisor(parts)
    let callSites = CallSiteService(shell)
    let sql = SQLService(shell, callSites: callSites)
    let mapServers = MapServerService(shell, supervisor: supervisor, database: parts.database, sql: sql)
    let firewall = try FirewallService(shell)
    variables = VariableService(shell, mapServers: mapServers)
    let game = BridgedGame(shell, variables: variables, firewall: firewall)
    let portable = PortableServices(
      shell, book: parts.book, game: game, backupMaker: BackupProcess(shell),
      tree: supervisor.map(SupervisedTree.init), entropy: parts.entropy)
    self.portable = portable
    let (messenger, shared, maintenance) = (portable.messenger, portable.shared, portable.maintenance)
    mapServers.isStopped = { [unowned maintenance] in maintenance.isStopped }
    let deploy = portable.deploy
    mapServers.treeKeeper = deploy
    let witness = MapServerWitness(parts.loop, dataFolder: parts.settings.node.dataDirectory, entropy: parts.entropy)
    let crashes = CrashService(shell, witness: witness, messenger: messenger)
    supervisor?.witness = witness

    let forwarding = ForwardingService(shell)
    let orders = OrderFile(shell, shared, stored: parts.storedOrders)
    let (waits, machine) = (ControlWaits(shell), MachineService(shell))
    let reporter = StewardReporter(
      shell, machine: machine, mapServers: mapServers, orders: orders, isNewHost: parts.isNewHost)
    reporter.queryRates = { sql.queryRates }
    mapServers.abilityChanged = { [unowned reporter] in reporter.reportToSteward() }
    deploy.readinessChanged = { [unowned reporter] in reporter.reportToSteward() }
    let census = CensusService(shell, messenger: messenger)
    let placement = PlacementService(shell, orders: orders, controlWaits: waits, census: census)
    placement.lacksSandbox = { mapServers.lacksSandbox }
    let drains = OrderService(shell, orders: orders, placement: placement, mapServers: mapServers)
    let shards = ShardService(shell, placement: placement, orders: drains)
    let hours = HoursService(shell, shared: shared)
    let rating = RatingService(
      shell, messenger: messenger, hours: hours, attendance: parts.attendance, records: parts.records)
    let doctor = DoctorService(shell, machine: HostFindings(shell, machine: machine, mapServers: mapServers))
    let bridge = BridgeService(shell, mapServers: mapServers)
    let (voters, worlds) = (VoterService(shell), WorldWarnings(shell, mapServers: mapServers))
    let extensions = ExtensionReports(shell, mapServers: mapServers)

    let (home, saves) = (try HomeService(shell, sql: sql), KeptSaveService(shell, bridge: bridge))
    let rollback = RollbackService(shell, bridge: bridge, mapServers: mapServers)
    let (tree, limits) = (TreeWatchService(shell), LimitService(shell, messenger: messenger))
    let scripts = ScriptWaitService(shell, messenger: messenger)
    let secrets = ShardSecretService(shell, shared: shared, entropy: parts.entropy)
    portable.bookChanged = { [unowned orders, unowned reporter, unowned secrets] in
      secrets.tellNode()
      if orders.review() { reporter.reportToSteward() }
    }
    let site = SiteService(shell, orders: orders, mapServers: mapServers, machine: machine, tree: tree)
    let (health, backups) = (HealthService(shell), portable.backups)
    // The order matters. An event is announced before its consequences are. `deploy` reports which map-servers are
    // outdated, so `mapServers` must have seen a new world before it. `rollback` precedes the database's writers.
    let sources: [any Service] = [
      messenger,
      AnnouncementService(shell, placement: placement, deploy: deploy), reporter, rating, machine, placement, drains,
      waits, shards, voters, worlds, bridge, rollback,
      tree, site, mapServers,
      extensions, deploy, variables, GameLogService(shell, placement: placement),
      firewall, doctor, try DrillService(shell, orders: orders, waits: waits), CallService(shell, bridge: bridge),
      limits, scripts, DrillStopwatch(shell), census,
      ClientService(shell, bridge: bridge), RenewalService(shell), try DatabaseService(shell, rollback: rollback), sql,
      ShopUploader(shell), ShopPublisher(shell), saves, TablePublisher(shell),
      TableFollower(shell, mapServers: mapServers),
      health, InterfaceService(shell),
      hours, SummaryService(shell, placement: placement, machines: machine, hours: hours), callSites, crashes,
      ConsoleService(shell, witness: witness, crashes: crashes, messenger: messenger), CutService(shell),
      RecordExports(shell),
      maintenance, JoinService(shell), shared, portable.settings, portable.settingReports, forwarding,
      secrets, portable.aliases, backups, portable.backupCopies,
      BottleneckService(shell), home,
      HomeEnrolment(shell, home: home), portable.backupCare,
    ]
    let status = StatusService(
      shell, placement: placement, census: census, worlds: worlds, extensions: extensions, rating: rating,
      sources: sources)
    worldService = WorldService(shell, voters: voters, deploy: deploy)
    let answering: [any Service] = [
      status, worldService, MembersService(shell, placement: placement, machines: machine, rating: rating),
      TakeoverService(shell, placement: placement, waits: waits), NodeControlService(shell), CertificateService(shell),
    ]
    all = sources + answering
    self.status = status
    self.doctor = doctor
    self.shards = shards
    doctor.status = status
    control = ControlDesk(shell, services: all, forwarding: forwarding)
    forwarding.desk = control
    (self.mapServers, self.orders, self.reporter, self.machine) = (mapServers, orders, reporter, machine)
    self.home = home
    status.home = { home.status }
    // Other hosts find these services' warnings themselves.
    let common: [any Service] = [voters, maintenance, backups, callSites, extensions, portable.settingReports]
    health.ownWarnings = { [unowned self] in
      self.status.ownWarnings(now: SystemClock.now)
        + all.filter { service in !common.contains { $0 === service } }.flatMap(\.warnings)
    }
    home.roleChanged = { [unowned self] before in for service in all { service.homeRoleChanged(from: before) } }
  }

  private static func supervisor(_ parts: ShellParts) throws(Fault) -> Supervisor? {
    guard let port = parts.rathena?.charLinkPort else { return nil }
    let (settings, isOperators) = (parts.settings, parts.identity.certificate.trustClass == 0)
    return try Supervisor(
      parts.loop, settings, dataFolder: settings.node.dataDirectory, charLinkPort: port, isOperators: isOperators,
      entropy: parts.entropy, sandbox: MapServerSandbox(settings, isOperators: isOperators))
  }

  func start() { for service in all { service.start() } }

  /// The node has begun to take part in the mesh.
  func nodeStarted() {
    orders.importStored()
    orders.tellSteward()
    reporter.reportToSteward()
  }

  func tick() {
    ticks &+= 1
    for service in all { service.tick(ticks) }
  }

  func stalled(by span: UInt64) { mapServers.stalled(by: span) }
  func follow(_ event: NodeEvent) { for service in all { service.follow(event) } }
  func committed(_ shard: ShardID, through position: Position) { shards.tellWatches(shard, position) }
  func settingsChanged() { for service in all { service.settingsChanged() } }
  func reloaded() { for service in all { service.reloaded() } }
  func stop() { for service in all { service.stop() } }

  var verdict: Verdict { status.statusReply().verdict }

  func replied(_ reply: WorldOutcome, to request: UInt64) { worldService.replied(reply, to: request) }
  func replied(_ reply: ShardReply, to request: UInt64) { shards.replied(reply, to: request) }

  func fetched(_ content: Result<ShardContent, SnapshotRefusal>, for request: UInt64) {
    shards.fetched(content, for: request)
  }

  func measured(_ bytes: UInt64, in span: UInt64) { machine.measured(bytes, in: span) }
  func doctorIsDue(now: Now) { doctor.doctorIsDue(now: now) }
  func prepareHomeMove(whenDone done: @escaping () -> Void) {
    variables.finish { [home] in home.prepareMove(then: done) }
  }

  var runsMapServers: Bool { mapServers.runsAny }
  func mapServer(with login: UnsafeRawBufferPointer) -> MapServer? { mapServers.server(with: login) }
  func awaitsPredecessor(_ server: MapServer) -> Bool { mapServers.awaitsPredecessor(server) }
  func note(_ news: MapServerNews, of server: MapServer) { mapServers.note(news, of: server) }
  func killMapServer(of shard: ShardID) { mapServers.kill(shard) }
  func stopMapServer(of shard: ShardID) { mapServers.stop(shard) }
  func stopMapServers(whenDone done: @escaping () -> Void) { mapServers.stopAll(whenDone: done) }
  func supervisorIsDue(_ timer: Wire.Timer, now: Now) { mapServers.due(timer, now: now) }
}
