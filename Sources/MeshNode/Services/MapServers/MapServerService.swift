import Configuration
import Control
import EventLoop
import HostReports
import Logging
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import RathenaTree
import SecureChannel
import Wire
import WorldData

/// Whoever keeps the tree that map-servers start from.
protocol TreeKeeper: AnyObject {
  /// False until the tree has the game's files, and on a host that may run no map-server.
  var isTreeReady: Bool { get }
  /// A newer world or program is on its way, so this host's standbys may be about to restart.
  var awaitsFiles: Bool { get }
  var isInstalling: Bool { get }
  /// Call before map-servers start.
  func prepareTree(rereadsSettings: Bool)
  func treeWasRead()
  func scriptsWereReloaded()
}

/// Keeps the map-servers running that this host's shards need.
final class MapServerService: Service {
  /// In seconds. Reading a stock tree takes a fraction of a second of a pool thread.
  private static let treePeriod: UInt64 = 60

  unowned let shell: Shell
  weak var treeKeeper: (any TreeKeeper)?
  /// Called when `canStart` has changed.
  var abilityChanged: () -> Void = {}
  /// The first map-servers wait until the private database has the operator's tables.
  var awaitsTables: () -> Bool = { false }
  /// The operator has stopped the game.
  var isStopped: () -> Bool = { false }
  /// `nil` on a host that runs no map-servers.
  private let supervisor: Supervisor?
  private let database: PrivateDatabase?
  private let sql: SQLService
  /// Kept for their lists of maps, which are too costly to make every second.
  private var lastWishes: [ShardID: MapServerWish] = [:]
  private var wishedWorld: WorldMark?
  private var sightings: StandbySightings = StandbySightings()
  private var ability: StartAbility = StartAbility()
  private var awaitsFilesSince: UInt64?
  private var currentStandbys: Set<ShardID>?

  init(_ shell: Shell, supervisor: Supervisor?, database: PrivateDatabase?, sql: SQLService) {
    self.shell = shell
    (self.supervisor, self.database, self.sql) = (supervisor, database, sql)
  }

  func start() {
    supervisor?.client = self
    supervisor?.sql = sql
    sql.becameReady = { [unowned self] in wishMapServers() }
    sql.sawWaiting = { [weak supervisor] in supervisor?.note(.heard, of: $0) }
  }

  func tick(_ count: UInt64) {
    if count % StewardReporter.period == 0 {
      if runsAny { lookForStandbys() }
      if shell.worlds.waitsForTree || treeDrift != nil { supervisor?.files.checkTreeAndBuild() }
      if activeWorld() != nil, !shell.ending.hasBegun { supervisor?.files.readBuiltExtension() }
    }
    if count % MapServerService.treePeriod == 0, shell.worlds.store.active?.world.tree != nil {
      supervisor?.files.checkTreeAndBuild()
    }
    if count % MapServerService.treePeriod == 0, lacksSandbox { supervisor?.probeSandbox() }
    supervisor?.watchLoading()
    supervisor?.watchWaits()
    if supervisor?.outdatedCount ?? 0 > 0 {
      lookForStandbys()
      askAboutStandbys()
    }
    wishMapServers()
    if runsAny, !shell.ending.hasBegun { tellSteward() }
  }

  private func tellSteward() {
    let reports = reports
    // Another tree counts for as long as it differs.
    for report in reports {
      if let fault = report.refusal, fault.code != ErrorCode.worldTree.rawValue, report.server == nil {
        ability.refused(report.shard, because: fault.sentence)
      }
    }
    let treeDiffers = treeDrift != nil && treeKeeper?.isInstalling != true
    if ability.update(treeDiffers: treeDiffers, now: loop.now.monotonic) { abilityChanged() }
    // The newer world may be only another host's claim.
    awaitsFilesSince = treeKeeper?.awaitsFiles == true ? awaitsFilesSince ?? loop.now.monotonic : nil
    let isBehind = awaitsFilesSince.map { loop.now.monotonic &- $0 < StandbySightings.patience } ?? false
    let standbys = Set(isBehind ? [] : reports.filter { $0.state == .standby }.map(\.shard))
    guard standbys != currentStandbys else { return }
    currentStandbys = standbys
    command(.steward(.currentStandbys(standbys)))
  }

