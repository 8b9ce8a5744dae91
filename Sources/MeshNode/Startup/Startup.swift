import Configuration
package import Control
import EventLoop
import Glibc
import Gossip
import HomeHost
import KeyStore
import Logging
import NodeCore
package import NodeRuntime
import SecureChannel
import SharedBook
import SystemPackage
import Wire
import WorldData

/// From options to a running node: each step refuses with its cause, its place and its exit code.
package enum Startup {
  /// Runs a node until it ends, and returns what the process exits with.
  package static func run(_ options: RunOptions) -> ExitCode {
    let begin = SystemClock.monotonic
    ProcessHeap.shareBetweenThreads()
    var options = options
    let configured = Configured(options)
    guard let settings = configured.settings else {
      say(configured.loaded.messages.description + "\n")
      return .configuration
    }
    guard settings.isEnabled else {
      say("the mesh is switched off here: p2p_settings.enable is false (\(configured.origin))\n")
      return .ok
    }
    options.configurationOrigin = configured.origin
    options.loaded = configured.loaded
    Telemetry.bootstrap(format: settings.node.logFormat, level: settings.node.logLevel)
    let log = Logger(label: "mesh")
    for warning in configured.loaded.messages.warnings {
      log.warning("\(warning.text)", metadata: ["event": "config.warning", "code": "\(warning.code.rawValue)"])
    }
    do throws(Fault) {
      let outcome = try run(settings, options, log, begin: begin)
      if case .left = outcome { return .ok }
      if case .failed(let fault) = outcome { throw fault }
    } catch {
      let fault: Fault = GameFolder(options.nodeDirectory).addressing(error)
      guard StartWait.mayPass(fault), !options.runsOnce else {
        tell(fault, settings.node.logFormat, log)
        return fault.nodeExitCode
      }
      let wait: StartWait = StartWait(for: fault)
      tell(wait.fault, settings.node.logFormat, log)
      guard wait.run(answeringAt: settings.node.controlSocketPath) else { return .ok }
    }
    // The process stays the same, so a service manager notices nothing.
    execv(ProgramFolder.path + "/mesh-node", CommandLine.unsafeArgv)
    let fault = Fault(.programFailed, ["program": "mesh-node", "reason": "cannot restart: \(Errno.last)"])
    tell(fault, settings.node.logFormat, log)
    return fault.nodeExitCode
  }

  private static func run(_ settings: Settings, _ options: RunOptions, _ log: Logger, begin: UInt64) throws(Fault) -> Outcome {
    try Hardened.process(log)
    for child in InheritedChildren.list() where !InheritedChildren.reap(child) {
      log.warning("cannot wait for the earlier process \(child)", metadata: ["event": "node.unreaped"])
    }
    let lock = try DataLock(folder: settings.node.dataDirectory)
    defer { lock.release() }
    try HomeChange(HomeFolder(dataFolder: settings.node.dataDirectory)).recoverBeforeStart(
      options: NodeSetup.options(directory: options.folder, configuration: options.configuration, options.assignments))
    // The services read the served tree at once. `mesh-home` repeats this, and reports a failure.
    if settings.home.isEnabled { try? HomeTrees(settings, nodeFolder: options.nodeDirectory).prepare() }
    let database = try PrivateDatabase(settings, log: log)
    defer { database?.stop() }
    var parts = try assemble(settings, options)
    parts.database = database
    return live(parts, begin: begin)
  }

  private static func live(_ parts: ShellParts, begin: UInt64) -> Outcome {
    let shell = Shell(
      loop: parts.loop, identity: parts.identity, settings: parts.settings, node: parts.node, signer: parts.signer,
      ports: parts.ports, disk: parts.disk, storeDisk: parts.storeDisk, worldDisk: parts.worldDisk, links: parts.links,
      rathena: parts.rathena, audit: parts.audit, lookup: parts.lookup, options: parts.options)
    var home: HomeService?
    var outcome: Outcome
    do throws(Fault) {
      let services = try Services(shell, parts)
      home = services.home
      try shell.begin(services, notices: parts.notices, after: SystemClock.monotonic &- begin)
      parts.loop.run(shell)
      outcome = shell.ending.outcome
    } catch {
      shell.abandon()
      outcome = .failed(error)
    }
    do throws(Loop.CloseError) {
      try parts.loop.close()
    } catch {
      // A mistake of ours, or a name look-up that hangs; either way the process ends here.
      shell.output.log.error(
        "the loop did not close cleanly", metadata: ["event": "node.stopped", "reason": "\(error)"])
    }
    // After a restart, it is the next `mesh-home` that waits.
    if case .restarting = outcome { return outcome }
    home?.awaitEnd()
    return outcome
  }

  /// Why the process ends or waits: in the form that people read, or as one line of a log that machines read.
  private static func tell(_ fault: Fault, _ format: LogFormat, _ log: Logger) {
    if case .text = Telemetry.form(format, environment: ServiceNotice.environmentValue) {
      return say(FaultScreen.text(fault, for: .standardError))
    }
    var metadata: Logger.Metadata = ["event": "node.failed", "code": "\(fault.code)"]
    if let place = fault.place { metadata["at"] = "\(place)" }
    if !fault.evidence.isEmpty { metadata["evidence"] = "\(fault.evidence.joined(separator: "; "))" }
    if let help = fault.help { metadata["help"] = "\(help)" }
    if !fault.notes.isEmpty { metadata["note"] = "\(fault.notes.joined(separator: "; "))" }
    log.critical("\(fault.sentence)", metadata: metadata)
  }

  static func say(_ text: String) {
    let bytes = Array(text.utf8)
    _ = bytes.withUnsafeBytes { write(STDERR_FILENO, $0.baseAddress, $0.count) }
  }

  // MARK: Assembly

  private static func assemble(_ loaded: Settings, _ options: RunOptions) throws(Fault) -> ShellParts {
    guard let arena = SecretArena(), let entropy = SodiumEntropy() else {
      throw Fault(.memoryNotLocked, ["reason": "no memory for keys is left"])
    }
    let folder = loaded.nodeFolder
    let identity = try self.identity(KeyFiles(folder, arena: arena), loaded)
    var state = try SavedState(folder: folder.data, host: identity.host)
    if state.generation > 0 { state.book.recover(loaded.sharedValues) }
    // The file of shared values is only a copy, which may be damaged or missing.
    let settings: Settings = loaded.sharing(state.book.sharedValues)
    for revocation in state.revocations {
      _ = revocation.withUnsafeBytes { identity.roster.adopt(revocation: $0) }
    }
    if let revocation = identity.roster.revocation(of: identity.host) {
      throw Fault(.revokedHere, ["reason": "\(revocation.reason)"], at: folder.certificate)
    }
    let store = try StoreStart(dataFolder: folder.data, host: identity.host, state: state, entropy: entropy)
    let worldFiles = WorldFiles(dataFolder: folder.data)
    let foundWorlds = try worldFiles.load()
    let loop = try makeLoop()
    do throws(Fault) {
      let links = LinkSockets(loop)
      let ports = try Ports(
        loop, listen: settings.network.listenAddress, port: settings.network.ports.first,
        filter: DatagramFilter(identity.network), connections: links)
      let disk = Disk(
        loop, folder: folder.data, certificatePath: folder.certificate, certificateStart: identity.first.notBefore,
        host: identity.host, state: state)
      let lookup = PeerSource(
        loop, listed: try BootstrapFiles.peers(settings, KeyFiles(folder, arena: arena)), remembered: state.peers,
        own: identity.host)
      let now = SystemClock.now.wallSeconds
      if lookup.isEmpty, now > identity.first.notAfter &+ Certificate.clockSkew {
        ports.close()
        throw Fault(
          .certificateExpired,
          ["host": identity.first.name, "time": Figures.coarse(Double(now - identity.first.notAfter))],
          at: folder.certificate)
      }
      guard let (node, signer) = NodeFactory.node(identity, settings, state, store, foundWorlds, ports, entropy) else {
        ports.close()
        throw Fault(.memoryNotLocked, ["reason": "no memory for keys is left"])
      }
      return ShellParts(
        loop: loop, identity: identity, settings: settings, node: node, signer: signer, ports: ports, disk: disk,
        storeDisk: StoreDisk(loop, store.path),
        worldDisk: WorldDisk(loop, worldFiles), book: state.book,
        storedOrders: state.orders?.withUnsafeBytes { try? StoredOrders($0, of: identity.host) },
        attendance: state.attendance, records: state.records,
        isNewHost: state.generation == 0, links: links,
        rathena: try RathenaHost(loop, settings, identity, entropy: entropy),
        audit: AuditLog(loop, folder: folder.data),
        lookup: lookup, options: options, entropy: entropy,
        notices: state.notices.map(Announcement.init)
          + store.notices { shard in
            node.worlds.store.active?.world.shards.first { $0.id == shard }?.name.text ?? shard.description
          }
          + foundWorlds.notices.map(Announcement.init))
    } catch {
      try? loop.close()
      throw error
    }
  }

  private static func makeLoop() throws(Fault) -> Loop {
    do throws(UVError) {
      return try Loop()
    } catch {
      throw Fault(.cannotRead, ["file": "the event loop", "reason": error.message])
    }
  }

  private static func identity(_ files: KeyFiles, _ settings: Settings) throws(Fault) -> NodeIdentity {
    let identity = try files.identity()
    let network = try files.network()
    let now = SystemClock.now.wallSeconds
    let certificate = try files.certificate(at: now)
    if !files.arena.isLocked, settings.security.lockedMemory == .required {
      throw Fault(
        .memoryNotLocked, ["reason": SecretArena.lockRefusal], notes: ["security.locked_memory is set to required."])
    }
    let roster = Roster(network: network, identity: identity)
    guard certificate.key == identity.key else {
      throw Fault(
        .fileDamaged, ["file": files.folder.certificate, "reason": "it is for another host's keys"],
        at: files.folder.certificate)
    }
    do throws(CertificateRefusal) {
      // With an expired certificate the node still starts, and asks its peers for a renewal.
      _ = try verify(certificate, roster, at: min(now, certificate.notAfter))
    } catch .notYetValid {
      throw Fault(
        .clockBehind, ["now": "\(Timestamp(seconds: now))", "start": "\(Timestamp(seconds: certificate.notBefore))"],
        at: files.folder.certificate)
    } catch {
      throw Fault(
        .fileDamaged, ["file": files.folder.certificate, "reason": "\(error)"], at: files.folder.certificate)
    }
    return NodeIdentity(
      roster: roster, arena: files.arena, renewals: files.renewals, first: certificate)
  }

  private static func verify(
    _ certificate: Certificate, _ roster: Roster, at now: UInt64
  ) throws(CertificateRefusal) -> Certificate {
    try certificate.bytes.withUnsafeBytes { bytes in
      Result { () throws(CertificateRefusal) in try roster.verify(bytes, at: now) }
    }.get()
  }
}

