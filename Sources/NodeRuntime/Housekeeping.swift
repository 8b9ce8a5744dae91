import Configuration
import Control
import EventLoop
import Gossip
import Logging
import NodeCore
import SecureChannel
import Wire

/// What the shell does by the clock.
extension Shell {
  static let tickInterval: UInt64 = 1_000_000_000
  /// The start is over, and what it needed of the program is given back; and from time to time what people asked for.
  package static let firstTrim: UInt64 = 20_000_000_000
  static let trimInterval: UInt64 = 600_000_000_000
  static let heapInterval: UInt64 = 60_000_000_000

  package func schedule(_ kind: UInt8, in nanoseconds: UInt64, token: UInt32 = 0) {
    loop.schedule(
      Deadline(
        at: loop.now.monotonic &+ nanoseconds,
        timer: Wire.Timer(room: ShellTimer.room, kind: kind, token: token)))
  }

  func fire(_ timer: Wire.Timer, now: Now) {
    switch timer.kind {
    case ShellTimer.tick: tick(now: now)
    case ShellTimer.joinTimeout: joinTimedOut()
    case ShellTimer.leaveLimit: leaveFinished()
    case ShellTimer.release: goOnLeaving()
    case ShellTimer.doorClosing: closeDoor()
    case ShellTimer.loggedSaves: releaseShards()
    case ShellTimer.closeCheck: checkClosed()
    case ShellTimer.doctor: services?.doctorIsDue(now: now)
    case ShellTimer.watchdog: feedWatchdog()
    case ShellTimer.linkNews: links.tellDrained()
    case ShellTimer.trim:
      ProgramCode.release()
      schedule(ShellTimer.trim, in: Shell.trimInterval)
    case ShellTimer.heap:
      ProcessHeap.release()
      schedule(ShellTimer.heap, in: Shell.heapInterval)
    default: break
    }
  }

  /// Half of the scale of local health: most of our recent probes failed, or we answered late ourselves.
  package var isImpaired: Bool { node.membership.localHealth >= 4 }

  private func tick(now: Now) {
    schedule(ShellTimer.tick, in: Shell.tickInterval)
    host.noteLateness(loop.takeWorstLateness(), at: now.monotonic)
    host.note(longestTurn: loop.takeLongestTurn())
    host.sample(at: now.monotonic)
    var flags: LoadRecord.Flags = []
    if identity.certificate.roles.contains(.bridge) { flags.insert(.bridge) }
    if joining.state == .leaving { flags.insert(.draining) }
    if isImpaired { flags.insert(.impaired) }
    gather(.command(.setLoad(host.loadRecord(flags: flags))))
    services?.tick()
    storeDisk.measureSpace()
    output.control?.tick(at: now.monotonic)
    keepPlainSockets(at: now.monotonic)
    links.tellDrained()
    if let counters = node.rathena.bridgeCounters { rathena?.notes.sample(counters, at: now.monotonic) }
    lookUpNames(now: now)
    keepAddress(at: now.monotonic)
    seen.state = disk.lastFault
    disk.repeatFailedWrites()
    watchDescriptors()
  }

  private func watchDescriptors() {
    let (before, fault): (Fault?, Fault?) = (seen.descriptors, DescriptorShortage.ofThisProcess)
    seen.descriptors = fault
    guard before == nil, let fault else { return }
    tell(
      Announcement(
        name: .nodeDescriptors, level: .error, health: .unhealthy, subject: identity.host, text: fault.sentence,
        code: .descriptorsShort))
  }

  /// Fed only from the loop: one that makes no progress is noticed.
  package func feedWatchdog() {
    guard let interval = output.notice.watchdogInterval else { return }
    output.notice.isAlive()
    schedule(ShellTimer.watchdog, in: max(interval / 3, 1_000_000))
  }

  func statusChanged() {
    guard let verdict = services?.verdict else { return }
    output.notice.status("\(verdict.health.rawValue): \(verdict.sentence)")
  }
}