  private func lookForStandbys() {
    var standbys: [HostID: [ShardID]] = [:]
    for host in identity.roster.hosts where host != identity.host && [.alive, .suspect].contains(memberState(of: host))
    {
      let shards = shell.stewardship.play.current(of: host, now: loop.now)?.shards ?? [:]
      standbys[host] = shards.filter { $0.value.server == .standby }.map(\.key)
    }
    sightings.note(ready: standbys, at: loop.now.monotonic)
  }

  /// Play reports show only loaded standbys, so one that restarts looks like one that has lost its room.
  private func askAboutStandbys() {
    for report in reports where report.state == .serving {
      for host in sightings.hostsToAsk(about: report.shard) {
        send(StandbyInquiry(.question, peer: host, shard: report.shard))
      }
    }
  }

  private func send(_ inquiry: StandbyInquiry) {
    gather(.rathena(.request(topic: .mapServerInquiry, inquiry.bytes)))
  }

  private func receive(_ inquiry: StandbyInquiry) {
    guard inquiry.kind == .question else {
      return sightings.note(isComing: inquiry.kind == .coming, inquiry.shard, at: inquiry.peer)
    }
    let isComing: Bool = canStart && reports.contains { $0.shard == inquiry.shard && !$0.isOwner }
    send(StandbyInquiry(isComing ? .coming : .notComing, peer: inquiry.peer, shard: inquiry.shard))
  }

  func follow(_ event: NodeEvent) {
    switch event {
    case .directoryChanged, .shardUnlocked, .world(.whole), .world(.activated), .shard(.acting), .shard(.held),
      .shard(.lost),
      .rathena(.mapHost(.mayInherit)):
      wishMapServers()
    case .rathena(.mapHost(.mapServer(let shard, .serving))):
      // The supervisor stops a map-server that serves another host's shard, so it must hear of the shard first.
      wishMapServers()
      let servers = shell.rathena?.mapServers ?? [:]
      for server in servers.values where server.shard == shard { supervisor?.note(.serving, of: server) }
    case .rathena(.mapHost(.reloaded(let shard, let answer))): supervisor?.note(answer, of: shard)
    case .rathena(.bridge(.request(.mapServerInquiry, let sender, let bytes))):
      guard let inquiry = StandbyInquiry(bytes: bytes),
        inquiry.peer == identity.host || shell.linkedHosts.contains(inquiry.peer)
      else { return }
      let passed = StandbyInquiry(inquiry.kind, peer: sender, shard: inquiry.shard)
      gather(.rathena(.reply(topic: .mapServerInquiry, to: inquiry.peer, passed.bytes)))
    case .rathena(.reply(.mapServerInquiry, let bytes)):
      if let inquiry = StandbyInquiry(bytes: bytes) { receive(inquiry) }
    default: break
    }
  }

  var warnings: [Warning] {
    let failure = (ability.canStart ? nil : ability.failure).map {
      Fault(.cannotStart, ["host": name(of: identity.host), "shard": name(of: $0.shard), "reason": $0.reason])
    }
    let barred: Fault? = lacksSandbox ? Fault(.noSandbox, ["host": name(of: identity.host)]) : nil
    return (database?.fault ?? barred ?? failure).map { [Warning($0, subject: hostName(identity.host))] } ?? []
  }

  func reloaded() {
    treeKeeper?.prepareTree(rereadsSettings: true)
    supervisor?.files.lookAtOwnFiles()
  }

  func use(_ home: HomeSettings) {
    database?.use(home.timeZone)
    supervisor?.use(home.timeZone)
    supervisor?.consoleLog = home.consoleLog
  }

