import Configuration
package import Control
package import EventLoop
import Glibc
import Logging
import MapShard
import NodeCore
import RathenaMapHost
import RathenaProtocol
import Wire

/// How a node ends.
package enum Outcome {
  /// It left, or was told to stop.
  case left
  /// It left, and starts again with new settings.
  case restarting
  case failed(Fault)
}

/// The steps of ending: move players to other doors, give the shards away, say goodbye, then close everything, then stop the loop.
package struct Ending {
  package enum Phase { case running, leaving, closing }
  package var phase = Phase.running
  var doorClosing: DoorClosing = DoorClosing()
  var loggedSaves = FinalSaves()
  var writtenSaves: FinalSaves = FinalSaves()
  var writingEndsAt: UInt64?
  var releasedAt: UInt64 = 0
  var saysGoodbye = false
  package var outcome = Outcome.left
  /// Clients of the control socket that asked for it and wait for the end.
  package var waiting: [ControlConnection] = []
  var closeLimit: UInt64 = 0
  var isDiskIdle = false
  package var signals: [SignalWatch] = []

  package var hasBegun: Bool { phase != .running }
}

extension Shell {
  /// Closing takes no longer: control clients get their last line, the disk its last write.
  static let closeLimit: UInt64 = 3_000_000_000
  /// For the database to take the last saves: half of what systemd allows for the whole stop.
  static let writingLimit: UInt64 = 60_000_000_000
  /// On top of what the membership's goodbye takes.
  static let leaveSlack: UInt64 = 2_000_000_000

  /// A member takes a released shard within a round to the voters, the next one in line a little later.
  static let releaseCheck: UInt64 = 10_000_000
  var releaseLimit: UInt64 { settings.network.profile == .wan ? 3_000_000_000 : 1_000_000_000 }

  /// Longest time of the goodbye, in nanoseconds.
  var drain: UInt64 { settings.network.profile == .wan ? 3_000_000_000 : 1_000_000_000 }

  package func watchSignals(reload: @escaping () -> Void) throws(Fault) {
    do throws(UVError) {
      for signal in [SIGTERM, SIGINT] {
        ending.signals.append(try loop.watch(signal: signal) { [unowned self] in askedToStop(by: signal) })
      }
      ending.signals.append(try loop.watch(signal: SIGHUP, reload))
    } catch {
      throw Fault(.cannotRead, ["file": "signals", "reason": error.message])
    }
  }

  /// Only a second Ctrl-C ends at once, without the last saves. A program cannot know whether the node is stopping already.
  private func askedToStop(by signal: Int32) {
    if case .restarting = ending.outcome { ending.outcome = .left }
    if ending.phase == .running { leave() } else if signal == SIGINT { end(.left) }
  }

  package func restart() {
    guard ending.phase == .running else { return }
    ending.outcome = .restarting
    leave()
  }

  /// `--run-once`: as soon as it is known how the start went, leave.
  package func leaveWhenUp() {
    switch joining.state {
    case .member, .alone: leave()
    case .joining, .synchronizing: break
    case .leaving, .revoked: break
    }
  }

  package func leave() {
    guard ending.phase == .running else { return }
    ending.phase = .leaving
    tell(Announcement(name: .nodeLeaving, level: .notice, subject: identity.host, text: "leaving the mesh"))
    if case .restarting = ending.outcome { output.notice.status("restarting") } else { output.notice.stopping("leaving") }
    if rathena != nil { handle(.rathena(.closeDoor)) }
    closeDoor()
  }

  /// Players change doors or log out while this host's bridge and map-servers still serve them.
  func closeDoor() {
    guard ending.phase == .leaving else { return }
    let wasDismissing: Bool = ending.doorClosing.isDismissing
    let step: DoorClosing.Step = ending.doorClosing.next(moving: playersToMove, leaving: playersToLogOut, now: loop.now)
    if step != .wait, !wasDismissing, let left = clearance(ofDoor: identity.host), left.moving + left.staying > 0 {
      tell(
        Announcement(
          name: .playerLost, level: .warning, subject: identity.host,
          text: "disconnecting \(Plural.of(left.moving + left.staying, "player")) who could not be moved to another door"))
    }
    if step == .dismiss { gather(.rathena(.dismissPlayers)) }
    guard step == .stop else { return schedule(ShellTimer.doorClosing, in: DoorClosing.look) }
    joining.leaving()
    guard services?.runsMapServers == true else { return releaseShards() }
    gather(.rathena(.ending))
    // Players are saved while their shards are still owned here: nobody else's word would count.
    services?.stopMapServers { [unowned self] in releaseShards() }
  }

