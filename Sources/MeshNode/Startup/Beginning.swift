import Configuration
import Control
import EventLoop
import Glibc
import KeyStore
import Logging
import NodeCore
import NodeRuntime
import SecureChannel
import Wire

/// The first moments of a shell: doors open, then the node begins its life.
extension Shell {
  /// - Parameter notices: what start-up has to tell.
  func begin(_ services: Services, notices: [Announcement], after nanoseconds: UInt64) throws(Fault) {
    self.services = services
    try watchSignals(reload: { [unowned self] in reloadBySignal() })
    watchAddress()
    output.control = try ControlSocket(loop, path: settings.node.controlSocketPath, answering: services.control)
    announceStart()
    for announcement in notices { tell(announcement) }
    warnOfThisHost()
    // Others may call while this program is being read: the node must know by then what it is for the game.
    beginRathena()
    services.start()

    schedule(ShellTimer.tick, in: 0)
    schedule(ShellTimer.trim, in: Shell.firstTrim)
    schedule(ShellTimer.heap, in: Shell.firstTrim)
    if let limit = options.joinTimeout { schedule(ShellTimer.joinTimeout, in: limit) }
    // The first record names the program, so the node waits for its hash.
    let hasBegun = loop.lane(waiting: 0).run({ ProgramDigest.measure() }) { [weak self] digest in
      self?.live(program: digest ?? nil, after: nanoseconds)
    }
    if !hasBegun { live(program: nil, after: nanoseconds) }
    feedWatchdog()
  }

  private func live(program: [UInt8]?, after nanoseconds: UInt64) {
    guard !ending.hasBegun else { return }
    if program == nil {
      output.log.warning(
        "this program's file cannot be read: others see the version in place of its hash",
        metadata: ["event": "node.start"])
    }
    signer.state(NodeFactory.facts(settings, program: program))
    if let endpoint = advertised ?? listening { command(.setEndpoint(endpoint)) }
    joining.started(withPeers: !addresses.lookup.isEmpty)
    command(.start(peers: addresses.lookup.known))
    command(.steward(.residence(settings.maps.checkInterval.nanoseconds)))
    services?.nodeStarted()
    life.liveAt = loop.now.monotonic
    tell(
      Announcement(
        name: .nodeStarted, level: .notice, subject: identity.host,
        text: "ready in \((nanoseconds &+ SystemClock.monotonic &- life.startedAt.monotonic) / 1_000_000) ms"))
    output.notice.ready(services?.verdict.sentence ?? "")
    if options.runsOnce { leaveWhenUp() }
  }

  /// The address that is listened on, when it is one.
  private var listening: Endpoint? { ports.isOnAllAddresses ? nil : ports.endpoint }

  /// One block that says what runs here, with what, and where its files are.
  private func announceStart() {
    let certificate = identity.certificate
    let lines: [(String, Logger.Metadata)] = [
      (
        "mesh-node \(ProductVersion.shown(ProductVersion.text, commit: ProductVersion.commit)), settings from \(options.configurationOrigin)",
        [:]
      ),
      (
        "host \(identity.name) (\(identity.host)) of the mesh \(identity.network.name), roles "
          + certificate.roles.words.joined(separator: ", "), ["host": "\(identity.host)"]
      ),
      (
        "mesh port \(ports.endpoint) (UDP and TCP), receive buffer "
          + Figures.bytes(UInt64(max(0, ports.datagrams.receiveBufferGranted))), [:]
      ),
      ("data in \(settings.node.dataDirectory), control socket \(settings.node.controlSocketPath)", [:]),
    ]
    for (text, metadata) in lines {
      output.log.notice("\(text)", metadata: metadata.merging(["event": "node.start"]) { old, _ in old })
    }
    if ports.datagrams.receiveBufferGranted < Int(Datagrams.receiveBufferWanted) {
      output.log.info(
        "the kernel granted less than the \(Figures.bytes(UInt64(Datagrams.receiveBufferWanted))) of receive buffer that were asked for",
        metadata: ["event": "node.start", "help": "sysctl -w net.core.rmem_max=\(Datagrams.receiveBufferWanted)"])
    }
  }

  private func warnOfThisHost() {
    if !identity.arena.isLocked {
      tell(
        Announcement(
          name: .nodeMemoryUnlocked, level: .warning, subject: identity.host,
          text: "keys may be written to swap: " + SecretArena.lockRefusal,
          code: .memoryNotLocked))
    }
  }

  /// Start-up failed after the shell was made: closes what is open.
  func abandon() {
    output.control?.close()
    links.closeAll()
    rathena?.sockets.closeAll()
    addresses.watch?.close()
    for signal in ending.signals { signal.close() }
    ports.close()
  }
}
