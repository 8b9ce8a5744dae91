import Control
import Glibc
import KeyStore

/// Stops a map-server, char-server or login-server without losing a save. SIGTERM alone loses them in two ways:
///
/// - A server drops its links within the signal handler, even in the middle of a save. So it gets the signal between two
///   turns of its main loop.
/// - It sends its last saves and closes the link at once. The receiver's next reply then resets the connection, which
///   discards all that is unread. So the sender is held before each use of the link until the receiver has caught up.
struct ServerStop {
  /// For one turn, and for the end of a server that has no saves left.
  static let patience: Duration = .seconds(120)
  /// For all last saves: 9,000 characters at 0.2 s each.
  private static let savingLimit: Duration = .seconds(1_800)
  /// Input may never pause. A turn reads 256 KiB of a link, so these empty the kernel's largest buffers.
  private static let turnLimit: Int = 40

  let process: RunningProcess
  let server: GameServers.Server
  /// The server that gets its saves.
  let receiver: (server: GameServers.Server, port: UInt16)?

  private var sockets: ProcessSockets { ProcessSockets(of: process.identifier) }
  private var link: UInt64? { receiver.flatMap { sockets.link(to: $0.port) } }

  /// Refuses what `run` would refuse.
  func check() throws(Fault) { try Account.root.run { () throws(Fault) in try trace()?.detach() } }

  func run() throws(Fault) {
    try Account.root.run { () throws(Fault) in
      // It is still starting, and has nothing to save.
      guard sockets.isListening else { return try process.terminate() }
      if let link, !awaitReceiver(on: link, upTo: ServerStop.patience) {
        throw failure("\(receiverName) has not read its saves for \(ServerStop.patience.shown)")
      }
      guard let tracer = try trace() else {
        _ = Polling.wait(upTo: ServerStop.patience) { !sockets.hasUnreadInput }
        return try process.terminate()
      }
      defer { tracer.detach() }
      try holdBetweenTurns(tracer)
      let link: UInt64? = link
      try process.terminate()
      if let link { try deliverSaves(on: link, tracer) }
    }
    try process.awaitEnd(within: ServerStop.patience)
  }

  /// Only plain rAthena's players depend on the tracer, because the mesh keeps each save until it is written.
  private func trace() throws(Fault) -> ProcessTracer? {
    if let tracer = ProcessTracer(process.identifier) { return tracer }
    guard server == .map, sockets.hasClients else { return nil }
    let reason: String = "players are online, and this command may not trace the map-server to protect their last saves"
    throw Fault(
      .setupBlocked, ["reason": reason, "command": "setup"],
      notes: [
        "Log them out with @kickall, wait a minute, stop the map-server, and repeat the command.",
        "Or end any debugger, and allow tracing until the next boot:  sudo sysctl kernel.yama.ptrace_scope=0",
      ])
  }

  private func holdBetweenTurns(_ tracer: ProcessTracer) throws(Fault) {
    var (turns, deadline): (Int, ContinuousClock.Instant) = (0, .now + ServerStop.patience)
    while let call = tracer.nextCall(before: deadline) {
      guard call.beginsTurn else { continue }
      (turns, deadline) = (turns + 1, .now + ServerStop.patience)
      // A map-server's input has no saves.
      if server == .map || turns == ServerStop.turnLimit || !sockets.hasUnreadInput { return }
    }
    if process.isRunning { throw failure("it has been busy for \(ServerStop.patience.shown)") }
  }

  private func deliverSaves(on link: UInt64, _ tracer: ProcessTracer) throws(Fault) {
    let end: ContinuousClock.Instant = .now + ServerStop.savingLimit
    while PrivateFile.exists("/proc/\(process.identifier)/fd/\(link)"), process.isRunning {
      // The sender itself may wait for the database, or for room on the link.
      let call: ProcessTracer.Call? = tracer.nextCall(before: end)
      let isInTime: Bool = call.map { $0.firstArgument != link || awaitReceiver(on: link, upTo: end - .now) } ?? false
      guard !isInTime, process.isRunning else { continue }
      throw failure(
        "its last saves have not reached \(receiverName) in \(ServerStop.savingLimit.shown), and may be lost")
    }
  }

  private func awaitReceiver(on link: UInt64, upTo limit: Duration) -> Bool {
    // The kernel lists the two ends at different moments, so one look can miss bytes on their way.
    Polling.wait(upTo: limit, every: .milliseconds(20)) { (0..<2).allSatisfy { _ in !sockets.isSending(on: link) } }
  }

  private var receiverName: String { "the " + (receiver?.server.rawValue ?? "database") }

  private func failure(_ reason: String) -> Fault {
    process.stopFailure(
      reason, notes: ["SHOW PROCESSLIST shows whether a server waits for the database. Kill one only if it hangs."])
  }
}