  func releaseShards() {
    guard ending.phase == .leaving else { return }
    guard node.mayReleaseShards(after: &ending.loggedSaves, now: loop.now), hasWrittenSaves() else {
      return schedule(ShellTimer.loggedSaves, in: FinalSaves.look)
    }
    guard let services else { return releaseAllShards() }
    services.prepareHomeMove { [unowned self] in releaseAllShards() }
  }

  /// A single home has no successor that would write its last saves. What the database does not take stays in the log.
  private func hasWrittenSaves() -> Bool {
    guard rathena?.homeRole == nil, isActiveBridge, isCharServerLinked == true else { return true }
    let end = ending.writingEndsAt ?? loop.now.monotonic &+ Shell.writingLimit
    ending.writingEndsAt = end
    return loop.now.monotonic >= end
      || ending.writtenSaves.haveCome(missing: node.rathena.savesToWrite, areExpected: true, now: loop.now)
  }

  private func releaseAllShards() {
    guard ending.phase == .leaving else { return }
    ending.releasedAt = loop.now.monotonic
    command(.shards(.releaseAll))
    goOnLeaving()
  }

  /// Says goodbye once the shards have gone to others: who has left is not asked any more.
  func goOnLeaving() {
    guard ending.phase == .leaving, !ending.saysGoodbye else { return }
    guard node.mustStay(after: loop.now.monotonic &- ending.releasedAt, takeoverLimit: releaseLimit) else {
      ending.saysGoodbye = true
      schedule(ShellTimer.leaveLimit, in: drain + Shell.leaveSlack)
      return command(.leave)
    }
    schedule(ShellTimer.release, in: Shell.releaseCheck)
  }

  func leaveFinished() {
    guard ending.phase == .leaving else { return }
    close()
  }

  /// Without a goodbye.
  package func end(_ outcome: Outcome) {
    guard ending.phase != .closing else { return }
    ending.outcome = outcome
    close()
  }

  func joinTimedOut() {
    guard joining.state == .joining, ending.phase == .running, let limit = options.joinTimeout else { return }
    let peers = addresses.lookup.known.prefix(3).map { "\($0.endpoint)" }.joined(separator: ", ")
    end(
      .failed(
        Fault(
          .noPeerAnswers,
          ["time": Double(limit) / 1e9 < 1 ? "\(limit / 1_000_000) ms" : "\(limit / 1_000_000_000) s", "peers": peers],
          evidence: addresses.lookup.known.prefix(5).map { peer in
            let entry = addresses.hellos[peer.endpoint]
            return "\(peer.endpoint): \(Plural.of(entry.sent, "handshake")), \(Plural.of(entry.answered, "answer"))"
          })))
  }

  package func answerLeave(_ connection: ControlConnection, _ state: LeaveReply.State) {
    let line = LeaveReply(at: Timestamp(nanoseconds: SystemClock.wall), state: state, drainSeconds: Double(drain) / 1e9).line()
    if state == .left { connection.finish(line) } else { connection.send(line, isLast: false) }
  }

  private func close() {
    guard ending.phase != .closing else { return }
    ending.phase = .closing
    ending.closeLimit = loop.now.monotonic &+ Shell.closeLimit
    tell(Announcement(name: .nodeStopped, level: .notice, subject: identity.host, text: "stopped"))
    for connection in ending.waiting { answerLeave(connection, .left) }
    ending.waiting.removeAll()
    output.control?.close()
    links.closeAll()
    rathena?.sockets.closeAll()
    addresses.watch?.close()
    services?.stop()
    disk.whenIdle { [unowned self] in
      output.audit.whenIdle { [unowned self] in
        ending.isDiskIdle = true
        checkClosed()
      }
    }
    schedule(ShellTimer.closeCheck, in: 20_000_000)
  }

  /// The loop stops when its last stream is closed and the disk has nothing to do. The sockets close last, so that a
  /// goodbye that was sent just now is on its way.
  func checkClosed() {
    guard ending.phase == .closing else { return }
    let streams = loop.handleCounts[.stream] ?? 0
    // A child's pipes close before its exit is reported.
    let children = loop.handleCounts[.child] ?? 0
    guard loop.now.monotonic >= ending.closeLimit || (streams + children == 0 && ending.isDiskIdle) else {
      schedule(ShellTimer.closeCheck, in: 20_000_000)
      return
    }
    for signal in ending.signals { signal.close() }
    ports.close()
    addresses.sparePort.take()?.close()
    loop.stop()
  }
}

extension Fault {
  /// `mesh-node` ends with few codes (DESIGN 10); what has none of its own is a failure with a reason.
  package var nodeExitCode: ExitCode {
    switch exitCode {
    case .refused, .noNode, .cannotWrite, .notPermitted, .configuration: exitCode
    default: .failed
    }
  }
}
