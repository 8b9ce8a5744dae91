import Configuration
import Control
import GameFiles
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire
import WorldData

/// This host's part in a deploy: carries out what `DeployMachine` decides.
final class DeployService: Service {
  unowned let shell: any ServiceShell
  /// Called when this host begins or ceases to be able to serve maps.
  var readinessChanged: () -> Void = {}
  private let supervisor: (any DeployTarget)?
  private let store: ReleaseStore
  private lazy var sender: ReleaseSender = ReleaseSender(loop, store) { [unowned self] in mayOwnShards($0) }
  /// Unless `supervisor.receive` is `nothing`.
  private var receiver: ReleaseReceiver?
  /// Otherwise.
  private var copy: DeployedTreeKeeper?
  private var machine: DeployMachine = DeployMachine(receivesFiles: false, isComplete: true)
  /// The release that `mesh-ctl deploy` announced last.
  private var loadedVersion: UInt64?
  /// The last release that running map-servers can reload.
  private var scriptRelease: UInt64?
  /// `exclusion` as the node was told last.
  private var wasExcluded: Bool = false

  init(_ shell: any ServiceShell, supervisor: (any DeployTarget)?) {
    self.shell = shell
    self.supervisor = supervisor
    let (network, keys) = (shell.identity.network.id, shell.identity.network.operators)
    store = ReleaseStore(dataFolder: shell.settings.node.dataDirectory, network: network) { id, signature, body in
      keys.contains { $0.id == id && $0.verify(signature, domain: SignedRelease.domain, body) }
    }
    guard let supervisor else { return }
    guard settings.supervisor.receives != .nothing else {
      let own = settings.supervisor
      let tree = DeployedTree(store, workspace: own.rathenaDirectory, interConfiguration: own.interConfiguration)
      copy = DeployedTreeKeeper(tree, supervisor: supervisor)
      copy?.finished = { [unowned self] world in
        if supervisor.usesDeployedTree { handle(.installed(release: world, onlyScripts: world == scriptRelease)) }
        advance()
      }
      return
    }
    receiver = ReleaseReceiver(loop, settings.supervisor, store: store, supervisor: supervisor, node: self)
    machine = DeployMachine(receivesFiles: true, isComplete: receiver?.installed ?? 0 > 0 && hasAllFiles)
  }

  func tick(_ count: UInt64) { advance() }

  func follow(_ event: NodeEvent) {
    switch event {
    case .world(.activated):
      treeWasRead()
      advance()
    case .world(.whole): advance()
    case .rathena(.bridge(.request(.deploy, let host, let bytes))):
      guard let message = FileMessage(bytes) else { return }
      sender.received(message, from: host, now: loop.now.monotonic) { [weak self] answer in
        guard let self, !shell.isEnding else { return }
        gather(.rathena(.reply(topic: .deploy, to: host, answer.bytes)))
      }
    case .rathena(.reply(.deploy, let bytes)):
      if breaks(.onlyFirstReleaseArrives), receiver?.installed != 0 { return }
      if let message = FileMessage(bytes) { receiver?.received(message) }
    default: break
    }
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch request {
    case is GameFilesRequest: return .line(reply.line())
    case is DeployCostRequest: return .line(cost.line())
    case let request as LoadFilesRequest: return try load(request.version, for: connection)
    default: return nil
    }
  }

  /// About this host, and at the serving bridge about all hosts.
  var warnings: [Warning] {
    guard let version = shell.worldStore.newestWhole?.mark.version else { return [] }
    let warnings = fileEntries { !$0.problem.isEmpty }.compactMap { entry in
      entry.problem.map {
        let reason = "\(entry.host.shown) cannot follow: \($0)"
        return Warning(.rollOutFailed, ["version": "\(version)", "reason": reason], subject: entry.host)
      }
    }
    let own = copy?.problem.map { Warning(.copyFailed, ["reason": $0.sentence], subject: hostName(identity.host)) }
    return (own.map { [$0] } ?? []) + warnings.prefix(StatusService.warningsOfAKind)
  }