  private func wishMapServers() {
    // A host that has lost its right keeps its map-servers until their shards have moved.
    let remaining: [MapServerReport]? = canServe || reports.isEmpty ? nil : reports.filter { $0.server != nil }
    guard let supervisor, let (world, _) = activeWorld(), !shell.ending.hasBegun,
      hasTreeAndDatabase || remaining != nil,
      sql.ports != nil, !awaitsTables() || !reports.isEmpty
    else { return }
    let standbys = StandbyRoom.allowed(
      wanted: shell.settings.supervisor.warmStandbys, standing: supervisor.standbyCount,
      loading: supervisor.loadingCount, memoryRatio: shell.host.memoryRatio, limit: shell.host.memoryLimit,
      template: supervisor.templates.state, isHome: supervisor.files.usesDeployedTree)
    supervisor.templates.hasRoom = StandbyRoom.allowsTemplate(
      loading: supervisor.loadingCount, memoryRatio: shell.host.memoryRatio, limit: shell.host.memoryLimit)
    let hasRoomForSuccessor: Bool = StandbyRoom.allowsSuccessor(
      loading: supervisor.loadingCount, memoryRatio: shell.host.memoryRatio, limit: shell.host.memoryLimit,
      template: supervisor.templates.state)
    var requirements: Settings.HostRequirements = shell.settings.hostRequirements
    requirements.adopt(world.settings)
    supervisor.templates.mayGetShards = canServe && requirements.shortfalls(of: shell, uplink: nil).isEmpty
    supervisor.templates.hasSeveralShards = world.shards.count > 1
    var seats = shell.mapServerSeats(standbys: standbys)
    if let shard = ability.failure?.shard, seats[shard] == nil {
      seats[shard] = .standby
      if !world.shards.contains(where: { $0.id == shard }) { ability.clear(shard) }
    }
    if let remaining {
      seats = seats.filter { shard, seat in seat.isOwner && remaining.contains { $0.shard == shard } }
    }
    if shell.rathena?.databaseAge == .rolledBack || isStopped() { seats = [:] }
    treeKeeper?.prepareTree(rereadsSettings: false)
    if let mark = shell.worlds.store.active?.mark, mark != wishedWorld { (wishedWorld, lastWishes) = (mark, [:]) }
    let wishes = world.shards.compactMap { shard in
      seats[shard.id].map { seat in
        var wish = lastWishes[shard.id] ?? MapServerWish(shard, of: world, isOwner: seat.isOwner, isHeld: seat.isHeld)
        (wish.isOwner, wish.isHeld, wish.players) = (seat.isOwner, seat.isHeld, seat.players)
        wish.isAwaited = seat.isAwaited
        wish.hasSuccessor = sightings.hasStandby(of: shard.id)
        wish.mayLoadSuccessor = hasRoomForSuccessor && !wish.hasSuccessor && !sightings.expectsStandby(of: shard.id)
        lastWishes[shard.id] = wish
        return wish
      }
    }
    let leaving: [MapServerWish] = world.joins.compactMap { join in
      guard let seat = seats[join.id], seat.isOwner else { return nil }
      var wish = MapServerWish(shard: join.id, name: join.shard.text, maps: [], isOwner: true, isHeld: seat.isHeld)
      wish.isLeaving = true
      return wish
    }
    supervisor.wish(
      wishes + leaving, of: world.tree, next: shell.worlds.store.newestWhole?.world.tree, maps: world.maps)
  }

  // MARK: For the shell

  func server(with login: UnsafeRawBufferPointer) -> MapServer? { supervisor?.identify(login) }
  func awaitsPredecessor(_ server: MapServer) -> Bool { supervisor?.awaitsPredecessor(server) ?? false }

  func note(_ news: MapServerNews, of server: MapServer) {
    if case .linked = news { ability.clear(server.shard) }
    supervisor?.note(news, of: server)
  }

