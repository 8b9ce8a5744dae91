import Control
import EventLoop
import GameFiles
import Logging
import NodeCore
import RathenaBridge
import Wire
import WorldData

/// Connects the distribution of the game's files to the link, the worlds and the supervisor.
extension Shell: ReleaseReceiverNode {
  private static let fileTopic: UInt8 = 3

  func askBridge(_ message: FileMessage) -> Bool {
    guard !ending.hasBegun, node.canSendRequest(now: loop.now) else { return false }
    gather(.rathena(.request(topic: Shell.fileTopic, message.bytes)))
    return true
  }

  func followGameFiles(_ event: RathenaEvent) {
    if case .bridge(.request(Shell.fileTopic, let host, let bytes)) = event, let message = FileMessage(bytes) {
      gameFiles?.received(message, from: host, now: loop.now.monotonic) { [weak self] answer in
        if self?.ending.hasBegun == false {
          self?.gather(.rathena(.reply(topic: Shell.fileTopic, to: host, answer.bytes)))
        }
      }
    }
    if case .reply(Shell.fileTopic, let bytes) = event, let message = FileMessage(bytes) {
      gameFiles?.receiver?.received(message)
    }
  }

  /// Once a second, and whenever a world or a reload has moved on.
  func keepGameFiles() {
    guard let gameFiles, let supervisor = rathena?.supervisor, !ending.hasBegun else { return }
    let store = node.worlds.store
    if let world = store.newestWhole?.world, let rules = world.tree?.rules {
      let mismatch = supervisor.mismatch(with: world)
      if let receiver = gameFiles.receiver {
        let differs = supervisor.toldTree == nil || mismatch?.isOfBuild == false
        receiver.follow(world: world.version, rules: rules, treeDiffers: differs)
        if !gameFiles.isTreeReady, supervisor.toldTree != nil, mismatch == nil {
          gameFiles.noteMatchingTree()
          if gameFiles.isTreeReady { reportToSteward() }
        }
      } else if mismatch != nil, gameFiles.readWorld != world.version {
        gameFiles.readWorld = world.version
        supervisor.rereadTree()
      }
    }
    if let version = gameFiles.programCheck, store.state.active?.version ?? 0 >= version {
      gameFiles.programCheck = nil
      supervisor.lookAtOwnFiles()
    }
    gameFiles.report(fileProgress, now: loop.now.monotonic, send: askBridge)
  }

  /// A host that receives files needs an active world to find the bridge, so its first world ignores the tree.
  func tellWorldsOfTree() {
    guard let tree = rathena?.supervisor?.toldTree, gameFiles?.receiver == nil || node.worlds.store.active != nil else {
      return
    }
    gather(.world(.tree(tree)))
  }

  func releaseIsStored(_ release: Release) {
    rathena?.supervisor?.reloadPlan = ReloadPlan(from: release.base, to: release.rules, scripts: release.reloads)
  }

  func releaseIsInstalled(_ release: Release, then done: @escaping () -> Void) {
    tell(
      Announcement(
        name: EventName(rawValue: "game-files.installed"), level: .notice, subject: identity.host,
        text: "the game's files of version \(release.version) are installed"))
    if release.reloads.isEmpty { gameFiles?.programCheck = release.version }
    rathena?.supervisor?.rereadTree { [weak self] in
      done()
      self?.keepGameFiles()
    }
  }

  func releaseFailed(_ fault: Fault) {
    tell(
      Announcement(
        name: EventName(rawValue: "game-files.failed"), level: .error, health: .degraded, subject: identity.host,
        text: fault.sentence, code: ErrorCode(rawValue: fault.code)))
  }

  // MARK: Reports

  private var fileProgress: FileProgress {
    let (receiver, store) = (gameFiles?.receiver, node.worlds.store)
    var progress = FileProgress(receives: receiver != nil)
    progress.world = store.state.active?.version ?? 0
    progress.outdatedServers = UInt16(clamping: rathena?.supervisor?.outdatedCount ?? 0)
    guard let receiver else { return progress }
    progress.release = receiver.installed
    (progress.fetchedBytes, progress.wantedBytes) = (
      UInt64(receiver.progress.fetched), UInt64(receiver.progress.wanted)
    )
    let mismatch =
      receiver.isSettled ? store.newestWhole.flatMap { rathena?.supervisor?.mismatch(with: $0.world) } : nil
    progress.problem = receiver.problem?.sentence ?? mismatch?.sentence ?? ""
    return progress
  }

  /// About this host, and at the serving bridge about all hosts.
  var gameFileWarnings: [Warning] {
    guard let version = node.worlds.store.newestWhole?.mark.version else { return [] }
    return fileEntries { !$0.problem.isEmpty }.compactMap { entry in
      entry.problem.map {
        let reason = "\(entry.host.shown) cannot follow: \($0)"
        return Warning(.rollOutFailed, ["version": "\(version)", "reason": reason], subject: entry.host)
      }
    }
  }

  var gameFilesReply: GameFilesReply {
    GameFilesReply(isSource: node.rathena.isActive, hosts: fileEntries { _ in true })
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
    let reports = gameFiles?.currentReports(now: loop.now.monotonic) ?? [:]
    let others = reports.filter { $0.key != identity.host && isIncluded($0.value) }
    return [entry(identity.host, fileProgress)] + others.map(entry).sorted { $0.host.shown < $1.host.shown }
  }

  func loadRelease(_ version: UInt64, for connection: ControlConnection) -> ControlAnswer {
    let hasBegun = gameFiles?.load(version) { [weak self] result in
      guard let self else { return }
      switch result {
      case .failure(let fault): connection.send(fault.line())
      case .success(let release):
        releaseIsStored(release)
        if release.reloads.isEmpty { gameFiles?.programCheck = version }
        connection.send(gameFilesReply.line())
      }
    }
    return hasBegun == true
      ? .later : .line(Fault(.deployBlocked, ["reason": "the node is busy or is no bridge"]).line())
  }
}
