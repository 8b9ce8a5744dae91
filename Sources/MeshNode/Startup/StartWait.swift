import Control
import EventLoop
import Glibc
import NodeRuntime
import Wire

/// The pause after a start that has met a fault which can pass. Meanwhile the control socket and the service manager
/// say why the node waits.
final class StartWait: ControlAnswering, LoopClient {
  private static let pause: UInt64 = Nanoseconds.seconds(3)
  /// For the answer to `leave` to be written.
  private static let lastWords: UInt64 = Nanoseconds.milliseconds(100)
  /// A certificate seems to have expired while the clock is ahead.
  private static let passing: [ErrorCode] = [
    .clockBehind, .certificateExpired, .portInUse, .cannotRead, .cannotWrite, .stateNotWritten, .privateDatabaseDown,
  ]

  let fault: Fault
  let events: EventLog = EventLog()
  /// Nil without descriptors.
  private let loop: Loop? = try? Loop()
  private var isStopped: Bool = false

  static func mayPass(_ fault: Fault) -> Bool { passing.contains { $0.rawValue == fault.code } }

  init(for cause: Fault) {
    var fault = Fault(
      .startWaits, ["cause": "\(cause.sentence) (\(cause.code))"], at: cause.place, evidence: cause.evidence,
      notes: cause.notes)
    fault.help = cause.help
    self.fault = fault
  }

  /// Returns false if the node was told to stop.
  func run(answeringAt socket: String) -> Bool {
    // Otherwise systemd would hold up the boot, and then kill the process.
    let notice: ServiceNotice = ServiceNotice()
    notice.ready(fault.sentence)
    notice.isAlive()
    guard let loop else {
      usleep(UInt32(StartWait.pause / 1_000))
      return true
    }
    // The fault itself may prevent this. The log has the cause too.
    let control: ControlSocket? = try? ControlSocket(loop, path: socket, answering: self)
    let signals: [SignalWatch] = [SIGTERM, SIGINT, SIGHUP].compactMap { signal in
      try? loop.watch(signal: signal) { [unowned self] in end(after: 0, stopping: signal != SIGHUP) }
    }
    end(after: StartWait.pause, stopping: false)
    loop.run(self)
    control?.close()
    for signal in signals { signal.close() }
    // A client that is still connected is cut off, as the process is about to be replaced.
    try? loop.close()
    return !isStopped
  }

  private func end(after delay: UInt64, stopping: Bool) {
    if stopping { isStopped = true }
    loop?.schedule(Deadline(at: SystemClock.monotonic &+ delay, timer: Wire.Timer(kind: 0)))
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) -> ControlAnswer {
    guard request is LeaveRequest else { return .line(fault.line()) }
    end(after: StartWait.lastWords, stopping: true)
    connection.finish(LeaveReply(at: Timestamp(nanoseconds: SystemClock.wall), state: .left, drainSeconds: 0).line())
    return .later
  }

  /// The audit log belongs to a running node.
  func refusedChange(_ request: any ServiceRequest, by user: UInt32) {}

  func due(_ timer: Wire.Timer, at: UInt64, now: Now) { loop?.stop() }
  func stalled(by: UInt64, now: Now) {}
  func received(_ datagram: UnsafeMutableRawBufferPointer, from: Endpoint, on: Datagrams, now: Now) {}
  func turnEnded(now: Now) {}
}