  func kill(_ shard: ShardID) {
    tell(
      Announcement(
        name: .drill, level: .notice, subject: identity.host,
        text: "the map-server of \(name(of: shard)) is killed on purpose: the bridge holds a drill"))
    supervisor?.kill(shard)
  }

  /// After a rollback. In an orderly stop, they would write their `$` variables over the older database.
  func killAll() {
    supervisor?.killAll()
    wishMapServers()
  }

  func stalled(by span: UInt64) { supervisor?.stalled(by: span) }
  func stop(_ shard: ShardID) { supervisor?.stop(shard) }
  func stopAll(whenDone done: @escaping () -> Void) { supervisor?.stopAll(whenDone: done) }
  func due(_ timer: Wire.Timer, now: Now) { supervisor?.due(timer, now: now) }

  // MARK: For reports

  var runsAny: Bool { supervisor != nil }
  var canServe: Bool { runsAny && treeKeeper?.isTreeReady != false }
  var hasTreeAndDatabase: Bool { canServe && database?.isStarting != true }
  var canStart: Bool { ability.canStart }
  var reports: [MapServerReport] { supervisor?.reports ?? [] }
  var loadingSeconds: Double { supervisor?.loadingSeconds ?? 0 }
  var treeDrift: TreeMismatch? { canServe ? supervisor?.files.treeDrift : nil }
  /// Of a host that could otherwise own shards.
  var lacksSandbox: Bool { supervisor?.missingSandbox != nil && mayOwnShards(identity.host) }
  var builtExtension: ExtensionState? { supervisor?.files.builtExtension }
  var sandboxFinding: Finding {
    let finding: Finding? = activeWorld() == nil || mayOwnShards(identity.host) ? supervisor?.sandboxFinding : nil
    return database?.profileFinding ?? finding ?? Finding(.sandbox, .skip, "this host runs no map-servers")
  }

  /// `nil` if this host runs no map-servers. The latest login counts before the program, which may have been rebuilt.
  var ownExtension: ExtensionState? { canServe ? shell.roles.extensionState ?? builtExtension : nil }

  /// What each shard costs this host, for placement.
  var work: [ShardID: MapServerWork] {
    guard let supervisor else { return [:] }
    var work = supervisor.processorTimes.mapValues { MapServerWork(processorTime: $0, players: 0) }
    for link in shell.roles.links where link.isOwner {
      work[link.reign.shard]?.players = UInt16(clamping: link.users)
    }
    return work
  }
}

extension MapServerService: SupervisorClient {
  func mapServerStarted(_ server: MapServer) {}

  func mapServerExited(_ server: MapServer, restarts: Bool, hasCrashed: Bool) {
    gather(.rathena(.mapServerGone(server.shard, hasCrashed: hasCrashed)))
    shell.admitSuccessors()
  }

  /// The supervisor repeats this until the map-server has ended.
  func mapServerIsOutdated(_ server: MapServer) {
    lookForStandbys()
    // Without a standby elsewhere, players would wait for the template.
    let awaitsTemplate: Bool = supervisor?.templates.isLoading == true && !sightings.hasStandby(of: server.shard)
    if !sightings.expectsStandby(of: server.shard), !awaitsTemplate { gather(.rathena(.empty(server.shard))) }
  }

  func mapServerShouldReload(_ shard: ShardID, _ request: ReloadRequest) { gather(.rathena(.reload(shard, request))) }

  func supervisorDid(_ event: SupervisorEvent) {
    switch event {
    case .started(_, let server): ability.started(server.shard)
    case .exited(_, let server, _, let stop, _, _):
      ability.ended(server.shard, isFailure: stop == nil || stop == .notLinked)
    default: break
    }
    tell(Announcement(event, own: identity.host))
    if case .reloaded(_, true) = event { treeKeeper?.scriptsWereReloaded() }
  }

  func rathenaTreeRead(_ tree: WorldTree) { treeKeeper?.treeWasRead() }
}