  /// Whether the tree will match that world without the operator's help.
  func expectsFiles(ofWorld version: UInt64) -> Bool {
    receiver != nil || loadedVersion == version || store.versions().first == version
  }

  /// Home is bringing its copy of the release up to date.
  var isCopying: Bool { copy?.isBusy == true }

  /// Why this host keeps only replicas, and needs none of the game's files.
  private var exclusion: String? {
    guard supervisor != nil, !isOperators else { return nil }
    if let world = shell.worldStore.newestWhole?.world, !mayOwnShards(identity.host) {
      return "it has class \(identity.certificate.trustClass), and only hosts up to class "
        + "\(world.settings.ownersTrustClass) may own shards"
    }
    return supervisor?.sandboxObstacle
  }

  private var hasAllFiles: Bool {
    (settings.supervisor.receives == .rules || receiver?.installed ?? 0 > 0)
      && (settings.supervisor.databasePort == 0 || DatabaseFolder(settings).hasSchema)
  }

  private func advance() {
    guard let supervisor, !shell.isEnding else { return }
    if wasExcluded != (exclusion != nil) {
      wasExcluded.toggle()
      treeWasRead()
      readinessChanged()
    }
    guard !wasExcluded else { return handle(.excluded) }
    prepareTree(rereadsSettings: false)
    if let world = shell.worldStore.newestWhole?.world, world.tree?.rules != nil, !isCopying {
      let mismatch = supervisor.mismatch(with: world)
      let difference: DeployMachine.Tree? = mismatch.map { $0.isOfBuild ? .otherBuild : .otherFiles }
      let tree = supervisor.toldTree == nil ? .unread : difference ?? .matching
      handle(.compared(world: world.version, tree, hasAllFiles: machine.isTreeReady || hasAllFiles))
    }
    handle(.active(world: shell.worldStore.state.active?.version ?? 0))
    sender.report(fileProgress, now: loop.now.monotonic, send: askBridge)
  }

  private func handle(_ input: DeployMachine.Input) {
    for action in machine.handle(input) {
      switch action {
      case .fetch(let treeDiffers):
        guard let world = shell.worldStore.newestWhole?.world, let rules = world.tree?.rules else { continue }
        receiver?.follow(world: world.version, rules: rules, treeDiffers: treeDiffers)
      case .announceReady: readinessChanged()
      case .readTree: supervisor?.readTree {}
      case .checkProgram: supervisor?.lookAtOwnFiles()
      }
    }
  }

  private func load(_ version: UInt64, for connection: ControlConnection) throws(Fault) -> ControlAnswer {
    guard shell.hasGame else { throw Fault(.deployBlocked, ["reason": "the node is no bridge"]) }
    loadedVersion = version
    let hasBegun = sender.load(version) { [weak self] result in
      guard let self else { return }
      switch result {
      case .failure(let fault): connection.send(fault.line())
      case .success(let release):
        releaseIsStored(release)
        handle(.installed(release: version, onlyScripts: !release.reloads.isEmpty))
        connection.send(reply.line())
      }
    }
    guard hasBegun else { throw Fault(.deployBlocked, ["reason": "the node is busy"]) }
    return .later
  }

  // MARK: Reports

  private var reply: GameFilesReply {
    GameFilesReply(isSource: shell.isActiveBridge, hosts: fileEntries { _ in true })
  }

  private var cost: DeployCostReply { DeployCostReply(isAtWar: shell.isAtWar) }

  private var fileProgress: FileProgress {
    let worlds = shell.worldStore
    var progress = FileProgress(receives: receiver != nil)
    progress.world = worlds.state.active?.version ?? 0
    progress.outdatedServers = UInt16(clamping: (supervisor?.outdatedCount ?? 0) + shell.awaitedJoinCount)
    guard let receiver, exclusion == nil else { return progress }
    progress.release = receiver.installed
    if breaks(.reportsBeforeInstalling) {
      progress.world = worlds.newestWhole?.mark.version ?? 0
      progress.release = progress.world
    }
    progress.fetchedBytes = UInt64(receiver.progress.fetched)
    progress.wantedBytes = UInt64(receiver.progress.wanted)
    let mismatch = receiver.isSettled ? worlds.newestWhole.flatMap { supervisor?.mismatch(with: $0.world) } : nil
    progress.problem = receiver.problem?.sentence ?? mismatch?.sentence ?? ""
    return progress
  }

