package import Configuration
package import Control
package import EventLoop
import GameFiles
import Glibc
import Hashing
import NodeRuntime
package import RathenaMapHost
package import RathenaProtocol
import RathenaTree
package import Wire
package import WorldData

/// Hears what becomes of this host's map-servers.
package protocol SupervisorClient: AnyObject {
  /// A process has begun; its char-link follows within seconds.
  func mapServerStarted(_ server: MapServer)
  /// It has ended. `restarts`: another one of the shard will be started here; otherwise there will be none.
  /// Not called for a successor that was still waiting.
  func mapServerExited(_ server: MapServer, restarts: Bool, hasCrashed: Bool)
  /// There are other files: players are to leave it, then `stop`.
  func mapServerIsOutdated(_ server: MapServer)
  /// The answer goes to `Supervisor.note(_:of:)`.
  func mapServerShouldReload(_ shard: ShardID, _ request: ReloadRequest)
  func supervisorDid(_ event: SupervisorEvent)
  /// This host's tree was read, and is another one than before: the node decides by it whether a world can be active here.
  func rathenaTreeRead(_ tree: WorldTree)
}

/// Runs this host's map-servers: carries out what `MapServerKeeper` decides.
package final class Supervisor {
  /// Of its timers; none of NodeCore's rooms, nor the shell's own.
  package static let room: UInt8 = ShellTimer.supervisorRoom
  /// How long the last words of a process are waited for when somebody else holds its pipes.
  static let outputLimit: UInt64 = 1_000_000_000
  /// Of the keeper's timers it is 0.
  private static let outputTimer: UInt8 = 1
  private static let readTimer: UInt8 = 2
  private static let hangTimer: UInt8 = 3
  private static let dumpTimer: UInt8 = 4

  private struct Running {
    let server: MapServer
    let process: MapServerProcess
    let output: MapServerOutput
    let sandbox: SandboxStatus
    let edition: UInt32
    var share: ProcessShare
    var exit: MapServerExit?
    /// It has not begun a char-link yet, so it may still read any file.
    var isLoading = true
    /// It was killed so that the game's files could be replaced.
    var isInterrupted: Bool = false
  }

  package weak var client: (any SupervisorClient)?
  weak var sql: SQLService? { didSet { template?.sql = sql } }
  weak var witness: MapServerWitness? { didSet { template?.witness = witness } }
  let templates: TemplateScheduler
  package let files: TreeTracker
  private let loop: Loop
  private let place: MapServerPlace
  private let sandbox: MapServerSandbox
  private var sandboxStatus: SandboxStatus?
  private let isOperators: Bool
  private let entropy: any Entropy
  /// One start is prepared after the other: they share the disk.
  private let preparing: Lane
  private let writing: Lane
  private let watching: Lane
  /// `nil` if the settings want none.
  private let template: MapServerTemplate?
  private var keeper: MapServerKeeper
  private var effects = MapServerKeeperEffects()
  private var worldMaps: [WorldMap] = []
  /// Nil until home's is known: map-servers then have this node's.
  private var timeZone: GameTimeZone?
  /// Home's `console_msg_log`, for the map-servers that start from now on.
  package var consoleLog: UInt8 = 0
  /// Of the next change of the world's tree.
  var reloadPlan: ReloadPlan?
  private var reloads: ScriptReloads = ScriptReloads()
  private var running: [MapServer: Running] = [:]
  private var logins: [MapServer: MapServerLogin] = [:]
  private var names: [ShardID: String] = [:]
  private var ends: [ShardID: String] = [:]
  /// Told, and not mended yet.
  private var refusals: [ShardID: Fault] = [:]
  private var whenStopped: (() -> Void)?

  /// `nil` when `supervisor.rathena_dir` is empty: this host has no map-servers.
  ///
  /// - Parameters:
  ///   - charLinkPort: where this node listens for char-links, at 127.0.0.1.
  ///   - isOperators: this machine is the operator's own, and may use databases on others.
  package init?(
    _ loop: Loop, _ settings: Settings, dataFolder: String, charLinkPort: UInt16, isOperators: Bool,
    entropy: any Entropy, sandbox: MapServerSandbox
  ) throws(Fault) {
    guard !settings.supervisor.rathenaDirectory.isEmpty else { return nil }
    place = try MapServerPlace(settings.supervisor, dataFolder: dataFolder, charLinkPort: charLinkPort)
    keeper = MapServerKeeper(
      MapServerKeeperSettings(
        ports: Supervisor.ports(settings.network.ports), loadingAtOnce: max(2, sysconf(Int32(_SC_NPROCESSORS_ONLN)))),
      lastProcess: try place.lastProcess(wall: SystemClock.wall))
    self.loop = loop
    self.entropy = entropy
    self.sandbox = sandbox
    self.isOperators = isOperators
    let tree = MapServerTree(
      root: settings.supervisor.rathenaDirectory, interConfiguration: settings.supervisor.interConfiguration,
      dataFolder: dataFolder, hasOwnBuild: settings.supervisor.receives != .everything)
    watching = loop.lane(atOnce: 1, waiting: 0)
    preparing = loop.lane(atOnce: 1, waiting: 2 * MapServerKeeper.limit + 2)
    writing = loop.lane(atOnce: 1, waiting: MapServerKeeper.limit)
    template = settings.supervisor.usesTemplate ? MapServerTemplate(loop, place: place.template, writing: writing) : nil
    templates = TemplateScheduler(template, preparing: preparing)
    files = TreeTracker(tree, on: loop, preparing: preparing)
    files.client = self
    template?.tell = { [weak self] in self?.client?.supervisorDid($0) }
    template?.printed = { [weak self] in self?.templatePrinted() }
    // They would each load the game, on a host that may have just run out of memory.
    template?.wasKilled = { [weak self] in for server in self?.awaitingForks ?? [] { self?.kill(server) } }
    probeSandbox()
    files.checkTreeAndBuild()
    files.lookAtOwnFiles()
  }

  func probeSandbox() {
    preparing.run({ [sandbox] in sandbox.status() }) { [weak self] status in
      if let status { self?.note(status) }
    }
  }

  /// Set while this host may start no map-server.
  var missingSandbox: SandboxStatus? { sandboxStatus.flatMap { sandbox.barsMapServers($0) ? $0 : nil } }

  /// From the third port of the range plus 10,000, as long as the range, within the ports that there are.
  private static func ports(_ range: PortRange) -> ClosedRange<UInt16> {
    let first = UInt16(clamping: min(Int(range.first) + 2 + 10_000, Int(UInt16.max)))
    return first...max(first, UInt16(clamping: Int(range.last) + 10_000))
  }

  // MARK: What others say

  /// The complete list of map-servers that this host is to have; replaces the one before.
  ///
  /// - Parameters:
  ///   - tree: of the active world; when it changes, all map-servers are replaced.
  ///   - next: of the one after it. With another tree than these two here nothing is started.
  ///   - maps: of the active world.
  package func wish(_ wishes: [MapServerWish], of tree: WorldTree?, next: WorldTree? = nil, maps: [WorldMap] = []) {
    worldMaps = maps
    sql?.own(Set(wishes.filter(\.isOwner).map(\.shard)))
    if tree != files.wantedTree {
      // The operator may have put a reloaded text into `conf/import`.
      if !reloadFiles(for: tree) || reloadPlan?.databases.isEmpty == false { files.adoptOwnFiles() }
      files.beginEdition()
    }
    if let late = reloads.expire(now: loop.now) { client?.supervisorDid(.reloaded(shard: name(late), isDone: false)) }
    askForNextReload()
    files.wantedTree = tree
    files.nextTree = next
    for wish in wishes { names[wish.shard] = wish.name }
    var current = wishes
    for index in current.indices { current[index].edition = reloads.edition(files.edition, of: current[index].shard) }
    handle(.wishes(current))
    templates.keepCurrent(with: templateSource, hasMapServers: !keeper.reports(now: loop.now).isEmpty)
    adjustPriorities()
    let known = Set(wishes.map(\.shard)).union(running.keys.map(\.shard))
    names = names.filter { known.contains($0.key) || keeper.server(of: $0.key) != nil }
    refusals = refusals.filter { names[$0.key] != nil }
    ends = ends.filter { names[$0.key] != nil }
  }

  /// Map-servers whose clocks would differ are replaced with the next `wish`.
  package func use(_ zone: GameTimeZone) {
    if !zone.agrees(with: timeZone ?? TimeZoneLookup.inherited, from: loop.now.wallSeconds) { files.beginEdition() }
    timeZone = zone
  }

  /// Only map-servers with players reload. Standbys are replaced, because they run no scripts.
  /// Returns false if a reload cannot bring map-servers to the new tree.
  private func reloadFiles(for new: WorldTree?) -> Bool {
    guard let plan = reloadPlan, plan.isQuick, let new,
      let old = files.wantedTree, old.rules?.digest == plan.from, new.rules?.digest == plan.to,
      old.profile == new.profile
    else { return false }
    for server in running.values where keeper.hasServed(server.server) && isCurrent(server) {
      reloads.begin(plan, of: server.server.shard, now: loop.now)
    }
    return true
  }

  private func askForNextReload() {
    if let (shard, request) = reloads.takeRequest(now: loop.now) { client?.mapServerShouldReload(shard, request) }
  }

  private func isCurrent(_ running: Running) -> Bool {
    !reloads.isPending(running.server.shard)
      && running.edition == reloads.edition(files.edition, of: running.server.shard)
  }

  func note(_ answer: ReloadAnswer, of shard: ShardID) {
    if reloads.take(answer, of: shard) { client?.supervisorDid(.reloaded(shard: name(shard), isDone: answer.isDone)) }
    askForNextReload()
  }

  /// Whose 2af8 this is: the first frame of a connection, whole. `nil`: a stranger, or a process that has been given up.
  package func identify(_ login: UnsafeRawBufferPointer) -> MapServer? {
    guard let frame = try? Frame(login, table: .toCharServer), frame.command == Command.login,
      let address = try? LoginFrame(frame).address, let user = try? frame.bytes(at: 2, count: MapServerLogin.fieldSize),
      let password = try? frame.bytes(at: 2 + MapServerLogin.fieldSize, count: MapServerLogin.fieldSize)
    else { return nil }
    return running.values.first { running in
      guard running.exit == nil, running.server.port == address.port, let login = logins[running.server] else {
        return false
      }
      return MapServerLogin.holds(user, login.user) && MapServerLogin.holds(password, login.password)
    }?.server
  }

  func awaitsPredecessor(_ server: MapServer) -> Bool { running.keys.contains(where: server.succeeds) }

  /// The shard's map-server, and not its successor.
  private func current(of shard: ShardID) -> MapServer? {
    running.keys.first { $0.shard == shard && !awaitsPredecessor($0) }
  }

  package func note(_ news: MapServerNews, of server: MapServer) {
    if case .linked = news, running[server]?.isLoading == true {
      running[server]?.isLoading = false
      sql?.loaded(server)
      endIfTreeDiffers([server], on: preparing)
    }
    if case .serving = news, running[server] != nil { witness?.serves(server) }
    handle(.news(news, of: server))
    if case .linked = news { adjustPriorities() }
  }

  /// Once a second.
  func watchLoading() { endIfTreeDiffers(running.values.filter(\.isLoading).map(\.server), on: watching) }

  /// Once a second. A map-server that waits for a processor or the disk is slow, and does not hang.
  func watchWaits() {
    if let wait = template?.takeWait(at: loop.now.monotonic), wait > 0 {
      for server in awaitingForks { handle(.news(.waited(wait), of: server)) }
    }
    for server in running.values.filter({ $0.exit == nil }).map(\.server) {
      guard let wait = running[server]?.share.takeWait(at: loop.now.monotonic), wait > 0 else { continue }
      handle(.news(.waited(wait), of: server))
    }
  }

  func stalled(by span: UInt64) { handle(.stall(span)) }

  private func adjustPriorities() {
    template?.adjustPriority(isAwaited: awaitingForks.contains { !keeper.loadsAtLeisure($0) })
    for server in running.keys where running[server]?.exit == nil {
      running[server]?.share.yield(keeper.loadsAtLeisure(server))
    }
  }

  /// The tree was the world's when these map-servers started. After an edit, they may have loaded what is not deployed.
  private func endIfTreeDiffers(_ servers: [MapServer], on lane: Lane) {
    let loadingTemplate: MapServer? = template?.loading
    guard !servers.isEmpty || loadingTemplate != nil, files.wantedTree != nil else { return }
    lane.run({ [tree = files.tree] in try? tree.read().files }) { [weak self] read in
      guard let self, let difference = (read ?? nil)?.mismatch(withActive: files.wantedTree, next: files.nextTree)
      else { return }
      let fault = Fault(.worldTree, ["reason": difference.sentence], at: "\(files.tree.root)/\(difference.path)")
      for server in servers where running[server]?.isInterrupted == false { end(server, because: fault) }
      if loadingTemplate != nil { template?.discard() }
    }
  }

  private func end(_ server: MapServer, because fault: Fault) {
    if !refusals.values.contains(fault) { client?.supervisorDid(.refused(shard: name(server.shard), fault)) }
    refusals[server.shard] = fault
    kill(server)
  }

  package func due(_ timer: Wire.Timer, now: Now) {
    let server: MapServer? = running.keys.first {
      $0.shard.rawValue == timer.subject && Supervisor.token($0) == timer.token
    }
    if timer.kind == Supervisor.outputTimer {
      if let server, running[server]?.exit != nil { running[server]?.output.cut() }
    } else if timer.kind == Supervisor.hangTimer {
      if let server { kill(server) }
    } else if timer.kind == Supervisor.dumpTimer {
      if let server { reportEnd(server) }
    } else if timer.kind == Supervisor.readTimer {
      if let server { running[server]?.output.resume() }
      if timer.subject == MapServerTemplate.shard.rawValue { template?.resumeReading() }
    } else {
      handle(.deadline(Wire.Timer(kind: timer.kind, subject: timer.subject, token: timer.token)))
    }
  }

  /// Ends all of them, so that they save their players; nothing is started afterwards. Their char-links have to stay until
  /// `done`.
  package func stopAll(whenDone done: @escaping () -> Void) {
    whenStopped = done
    files.tree.build.cancel()
    templates.stop()
    handle(.stopAll)
  }

  // MARK: What the keeper wants

  private func handle(_ input: MapServerKeeperInput) {
    keeper.handle(input, now: loop.now, into: &effects)
    guard !effects.actions.isEmpty || !effects.deadlines.isEmpty || !effects.events.isEmpty else { return }
    let wanted = effects
    effects.removeAll()
    for deadline in wanted.deadlines {
      var timer = deadline.timer
      timer.room = Supervisor.room
      loop.schedule(Deadline(at: deadline.at, timer: timer))
    }
    for action in wanted.actions {
      switch action {
      case .start(let server, let wish): prepare(server, wish)
      // The extension answers by naming what it hangs in, and ends the process itself.
      case .signal(let server, .kill) where wanted.findsHanging(server):
        running[server]?.process.signal(SIGURG)
        schedule(Supervisor.hangTimer, of: server, after: Nanoseconds.milliseconds(1_500))
      // It may have ended just now; that is told next.
      case .signal(let server, let signal): running[server]?.process.signal(signal.number)
      case .empty(let server): client?.mapServerIsOutdated(server)
      }
    }
    for event in wanted.events { tell(event) }
  }

  private func tell(_ event: MapServerKeeperEvent) {
    switch event {
    case .started(let server):
      client?.supervisorDid(.started(shard: name(server.shard), server))
      client?.mapServerStarted(server)
    case .stopping(let server, let reason):
      if reason == .notLinked, awaitingForks.contains(server) { template?.discard() }
      client?.supervisorDid(.stopping(shard: name(server.shard), server, reason))
    case .exited(let server, let exit, let stop, let restart):
      let ended: Running? = running.removeValue(forKey: server)
      let lines = ended?.output.lastLines ?? []
      if let ended, ended.isLoading, ended.process.isForked, case .signal = exit,
        stop == .notLinked || exit.isCrash(after: stop)
      {
        templates.noteCrashedFork(of: server.shard)
      }
      logins[server] = nil
      sql?.dismiss(server)
      let event = SupervisorEvent.exited(
        shard: name(server.shard), server, exit, stop: stop, restart: restart, lastLines: lines)
      ends[server.shard] = event.sentence
      client?.supervisorDid(event)
      let hasSuspect = witness?.ended(server, exit, after: stop) ?? false
      guard !awaitsPredecessor(server) else { return }
      reloads.remove(server.shard)
      client?.mapServerExited(server, restarts: restart != nil, hasCrashed: exit.isCrash(after: stop) && !hasSuspect)
    case .tooMany(let count): client?.supervisorDid(.tooMany(count))
    case .noPort(let shard): client?.supervisorDid(.noPort(shard: name(shard)))
    case .allStopped:
      let done = whenStopped
      whenStopped = nil
      if let template { template.stop { done?() } } else { done?() }
    }
  }

  private func name(_ shard: ShardID) -> String { names[shard] ?? shard.description }

  // MARK: Starting

  private func makeStart(_ server: MapServer, _ wish: MapServerWish) -> MapServerStart {
    MapServerStart(
      server: server, wish: wish, login: MapServerLogin(entropy), place: place, tree: files.tree, sandbox: sandbox,
      wantedTree: files.wantedTree, nextTree: files.nextTree, worldMaps: worldMaps, isOperators: isOperators,
      timeZone: timeZone, consoleLog: consoleLog, proxy: sql?.ports)
  }

  private func prepare(_ server: MapServer, _ wish: MapServerWish) {
    let start = makeStart(server, wish)
    let hasLoadedServers: Bool = !running.values.allSatisfy(\.isLoading)
    let hasBegun = templates.prepare(start, from: templateSource, hasLoadedServers: hasLoadedServers) { [weak self] in
      self?.prepared(server, start.login, $0, edition: wish.edition)
    }
    // The lane has room for every shard, and each has one start at a time.
    if !hasBegun { handle(.notStarted(server, .refused)) }
  }

  /// `nil`: the loop closes, and nobody waits any more.
  private func prepared(
    _ server: MapServer, _ login: MapServerLogin, _ outcome: MapServerStart.Outcome?, edition: UInt32
  ) {
    files.tellTree()
    files.measureBuild()
    switch outcome {
    // It was prepared for the files that are about to go.
    case .some where files.isChanging: handle(.notStarted(server, .filesChange))
    case .ready(let plan, let status, let folder, let report):
      note(status)
      do throws(UVError) {
        try start(server, login, plan, status, folder, report: report, edition: edition)
        refusals[server.shard] = nil
        handle(.started(server))
        adjustPriorities()
      } catch {
        sql?.dismiss(server)
        _ = witness?.ended(server, .code(0), after: nil)
        refuse(
          server,
          Fault(
            .mapServerRefused, ["reason": "\(plan.executable): \(error.message)"], at: plan.executable))
      }
    case .portTaken: handle(.notStarted(server, .portTaken))
    case .refused(let fault): refuse(server, fault)
    case nil: break
    }
  }

  private func note(_ status: SandboxStatus) {
    if status != sandboxStatus { client?.supervisorDid(.sandbox(status)) }
    sandboxStatus = status
  }

  private func refuse(_ server: MapServer, _ fault: Fault) {
    // What hinders all of them is told once, and not again at each further try.
    if !refusals.values.contains(fault) {
      client?.supervisorDid(.refused(shard: name(server.shard), fault))
    }
    refusals[server.shard] = fault
    handle(.notStarted(server, .refused))
  }

  private func start(
    _ server: MapServer, _ login: MapServerLogin, _ plan: ChildPlan, _ sandbox: SandboxStatus, _ folder: String,
    report: String?, edition: UInt32
  ) throws(UVError) {
    let output = MapServerOutput(folder + "/output", writing)
    var plan = plan
    witness?.watch(server, named: name(server.shard), folder: folder, &plan, output)
    sql?.admit(server, token: login.password)
    let process = try MapServerProcess(
      plan, report: report, output: output, on: loop, forked: { [weak self] in self?.forked(server) },
      exited: { [weak self] in self?.ended(server, $0) })
    sql?.started(server, as: process.processID)
    output.printed = { [weak self] in
      self?.note(.printed, of: server)
      self?.schedule(Supervisor.readTimer, of: server, after: MapServerOutput.readPause)
    }
    output.missed = { [weak self] path in self?.tolerates(missing: path, in: server) ?? false }
    output.closed = { [weak self] in self?.reportEnd(server) }
    running[server] = Running(
      server: server, process: process, output: output, sandbox: sandbox, edition: edition,
      share: ProcessShare(process: process.processID))
    logins[server] = login
  }

  /// Ends a loading map-server that cannot open one of the game's files, because it would serve without those NPCs.
  private func tolerates(missing path: String, in server: MapServer) -> Bool {
    guard !keeper.hasServed(server), running[server] != nil else { return false }
    guard files.tree.latest?.compared.files.contains(where: { $0.path == path }) == true else { return true }
    let fault = Fault(
      .mapServerRefused, ["reason": "it cannot open \(path.printable(limit: 255)), which is one of the game's files"],
      notes: ["If the sandbox hides the file, add it to supervisor.sandbox_read."])
    end(server, because: fault)
    // The file may be newer than the template's sandbox.
    if running[server]?.process.isForked == true { template?.discard() }
    return false
  }

  private func ended(_ server: MapServer, _ exit: ChildExit) {
    guard running[server] != nil else { return }
    running[server]?.exit = MapServerExit(exit)
    schedule(Supervisor.outputTimer, of: server, after: Supervisor.outputLimit)
    reportEnd(server)
  }

  private func schedule(_ kind: UInt8, of server: MapServer, after span: UInt64) {
    let timer = Wire.Timer(
      room: Supervisor.room, kind: kind, subject: server.shard.rawValue, token: Supervisor.token(server))
    loop.schedule(Deadline(at: loop.now.monotonic &+ span, timer: timer))
  }

  private static func token(_ server: MapServer) -> UInt32 { UInt32(truncatingIfNeeded: server.process.rawValue) }

  /// When it has ended and everything that it has said is here.
  private func reportEnd(_ server: MapServer) {
    guard let running = running[server], running.output.openPipes == 0 else { return }
    if let exit = running.exit { return handle(.exited(server, exit)) }
    // Players do not wait for a core.
    guard let dump = witness?.dump(of: server) else { return }
    if dump.hasBegun { return ended(server, .signal(dump.signal)) }
    schedule(Supervisor.dumpTimer, of: server, after: Nanoseconds.milliseconds(20))
  }

  /// Its shard moves.
  package func stop(_ shard: ShardID) {
    if let server = current(of: shard) { note(.moving, of: server) }
  }

  /// As a crash would.
  package func kill(_ shard: ShardID) { if let server = current(of: shard) { kill(server) } }

  func killAll() { for server in running.keys { kill(server) } }

  private func kill(_ server: MapServer) {
    witness?.killsOnPurpose(server)
    if let running = running[server], running.exit == nil { running.process.signal(SIGKILL) }
  }

  // MARK: Forks

  private var templateSource: TemplateScheduler.Source {
    TemplateScheduler.Source(edition: files.edition, maps: worldMaps, plan: reloadPlan, makeStart: makeStart)
  }

  private var awaitingForks: [MapServer] { running.values.filter { $0.isLoading && $0.process.awaitsFork }.map(\.server) }

  /// It is the sign of life of the map-servers that wait for it.
  private func templatePrinted() {
    for server in awaitingForks { note(.printed, of: server) }
    let server = MapServer(shard: MapServerTemplate.shard, process: ProcessNumber(0), port: 0)
    schedule(Supervisor.readTimer, of: server, after: MapServerOutput.readPause)
  }

  private func forked(_ server: MapServer) {
    guard let process = running[server]?.process.processID else { return }
    sql?.started(server, as: process)
    running[server]?.share = ProcessShare(process: process)
    adjustPriorities()
  }

  // MARK: Reports

  /// Map-servers that serve players with older files, or may do so.
  var outdatedCount: Int {
    running.values.count { keeper.hasServed($0.server) && (files.isCheckingProgram || !isCurrent($0)) }
  }

  /// A map-server that still runs unconfined outweighs a later, better start.
  package var sandboxFinding: Finding {
    let status = running.values.map(\.sandbox).first { !$0.isComplete } ?? sandboxStatus
    return status?.finding(isRequired: sandbox.isRequired, isBarred: missingSandbox != nil)
      ?? Finding(.sandbox, .skip, "the node is still starting")
  }

  package var loadingCount: Int { keeper.loadingCount }
  /// What the last one took to load; 0 before the first.
  package var loadingSeconds: Double { Double(keeper.loadingTime) / 1e9 }
  package var standbyCount: Int { keeper.standbyCount }

  /// Of each process that serves, since it began, in nanoseconds. To load takes a whole core for seconds, and says nothing
  /// of what the shard costs.
  package var processorTimes: [ShardID: UInt64] {
    running.values.reduce(into: [:]) { times, running in
      if keeper.hasServed(running.server) { times[running.server.shard] = running.share.processorTime }
    }
  }

  /// Sorted by name.
  package var reports: [MapServerReport] {
    keeper.reports(now: loop.now).compactMap { report in
      guard let shard = report.wish?.shard ?? report.server?.shard else { return nil }
      return MapServerReport(
        shard: shard, name: name(shard), isOwner: report.wish?.isOwner ?? false, server: report.server,
        state: report.state, failures: report.failures, lastEnd: ends[shard], refusal: refusals[shard])
    }.sorted { $0.name < $1.name }
  }
}

extension Supervisor: TreeTrackerClient {
  var runsMapServers: Bool { !running.isEmpty }

  func filesWillChange() {
    for server in running.values.filter(\.isLoading).map(\.server) {
      running[server]?.isInterrupted = true
      handle(.news(.filesChange, of: server))
    }
    // After its waiting forks, which would otherwise load by themselves.
    templates.interrupt(isForking: !awaitingForks.isEmpty)
  }

  func filesHaveChanged() { templates.resume() }
  func treeWasRead(_ tree: WorldTree) { client?.rathenaTreeRead(tree) }
  func trackerDid(_ event: SupervisorEvent) { client?.supervisorDid(event) }
}

extension MapServerExit {
  init(_ exit: ChildExit) {
    self =
      switch exit {
      case .code(let code): .code(code)
      case .signal(let signal): .signal(signal)
      }
  }
}

extension MapServerSignal {
  fileprivate var number: Int32 {
    switch self {
    case .freeze: SIGSTOP
    case .thaw: SIGCONT
    case .terminate: SIGTERM
    case .kill: SIGKILL
    }
  }
}