/// What `Startup` has made and `Shell` lives on.
struct ShellParts {
  var loop: Loop
  var identity: NodeIdentity
  var settings: Settings
  var node: Node<Channel>
  var signer: RosterSigner
  var ports: Ports
  var disk: Disk
  var storeDisk: StoreDisk
  var worldDisk: WorldDisk
  var book: Book
  var storedOrders: StoredOrders?
  var attendance: Attendance
  var records: HostRecords
  var isNewHost: Bool
  var links: LinkSockets
  var rathena: RathenaHost?
  var audit: AuditLog
  var lookup: PeerSource
  var options: RunOptions
  var entropy: any Entropy
  var notices: [Announcement]
  var database: PrivateDatabase?
}

extension DatagramFilter {
  /// The four kinds of datagrams of a network.
  init(_ network: Network) {
    func word(_ size: Int) -> UInt32 {
      SocketFilterRule.rules(tag: network.tag).first { $0.minimum == size }?.word.byteSwapped ?? 0
    }
    self.init(
      hello: word(DatagramSize.hello), response: word(DatagramSize.response), cookie: word(DatagramSize.cookie),
      data: word(DatagramSize.emptyData))
  }
}

extension Announcement {
  init(_ notice: SavedState.Notice) {
    self.init(
      name: .nodeStateDamaged, level: .warning, health: .degraded,
      text: "\(notice.reason); it was moved to \(notice.movedTo) and is created again", code: .fileDamaged)
  }
}

extension Terminal {
  /// For words on standard error.
  static var standardError: Terminal {
    let isTerminal = isatty(STDERR_FILENO) == 1
    var environment: [String: String] = [:]
    for name in ["NO_COLOR", "CLICOLOR_FORCE", "TERM", "LC_ALL", "LC_CTYPE", "LANG"] {
      environment[name] = ServiceNotice.environmentValue(name)
    }
    return Terminal(
      isTerminal: isTerminal, columns: nil, rows: nil, wish: .auto, environment: environment, localOffset: { _ in 0 })
  }
}