  /// This host, and then those of the others that pass the filter, by name.
  private func fileEntries(ofOthersWhere isIncluded: (FileProgress) -> Bool) -> [GameFilesReply.Host] {
    func entry(_ host: HostID, _ progress: FileProgress) -> GameFilesReply.Host {
      var entry = GameFilesReply.Host(host: hostName(host), receives: progress.receives)
      (entry.world, entry.release) = (progress.world, progress.release)
      (entry.fetchedBytes, entry.wantedBytes) = (progress.fetchedBytes, progress.wantedBytes)
      entry.outdatedServers = Int(progress.outdatedServers)
      entry.problem = progress.problem.isEmpty ? nil : progress.problem.printable(limit: FileProgress.problemLimit)
      return entry
    }
    let reports = sender.currentReports(now: loop.now.monotonic)
    let others = reports.filter { $0.key != identity.host && isIncluded($0.value) }
    var own: GameFilesReply.Host = entry(identity.host, fileProgress)
    own.exclusion = exclusion
    return [own] + others.map(entry).sorted { $0.host.shown < $1.host.shown }
  }
}

extension DeployService: TreeKeeper {
  var isTreeReady: Bool { machine.isTreeReady && exclusion == nil }

  var awaitsFiles: Bool {
    let worlds = shell.worldStore
    let newest = max(shell.newestOfferedWorld ?? 0, worlds.newestWhole?.mark.version ?? 0)
    return newest > worlds.state.active?.version ?? 0 || isInstalling || supervisor?.isCheckingProgram == true
  }

  var isInstalling: Bool { isCopying || receiver.map { !$0.isSettled && $0.problem == nil } == true }

  func prepareTree(rereadsSettings: Bool) {
    guard let world = shell.worldStore.newestWhole?.world else { return }
    copy?.follow(world, rereadsSettings: rereadsSettings, now: loop.now.monotonic)
  }

  /// A host that receives files needs an active world to find the bridge, so its first world ignores the tree.
  /// So does every world on a host that gets no files.
  func treeWasRead() {
    guard exclusion == nil else { return gather(.world(.tree(nil))) }
    guard let tree = supervisor?.toldTree, receiver == nil || shell.worldStore.active != nil else { return }
    gather(.world(.tree(tree)))
  }

  func scriptsWereReloaded() { advance() }
}

extension DeployService: ReleaseReceiverNode {
  func askBridge(_ message: FileMessage) -> Bool {
    guard !shell.isEnding, shell.canSendRequest else { return false }
    gather(.rathena(.request(topic: .deploy, message.bytes)))
    return true
  }

  func releaseIsStored(_ release: Release) {
    if !release.reloads.isEmpty { scriptRelease = release.version }
    let plan = ReloadPlan(
      from: release.base, to: release.rules, scripts: release.reloadedScripts, databases: release.reloadedDatabases)
    supervisor?.expect(plan)
  }

  func releaseIsInstalled(_ release: Release, then done: @escaping () -> Void) {
    tell(
      Announcement(
        name: EventName(rawValue: "game-files.installed"), level: .notice, subject: identity.host,
        text: "the game's files of version \(release.version) are installed"))
    handle(.installed(release: release.version, onlyScripts: !release.reloads.isEmpty))
    supervisor?.readTree { [weak self] in
      done()
      self?.advance()
    }
  }

  func releaseFailed(_ fault: Fault) {
    tell(
      Announcement(
        name: EventName(rawValue: "game-files.failed"), level: .error, health: .degraded, subject: identity.host,
        text: fault.sentence, code: ErrorCode(rawValue: fault.code)))
  }
}
